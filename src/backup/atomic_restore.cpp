#include "backup/atomic_restore.hpp"

#include <memory>
#include <utility>

#include "backup/saved_atomic.hpp"
#include "format/receipts.hpp"
#include "starling/backup.hpp"

namespace starling::backup {
namespace {

// A restored key gets a new version, which says nothing of the saved one. So a restore writes in a session of its own,
// and numbers that write with a *mark*: a flag that no counting client reaches, some bits of the source cluster, and
// the saved version. The key's receipts show the mark for as long as that write is the last.
constexpr int version_bits = 53;

std::uint64_t mark_of(const RestoreRule& rule, std::uint64_t saved_version) {
  return rule.source == 0 ? 0 : std::uint64_t{1} << 63 | rule.source >> 1 << version_bits | saved_version;
}

/// Returns the saved version that a restore from the rule's source has written, unless the key was written since.
std::optional<std::uint64_t> restored_version(const RestoreRule& rule, const api::AtomicItem& current) {
  const auto receipts = format::decode_receipts(current.receipts).value_or(format::Receipts());
  for (const format::Receipt& receipt : receipts.sessions.entries)
    if (receipt.version == current.version && receipt.sequence >> version_bits == mark_of(rule, 0) >> version_bits)
      return receipt.sequence - mark_of(rule, 0);
  return std::nullopt;
}

struct AtomicRestore : std::enable_shared_from_this<AtomicRestore> {
  AtomicRestore(const Environment& job, RestoreRule how, api::AtomicItem item,
                std::function<void(api::Result<Fate>)> then, std::function<void()> refused)
      : environment(job),
        rule(how),
        saved(std::move(item)),
        done(std::move(then)),
        receipts_refused(std::move(refused)) {}

  void start() {
    if (rule.mode == RestoreMode::exact && !saved.found()) return remove();
    // Assumes that the key is absent: if it is not, the failed put returns its state.
    if (!rule.dry_run) return apply({});
    api::Backup(environment.client, 0)
        .get_atomic(saved, environment.write_options().timeout,
                    [self = shared_from_this()](const api::Result<api::AtomicWritten>& current) {
                      if (!current) return self->done(current.error());
                      self->apply(*current);
                    });
  }

  void remove(std::optional<std::uint64_t> if_version = {}) {
    if (rule.dry_run) return finish(Fate::removed);
    api::Backup(environment.client, 0)
        .remove_atomic_if(saved, {.if_version = if_version, .timeout = environment.write_options().timeout},
                          [self = shared_from_this()](const api::Result<api::AtomicWritten>& removed) {
                            if (!removed) return self->done(removed.error());
                            self->finish(removed->applied ? Fate::removed : Fate::none);
                          });
  }

  bool has_saved_deadline(const api::AtomicWritten& current) const {
    // Older nodes tell only the time left.
    if (current.expires_ms == 0) return environment.same_deadline(current.ttl, saved.expires_ms);
    const auto [earlier, later] = std::minmax(current.expires_ms, saved.expires_ms);
    return later - earlier <= rule.deadline_tolerance_ms;
  }

  /// Decides by the key's state, and again if that has changed before the write.
  void apply(const api::AtomicWritten& current) {
    // An expired value is written too, and never shown: it carries the version of a lease into the cluster.
    if (!current.found()) return put(saved, {.if_version = 0}, Fate::created);
    if (expired && rule.mode == RestoreMode::exact) return put(saved, {}, Fate::removed);
    const bool older = current.version < saved.version;
    const bool same = current.value == saved.value && current.type == saved.type;
    const bool equal = same && has_saved_deadline(current);
    if (!expired && (rule.overwrites() || (rule.mode == RestoreMode::join && older))) {
      if (equal && !older) return finish(Fate::unchanged);
      // A compare-and-set could lose against a busy counter for ever.
      if (rule.overwrites()) return put(saved, {}, Fate::changed);
      return put(saved, {.if_version = current.version}, Fate::changed);
    }
    if (!rule.updates_restored || (equal && !older)) return keep(current, equal);
    inspect([current, equal](AtomicRestore& self, const api::AtomicItem& now) {
      if (now.version != current.version) return self.start();
      if (restored_version(self.rule, now).value_or(UINT64_MAX) >= self.saved.version) return self.keep(current, equal);
      self.put(self.saved, {.if_version = current.version}, self.expired ? Fate::removed : Fate::changed);
    });
  }

