#include "kvcli/output/output.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/base64.hpp"
#include "base/printable.hpp"
#include "base/utf8.hpp"
#include "security/secret.hpp"

namespace starling::cli {
namespace {

std::string* captured = nullptr;

bool writes_to_terminal(std::FILE* stream) {
  static const bool out = isatty(STDOUT_FILENO) == 1;
  static const bool err = isatty(STDERR_FILENO) == 1;
  return stream == stdout ? out && captured == nullptr : err;
}

}  // namespace

std::string escape_for(std::FILE* stream, std::string_view text, std::string_view keep) {
  return writes_to_terminal(stream) ? printable(text, keep) : std::string(text);
}

Json json_bytes(std::string_view bytes) {
  if (is_utf8(bytes)) return std::string(bytes);
  return {{"base64", to_base64(bytes)}};
}

void print_bytes(std::string_view bytes) {
  if (captured != nullptr)
    captured->append(bytes);
  else
    std::fwrite(bytes.data(), 1, bytes.size(), stdout);
}

std::string capture_output(const std::function<void()>& print) {
  std::string output;
  captured = &output;
  print();
  captured = nullptr;
  return output;
}

void print_line(std::string_view text) { print_fields({text}, false); }

void print_fields(std::initializer_list<std::string_view> fields, bool raw) {
  std::string_view separator = "";
  for (const std::string_view field : fields) {
    print_bytes(std::exchange(separator, "\t"));
    print_bytes(raw ? field : escape_for(stdout, field));
  }
  print_bytes("\n");
}

void print_json(const Json& json) {
  print_line(writes_to_terminal(stdout) ? printable_json(json.dump()) : json.dump());
}

void say(std::string_view words) {
  // A secret in the place of a file name or another argument must not reach a job's log.
  const std::string safe = security::mentions_secret(words) ? security::hide_secrets(words) : std::string(words);
  say_bytes(escape_for(stderr, safe, "\n") + "\n");
}

void say_bytes(std::string_view bytes) { std::fwrite(bytes.data(), 1, bytes.size(), stderr); }

void reserve_standard_streams() {
  // open() returns the lowest free descriptor.
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (fcntl(stream, F_GETFD) < 0) open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

bool flush_output() {
  const bool written = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  std::clearerr(stdout);
  return written;
}

namespace {

/// Columns of a terminal, near enough: characters, and not the bytes of UTF-8.
std::size_t width_of(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0) != 0x80; }));
}

}  // namespace

void Table::add(std::vector<std::string> row) {
  for (std::string& cell : row) cell = escape_for(stdout, cell);
  rows_.push_back(std::move(row));
}

void Table::print() const {
  std::vector<std::size_t> widths;
  for (const auto& row : rows_) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width_of(row[i]));
  }
  for (const auto& row : rows_) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) line += fmt::format("{:<{}}  ", row[i], widths[i]);
    line.erase(line.find_last_not_of(' ') + 1);
    print_line(line);
  }
}

}  // namespace starling::cli
