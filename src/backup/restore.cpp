#include <fmt/format.h>
#include <fmt/ranges.h>

#include <atomic>
#include <mutex>
#include <unordered_set>

#include "backup/atomic_restore.hpp"
#include "backup/backup.hpp"
#include "backup/backup_reader.hpp"
#include "backup/client_cluster.hpp"
#include "backup/close_history.hpp"
#include "backup/collections.hpp"
#include "backup/core/key_restore.hpp"
#include "backup/extra_keys.hpp"
#include "backup/find_origin.hpp"
#include "backup/partition_file.hpp"
#include "backup/saved_atomic.hpp"
#include "backup/version_lead.hpp"
#include "base/ensure.hpp"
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

RestoreRule rule_of(const RestoreOptions& options, const Metadata& metadata, std::uint64_t now_ms) {
  RestoreRule rule{.mode = options.mode,
                   .dry_run = options.dry_run,
                   .source = hash64(metadata.cluster) | 1,
                   .updates_restored = options.mode == RestoreMode::join};
  if (options.min_ttl)
    rule.deadline_min = options.min_ttl == 0ms ? 0 : now_ms + static_cast<std::uint64_t>(options.min_ttl->count());
  return rule;
}

/// Returns the stored name of any selected item that has a value, or nothing. Passes over the atomic items of the
/// buckets that have such items by `declared`.
Bytes find_item(const Environment& environment, const Chain& chain, const Selection& selection,
                const DefaultsByBucket& declared = {}) {
  Bytes found;
  const auto plain = [&](const SavedKey& saved) {
    if (ring::split_item(saved.key) && saved.state.live()) found = saved.key;
    return found.empty();
  };
  const auto atomic = [&](const api::AtomicItem& saved) {
    const Bytes name = register_name(saved);
    if (!saved.collection.empty() && !has_atomic_items(declared, client_names(name).bucket)) found = name;
    return found.empty();
  };
  BackupReader(chain, environment.observer, selection, {plain, atomic}).read_all([&] {
    return found.empty() && !environment.observer.cancelled();
  });
  return found;
}

/// Returns whether items are restored. Fails if the selection has live ones that the cluster cannot hold.
Outcome<bool> takes_items(const Environment& environment, const Chain& chain, const Selection& selection) {
  if (std::ranges::none_of(chain, &Metadata::collections, &ChainLink::metadata)) return true;
  const auto reason = why_no_collections(environment, "");
  if (!reason) return std::unexpected(reason.error());
  if (!*reason) return true;
  const Bytes found = find_item(environment, chain, selection);
  if (found.empty()) return false;
  const ClientNames names = client_names(found);
  return usage_error(fmt::format("the cluster cannot hold collection {} of bucket {}, so nothing was restored: {}",
                                 quote_key(names.collection), quote_key(names.bucket), **reason));
}

/// Declares the selected buckets' items atomic where the backup's are. Reports the buckets that cannot change.
Outcome<> declare_atomic_items(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                               DefaultsByBucket& present) {
  for (const auto& [name, saved] : metadata.buckets) {
    if (saved.atomic_items != true || has_atomic_items(present, name) || !selects(options.buckets, name) ||
        options.keep_defaults)
      continue;
    if (!options.dry_run)
      if (const auto set = api::Buckets(environment.client).set(name, {.atomic_items = true}); !set) {
        if (set.error().code == api::ErrorCode::unavailable) return cluster_error(set.error());
        environment.observer.note(
            fmt::format("bucket {} cannot get atomic items: {}", quote_key(name), set.error().message));
        continue;
      }
    present[name].atomic_items = true;
  }
  return {};
}

/// Fails if the selection has items for a bucket whose items are now of the other kind.
Outcome<> check_item_kinds(const Environment& environment, const Chain& chain, const RestoreOptions& options,
                           const DefaultsByBucket& present) {
  const DefaultsByBucket& saved = chain.front().metadata.buckets;
  Selection differing = options;
  differing.buckets.emplace();
  for (const DefaultsByBucket* buckets : {&saved, &present})
    for (const auto& [name, defaults] : *buckets)
      if (selects(options.buckets, name) && has_atomic_items(saved, name) != has_atomic_items(present, name))
        differing.buckets->push_back(name);
  if (differing.buckets->empty()) return {};
  const Bytes found = find_item(environment, chain, differing, present);
  if (found.empty()) return {};
  const BytesView bucket = client_names(found).bucket;
  return usage_error(
      fmt::format("the saved items of bucket {0} are {1}, unlike the cluster's, so nothing was restored: "
                  "delete its items if it has any, and run 'kvcli bucket set BUCKET --items {1}'",
                  quote_key(bucket), has_atomic_items(saved, bucket) ? "atomic" : "plain"));
}

