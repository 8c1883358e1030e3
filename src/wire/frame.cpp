#include "wire/frame.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "format/msgpack_cursor.hpp"
#include "format/msgpack_head.hpp"
#include "wire/stranger.hpp"

namespace starling::wire {

namespace {

constexpr std::size_t length_bytes = 4;
/// Bytes reserved per byte received, so that a frame's length alone claims no memory.
constexpr std::size_t reserve_factor = 8;

[[gnu::cold]] Error no_frame(BytesView first_bytes, std::uint32_t length, std::uint32_t limit) {
  const BytesView words = words_at_peer_port(recognise(first_bytes));
  if (!words.empty()) return {ErrorCode::malformed, std::string(words)};
  return {ErrorCode::malformed, fmt::format("a frame of {} bytes; from 1 to {} are allowed here", length, limit)};
}

}  // namespace

std::size_t begin_frame(Bytes& out) {
  out.append(length_bytes, '\0');
  return out.size() - length_bytes;
}

void finish_frame(Bytes& out, std::size_t at, std::size_t spliced) {
  const std::size_t length = out.size() - at - length_bytes + spliced;
  ensure(length > 0 && length <= frame_max, "a frame of 0 or too many bytes");
  (void)Cursor{out.data() + at}.big_endian(static_cast<std::uint32_t>(length));
}

void FrameReader::feed(BytesView bytes) {
  if (bytes.empty()) return;
  ensure(input_.empty(), "a reader takes the frames of some bytes before it gets more");
  input_ = bytes;
}

bool FrameReader::collect(std::size_t size) {
  const BytesView piece = input_.substr(0, size - std::min(size, partial_.size()));
  const std::size_t needed = partial_.size() + piece.size();
  // Growing early moves few bytes.
  if (needed > partial_.capacity()) {
    Bytes larger;  // reserve() on the old buffer would at least double it
    larger.reserve(std::min(size, reserve_factor * needed));
    partial_ = std::move(larger.append(partial_));
  }
  partial_.append(piece);
  input_.remove_prefix(piece.size());
  return partial_.size() >= size;
}

Result<std::optional<BytesView>> FrameReader::next() {
  if (!collected_.empty()) [[unlikely]]
    collected_.clear();
  const bool is_in_input = partial_.empty() && input_.size() >= length_bytes;
  if (!is_in_input && (buffered() == 0 || !collect(length_bytes))) return std::nullopt;
  const BytesView start = is_in_input ? input_ : BytesView(partial_);
  const auto length = detail::load_big_endian<std::uint32_t>(start.data());
  if (length == 0 || length > limit_) return std::unexpected(no_frame(start, length, limit_));
  if (is_in_input && input_.size() - length_bytes >= length) {
    input_.remove_prefix(length_bytes + length);
    return BytesView(start.data() + length_bytes, length);
  }
  if (!collect(length_bytes + length)) return std::nullopt;
  collected_ = Slice::share(std::exchange(partial_, {}));
  return BytesView(collected_).substr(length_bytes);
}

}  // namespace starling::wire
