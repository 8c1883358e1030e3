#include "format/key.hpp"

#include <fmt/format.h>

#include <utility>

namespace starling::ring {

namespace {

constexpr char separator = '\0';

Result<> check(BytesView bucket, BytesView key) {
  if (key.empty() || key.size() > key_bytes_max)
    return fail(ErrorCode::invalid, fmt::format("a key has 1 to {} bytes, not {}", key_bytes_max, key.size()));
  if (bucket.size() > bucket_bytes_max)
    return fail(ErrorCode::invalid,
                fmt::format("a bucket's name has at most {} bytes, not {}", bucket_bytes_max, bucket.size()));
  if (bucket.find(separator) != BytesView::npos) return fail(ErrorCode::invalid, "a bucket's name has no zero byte");
  return {};
}

Result<> check_item(BytesView bucket, BytesView collection, BytesView sort_key) {
  if (collection.empty()) return fail(ErrorCode::invalid, "a collection's name must not be empty");
  if (sort_key.empty()) return fail(ErrorCode::invalid, "a sort key must not be empty");
  if (const std::size_t bytes = collection.size() + sort_key.size(); bytes > key_bytes_max)
    return fail(ErrorCode::invalid, fmt::format("a collection's name and a sort key have at most {} bytes together, "
                                                "not {}",
                                                key_bytes_max, bytes));
  return check(bucket, sort_key);
}

Key placed(Bytes&& bytes) {
  const Token token = token_of(bytes);
  return {.bytes = std::move(bytes), .token = token};
}

/// Returns bucket, 0, key, without the prefix of an atomic key.
BytesView client_names(BytesView bytes, KeyKind kind) {
  return bytes.substr(kind == KeyKind::atomic ? reserved_bucket.size() + 1 + atomic_prefix.size() : 0);
}

ItemNames item_names(BytesView bytes) { return split_item(bytes).value_or(ItemNames{}); }

}  // namespace

Result<Key> Key::make(BytesView bucket, BytesView key) {
  if (auto checked = check(bucket, key); !checked) return std::unexpected(std::move(checked.error()));
  if (bucket == reserved_bucket &&
      (key.starts_with(atomic_prefix) || key.starts_with(item_prefix) || key.starts_with(atomic_item_prefix)))
    return fail(ErrorCode::invalid, "the cluster keeps that bucket for itself: choose another name");
  return placed(join_names(bucket, key));
}

Result<Key> Key::make_atomic(BytesView bucket, BytesView key) {
  if (auto checked = check(bucket, key); !checked) return std::unexpected(std::move(checked.error()));
  return placed(join_atomic_names(bucket, key));
}

Result<Key> Key::make_item(BytesView bucket, BytesView collection, BytesView sort_key) {
  if (auto checked = check_item(bucket, collection, sort_key); !checked) return std::unexpected(checked.error());
  return placed(std::move(collection_prefix(bucket, collection).append(sort_key)));
}

Key Key::atomic_item() const { return placed(with_item_kind(bytes, true)); }

Result<Key> Key::from_bytes(Bytes bytes) {
  const KeyKind kind = classify(bytes);
  if (is_item(kind)) {
    const ItemNames names = item_names(bytes);
    if (auto checked = check_item(names.bucket, names.collection, names.sort_key); !checked)
      return fail(ErrorCode::malformed, std::move(checked.error().message));
    return placed(std::move(bytes));
  }
  const BytesView view = client_names(bytes, kind);
  const std::size_t end = view.find(separator);
  if (end == Bytes::npos) return fail(ErrorCode::malformed, "a key without a bucket");
  if (auto checked = check(view.substr(0, end), view.substr(end + 1)); !checked)
    return fail(ErrorCode::malformed, std::move(checked.error().message));
  return placed(std::move(bytes));
}

BytesView Key::bucket() const {
  return is_item(kind) ? item_names(bytes).bucket : split_names(client_names(bytes, kind)).bucket;
}
BytesView Key::key() const {
  return is_item(kind) ? item_names(bytes).sort_key : split_names(client_names(bytes, kind)).key;
}
BytesView Key::collection() const { return item_names(bytes).collection; }

}  // namespace starling::ring
