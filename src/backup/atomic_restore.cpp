#include "backup/atomic_restore.hpp"

#include <memory>
#include <utility>

#include "backup/saved_atomic.hpp"
#include "starling/backup.hpp"

namespace starling::backup {
namespace {

struct AtomicRestore : std::enable_shared_from_this<AtomicRestore> {
  AtomicRestore(const Environment& job, Overwrite rule, api::AtomicItem item,
                std::function<void(api::Result<Fate>)> then, std::function<void()> refused)
      : environment(job),
        overwrite(rule),
        saved(std::move(item)),
        done(std::move(then)),
        receipts_refused(std::move(refused)) {}

  /// Decides by the key's state, and again if that has changed before the write.
  void apply(const api::AtomicValue& current) {
    // An expired value is written too, and never shown: it carries the version of a lease into the cluster.
    if (!current.found()) return put(saved, {.if_version = 0}, Fate::written);
    const bool older = current.version < saved.version;
    const bool same = current.value == saved.value;
    if (!expired && (overwrite == Overwrite::always || (overwrite == Overwrite::if_older && older))) {
      if (same && !older && environment.same_deadline(current.ttl, saved.expires_ms)) return finish(Fate::unchanged);
      // A compare-and-set could lose against a busy counter for ever.
      if (overwrite == Overwrite::always) return put(saved, {}, Fate::written);
      return put(saved, {.if_version = current.version}, Fate::written);
    }
    const Fate fate = same ? Fate::unchanged : Fate::kept;
    if (!older) return finish(fate);
    api::AtomicItem raised{{current.value, saved.version + 1}, saved.key, saved.bucket};
    if (same) raised.receipts = saved.receipts;
    put(raised, {.if_version = current.version, .keep_ttl = true}, fate);
  }

  void put(const api::AtomicItem& item, api::AtomicOptions options, Fate fate) {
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

  void fail(const api::Error& error) {
    if (saved.receipts.empty() || !receipts_refused || !refuses_receipts(error)) return done(error);
    receipts_refused();
    saved.receipts.clear();
    apply({});
  }

  void finish(Fate fate) const { done(expired ? Fate::expired : fate); }

  static constexpr int attempts_max = 100;

  const Environment& environment;
  Overwrite overwrite;
  api::AtomicItem saved;
  std::function<void(api::Result<Fate>)> done;
  std::function<void()> receipts_refused;
  bool expired = environment.has_passed(saved.expires_ms);
  int attempts = 0;
};

}  // namespace

void restore_atomic(const Environment& environment, Overwrite overwrite, api::AtomicItem saved,
                    std::function<void(api::Result<Fate>)> done, std::function<void()> receipts_refused) {
  // Assumes that the key is absent: if it is not, the failed put returns its state.
  std::make_shared<AtomicRestore>(environment, overwrite, std::move(saved), std::move(done),
                                  std::move(receipts_refused))
      ->apply({});
}

}  // namespace starling::backup
