#include "backup/core/row_index.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "format/key.hpp"

namespace starling::backup {
namespace {

/// An internal key, which older programs skip.
Bytes row_index_key() { return ring::join_names(ring::reserved_bucket, "row index"); }
Bytes index_part_key() { return row_index_key() + " part"; }

}  // namespace

void RowIndex::inherit(RowIndex older, std::size_t depth) {
  for (Row& row : older.rows) row.depth += depth;
  if (rows.empty() && dropped.empty()) {
    *this = std::move(older);
    return;
  }
  std::vector<Row> merged;
  merged.reserve(rows.size() + older.rows.size());
  std::size_t ours = 0;
  std::size_t gone = 0;
  for (const Row& row : older.rows) {
    while (ours < rows.size() && rows[ours].token <= row.token) merged.push_back(rows[ours++]);
    while (gone < dropped.size() && dropped[gone] < row.token) ++gone;
    if (gone == dropped.size() || dropped[gone] != row.token) merged.push_back(row);
  }
  while (ours < rows.size()) merged.push_back(rows[ours++]);
  rows = std::move(merged);
  const auto newer = std::exchange(dropped, {});
  std::ranges::set_union(newer, older.dropped, std::back_inserter(dropped));
}

std::span<const RowIndex::Row> RowIndex::within(format::ScanRange range) const {
  const Row* const end = rows.data() + rows.size();
  const Row* first =
      std::partition_point(rows.data(), end, [&](const Row& row) { return row.token < range.first.value; });
  const Row* last = first;
  while (last != end && last->token <= range.last.value) ++last;
  return {first, last};
}

bool RowIndex::is_current(BytesView key, std::size_t depth) const {
  if (depth == 0) return true;
  const Token token = ring::token_of(key);
  return std::ranges::count(within({token, token}), depth, &Row::depth) > 0;
}

RowIndex RowIndex::slice(format::ScanRange range) const {
  const auto found = within(range);
  return {{found.begin(), found.end()},
          {std::ranges::lower_bound(dropped, range.first.value), std::ranges::upper_bound(dropped, range.last.value)}};
}

std::optional<RowIndex> RowIndex::take_part(Token below, std::size_t entries_min) {
  const auto stays = [&](std::uint64_t token) { return token >= below.value; };
  const auto low_rows = std::ranges::partition(rows, stays, &Row::token);
  const auto low_dropped = std::ranges::partition(dropped, stays);
  if (low_rows.size() + low_dropped.size() < entries_min) return std::nullopt;
  RowIndex part{{low_rows.begin(), low_rows.end()}, {low_dropped.begin(), low_dropped.end()}};
  rows.erase(low_rows.begin(), low_rows.end());
  dropped.erase(low_dropped.begin(), low_dropped.end());
  part.sort();
  return part;
}

void RowIndex::sort() {
  if (!std::ranges::is_sorted(rows, {}, &Row::token)) std::ranges::sort(rows, {}, &Row::token);
  std::ranges::sort(dropped);
}

const IndexCursor::Window& IndexCursor::seek(Token token) {
  const auto is_loaded = [&] { return window_.tokens.first <= token && token <= window_.tokens.last; };
  if (!is_loaded()) window_ = source_(token);
  ensure(is_loaded(), "a window contains the token that it was loaded for");
  return window_;
}

Record index_record(const RowIndex& index) {
  ByteWriter out(2 * varint_bytes_max + 16 * index.rows.size() + 8 * index.dropped.size() + index_trailer_bytes);
  out.varint(index.rows.size());
  for (const RowIndex::Row& row : index.rows) {
    out.fixed64(row.token);
    out.fixed64(row.sum);
  }
  out.varint(index.dropped.size());
  for (const std::uint64_t token : index.dropped) out.fixed64(token);
  for (const RowIndex::Part& part : index.parts)
    for (const std::uint64_t field : {part.last, part.end, part.hash}) out.fixed64(field);
  Bytes state = std::move(out).take();
  ByteWriter trailer(index_trailer_bytes);
  trailer.fixed64(state.size());
  trailer.fixed64(hash64(state));
  state += std::move(trailer).take();
  return {row_index_key(), {std::move(state)}};
}

bool is_index(const Record& record) { return record.key == row_index_key(); }

Record index_part_record(const RowIndex& part) { return {index_part_key(), index_record(part).states}; }

bool is_index_part(const Record& record) { return record.key == index_part_key(); }

std::optional<RowIndex> decode_index(BytesView state) {
  RowIndex index;
  ByteReader in(state);
  index.rows.resize(in.count(16));
  for (RowIndex::Row& row : index.rows) row = {in.fixed64(), in.fixed64()};
  index.dropped.resize(in.count(8));
  for (std::uint64_t& token : index.dropped) token = in.fixed64();
  while (!in.failed() && in.rest().size() > index_trailer_bytes) {
    const RowIndex::Part part{in.fixed64(), in.fixed64(), in.fixed64()};
    in.require(index.parts.empty() || index.parts.back().last < part.last);
    index.parts.push_back(part);
  }
  const BytesView body = state.substr(0, state.size() - in.rest().size());
  in.require(in.fixed64() == body.size() && in.fixed64() == hash64(body));
  if (!in.finished()) return std::nullopt;
  return index;
}

}  // namespace starling::backup
