#include "backup/atomic_restore.hpp"

#include <memory>
#include <utility>

#include "backup/saved_atomic.hpp"
#include "starling/backup.hpp"

namespace starling::backup {
namespace {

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
                      current ? self->apply(*current) : self->done(current.error());
                    });
  }

  void remove() {
    if (rule.dry_run) return finish(Fate::removed);
    api::Backup(environment.client, 0)
        .remove_atomic(saved, environment.write_options().timeout,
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
    const Fate fate = equal ? Fate::unchanged : Fate::kept;
    if (!older) return finish(fate);
    api::AtomicItem raised{{current.value, saved.version + 1, {}, current.type}, saved.key, saved.bucket};
    if (same) raised.receipts = saved.receipts;
    put(raised, {.if_version = current.version, .keep_ttl = true}, fate);
  }

  void put(const api::AtomicItem& item, api::AtomicOptions options, Fate fate) {
    if (rule.dry_run) return finish(fate);
    if (++attempts > attempts_max)
      return done(api::Error{
          api::ErrorCode::overloaded, {}, "atomic key " + quote_key(saved.key) + " keeps changing: pause its writers"});
    options.timeout = environment.write_options().timeout;
    api::Backup(environment.client, 0)
        .put_atomic(item, options, [self = shared_from_this(), fate](const api::Result<api::AtomicWritten>& written) {
          if (!written) return self->fail(written.error());
          written->applied ? self->finish(fate) : self->apply(*written);
        });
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

}  // namespace starling::backup
