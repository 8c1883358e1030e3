#include "format/backup_formats.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "base/byte_stream.hpp"
#include "format/register_head.hpp"

namespace starling::format {

Bytes encode_ranges(const ScanRanges& ranges) {
  ByteWriter out(ranges.size() * sizeof(ScanRange));
  for (const auto& [first, last] : ranges) {
    out.fixed64(first.value);
    out.fixed64(last.value);
  }
  return std::move(out).take();
}

Result<ScanRanges> decode_ranges(BytesView bytes) {
  ScanRanges ranges;
  ByteReader in(bytes);
  while (!in.rest().empty() && ranges.size() < scan_ranges_max) {
    const ScanRange range{{in.fixed64()}, {in.fixed64()}};
    in.require(range.first <= range.last && (ranges.empty() || ranges.back().last < range.first));
    ranges.push_back(range);
  }
  if (in.finished()) return ranges;
  return fail(ErrorCode::invalid,
              fmt::format("ranges must be up to {} pairs of tokens, ascending and disjoint", scan_ranges_max));
}

bool contains(const ScanRanges& ranges, Token token) {
  const auto range = std::ranges::lower_bound(ranges, token, {}, &ScanRange::last);
  return range != ranges.end() && range->first <= token;
}

int PartitionSummary::leaf_bits() const {
  return static_cast<int>(std::bit_width(tokens.last.value - tokens.first.value)) - std::countr_zero(leaves.size());
}

Bytes encode_summary(const PartitionSummary& summary) {
  ByteWriter out(8 * (2 + summary.leaves.size() + summary.recent.size()) + 2 * varint_bytes_max);
  out.fixed64(summary.tokens.first.value);
  out.fixed64(summary.tokens.last.value);
  out.varint(summary.leaves.size());
  for (const std::uint64_t sum : summary.leaves) out.fixed64(sum);
  out.varint(summary.recent.size());
  for (const RecentChange change : summary.recent) out.fixed64(change.bits);
  return std::move(out).take();
}

std::optional<PartitionSummary> decode_summary(BytesView bytes) {
  ByteReader in(bytes);
  PartitionSummary summary{{{in.fixed64()}, {in.fixed64()}}, {}, {}};
  summary.leaves.resize(in.count(8));
  for (std::uint64_t& sum : summary.leaves) sum = in.fixed64();
  summary.recent.resize(in.count(8));
  for (RecentChange& change : summary.recent) change.bits = in.fixed64();
  in.require(summary.tokens.first <= summary.tokens.last && summary.leaves.size() >= 2 &&
             std::has_single_bit(summary.leaves.size()) && summary.leaf_bits() >= 0);
  if (!in.finished()) return std::nullopt;
  return summary;
}

Bytes encode_saved_register(const SavedRegister& saved) {
  ByteWriter out(5 * varint_bytes_max + saved.value.size() + saved.receipts.size());
  out.varint(saved.version);
  out.varint(saved.expires);
  out.sized_bytes(saved.value);
  const auto form =
      static_cast<std::uint8_t>(static_cast<int>(saved.type) | (saved.compressed ? compressed_content : 0));
  if (form != 0 || !saved.receipts.empty()) out.sized_bytes(saved.receipts);
  if (form != 0) out.byte(form);
  return std::move(out).take();
}

std::optional<SavedRegister> decode_saved_register(BytesView bytes) {
  ByteReader in(bytes);
  SavedRegister saved{in.varint(), in.varint(), in.sized_bytes()};
  if (!in.finished()) saved.receipts = in.sized_bytes();
  const std::uint8_t form = in.finished() ? 0 : in.byte();
  saved.type = static_cast<ValueType>(form & ~compressed_content);
  saved.compressed = (form & compressed_content) != 0;
  in.require(static_cast<std::size_t>(saved.type) < value_type_names.size());
  if (!in.finished()) return std::nullopt;
  return saved;
}

}  // namespace starling::format