/// Restores many keys at a time, and counts their fates.
class KeyWriter {
 public:
  KeyWriter(const Environment& environment, const Chain& chain, RestoreRule rule, Origin origin,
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

  BackupReader::Visitor visitor() {
    BackupReader::Visitor all{std::bind_front(&KeyWriter::add_plain, this),
                              std::bind_front(&KeyWriter::add_atomic, this)};
    if (history_ != nullptr) all.clock = std::bind_front(&RestoredHistory::add_clock, history_);
    // One of the other modes changes no key that exists, and one deletes all that the backup lacks.
    if (rule_.mode != RestoreMode::join && rule_.mode != RestoreMode::replace) return all;
    all.deleted_plain = std::bind_front(&KeyWriter::delete_plain, this);
    all.deleted_atomic = std::bind_front(&KeyWriter::delete_atomic, this);
    return all;
  }

  bool continues() const {
    const auto progress = writer_.progress();
    return progress.failed + progress.in_doubt == 0 && !environment_.observer.cancelled();
  }

  /// Waits for all keys, and returns the first failure.
  Outcome<> finish() {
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

  /// Fails if atomic keys or items were left out. Call it after finish().
  Outcome<> check_complete() const {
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

 private:
  /// Acts as counted(), except that a key whose home is another site does not stop the restore.
  std::function<void(api::Result<Fate>)> counted_if_at_home(const Completion& done, ring::KeyKind kind) {
    return [this, done, kind](const api::Result<Fate>& fate) {
      if (fate || fate.error().code != api::ErrorCode::not_home) return counted(done, kind)(fate);
      {
        const std::lock_guard lock(counting_);
        if (not_at_home_++ == 0) home_refusal_ = fate.error().message;
      }
      done({});
    };
  }

  std::function<void(api::Result<Fate>)> counted(const Completion& done, ring::KeyKind kind) {
    return on_success(done, [this, done, kind](Fate fate) {
      {
        const std::lock_guard lock(counting_);
        count_fate(counts_, fate, ring::is_register(kind));
        if (ring::is_item(kind)) count_fate(counts_.items, fate, ring::is_register(kind));
      }
      done({});
    });
  }

  /// Acts as counted(), and adds a plain key to the history.
  std::function<void(api::Result<Fate>)> recorded(const Completion& done, const SavedKey& saved) {
    auto count = counted(done, ring::classify(saved.key));
    if (history_ == nullptr) return count;
    history_->add_context(saved.key, saved.state.context);
    return [this, count, key = saved.key, dots = causal::live_dots(saved.state)](const api::Result<Fate>& fate) {
      if (const std::lock_guard lock(counting_); fate) history_->add_key(key, dots, *fate);
      count(fate);
    };
  }

  /// Returns false for what is left of the time when a bucket's items were of the other kind, such as tombstones.
  bool can_hold(BytesView key) const {
    const auto item = ring::split_item(key);
    return !item || (items_ && has_atomic_items(defaults_, item->bucket) == ring::is_register(ring::classify(key)));
  }

  bool add_plain(SavedKey saved) {
    if (!continues()) return false;
    if (!can_hold(saved.key)) return true;
    if (chain_.size() > 1 && rule_.mode == RestoreMode::join && !saved.state.live())
      tombstones_.insert(hash64(saved.key));
    const BytesView bucket = client_names(saved.key).bucket;
    saved.latest_now = last_write_wins(defaults_, bucket);
    Cluster& cluster = uncompressed_.contains(bucket) ? uncompressed_cluster_ : cluster_;
    writer_.run(saved.key, weight_of(saved), [&](const Completion& done) {
      auto then = recorded(done, saved);
      restore_key(cluster, source_, std::move(saved), rule_, std::move(then), origin_);
    });
    return true;
  }

  bool add_atomic(api::AtomicItem saved) {
    if (!continues()) return false;
    const ring::KeyKind kind = ring::classify(register_name(saved));
    if (const Bytes name = register_name(saved); !can_hold(name)) {
      if (const BytesView bucket = client_names(name).bucket;
          !has_atomic_items(chain_.front().metadata.buckets, bucket))
        undeclared_.insert(quote_key(bucket));
      else if (rule_.dry_run)
        counted([](const api::Result<void>&) {}, kind)(Fate::created);  // it has declared no bucket
      return true;
    }
    writer_.run(saved.key, saved.key.size() + saved.value.size() + saved.receipts.size(), [&](const Completion& done) {
      RestoreRule rule = rule_;
      if (rule.mode == RestoreMode::join && origin_.foreign_id != 0) rule.mode = RestoreMode::missing;
      restore_atomic(environment_, rule, std::move(saved), counted_if_at_home(done, kind),
                     [this] { receipts_refused_ = true; });
    });
    return true;
  }

  bool delete_plain(SavedKey older) {
    if (!continues()) return false;
    if (!can_hold(older.key) || tombstones_.contains(hash64(older.key))) return true;
    Cluster& cluster = uncompressed_.contains(client_names(older.key).bucket) ? uncompressed_cluster_ : cluster_;
    const ring::KeyKind kind = ring::classify(older.key);
    writer_.run(older.key, weight_of(older), [&](const Completion& done) {
      restore_deletion(cluster, std::move(older), rule_, counted(done, kind), origin_);
    });
    return true;
  }

  bool delete_atomic(api::AtomicItem older) {
    if (!continues()) return false;
    const ring::KeyKind kind = ring::classify(register_name(older));
    if (!can_hold(register_name(older))) return true;
    writer_.run(older.key, older.key.size() + older.value.size(), [&](const Completion& done) {
      restore_atomic_deletion(environment_, rule_, std::move(older), counted_if_at_home(done, kind));
    });
    return true;
  }

  api::Result<Record> load(const Location& location) const {
    auto record = environment_.observer.cancelled() ? local_error("interrupted")
                                                    : read_record(chain_[location.depth].directory, location);
    if (!record) return record.error().error;
    return *std::move(record);
  }

  const Environment& environment_;
  const Chain& chain_;
  RestoreRule rule_;
  Origin origin_;
  DefaultsByBucket defaults_;  ///< of the cluster
  bool items_;                 ///< false: the cluster has no collections, and the backup only deleted items
  RestoreCounts& counts_;
  RestoredHistory* history_;                      ///< null if there is nothing to close
  std::unordered_set<std::uint64_t> tombstones_;  ///< hashes of the keys whose deletes are joined as they were saved
  std::mutex counting_;                           ///< a key that needs no request ends on the job's thread
  std::atomic<bool> receipts_refused_ = false;
  std::uint64_t not_at_home_ = 0;
  std::string home_refusal_;
  std::set<std::string> undeclared_;  ///< the quoted names of plain buckets of which atomic items are saved
  ClientCluster cluster_{environment_, chain_.front().metadata.partitions};
  /// Nodes know neither the bucket of a chunk, nor the saved settings, which are restored last.
  std::set<std::string, std::less<>> uncompressed_ = uncompressed_buckets(defaults_);
  ClientCluster uncompressed_cluster_{
      environment_, api::Backup(environment_.client, chain_.front().metadata.partitions).uncompressed()};
  RecordSource source_ = std::bind_front(&KeyWriter::load, this);
  api::Client::BulkWriter writer_{environment_.client};  ///< last, because its destructor waits for the keys
};

}  // namespace

Outcome<> restore_backup(const Environment& environment, const Chain& chain, const RestoreOptions& options,
                         const std::string& cluster_id, RestoreCounts& counts) {
  ensure(!chain.front().metadata.locked(), "a backup that cannot be decrypted would look empty");
  const bool exact = options.mode == RestoreMode::exact;
  const auto items = takes_items(environment, chain, options);
  if (!items) return std::unexpected(items.error());
  const auto origin = find_origin(environment, chain, cluster_id);
  if (!origin) return std::unexpected(origin.error());
  auto defaults = api::Buckets(environment.client).list(outage_timeout);
  if (!defaults && !exact && defaults.error().code == api::ErrorCode::unsupported) defaults = DefaultsByBucket();
  if (!defaults) return cluster_error(defaults.error());
  DefaultsByBucket declared = *defaults;
  if (auto done = declare_atomic_items(environment, chain.front().metadata, options, declared); !done) return done;
  if (auto same = check_item_kinds(environment, chain, options, declared); !same) return same;
  if (!options.dry_run) {
    defaults = std::move(declared);
    restore_version_lead(environment, chain.front().metadata.cluster, chain.front().metadata.version_lead);
  }
  const RestoreRule rule =
      rule_of(options, chain.front().metadata, environment.now_ms());  // asks a node, which callbacks cannot
  const auto ring = environment.client.ring();
  if (!ring) return cluster_error(ring.error());
  const auto partitions = static_cast<std::uint32_t>(ring->assignment.size());
  RestoredHistory history(chain.front().metadata.partitions, partitions, options.has_everything());
  const bool closes = origin->foreign_id != 0 && !options.dry_run;
  KeyWriter writer(environment, chain, rule, *origin, *std::move(defaults), *items, counts,
                   closes ? &history : nullptr);
  // Deletes come first, because a wrong import may have filled the disks.
  if (exact) {
    if (auto listed = visit_extra_keys(environment, chain, options, writer.visitor()); !listed) return listed;
    if (auto removed = writer.finish(); !removed) return removed;
  }
  BackupReader reader(chain, environment.observer, options, writer.visitor());
  reader.read_all([&] { return writer.continues(); });
  if (auto written = writer.finish(); !written) return written;
  if (closes && !reader.damaged()) close_restored(environment, partitions, history);
  if (!reader.damaged()) return writer.check_complete();
  return local_error(fmt::format(
      "{} {}restored, but not all: the backup is {}", count_keys_and_items(counts.restored(), counts.items.restored()),
      options.dry_run ? "would be " : "", chain.front().metadata.finished() ? "damaged" : "unfinished"));
}

}  // namespace starling::backup
