#include "storage/outline.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "causal/codec.hpp"
#include "causal/visibility.hpp"
#include "ring/reserved_bucket.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

namespace {

struct RegisterHead {
  std::uint64_t epoch{};
  bool has_value{};
};

/// Reads an atomic register (atomic/register.cpp) up to the length of its value.
RegisterHead read_register_head(ByteReader& in) {
  const std::uint8_t format = in.byte();
  const std::uint64_t epoch = in.varint();
  in.varint();  // version
  if (format == 2) {
    in.sized_bytes();  // receipts and queue
    return {.epoch = epoch, .has_value = in.byte() != 0};
  }
  in.require(format == 1);
  for (std::uint64_t receipts = in.varint(); receipts > 0 && !in.failed(); --receipts) {
    in.fixed64();
    in.varint();
    in.varint();
  }
  in.varint();  // retiring
  return {.epoch = epoch, .has_value = in.byte() != 0};
}

/// Reads a MessagePack integer or length. `tag8` is the type byte of its 8-bit form.
std::uint64_t read_packed(ByteReader& in, unsigned tag8) {
  const unsigned tag = in.byte();
  if (tag < 0x80) return tag;
  in.require(tag - tag8 < 4);
  std::uint64_t number = 0;
  for (const char byte : in.bytes(1U << (tag - tag8) % 4)) number = number << 8 | static_cast<std::uint8_t>(byte);
  return number;
}

/// Returns the size that a manifest (gateway/large/envelope.cpp) states, or 0 for any other value.
std::uint64_t size_in_manifest(BytesView value) {
  if (!value.starts_with(ring::envelope_magic)) return 0;
  constexpr unsigned array = 0x90;
  constexpr unsigned bin8 = 0xc4;
  constexpr unsigned uint8 = 0xcc;
  ByteReader in(value.substr(ring::envelope_magic.size()));
  in.require(in.byte() == array + 2);
  in.bytes(read_packed(in, bin8));  // content type
  in.require(in.byte() == array + 3);
  in.bytes(read_packed(in, bin8));  // upload
  return read_packed(in, uint8);
}

/// Reads a row from front to back, in pieces.
struct PieceReader {
  const ReadPiece& read;
  std::size_t end{};
  std::size_t offset{};
  BytesView piece{};  ///< read ahead from `offset`
  bool failed{};

  /// Runs `parse` on ever larger pieces until it succeeds. Returns the bytes that it consumed.
  BytesView take(const std::function<void(ByteReader&)>& parse) {
    while (!failed) {
      ByteReader in(piece);
      parse(in);
      if (!in.failed()) {
        const BytesView taken(piece.begin(), in.bytes(0).begin());
        skip(taken.size());
        return taken;
      }
      const std::size_t had = piece.size();
      piece = read(offset, std::min(end - offset, std::max(row_piece_bytes, 2 * had)));
      failed = piece.size() <= had;
    }
    return {};
  }

  void skip(std::uint64_t bytes) {
    failed = failed || bytes > end - offset;
    offset += bytes;
    piece.remove_prefix(std::min<std::size_t>(bytes, piece.size()));
  }
};

/// Advances past a sibling's value. Returns the part of it that belongs in an outline.
Bytes take_value(PieceReader& row, const causal::Sibling& sibling, bool atomic) {
  std::uint64_t size = 0;
  row.take([&](ByteReader& in) { size = in.varint(); });
  if (causal::is_touch(sibling)) return Bytes(row.take([&](ByteReader& in) { in.bytes(size); }));
  RegisterHead head;
  Bytes kept;
  if (atomic) kept = row.take([&](ByteReader& in) { head = read_register_head(in); });
  row.skip(size - kept.size());
  if (head.has_value) kept += '\0';
  return kept;
}

}  // namespace

std::optional<Bytes> outline_of(Token token, BytesView key, std::size_t row_bytes, const ReadPiece& read) {
  const bool atomic = ring::classify(key) == ring::KeyKind::atomic;
  PieceReader row{.read = read, .end = row_bytes};
  ByteWriter out(std::min(row_bytes, row_piece_bytes));
  std::uint64_t siblings = 0;
  out.bytes(row.take([&](ByteReader& in) { siblings = causal::skip_to_siblings(in); }));
  for (; siblings > 0 && !row.failed; --siblings) {
    causal::Sibling sibling;
    out.bytes(row.take([&](ByteReader& in) { sibling = causal::read_sibling_head(in); }));
    if (!sibling.tombstone) out.sized_bytes(take_value(row, sibling, atomic));
  }
  if (row.failed) return std::nullopt;
  Bytes outline = std::move(out).take();
  seal(outline, token.value);
  return outline;
}

std::optional<Bytes> outline_of(Token token, BytesView key, BytesView row) {
  return outline_of(token, key, row.size(), [&](std::size_t offset, std::size_t) { return row.substr(offset); });
}

RowContent content_of(BytesView key, BytesView row) {
  const bool atomic = ring::classify(key) == ring::KeyKind::atomic;
  RowContent content;
  std::pair<std::uint64_t, std::uint64_t> top_ballot;
  ByteReader in(row);
  for (std::uint64_t siblings = causal::skip_to_siblings(in); siblings > 0 && !in.failed(); --siblings) {
    const causal::Sibling sibling = causal::read_sibling_head(in);
    if (sibling.tombstone) continue;
    const BytesView value = in.sized_bytes();
    if (atomic) {
      ByteReader proposal(value);
      const RegisterHead head = read_register_head(proposal);
      const std::pair ballot(head.epoch, sibling.hlc);
      if (ballot > top_ballot) content.live = head.has_value;
      top_ballot = std::max(top_ballot, ballot);
    } else if (causal::is_value(sibling)) {
      content.live = true;
      content.chunk_bytes += size_in_manifest(value);
    }
  }
  return in.failed() ? RowContent{} : content;
}

}  // namespace starling::storage
