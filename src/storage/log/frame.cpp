#include "storage/log/frame.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"

namespace starling::storage::log {

namespace {

constexpr std::uint64_t format = 0x31'676f'6c72'6174'73ULL;  // "starlog1"
constexpr std::size_t checksum_bytes = 8;
constexpr std::uint64_t segment_bits = 0xffff;  // of a mark: those of the segment's number

}  // namespace

std::uint64_t make_mark(std::uint64_t random, std::uint32_t segment) {
  return (random & ~segment_bits) | (segment & segment_bits);
}

bool is_mark_of(std::uint64_t mark, std::uint32_t segment) {
  return mark != 0 && (mark & segment_bits) == (segment & segment_bits);
}

Bytes encode_head(Head& head) {
  ByteWriter out(head_bytes);
  for (const std::uint64_t value :
       {std::uint64_t{0}, format, std::uint64_t{head.segment}, head.mark, head.previous, head.size_min})
    out.fixed64(value);
  Bytes bytes = std::move(out).take();
  bytes.resize(head_bytes);
  head.checksum = hash64(BytesView(bytes).substr(checksum_bytes));
  store_fixed64(bytes.data(), head.checksum);
  return bytes;
}

std::optional<Head> decode_head(BytesView bytes) {
  if (bytes.size() < head_bytes) return std::nullopt;
  bytes = bytes.substr(0, head_bytes);
  ByteReader in(bytes);
  Head head{.checksum = in.fixed64()};
  if (in.fixed64() != format || head.checksum != hash64(bytes.substr(checksum_bytes))) return std::nullopt;
  head.segment = static_cast<std::uint32_t>(in.fixed64());
  head.mark = in.fixed64();
  head.previous = in.fixed64();
  head.size_min = in.fixed64();
  return head;
}

/// Header: checksum, mark, previous checksum, size without padding, proven bytes.
std::uint64_t seal_frame(Bytes& bytes, std::uint64_t mark, const Frame& frame) {
  ensure(bytes.size() >= frame_header_bytes && bytes.size() <= 0xffff'ffffULL - frame_unit, "the size of a frame");
  ByteWriter out(frame_header_bytes);
  for (const std::uint64_t value :
       {std::uint64_t{0}, mark, frame.previous, bytes.size() | std::uint64_t{frame.proven} << 32})
    out.fixed64(value);
  bytes.replace(0, frame_header_bytes, std::move(out).take());
  const std::uint64_t checksum = hash64(BytesView(bytes).substr(checksum_bytes));
  store_fixed64(bytes.data(), checksum);
  bytes.resize((bytes.size() + frame_unit - 1) / frame_unit * frame_unit);
  return checksum;
}

std::uint32_t frame_size(BytesView header) {
  return static_cast<std::uint32_t>(ByteReader(header.substr(frame_header_bytes - 8)).fixed64());
}

std::uint64_t checksum_in(BytesView bytes) { return ByteReader(bytes).fixed64(); }

std::uint64_t mark_in(BytesView bytes) {
  return bytes.size() < frame_header_bytes ? 0 : ByteReader(bytes.substr(checksum_bytes)).fixed64();
}

std::optional<Frame> open_frame(BytesView bytes, std::uint64_t mark) {
  ByteReader in(bytes);
  Frame frame{.checksum = in.fixed64()};
  if (in.fixed64() != mark) return std::nullopt;
  frame.previous = in.fixed64();
  const std::uint64_t sizes = in.fixed64();
  const std::uint64_t size = sizes & 0xffff'ffffULL;
  if (in.failed() || size < frame_header_bytes || size > bytes.size()) return std::nullopt;
  if (frame.checksum != hash64(bytes.substr(checksum_bytes, size - checksum_bytes))) return std::nullopt;
  frame.proven = static_cast<std::uint32_t>(sizes >> 32);
  frame.bytes = static_cast<std::uint32_t>((size + frame_unit - 1) / frame_unit * frame_unit);
  frame.entries = bytes.substr(frame_header_bytes, size - frame_header_bytes);
  return frame;
}

}  // namespace starling::storage::log
