#include "gateway/http/syntax/framing.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

namespace {

using ByteSet = std::array<bool, 256>;

consteval ByteSet byte_set(auto contains) {
  ByteSet set{};
  for (std::size_t byte = 0; byte < set.size(); ++byte) set[byte] = contains(byte);
  return set;
}

constexpr ByteSet ascii_bytes = byte_set([](std::size_t byte) { return byte < 0x80; });
constexpr ByteSet line_bytes = byte_set([](std::size_t byte) { return (byte >= ' ' && byte != 0x7f) || byte == '\t'; });
constexpr ByteSet token_bytes = byte_set([](std::size_t byte) {
  return byte > ' ' && byte < 0x7f && !std::string_view("\"(),/:;<=>?@[\\]{}").contains(static_cast<char>(byte));
});

/// Returns the text from its first byte that is not in the set.
std::string_view skip_all(const ByteSet& set, std::string_view text) {
  return {std::find_if_not(text.begin(), text.end(), [&](unsigned char byte) { return set[byte]; }), text.end()};
}

Bytes percent_encode_non_ascii(BytesView line) {
  Bytes encoded;
  for (const char letter : line) {
    const auto byte = static_cast<unsigned char>(letter);
    encoded += ascii_bytes[byte] ? Bytes(1, letter) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

std::unexpected<Refusal> malformed_request(std::string_view why) {
  return std::unexpected(Refusal{400, fmt::format("this is no HTTP request: {}", why)});
}

std::unexpected<Refusal> head_too_large(std::size_t limit) {
  const std::string_view remedy = limit < head_bytes_max ? " before a login: send a shorter request first" : "";
  return std::unexpected(Refusal{
      431, fmt::format("the address and the headers of a request have at most {} bytes together{}", limit, remedy)});
}

}  // namespace

[[gnu::flatten]] std::expected<BytesView, Refusal> Framing::next(BytesView& bytes) {
  const std::size_t size = data_left_ > 0 ? data_left_ : std::min(bytes.find('\n'), bytes.size()) + 1;
  const BytesView taken = bytes.substr(0, size);
  bytes.remove_prefix(taken.size());
  if (data_left_ > 0) {
    data_left_ -= taken.size();
    return taken;
  }
  // A client of another protocol may never send a line end.
  if (!mid_message() && !token_bytes[static_cast<unsigned char>(taken[0])] && taken[0] != '\r' && taken[0] != '\n')
    return malformed_request("it does not begin with a method");
  used_ += taken.size();
  if (used_ > limit_) return head_too_large(limit_);
  if (!partial_.empty() || !taken.ends_with('\n')) partial_ += taken;
  if (!taken.ends_with('\n')) return BytesView();
  BytesView line = taken;
  if (!partial_.empty()) line = line_ = std::exchange(partial_, {});
  if (!line.ends_with("\r\n")) {
    if (expected_ != Line::request && expected_ != Line::header)
      return malformed_request("a line of a chunked body must end with CRLF");
    line = line_ = Bytes(line.substr(0, line.size() - 1)) + "\r\n";  // RFC 9112 §2.2 allows a bare LF in the head
  }
  if (expected_ == Line::request && !skip_all(ascii_bytes, line).empty()) line = line_ = percent_encode_non_ascii(line);
  if (const auto fault = check_line(line.substr(0, line.size() - 2)); !fault.empty()) return malformed_request(fault);
  // Percent-encoding can triple a line.
  if (limit_ < head_bytes_max && line.size() > limit_) return head_too_large(limit_);
  return line;
}

/// Returns what is wrong with the text of a line; empty if it is valid.
std::string_view Framing::check_line(std::string_view text) {
  const std::string_view after_name = skip_all(token_bytes, text);
  if (!skip_all(line_bytes, after_name).empty()) return "a line has a bare CR or another control character";
  switch (expected_) {
    case Line::request:
      if (text.contains('\t')) return "the request line has a tab";
      if (!text.empty()) expected_ = Line::header;
      break;
    case Line::header:
    case Line::trailer:
      if (!text.empty() && (text.starts_with(':') || !after_name.starts_with(':')))
        return "a header must be NAME: VALUE";
      break;
    case Line::chunk_size: {
      const auto size = read_natural(take_until(text, ';'), 16);
      if (!size) return "the size of a chunk must be hexadecimal";
      data_left_ = *size;
      expect(*size == 0 ? Line::trailer : Line::chunk_end);
      break;
    }
    case Line::chunk_end:
      if (!text.empty()) return "a chunk is longer than its declared size";
      expect(Line::chunk_size);
      break;
  }
  return {};
}

void Framing::begin_body(std::uint64_t length, bool chunked) {
  data_left_ = length;
  if (chunked) expect(Line::chunk_size);
}

void Framing::expect(Line line) {
  expected_ = line;
  used_ = 0;
}

}  // namespace starling::gateway::http
