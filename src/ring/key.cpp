#include "ring/key.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/hash.hpp"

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

Key placed(Bytes bytes) {
  const Token token{hash64(bytes)};
  return {.bytes = std::move(bytes), .token = token};
}

/// Returns bucket, 0, key, without the prefix of an atomic key.
BytesView client_names(BytesView bytes, KeyKind kind) {
  return bytes.substr(kind == KeyKind::atomic ? reserved_bucket.size() + 1 + atomic_prefix.size() : 0);
}

}  // namespace

Result<Key> Key::make(BytesView bucket, BytesView key) {
  if (auto checked = check(bucket, key); !checked) return std::unexpected(std::move(checked.error()));
  if (bucket == reserved_bucket && key.starts_with(atomic_prefix))
    return fail(ErrorCode::invalid, "the cluster keeps that bucket for itself: choose another name");
  return placed(join_names(bucket, key));
}

Result<Key> Key::make_atomic(BytesView bucket, BytesView key) {
  if (auto checked = check(bucket, key); !checked) return std::unexpected(std::move(checked.error()));
  return placed(join_atomic_names(bucket, key));
}

Result<Key> Key::from_bytes(Bytes bytes) {
  const BytesView view = client_names(bytes, classify(bytes));
  const std::size_t end = view.find(separator);
  if (end == Bytes::npos) return fail(ErrorCode::malformed, "a key without a bucket");
  if (auto checked = check(view.substr(0, end), view.substr(end + 1)); !checked)
    return fail(ErrorCode::malformed, std::move(checked.error().message));
  return placed(std::move(bytes));
}

BytesView Key::bucket() const { return split_names(client_names(bytes, kind)).bucket; }
BytesView Key::key() const { return split_names(client_names(bytes, kind)).key; }

}  // namespace starling::ring