  /// Removes the key if it is as a restore of `saved` has left it.
  void remove_restored() {
    inspect([](AtomicRestore& self, const api::AtomicItem& now) {
      if (!now.found()) return self.done(Fate::none);
      // A fork has inherited the saved version itself.
      const bool is_inherited = now.version == self.saved.version && now.value == self.saved.value;
      const auto restored = restored_version(self.rule, now);
      if (is_inherited || restored == self.saved.version) return self.remove(now.version);
      self.done(!restored && now.value == self.saved.value ? Fate::outlives : Fate::none);
    });
  }

  /// Reads the key with its receipts.
  void inspect(std::function<void(AtomicRestore&, const api::AtomicItem&)> then) {
    if (++attempts > attempts_max) return give_up();
    api::Backup(environment.client, 0)
        .inspect_atomic(saved, environment.write_options().timeout,
                        [self = shared_from_this(), then](const api::Result<api::AtomicItem>& now) {
                          if (!now) return self->done(now.error());
                          then(*self, *now);
                        });
  }

  /// Leaves the key's value, and raises its version above the saved one.
  void keep(const api::AtomicWritten& current, bool equal) {
    const Fate fate = equal ? Fate::unchanged : Fate::kept;
    if (current.version >= saved.version) return finish(fate);
    api::AtomicItem raised{{current.value, saved.version + 1, {}, current.type}, saved.key, saved.bucket};
    raised.collection = saved.collection;
    if (current.value == saved.value && current.type == saved.type) raised.receipts = saved.receipts;
    put(raised, {.if_version = current.version, .keep_ttl = true}, fate);
  }

  void put(const api::AtomicItem& item, api::AtomicOptions options, Fate fate) {
    if (rule.dry_run) return finish(fate);
    if (++attempts > attempts_max) return give_up();
    options.timeout = environment.write_options().timeout;
    api::Backup(environment.client, 0)
        .numbered(options.keep_ttl ? 0 : mark_of(rule, item.version))  // keep() writes the cluster's own value
        .put_atomic(item, options, [self = shared_from_this(), fate](const api::Result<api::AtomicWritten>& written) {
          if (!written) return self->fail(written.error());
          if (written->applied)
            self->finish(fate);
          else
            self->apply(*written);
        });
  }

  void give_up() const {
    done(api::Error{
        api::ErrorCode::overloaded, {}, "atomic key " + quote_key(saved.key) + " keeps changing: pause its writers"});
  }

  void fail(api::Error error) {
    if (error.message.contains("no option 'type'"))
      error.message = "the node cannot store Redis collections: upgrade all nodes, then 'kvcli cluster upgrade finish'";
    if (saved.receipts.empty() || !receipts_refused || !refuses_receipts(error)) return done(error);
    receipts_refused();
    saved.receipts.clear();
    apply({});
  }

  void finish(Fate fate) const { done(expired && fate != Fate::removed ? Fate::expired : fate); }

  static constexpr int attempts_max = 100;

  const Environment& environment;
  RestoreRule rule;
  api::AtomicItem saved;
  std::function<void(api::Result<Fate>)> done;
  std::function<void()> receipts_refused;
  bool expired = environment.has_passed(saved.expires_ms);
  int attempts = 0;
};

}  // namespace

void restore_atomic(const Environment& environment, RestoreRule rule, api::AtomicItem saved,
                    std::function<void(api::Result<Fate>)> done, std::function<void()> receipts_refused) {
  saved.expires_ms = rule.deadline(saved.expires_ms);
  std::make_shared<AtomicRestore>(environment, rule, std::move(saved), std::move(done), std::move(receipts_refused))
      ->start();
}

void restore_atomic_deletion(const Environment& environment, RestoreRule rule, api::AtomicItem older,
                             std::function<void(api::Result<Fate>)> done) {
  std::make_shared<AtomicRestore>(environment, rule, std::move(older), std::move(done), nullptr)->remove_restored();
}

}  // namespace starling::backup
