#include "security/secret.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include "base/base64.hpp"
#include "os/text_encoding.hpp"

namespace starling::security {
namespace {

constexpr std::string_view white_space = " \t\r\n";
constexpr std::string_view token_start = "stl_";
constexpr std::string_view key_file_comment = "# Starling ";
constexpr std::string_view login_file_comment = "# A Starling ";
/// Each of these begins a line of a backup key or a login. PEM needs no line breaks.
constexpr auto line_starts = std::to_array<std::string_view>(
    {key_file_comment, login_file_comment, "starling-private-key:", "starling-public-key:", "user = ", "token = ",
     "certificate = ", "private_key = ", "ca = "});

bool has_secret_form(std::string_view text) {
  return text.contains("-----BEGIN ") || text.contains("token=") ||
         std::ranges::any_of(line_starts, [&](std::string_view start) { return text.contains(start); });
}

Result<std::string> read_small_file(const std::string& path) {
  constexpr std::size_t bytes_max = 1024 * 1024;
  const auto unreadable = [](int error) {
    return fail(error == ENOENT ? ErrorCode::not_found : ErrorCode::invalid,
                "cannot be read: " + std::generic_category().message(error));
  };
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return unreadable(errno);
  std::string text;
  std::array<char, 4096> block{};
  int error = 0;
  while (error == 0 && text.size() <= bytes_max) {
    const ssize_t count = read(file, block.data(), block.size());
    if (count == 0) break;
    if (count > 0) text.append(block.data(), static_cast<std::size_t>(count));
    if (count < 0 && errno != EINTR) error = errno;
  }
  close(file);
  if (error != 0) return unreadable(error);
  if (text.size() > bytes_max) return fail(ErrorCode::invalid, "is larger than 1 MiB; check the path");
  return text;
}

std::string_view trim_space(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(white_space), text.size()));
  return text.substr(0, text.find_last_not_of(white_space) + 1);
}

std::string decode_text(const std::string& bytes) {
  const auto detected = os::detect_encoding(std::string_view(bytes).substr(0, 4));
  if (!detected) return bytes;
  std::string rest = bytes.substr(detected->mark_bytes);
  if (detected->encoding == os::Encoding::bytes) return rest;
  return os::from_utf16(rest, detected->encoding).value_or(bytes);
}

std::string_view strip_quotes(std::string_view text) {
  if (text.size() < 2 || (text.front() != '"' && text.front() != '\'') || text.back() != text.front()) return text;
  const std::size_t word_end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", 1);
  if (text[word_end] == text.front()) return text;  // TOML that begins with a quoted key
  return trim_space(text.substr(1, text.size() - 2));
}

/// Undoes the escapes of a JSON string.
std::string unescape_line(std::string_view line) {
  std::string text;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const bool escaped = line[at] == '\\' && at + 1 < line.size();
    const char c = line[escaped ? ++at : at];
    text += !escaped ? c : c == 'n' ? '\n' : c == 'r' ? '\r' : c == 't' ? '\t' : c;
  }
  return text;
}

/// Splits a file that was joined into one line, whose first comment would otherwise hide the rest.
std::string split_joined_lines(std::string_view line) {
  if (line.starts_with('#') && !line.starts_with(key_file_comment) && !line.starts_with(login_file_comment))
    return std::string(line);
  std::string text;
  for (; !line.empty(); line.remove_prefix(1)) {
    const bool starts = std::ranges::any_of(line_starts, [&](std::string_view one) { return line.starts_with(one); });
    if (!text.empty() && (line.starts_with("# starling-") || (starts && !text.ends_with("# ")))) text += '\n';
    text += line.front();
  }
  return text;
}

bool is_base64_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("+/=_-").contains(c);
}

/// Tells random base64, of which 40 % are capitals, from paths and words.
bool looks_random(std::string_view run) {
  const auto capitals = std::ranges::count_if(run, [](char c) { return c >= 'A' && c <= 'Z'; });
  return run.size() >= 32 && (capitals * 8 >= std::ssize(run) || run.starts_with(token_start));
}

}  // namespace

bool is_content(const std::string& source) {
  if (access(source.c_str(), F_OK) == 0) return false;
  return trim_space(source).contains('\n') || has_secret_form(repair_secret(source));
}

Result<std::string> read_secret(const std::string& source) {
  Result<std::string> text = is_content(source) ? source : read_small_file(source);
  if (!text) return text;
  return repair_secret(*std::move(text));
}

std::string repair_secret(std::string text) {
  text = decode_text(text);
  const std::string_view bare = strip_quotes(trim_space(text));
  std::string packed(bare);
  std::erase_if(packed, [](char c) { return white_space.contains(c); });
  if (const auto decoded = from_base64(packed); decoded && has_secret_form(decode_text(*decoded)))
    return repair_secret(*decoded);
  if (!has_secret_form(bare)) return text;
  if (bare.contains('\n')) return bare == trim_space(text) ? text : std::string(bare);
  if (bare.contains("\\n")) return unescape_line(bare);
  text = bare;
  std::ranges::replace(text, '\r', '\n');
  return text.contains('\n') ? text : split_joined_lines(text);
}

std::string source_name(const std::string& source) {
  if (access(source.c_str(), F_OK) == 0) return source;
  return is_content(source) ? "(given as text)" : hide_secrets(source);
}

std::string hide_secrets(std::string_view text) {
  constexpr std::string_view hidden = "[hidden]";
  constexpr std::string_view pem_key = "PRIVATE KEY-----";
  if (const std::size_t first = text.find(pem_key); first != text.npos) {
    const std::size_t last = text.rfind(pem_key);
    return hide_secrets(text.substr(0, first)).append(hidden) +
           (last == first ? "" : hide_secrets(text.substr(last + pem_key.size())));
  }
  std::string shown;
  while (!text.empty()) {
    const auto length = static_cast<std::size_t>(std::ranges::find_if_not(text, is_base64_character) - text.begin());
    const std::string_view run = text.substr(0, std::max<std::size_t>(length, 1));
    shown += looks_random(run) || shown.ends_with("starling-private-key:") ? hidden : run;
    text.remove_prefix(run.size());
  }
  return shown;
}

bool mentions_secret(std::string_view text) {
  const auto in_base64 = [&](std::string_view start) {
    return text.contains(to_base64(start.substr(0, start.size() / 3 * 3)));
  };
  // How PKCS #8 begins for Ed25519 and P-256, in a key that has lost its PEM lines.
  const bool has_bare_key = text.contains("MC4CAQAwBQYDK2Vw") || text.contains("MIGHAgEAMBMGByqGSM49");
  return has_bare_key || has_secret_form(text) || text.contains(token_start) || in_base64("-----BEGIN ") ||
         std::ranges::any_of(line_starts, in_base64);
}

}  // namespace starling::security
