#include "gateway/http/syntax/framing.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

namespace {

bool is_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char letter) {
    const bool alphabetic = (letter | 0x20) >= 'a' && (letter | 0x20) <= 'z';
    return alphabetic || std::string_view("-0123456789!#$%&'*+.^_`|~").contains(letter);
  });
}

void percent_encode_non_ascii(Bytes& line) {
  if (std::ranges::all_of(line, [](unsigned char byte) { return byte < 0x80; })) return;
  for (const char letter : std::exchange(line, {})) {
    const auto byte = static_cast<unsigned char>(letter);
    line += byte < 0x80 ? Bytes(1, letter) : fmt::format("%{:02X}", byte);
  }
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

std::expected<BytesView, Refusal> Framing::next(BytesView& bytes) {
  const std::size_t size = data_left_ > 0 ? data_left_ : std::min(bytes.find('\n'), bytes.size()) + 1;
  const BytesView taken = bytes.substr(0, size);
  bytes.remove_prefix(taken.size());
  if (data_left_ > 0) {
    data_left_ -= taken.size();
    return taken;
  }
  // A client of another protocol may never send a line end.
  if (!mid_message() && !is_token(taken.substr(0, 1)) && taken[0] != '\r' && taken[0] != '\n')
    return malformed_request("it does not begin with a method");
  used_ += taken.size();
  if (used_ > limit_) return head_too_large(limit_);
  partial_ += taken;
  if (!taken.ends_with('\n')) return BytesView();
  line_.swap(partial_);
  partial_.clear();
  if (const std::string_view fault = check_line(); !fault.empty()) return malformed_request(fault);
  // Percent-encoding can triple a line.
  if (limit_ < head_bytes_max && line_.size() > limit_) return head_too_large(limit_);
  return line_;
}

/// Returns what is wrong with the line; empty if it is valid.
std::string_view Framing::check_line() {
  if (!line_.ends_with("\r\n")) {
    if (expected_ != Line::request && expected_ != Line::header) return "a line of a chunked body must end with CRLF";
    line_.insert(line_.size() - 1, 1, '\r');  // RFC 9112 §2.2 allows a bare LF in the head
  }
  std::string_view text(line_.data(), line_.size() - 2);
  if (std::ranges::any_of(text, [](unsigned char byte) { return (byte < ' ' && byte != '\t') || byte == 0x7f; }))
    return "a line has a bare CR or another control character";
  switch (expected_) {
    case Line::request:
      if (text.contains('\t')) return "the request line has a tab";
      if (!text.empty()) expected_ = Line::header;
      percent_encode_non_ascii(line_);
      break;
    case Line::header:
    case Line::trailer:
      if (!text.empty() && !(text.contains(':') && is_token(take_until(text, ':'))))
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
