#include "backup/key_writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/atomic_restore.hpp"
#include "backup/core/key_restore.hpp"
#include "backup/partition_file.hpp"
#include "backup/saved_atomic.hpp"
#include "base/hash.hpp"
#include "causal/visibility.hpp"

namespace starling::backup {
namespace {

/// Returns the bytes that the restore of a key has in flight.
std::size_t weight_of(const SavedKey& saved) {
  constexpr std::size_t chunk_window = 1024 * 1024;
  std::size_t bytes = saved.key.size() + (saved.large_values.empty() ? 0 : chunk_window);
  for (const causal::Sibling& sibling : saved.state.siblings) bytes += sibling.value.size();
  return bytes;
}

void count_fate(FateCounts& counts, Fate fate, bool atomic) {
  switch (fate) {
    case Fate::created: ++counts.created; break;
    case Fate::changed: ++counts.changed; break;
    case Fate::unchanged: ++counts.unchanged; break;
    case Fate::kept: ++(atomic ? counts.atomic_kept : counts.kept); break;
    case Fate::deleted: ++counts.deleted; break;
    case Fate::expired: ++counts.expired; break;
    case Fate::removed: ++counts.removed; break;
    case Fate::outlives: ++counts.atomic_outliving; break;
    case Fate::none: break;
  }
}

}  // namespace

KeyWriter::KeyWriter(const Environment& environment, const Chain& chain, RestoreRule rule, Origin origin,
                     DefaultsByBucket defaults, bool items, RestoreCounts& counts, RestoredHistory* history)
    : environment_(environment),
      chain_(chain),
      rule_(rule),
      origin_(origin),
      defaults_(std::move(defaults)),
      items_(items),
      counts_(counts),
      history_(history) {
  uncompressed_.merge(uncompressed_buckets(chain_.front().metadata.buckets));
}

BackupReader::Visitor KeyWriter::visitor() {
  BackupReader::Visitor all{std::bind_front(&KeyWriter::add_plain, this),
                            std::bind_front(&KeyWriter::add_atomic, this)};
  if (history_ != nullptr) all.clock = std::bind_front(&RestoredHistory::add_clock, history_);
  // One of the other modes changes no key that exists, and one deletes all that the backup lacks.
  if (rule_.mode != RestoreMode::join && rule_.mode != RestoreMode::replace) return all;
  all.deleted_plain = std::bind_front(&KeyWriter::delete_plain, this);
  all.deleted_atomic = std::bind_front(&KeyWriter::delete_atomic, this);
  return all;
}

bool KeyWriter::continues() const {
  const auto progress = writer_.progress();
  return progress.failed + progress.in_doubt == 0 && !environment_.observer.cancelled();
}

Outcome<> KeyWriter::finish() {
  Observer& observer = environment_.observer;
  const auto report = writer_.finish();
  if (receipts_refused_)
    observer.note(
        "receipts of atomic keys were NOT restored, so a retried write can apply again: a cluster takes them "
        "only after its upgrade is finished");
  const auto& failed = report.failed.empty() ? report.in_doubt : report.failed;
  if (failed.empty() && !observer.cancelled()) return {};
  const bool is_refused = !failed.empty() && failed.front().error.code == api::ErrorCode::invalid;
  if (!rule_.dry_run)
    observer.note(is_refused ? "the restore is incomplete, and may have written other keys"
                             : "the restore is incomplete: it is safe to run the same command again");
  if (observer.cancelled()) return local_error("interrupted");
  if (lacks_method(failed.front().error))
    return local_error("a node runs an earlier release than this kvcli: upgrade all nodes before the restore");
  return cluster_error(failed.front().error);
}

Outcome<> KeyWriter::check_complete() const {
  if (not_at_home_ > 0)
    return local_error(
        fmt::format("all but {} of the atomic keys and items were restored. Restore those at their home: {}",
                    not_at_home_, home_refusal_));
  if (undeclared_.empty()) return {};
  return local_error(
      fmt::format("the atomic items of {} {} are left out, because the saved site had them only from a link: run "
                  "'kvcli bucket set BUCKET --items atomic', and repeat the restore",
                  undeclared_.size() == 1 ? "bucket" : "buckets", fmt::join(undeclared_, ", ")));
}

KeyWriter::OnFate KeyWriter::counted_if_at_home(const Completion& done, ring::KeyKind kind) {
  return [this, done, kind](const api::Result<Fate>& fate) {
    if (fate || fate.error().code != api::ErrorCode::not_home) return counted(done, kind)(fate);
    {
      const std::lock_guard lock(counting_);
      if (not_at_home_++ == 0) home_refusal_ = fate.error().message;
    }
    done({});
  };
}

KeyWriter::OnFate KeyWriter::counted(const Completion& done, ring::KeyKind kind) {
  return on_success(done, [this, done, kind](Fate fate) {
    {
      const std::lock_guard lock(counting_);
      count_fate(counts_, fate, ring::is_register(kind));
      if (ring::is_item(kind)) count_fate(counts_.items, fate, ring::is_register(kind));
    }
    done({});
  });
}

KeyWriter::OnFate KeyWriter::recorded(const Completion& done, const SavedKey& saved) {
  auto count = counted(done, ring::classify(saved.key));
  if (history_ == nullptr) return count;
  history_->add_context(saved.key, saved.state.context);
  return [this, count, key = saved.key, dots = causal::live_dots(saved.state)](const api::Result<Fate>& fate) {
    if (const std::lock_guard lock(counting_); fate) history_->add_key(key, dots, *fate);
    count(fate);
  };
}

bool KeyWriter::can_hold(BytesView key) const {
  const auto item = ring::split_item(key);
  return !item || (items_ && has_atomic_items(defaults_, item->bucket) == ring::is_register(ring::classify(key)));
}

bool KeyWriter::add_plain(SavedKey saved) {
  if (!continues()) return false;
  if (!can_hold(saved.key)) return true;
  if (chain_.size() > 1 && rule_.mode == RestoreMode::join && !saved.state.live())
    tombstones_.insert(hash64(saved.key));
  const BytesView bucket = client_names(saved.key).bucket;
  Cluster& cluster = uncompressed_.contains(bucket) ? uncompressed_cluster_ : cluster_;
  writer_.run(saved.key, weight_of(saved), [&](const Completion& done) {
    auto then = recorded(done, saved);
    start_plain(std::move(saved), cluster, source_, std::move(then), done);
  });
  return true;
}

std::unique_ptr<ChunkFeed> KeyWriter::add_announced(SavedKey saved) {
  if (!continues() || !can_hold(saved.key)) return nullptr;
  const api::Backup requests(environment_.client, chain_.front().metadata.partitions);
  auto feed = std::make_unique<ChunkFeed>(
      environment_, uncompressed_.contains(client_names(saved.key).bucket) ? requests.uncompressed() : requests);
  writer_.run(saved.key, weight_of(saved), [&](const Completion& written) {
    const Completion done = [written, chunks = feed.get()](api::Result<void> result) {
      written(std::move(result));
      chunks->on_restored();
    };
    auto then = [done, count = recorded(done, saved), chunks = feed.get()](const api::Result<Fate>& fate) {
      if (chunks->lacked_chunk()) return done({});
      count(fate);
    };
    start_plain(std::move(saved), *feed, feed->source(), std::move(then), done);
  });
  return feed;
}

bool KeyWriter::has_value(const SavedKey& saved) const {
  return !causal::visible(saved.state, rule_.deadline_min ? 0 : environment_.now_ms(), saved.latest).empty();
}

void KeyWriter::start_plain(SavedKey saved, Cluster& cluster, const RecordSource& source, OnFate then,
                            const Completion& done) {
  saved.latest_now = last_write_wins(defaults_, client_names(saved.key).bucket);
  if (!holds_deletes_ || has_value(saved))
    return restore_key(cluster, source, std::move(saved), rule_, std::move(then), origin_);
  const Bytes key = saved.key;
  cluster.get(key, on_success(done, [this, &cluster, &source, saved = std::move(saved), then = std::move(then), done,
                                     origin = origin_](const api::StoredState& stored) mutable {
                const auto current = decode_state(stored.states);
                if (!current) return done(current.error());
                if (causal::visible(*current, environment_.now_ms(), false).empty())
                  return restore_key(cluster, source, std::move(saved), rule_, std::move(then), origin);
                if (rule_.mode != RestoreMode::exact) hold_back(std::move(saved));
                done({});
              }));
}

void KeyWriter::hold_back(SavedKey saved) {
  // The chunks of an expired large value will have passed by then, and a tombstone hides the same older values.
  saved.large_values.clear();
  for (causal::Sibling& sibling : saved.state.siblings)
    if (large::manifest_in(sibling.value))
      sibling = {.dot = sibling.dot, .tombstone = true, .hlc = sibling.hlc, .value = {}};
  const std::lock_guard lock(counting_);
  held_plain_.push_back(std::move(saved));
}

void KeyWriter::release_deletes() {
  holds_deletes_ = false;
  for (SavedKey& saved : std::exchange(held_plain_, {})) add_plain(std::move(saved));
  for (api::AtomicItem& saved : std::exchange(held_atomic_, {})) add_atomic(std::move(saved));
}

bool KeyWriter::add_atomic(api::AtomicItem saved) {
  if (!continues()) return false;
  const ring::KeyKind kind = ring::classify(register_name(saved));
  if (const Bytes name = register_name(saved); !can_hold(name)) {
    if (const BytesView bucket = client_names(name).bucket; !has_atomic_items(chain_.front().metadata.buckets, bucket))
      undeclared_.insert(quote_key(bucket));
    else if (rule_.dry_run)
      counted([](const api::Result<void>&) {}, kind)(Fate::created);  // it has declared no bucket
    return true;
  }
  writer_.run(saved.key, saved.key.size() + saved.value.size() + saved.receipts.size(), [&](const Completion& done) {
    RestoreRule rule = rule_;
    if (rule.mode == RestoreMode::join && origin_.foreign_id != 0) rule.mode = RestoreMode::missing;
    const auto restore = [this, rule, then = counted_if_at_home(done, kind)](api::AtomicItem key) {
      restore_atomic(environment_, rule, std::move(key), then, [this] { receipts_refused_ = true; });
    };
    if (!holds_deletes_ || !environment_.has_passed(rule.deadline(saved.expires_ms))) return restore(std::move(saved));
    api::Backup(environment_.client, 0)
        .get_atomic(saved, environment_.write_options().timeout,
                    [this, saved, restore, done](const api::Result<api::AtomicWritten>& current) {
                      if (current && !current->found()) return restore(saved);
                      {
                        const std::lock_guard lock(counting_);
                        held_atomic_.push_back(saved);
                      }
                      done({});
                    });
  });
  return true;
}

bool KeyWriter::delete_plain(SavedKey older) {
  if (!continues()) return false;
  if (!can_hold(older.key) || tombstones_.contains(hash64(older.key))) return true;
  Cluster& cluster = uncompressed_.contains(client_names(older.key).bucket) ? uncompressed_cluster_ : cluster_;
  const ring::KeyKind kind = ring::classify(older.key);
  writer_.run(older.key, weight_of(older), [&](const Completion& done) {
    restore_deletion(cluster, std::move(older), rule_, counted(done, kind), origin_);
  });
  return true;
}

bool KeyWriter::delete_atomic(api::AtomicItem older) {
  if (!continues()) return false;
  const ring::KeyKind kind = ring::classify(register_name(older));
  if (!can_hold(register_name(older))) return true;
  writer_.run(older.key, older.key.size() + older.value.size(), [&](const Completion& done) {
    restore_atomic_deletion(environment_, rule_, std::move(older), counted_if_at_home(done, kind));
  });
  return true;
}

api::Result<Record> KeyWriter::load(const Location& location) const {
  auto record = environment_.observer.cancelled() ? local_error("interrupted")
                                                  : read_record(chain_[location.depth].directory, location);
  if (!record) return record.error().error;
  return *std::move(record);
}

}  // namespace starling::backup
