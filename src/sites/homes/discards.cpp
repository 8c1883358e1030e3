#include "sites/homes/discards.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/hash.hpp"
#include "format/backup_formats.hpp"
#include "format/discarded_writes.hpp"
#include "format/large/content.hpp"
#include "format/receipts.hpp"

namespace starling::sites::homes {

namespace {

constexpr QuorumLevel majority{QuorumLevel::Kind::quorum};

std::optional<std::uint64_t> last_write_in(BytesView receipts) {
  const auto decoded = format::decode_receipts(receipts);
  return decoded ? std::optional(decoded->last_write_ms()) : std::nullopt;
}

/// Returns whether the copy's version dates from when this site was the home. Its receipts may not show that, because
/// each site on its way adds one. Versions that follow a failover are a whole lead higher.
bool is_from_own_term(const wire::AtomicOperation& copy, const ring::BucketFailovers& failovers) {
  const std::uint64_t bound_ms = failovers.version_ms + ring::lead_per_failover_ms / 2;
  return failovers.version_ms != 0 && copy.version_min < wire::atomic_version_at(bound_ms);
}

/// `own` is unset if the key is absent here. A write near the bounds may have crossed, and is kept all the same.
bool is_discarded(const std::optional<format::SavedRegister>& own, const wire::AtomicOperation& copy,
                  const Suspicion& suspicion, const ring::BucketFailovers& failovers) {
  if (!own) {
    // This site once had a value that is so old, so it has deleted it since.
    const std::uint64_t had_ms =
        std::max(failovers.held_ms, suspicion.loss != HomeLoss::none ? suspicion.copied_ms : 0);
    return !copy.removes() &&
           (last_write_in(copy.receipts).value_or(UINT64_MAX) < had_ms || is_from_own_term(copy, failovers));
  }
  if (own->version == copy.version_min && own->value == copy.value) return false;
  // The home may have written the key again since, so not even a later version shows that it had this one.
  if (suspicion.loss == HomeLoss::certain) return true;
  if (suspicion.loss == HomeLoss::possible && copy.version_min <= own->version && !suspicion.is_deleted) return true;
  const std::uint64_t written_ms = last_write_in(own->receipts).value_or(failovers.last.noticed_ms);
  return failovers.last.may_discard(written_ms) || failovers.deposing.may_discard(written_ms);
}

/// Returns "BUCKET/KEY@VERSION". An item has its collection before its sort key, and a delete has no version.
ring::Key record_key(const ring::Key& key, const std::optional<format::SavedRegister>& own) {
  constexpr std::size_t name_bytes_max = ring::key_bytes_max - 100;
  Bytes name = fmt::format("{}/{}{}{}", key.bucket(), key.collection(), ring::is_item(key.kind) ? "/" : "", key.key());
  if (name.size() > name_bytes_max)
    name = name.substr(0, name_bytes_max) + "..." + to_hex(hash64(key.bytes));
  else if (ring::is_item(key.kind) || key.bucket().contains('/'))  // another key could have the same name
    name += "#" + to_hex(hash64(key.bytes));
  name += own ? fmt::format("@{}", own->version) : "@deleted";
  if (own && own->type != ValueType::string) name += fmt::format(".{}", name_of(own->type));
  return ring::Key::make_item(format::discarded_bucket, format::discarded_collection, name).value();
}

void keep(Runner& runner, const ring::Key& key, const std::optional<format::SavedRegister>& own,
          const Callback<bool>& then) {
  constexpr std::chrono::milliseconds ttl = std::chrono::days(format::discarded_ttl_days);
  port::PutRequest put{.key = record_key(key, own),
                       .value = format::large::wrap({Bytes(own ? own->value : BytesView())}),
                       .w = majority,
                       .ttl_ms = ttl.count(),
                       .replace = true};
  runner.request<port::PutReply>(std::move(put), [then](const Result<port::PutReply>& written) {
    if (!written) return then(std::unexpected(written.error()));
    then(true);
  });
}

/// Keeps a delete that the home lacks, although the home has written the key again. Only its tombstone shows that.
void keep_if_deleted_late(Runner& runner, const ring::Key& key, const ring::BucketFailovers& failovers,
                          Suspicion suspicion, const Callback<bool>& then) {
  const port::StatesRequest request{.keys = {key}, .replicas = {}, .bytes_max = 4096, .receipts = true};
  runner.request<port::StatesReply>(request, [=, &runner](const Result<port::StatesReply>& read) {
    if (!read) return then(std::unexpected(read.error()));
    if (read->dots.empty()) return then(false);
    const std::uint64_t deleted_ms = last_write_in(read->states.front().receipts).value_or(0);
    // The sweep takes the receipts, and leaves a tombstone that stays until the other site has confirmed it.
    const bool is_late = deleted_ms == 0
                             ? suspicion.copied_ms < failovers.deposing.noticed_ms
                             : failovers.last.may_discard(deleted_ms) || failovers.deposing.may_discard(deleted_ms);
    if (!is_late && suspicion.loss != HomeLoss::certain) return then(false);
    keep(runner, key, std::nullopt, then);
  });
}

void find_after(Runner& runner, Bytes cursor, const Callback<bool>& then) {
  port::QueryRequest query{.range = {ring::collection_prefix(format::discarded_bucket, format::discarded_collection)},
                           .cursor = std::move(cursor),
                           .limit = 1,
                           .shows = port::QueryRequest::Shows::names,
                           .contexts = false};
  runner.request<port::ScanReply>(std::move(query), [&runner, then](Result<port::ScanReply> page) {
    if (!page) return then(std::unexpected(page.error()));
    if (!page->items.empty() || page->cursor.empty()) return then(!page->items.empty());
    find_after(runner, std::move(page->cursor), then);
  });
}

}  // namespace

void keep_if_discarded(Runner& runner, std::shared_ptr<const port::AtomicRequest> copy, Suspicion suspicion,
                       Callback<bool> then) {
  const ring::BucketFailovers failovers = runner.ring().policy().sites.failovers.of(copy->key.bucket());
  if (failovers.last.noticed_ms == 0 && suspicion.loss == HomeLoss::none) return then(false);
  const Token token = copy->key.token;
  const port::BackupScanRequest scan{
      .partition = runner.ring().partition_of(token), .r = majority, .ranges = {{token, token}}};
  runner.request<port::BackupReply>(scan, [&runner, copy = std::move(copy), suspicion, failovers,
                                           then = std::move(then)](const Result<port::BackupReply>& page) {
    if (!page) return then(std::unexpected(page.error()));
    const auto item = std::ranges::find(page->items, copy->key.bytes, &port::BackupReply::Item::key);
    const bool is_stored = item != page->items.end() && item->live > 0 && !item->states.empty();
    const auto own = is_stored ? format::decode_saved_register(item->states.front()) : std::nullopt;
    const bool has_expired = runner.view().time.has_passed(own ? own->expires : copy->operation.expires);
    if (has_expired) return then(false);
    const bool has_tombstone = item != page->items.end() && item->live == 0;
    // Whatever the times say, this site has never had the key, or has lost it in a rollback of its own.
    if (!own && !has_tombstone && copy->operation.version_min > suspicion.swept_max) return then(false);
    if (is_discarded(own, copy->operation, suspicion, failovers)) return keep(runner, copy->key, own, then);
    if (!has_tombstone || copy->operation.removes()) return then(false);
    keep_if_deleted_late(runner, copy->key, failovers, suspicion, then);
  });
}

void log_discarded(Runner& runner, std::uint64_t writes) {
  runner.out().notice(
      port::NoticeKind::writes_discarded, port::Severity::warning, {},
      fmt::format("discards the last writes of {} atomic key{}, which their home does not have. They are "
                  "kept in the bucket '{}': see 'kvcli status'",
                  writes, writes == 1 ? "" : "s", format::discarded_bucket));
}

void find_discarded(Runner& runner, Callback<bool> then) { find_after(runner, {}, then); }

}  // namespace starling::sites::homes
