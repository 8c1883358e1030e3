#include "gateway/redis/parser.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/release.hpp"

namespace starling::gateway::redis {

namespace {

constexpr BytesView blanks = " \t\r\v\f";
constexpr std::size_t idle_buffer_bytes_max = std::size_t{8} * 1024;

[[gnu::cold, gnu::noinline]] std::unexpected<Error> protocol_error(std::string_view fault) {
  return fail(ErrorCode::malformed, fmt::format("Protocol error: {}", fault));
}

/// Redis takes larger commands. Its clients must raise this error, which they need not for ERR.
std::unexpected<Error> command_too_large(std::string_view fault) {
  return fail(ErrorCode::unsupported, protocol_error(fault).error().message);
}

char take_char(BytesView& text) {
  const char first = text.front();
  text.remove_prefix(1);
  return first;
}

/// Decodes the escape sequence after a backslash in double quotes.
char take_escaped(BytesView& text) {
  const char escaped = take_char(text);
  unsigned char byte = 0;
  const BytesView digits = text.substr(0, 2);
  if (escaped == 'x' &&
      std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr - digits.data() == 2) {
    text.remove_prefix(2);
    return static_cast<char>(byte);
  }
  const std::size_t control = BytesView("nrtba").find(escaped);
  return control == BytesView::npos ? escaped : "\n\r\t\b\a"[control];
}

/// Takes one word of an inline command. Returns nothing if a quote is not closed at the word's end.
std::optional<Bytes> take_word(BytesView& line) {
  const auto at_end = [&] { return line.empty() || blanks.contains(line.front()); };
  Bytes word;
  while (!at_end() && line.front() != '"' && line.front() != '\'') word += take_char(line);
  if (at_end()) return word;
  const char quote = take_char(line);
  while (!line.empty()) {
    const char next = take_char(line);
    if (next == quote) return at_end() ? std::optional(word) : std::nullopt;
    const bool escapes = next == '\\' && !line.empty() && (quote == '"' || line.front() == quote);
    word += escapes ? take_escaped(line) : next;
  }
  return std::nullopt;
}

/// A web page can make a browser send HTTP here, with commands in the body.
bool is_http(BytesView line) {
  const Bytes start = lowercase(line.substr(0, 5));
  return start == "post " || start == "host:" || line.substr(line.rfind(' ') + 1).starts_with("HTTP/");
}

[[gnu::noinline]] Result<> split_inline(BytesView line, Words& words) {
  if (is_http(line))
    return fail(ErrorCode::denied, "this is the Redis port of a Starling node: HTTP is served at listen.http");
  for (;;) {
    line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
    if (line.empty()) return {};
    auto word = take_word(line);
    if (!word) return protocol_error("unbalanced quotes in request");
    words.push_back(*std::move(word));
  }
}

}  // namespace

void Parser::append(BytesView bytes) {
  if (consumed_ > input_.size() / 2) input_.erase(0, std::exchange(consumed_, 0));
  input_ += bytes;
}

void Parser::consume(std::size_t bytes) {
  consumed_ += bytes;
  if (consumed_ < input_.size()) return;
  consumed_ = 0;
  input_.clear();
  if (input_.capacity() > idle_buffer_bytes_max) release(input_);
}

[[gnu::flatten]] Result<Words> Parser::next() {
  while (words_.empty() || missing_words_ > 0) {
    const auto complete = bulk_bytes_ ? read_bulk() : read_line();
    if (!complete) return std::unexpected(complete.error());
    if (!*complete) return Words();
  }
  word_bytes_ = 0;
  return std::exchange(words_, {});
}

Result<bool> Parser::read_line() {
  const std::size_t end = rest().substr(0, line_bytes_max).find('\n');
  if (end == BytesView::npos) {
    if (rest().size() < line_bytes_max) return false;
    return protocol_error(fmt::format("too big inline request: a line has at most {} bytes", line_bytes_max));
  }
  BytesView line = rest().substr(0, end);
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (auto understood = interpret(line); !understood) return std::unexpected(understood.error());
  consume(end + 1);
  return true;
}

Result<> Parser::interpret(BytesView line) {
  if (missing_words_ > 0) {
    if (!line.starts_with('$')) return protocol_error(fmt::format("expected '$', got '{}'", line.substr(0, 1)));
    const auto bytes = to_integer(line.substr(1));
    if (!bytes || *bytes < 0) return protocol_error("invalid bulk length");
    if (std::cmp_greater(*bytes, command_bytes_max - word_bytes_))
      return command_too_large(
          fmt::format("invalid bulk length: a command has at most {} MiB", command_bytes_max >> 20));
    bulk_bytes_ = *bytes;
    return {};
  }
  if (!line.starts_with('*')) return split_inline(line, words_);
  const auto count = to_integer(line.substr(1));
  if (!count) return protocol_error("invalid multibulk length");
  if (std::cmp_greater(*count, command_words_max))
    return command_too_large(
        fmt::format("invalid multibulk length: a command has at most {} words", command_words_max));
  missing_words_ = std::max<std::int64_t>(*count, 0);
  words_.reserve(std::min(missing_words_, usual_words_max));
  return {};
}

Result<bool> Parser::read_bulk() {
  const std::size_t bytes = *bulk_bytes_;
  if (rest().size() < bytes + 2) return false;
  if (rest().substr(bytes, 2) != "\r\n") return protocol_error("a bulk string does not end at its announced length");
  words_.emplace_back(rest().substr(0, bytes));
  consume(bytes + 2);
  word_bytes_ += bytes;
  --missing_words_;
  bulk_bytes_.reset();
  return true;
}

}  // namespace starling::gateway::redis
