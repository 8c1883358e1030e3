#include "gateway/guard/conceal.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/printable.hpp"
#include "base/secret_box.hpp"

namespace starling::gateway {

namespace {

/// The core's cursors begin with their version, a small number.
constexpr char encrypted_cursor_mark = '\xec';

/// Adds the key that a link's problem is about, for a caller who may read it.
void name_keys(auto& links, Guard& guard) {
  for (auto& link : links)
    if (const auto key = ring::Key::from_bytes(link.key); key && guard.may_read(key->bucket()))
      link.problem += fmt::format(" (the key '{}' in bucket '{}')", printable(key->key()), printable(key->bucket()));
}

}  // namespace

void conceal(const Gateway& gateway, Guard& guard, const Method& method, Outcome& outcome) {
  if (method.permission == Permission::monitor) {
    if (auto* status = std::get_if<port::StatusReply>(&outcome)) name_keys(status->links, guard);
    if (auto* progress = std::get_if<port::LinkWaitReply>(&outcome)) name_keys(progress->pending, guard);
  }
  if (gateway.access.mode() == SecurityMode::open) return;
  if (auto* page = std::get_if<port::ScanReply>(&outcome)) {
    // The cursor of one collection names no key outside it.
    if (page->cursor.empty() || method.has(protocol::collection) || guard.may_read(std::nullopt)) return;
    if (const auto& secret = gateway.access.secret())
      page->cursor = encrypted_cursor_mark + encrypt_with(*secret, page->cursor, gateway.random);
    else
      outcome = port::Failure{{ErrorCode::not_ready, "this node does not have the cluster's secret yet: try again"}};
  } else if (auto* list = std::get_if<UploadList>(&outcome)) {
    for (UploadList::Item& item : list->uploads)
      if (ring::Key& key = item.end.key; !guard.may_read(key.bucket())) key.bytes.resize(key.bucket().size() + 1);
  } else if (auto* buckets = std::get_if<port::BucketsReply>(&outcome)) {
    if (guard.may_monitor()) return;
    std::erase_if(buckets->defaults, [&](const auto& bucket) { return !guard.may_read(bucket.first); });
    if (buckets->sizes) std::erase_if(*buckets->sizes, [&](const auto& size) { return !guard.may_read(size.name); });
  } else if (method.permission == Permission::none && gateway.access.mode() == SecurityMode::secured) {
    if (auto* status = std::get_if<port::StatusReply>(&outcome)) status->problems.clear();
    if (auto* failure = std::get_if<port::Failure>(&outcome)) failure->error.message = "not ready";
  } else if (auto* status = std::get_if<port::StatusReply>(&outcome)) {
    for (auto& collection : status->collections)
      if (!guard.may_read(collection.bucket)) collection.name.clear();
  }
}

Result<> reveal_cursor(const Gateway& gateway, Bytes& cursor) {
  if (!cursor.starts_with(encrypted_cursor_mark)) return {};
  const auto& secret = gateway.access.secret();
  auto plain = secret ? decrypt_with(*secret, BytesView(cursor).substr(1)) : std::nullopt;
  if (!plain) return fail(ErrorCode::invalid, "the cursor is not one that a scan has returned");
  cursor = *std::move(plain);
  return {};
}

}  // namespace starling::gateway
