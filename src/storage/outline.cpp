#include "storage/outline.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "causal/codec.hpp"
#include "causal/visibility.hpp"
#include "format/envelope.hpp"
#include "format/register_head.hpp"
#include "format/reserved_bucket.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

namespace {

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
        const BytesView taken(piece.begin(), in.rest().begin());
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
  bool has_value = false;
  Bytes kept;
  if (atomic) kept = row.take([&](ByteReader& in) { has_value = format::read_register_head(in).has_value; });
  row.skip(size - kept.size());
  if (has_value) kept += '\0';
  return kept;
}

/// Adds up the siblings of a row.
struct ContentSum {
  bool atomic{};
  RowContent content{};
  std::pair<std::uint64_t, std::uint64_t> top_ballot{};

  void add(const causal::Sibling& sibling, BytesView value) {
    if (sibling.tombstone) return;
    if (atomic) {
      ByteReader proposal(value);
      const format::RegisterHead head = format::read_register_head(proposal);
      const std::pair ballot(head.epoch.value, sibling.hlc);
      if (ballot > top_ballot) content.live = head.has_value;
      top_ballot = std::max(top_ballot, ballot);
    } else if (causal::is_value(sibling)) {
      content.live = true;
      const auto envelope = format::open_envelope(value);
      if (envelope && envelope->manifest) content.chunk_bytes += envelope->manifest->bytes;
    }
  }
};

}  // namespace

std::optional<Bytes> outline_of(Token token, BytesView key, std::size_t row_bytes, const ReadPiece& read) {
  const bool atomic = ring::is_register(ring::classify(key));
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
  ContentSum sum{ring::is_register(ring::classify(key))};
  ByteReader in(row);
  for (std::uint64_t siblings = causal::skip_to_siblings(in); siblings > 0 && !in.failed(); --siblings) {
    BytesView value;
    const causal::Sibling sibling = causal::read_sibling(in, value);
    sum.add(sibling, value);
  }
  return in.failed() ? RowContent{} : sum.content;
}

RowContent content_of(BytesView key, const causal::Object& row) {
  ContentSum sum{ring::is_register(ring::classify(key))};
  for (const causal::Sibling& sibling : row.siblings) sum.add(sibling, sibling.value);
  return sum.content;
}

}  // namespace starling::storage
