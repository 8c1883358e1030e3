#include "backup/saved_atomic.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "ring/key.hpp"

namespace starling::backup {

void scan_atomic(api::Client& client, const api::ScanOptions& options, api::Callback<api::AtomicPage> then) {
  api::AtomicKeys(client).scan(
      options, [first = options.cursor.empty(), then = std::move(then)](api::Result<api::AtomicPage> page) mutable {
        if (first && !page && page.error().code == api::ErrorCode::unsupported) return then(api::AtomicPage());
        then(std::move(page));
      });
}

bool refuses_receipts(const api::Error& error) {
  return error.code == api::ErrorCode::invalid || error.code == api::ErrorCode::unsupported;
}

Record atomic_record(const api::AtomicItem& item) {
  ByteWriter state(4 * varint_bytes_max + item.value.size() + item.receipts.size());
  state.varint(item.version);
  state.varint(item.expires_ms);
  state.sized_bytes(item.value);
  if (!item.receipts.empty()) state.sized_bytes(item.receipts);
  return {ring::join_names(item.bucket, item.key), {std::move(state).take()}, 1};
}

std::optional<api::AtomicItem> atomic_in(const Record& record) {
  const auto [bucket, key] = ring::split_names(record.key);
  if (key.empty() || record.states.size() != 1) return std::nullopt;
  api::AtomicItem item{{}, Bytes(key), Bytes(bucket)};
  ByteReader state(record.states.front());
  item.version = state.varint();
  item.expires_ms = state.varint();
  item.value = state.sized_bytes();
  if (!state.finished()) item.receipts = state.sized_bytes();
  if (state.failed() || !state.finished()) return std::nullopt;
  return item;
}

}  // namespace starling::backup
