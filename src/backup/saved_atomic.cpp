#include "backup/saved_atomic.hpp"

#include <utility>

#include "base/compression.hpp"
#include "client/atomic_type.hpp"
#include "format/backup_formats.hpp"
#include "format/key.hpp"
#include "redis/encoding/collection.hpp"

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

Bytes register_name(const api::AtomicItem& item) {
  if (item.collection.empty()) return ring::join_atomic_names(item.bucket, item.key);
  return ring::with_item_kind(stored_name({item.bucket, item.key, item.collection}), true);
}

Record atomic_record(const api::AtomicItem& item) {
  return {item.collection.empty() ? ring::join_names(item.bucket, item.key) : register_name(item),
          {format::encode_saved_register(
              {item.version, item.expires_ms, item.value, item.receipts, client::stored_type(item.type)})},
          1};
}

std::optional<api::AtomicItem> atomic_in(const Record& record) {
  const auto key = ring::Key::from_bytes(record.key);
  if (!key || record.states.size() != 1) return std::nullopt;
  const auto saved = format::decode_saved_register(record.states.front());
  if (!saved) return std::nullopt;
  auto value = saved->compressed ? decompress(saved->value) : Bytes(saved->value);
  if (!value || !redis::is_canonical(saved->type, *value)) return std::nullopt;
  return api::AtomicItem{{*std::move(value), saved->version, {}, client::public_type(saved->type)},
                         Bytes(key->key()),
                         Bytes(key->bucket()),
                         saved->expires,
                         Bytes(saved->receipts),
                         Bytes(key->collection())};
}

}  // namespace starling::backup
