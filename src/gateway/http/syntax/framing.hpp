#pragma once

#include <cstdint>
#include <expected>
#include <string_view>

#include "gateway/http/syntax/message.hpp"

namespace starling::gateway::http {

/// Bounds the request line and the headers together, the trailers, and each line of a chunked body.
inline constexpr std::size_t head_bytes_max = 32 * 1024;

/// Checks each line of a request before llhttp sees it, so that all versions of llhttp accept the same requests:
/// version 8 lets bare CR, nameless headers and broken chunks pass, and version 9 refuses UTF-8 in the target.
class Framing {
 public:
  /// Takes the next line or run of body bytes from `bytes`, and returns it; empty while a line is incomplete. The view
  /// is valid until the next call, while `bytes` exist.
  std::expected<BytesView, Refusal> next(BytesView& bytes);

  /// Sets the bound that head_bytes_max describes.
  void limit_head(std::size_t bytes) { limit_ = bytes; }
  void begin_body(std::uint64_t length, bool chunked);
  void end_message() { expect(Line::request); }
  bool mid_message() const { return expected_ != Line::request || !partial_.empty(); }
  /// Returns whether the next line is a header or a trailer, or the empty line after them.
  bool in_fields() const { return data_left_ == 0 && (expected_ == Line::header || in_trailers()); }
  bool in_trailers() const { return expected_ == Line::trailer; }

 private:
  enum class Line : std::uint8_t { request, header, chunk_size, chunk_end, trailer };

  void expect(Line line);
  std::string_view check_line(std::string_view text);

  Line expected_ = Line::request;
  std::size_t limit_ = head_bytes_max;
  std::size_t used_ = 0;
  std::uint64_t data_left_ = 0;
  Bytes partial_;
  Bytes line_;
};

}  // namespace starling::gateway::http
