#include "storage/item_scan.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "causal/codec.hpp"
#include "storage/commands.hpp"

namespace starling::storage {

namespace {

std::optional<WatchPass> decode_watch_pass(BytesView bytes, const causal::Baselines* baselines) {
  if (bytes.empty()) return WatchPass{};
  ByteReader in(bytes);
  const bool continued = in.byte() != 0;
  auto until = causal::decode_seen(in.sized_bytes(), baselines);
  auto known = causal::decode_seen(in.sized_bytes(), baselines);
  auto unsettled = causal::decode_seen(in.sized_bytes(), baselines);
  if (!until || !known || !unsettled || !in.finished()) return std::nullopt;
  return WatchPass{continued, *std::move(until), *std::move(known), *std::move(unsettled)};
}

}  // namespace

ring::Key item_key(const ring::ItemRange& range, BytesView sort_key) {
  Bytes bytes = range.collection + Bytes(sort_key);
  const Token token = ring::token_of(bytes);
  return {std::move(bytes), token};
}

void unpack(ScanAnswer& page, const ring::ItemRange& range) {
  if (!page.packed) return;
  std::vector<ScannedRow> rows;
  rows.reserve(page.packed->size() + page.rows.size());
  for (std::size_t i = 0; i < page.packed->size(); ++i) {
    const format::ItemPage::Item item = (*page.packed)[i];
    auto object = causal::decode_object(item.object);
    ensure(object.has_value(), "only valid rows are packed");
    object->context = page.absent.context;
    Bytes key;
    key.reserve(range.collection.size() + item.sort_key.size());
    key.append(range.collection).append(item.sort_key);
    rows.push_back({{std::move(key), item.token, ring::KeyKind::item}, *std::move(object)});
  }
  std::ranges::move(page.rows, std::back_inserter(rows));
  page.rows = std::move(rows);
  page.packed = {};
}

Bytes encode(const WatchPass& pass) {
  if (pass == WatchPass{}) return {};
  ByteWriter out(64);
  out.byte(pass.continued ? 1 : 0);
  out.sized_bytes(causal::encode_compact(pass.until));
  out.sized_bytes(causal::encode_compact(pass.known));
  out.sized_bytes(causal::encode_compact(pass.unsettled));
  return std::move(out).take();
}

Bytes encode(const ItemScan& scan) {
  const ring::ItemRange& range = scan.range;
  ByteWriter out(range.collection.size() + range.start.size() + range.end.size() + 16);
  out.sized_bytes(range.collection);
  out.sized_bytes(range.start);
  out.sized_bytes(range.end);
  out.byte(range.reverse ? 1 : 0);
  out.varint(scan.names.size());
  for (const Bytes& name : scan.names) out.sized_bytes(name);
  out.sized_bytes(scan.changed_since ? causal::encode_compact(*scan.changed_since) : Bytes());
  return std::move(out).take();
}

Result<ItemScan> decode_item_scan(BytesView bytes, BytesView pass, const causal::Baselines* baselines) {
  ByteReader in(bytes);
  ItemScan scan{{Bytes(in.sized_bytes()), Bytes(in.sized_bytes()), Bytes(in.sized_bytes()), in.byte() != 0}};
  scan.names.resize(in.count(2));
  for (Bytes& name : scan.names) name = in.sized_bytes();
  if (const BytesView dots = in.sized_bytes(); !dots.empty()) {
    auto seen = causal::decode_seen(dots, baselines);
    if (!seen) return std::unexpected(std::move(seen.error()));
    scan.changed_since = *std::move(seen);
  }
  const auto collection = ring::split_item(scan.range.collection);
  in.require(collection && collection->sort_key.empty() && !(scan.range.reverse && scan.reports_seen()));
  in.require(std::ranges::adjacent_find(scan.names, std::greater_equal()) == scan.names.end());
  auto decoded = decode_watch_pass(pass, baselines);
  if (!in.finished() || !decoded) return fail(ErrorCode::malformed, "a scan names no valid range of items");
  scan.pass = *std::move(decoded);
  return scan;
}

}  // namespace starling::storage
