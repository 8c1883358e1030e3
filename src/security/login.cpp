#include "security/login.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

#include "base/ids.hpp"
#include "security/secret.hpp"

namespace starling::security {
namespace {

/// Reads the part of TOML that login files use: comments, and top-level keys with string values. A complete parser
/// would be one more dependency of every application.
class LoginReader {
 public:
  explicit LoginReader(std::string_view text) : text_(text), rest_(text) { skip("\xef\xbb\xbf"); }

  /// Moves to the next entry. Returns false at the end of the text.
  bool next() {
    while (!rest_.empty() && end_of_line()) continue;
    return !rest_.empty();
  }

  /// Returns the entry's key and value, or nullopt after a syntax error.
  std::optional<std::pair<std::string, std::string>> entry() {
    const std::optional<std::string> name = key();
    skip_any(" \t");
    if (!name || !skip("=")) return {};
    skip_any(" \t");
    const std::optional<std::string> value = string();
    if (!value || !end_of_line()) return {};
    return std::pair(*name, *value);
  }

  std::size_t line() const {
    return 1 + static_cast<std::size_t>(std::ranges::count(text_.substr(0, text_.size() - rest_.size()), '\n'));
  }

 private:
  bool skip(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }
  std::string_view take(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::string_view skip_any(std::string_view characters) { return take(rest_.find_first_not_of(characters)); }
  bool newline() { return skip("\n") || skip("\r\n"); }

  bool end_of_line() {
    skip_any(" \t");
    if (rest_.starts_with('#')) take(rest_.find('\n'));
    return rest_.empty() || newline();
  }

  std::optional<std::string> key() {
    const std::string_view bare = skip_any("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");
    return bare.empty() ? string() : std::string(bare);
  }

  std::optional<std::string> string() {
    if (!rest_.starts_with('"') && !rest_.starts_with('\'')) return {};
    const char quote = rest_.front();
    const bool multiline = rest_.starts_with(std::string(3, quote));
    const std::string_view delimiter = take(multiline ? 3 : 1);
    if (multiline) newline();
    std::string value;
    while (!skip(delimiter)) {
      if (rest_.empty() || (!multiline && rest_.starts_with('\n'))) return {};
      if (newline())
        value += '\n';
      else if (quote == '\'' || !skip("\\"))
        value += take(1);
      else if (!escape(value, multiline))
        return {};
    }
    if (multiline) value += skip_any(delimiter);  // the value may end with quotes
    return value;
  }

  bool escape(std::string& value, bool multiline) {
    if (multiline && skip_any(" \t\r\n").contains('\n')) return true;
    if (skip("u")) return code_point(value, 4);
    if (skip("U")) return code_point(value, 8);
    const std::size_t index = rest_.empty() ? std::string_view::npos : std::string_view("btnfr\"\\").find(take(1));
    if (index == std::string_view::npos) return false;
    value += "\b\t\n\f\r\"\\"[index];
    return true;
  }

  bool code_point(std::string& value, std::size_t length) {
    const std::string_view digits = take(length);
    std::uint32_t code = 0;
    const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), code, 16).ptr;
    if (static_cast<std::size_t>(end - digits.data()) != length || code > 0x10ffff) return false;
    const int continuations = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    const std::uint32_t lead = continuations == 0 ? 0 : 0xff80U >> continuations;
    value += static_cast<char>(lead | code >> 6 * continuations);
    for (int i = continuations - 1; i >= 0; --i) value += static_cast<char>(0x80U | (code >> 6 * i & 0x3fU));
    return true;
  }

  std::string_view text_;
  std::string_view rest_;
};

std::string toml_string(std::string_view value, bool multiline) {
  std::string text = multiline ? "\"\"\"\n" : "\"";
  for (const char c : value) {
    const auto byte = static_cast<std::uint8_t>(c);
    if (c == '"' || c == '\\') text += '\\';
    if ((byte < 0x20 || byte == 0x7f) && !(multiline && c == '\n'))
      text.append("\\u").append(to_hex(byte), 12);
    else
      text += c;
  }
  return text + (multiline ? "\"\"\"" : "\"");
}

}  // namespace

const std::string& Login::token_for(std::string_view fingerprint) const {
  const auto found = key_tokens.find(fingerprint);
  return found != key_tokens.end() ? found->second : token;
}

Result<Login> parse_login(std::string_view text) {
  if (text.contains('\0')) return fail(ErrorCode::invalid, "is binary or UTF-16; save it as UTF-8 text");
  std::map<std::string, std::string> entries;
  for (LoginReader reader(text); reader.next();) {
    const auto entry = reader.entry();
    if (entry && entries.insert(*entry).second) continue;
    if (text.contains("PRIVATE KEY-----"))
      return fail(ErrorCode::invalid, "holds a private key and is no login file; give a cluster key as --cluster-key");
    if (entry) return fail(ErrorCode::malformed, "sets a key twice; keep one of each");
    return fail(ErrorCode::malformed, "line " + std::to_string(reader.line()) +
                                          " is not of the form name = \"text\"; `kvcli user add` writes login files");
  }
  Login login{entries["user"], entries["token"], entries["ca"], {}, entries["certificate"], entries["private_key"]};
  if (login.certificate.empty() != login.private_key.empty() ||
      (login.certificate + login.private_key).contains("-----"))
    return fail(ErrorCode::invalid, "must set certificate and private_key together, as the paths of PEM files");
  if (login.token.empty() && login.certificate.empty())
    return fail(ErrorCode::invalid, "has no token; `kvcli user add` writes login files");
  return login;
}

Result<Login> read_login(const std::string& source) {
  if (source.starts_with("stl_") && !source.contains('.') && source.size() > 40)
    return fail(ErrorCode::invalid, "the login is a bare token; give the login file, or all of its content");
  const Result<std::string> text = read_secret(source);
  Result<Login> login = text ? parse_login(*text) : std::unexpected(text.error());
  if (!login) return fail(login.error().code, "the login file " + source_name(source) + ": " + login.error().message);
  return login;
}

std::string format_login(const Login& login) {
  std::string text = login.token.empty() ? "# A Starling login with a client certificate.\n"
                                         : "# A Starling login. Keep it secret: the token is the password.\n";
  const auto add = [&](std::string_view name, const std::string& value) {
    if (!value.empty()) text.append(name).append(" = ").append(toml_string(value, false)).push_back('\n');
  };
  add("user", login.user);
  add("token", login.token);
  add("certificate", login.certificate);
  add("private_key", login.private_key);
  return text + "ca = " + toml_string(login.ca, true) + '\n';
}

Login login_from(const ClusterKeys& keys) {
  Login login{std::string(cluster_key_user), {}, ca_pem(keys), {}};
  for (const ClusterKey& key : keys) login.key_tokens[key.fingerprint()] = key.admin_token();
  if (!keys.empty()) login.token = login.key_tokens[keys.front().fingerprint()];
  return login;
}

}  // namespace starling::security
