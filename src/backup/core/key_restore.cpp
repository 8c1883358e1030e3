#include "backup/core/key_restore.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "causal/parts.hpp"
#include "causal/visibility.hpp"

namespace starling::backup {
namespace {

class KeyRestore {
 public:
  KeyRestore(Cluster& cluster, const RecordSource& source, SavedKey saved, RestoreMode mode, Origin origin)
      : cluster_(cluster),
        source_(source),
        saved_(std::move(saved)),
        replaces_(mode == RestoreMode::replace),
        origin_(origin) {}

  void run(Completion done) {
    using Self = KeyRestore;
    if (replaces_ && values_.empty()) return done({});
    std::vector steps{&Self::read};
    if (!saved_.large_values.empty()) steps.insert(steps.end(), {&Self::prepare, &Self::commit, &Self::read});
    // A replace joins too: once the cluster has seen the saved dots, no later restore adds them as siblings.
    steps.push_back(&Self::join);
    if (replaces_) steps.insert(steps.end(), {&Self::read, &Self::replace});
    run_in_order(this, std::move(steps), std::move(done));
  }

  /// Compares what a read showed before the restore with what it shows after it.
  Fate fate() const {
    const std::vector<ShownValue>& after = replaces_ && !values_.empty() ? values_ : after_join_;
    if (values_.empty()) return had_values_ ? Fate::expired : after == before_ ? Fate::none : Fate::removed;
    const auto is_new = [&](const ShownValue& value) {
      return std::ranges::count(after, value) > std::ranges::count(before_, value);
    };
    if (std::ranges::any_of(values_, is_new) || std::ranges::any_of(large_, &LargeRestore::repaired))
      return Fate::written;
    if (std::ranges::includes(after, values_)) return after == before_ ? Fate::unchanged : Fate::written;
    return after.empty() ? Fate::deleted : Fate::kept;
  }

 private:
  std::vector<ShownValue> shown(const causal::Object& state) const { return shown_values(state, now_, saved_.latest); }

  void read(const Completion& done) {
    cluster_.get(saved_.key, on_success(done, [this, done](api::StoredState stored) {
                   auto current = decode_state(stored.states);
                   if (!current) return done(current.error());
                   context_ = std::move(stored.context);
                   referenced_ = manifests_of(*current);
                   differs_ = replaces_ && shown(*current) != values_;
                   if (reads_++ == 0) {
                     before_ = shown(*current);
                     joined_ = joinable(std::move(saved_.state), *current, origin_);
                   }
                   joined_ = causal::join(std::move(joined_), *std::move(current));
                   done({});
                 }));
  }

  /// Writes the chunks of the saved values that the key is going to have.
  void prepare(const Completion& done) {
    const auto key = ring::Key::from_bytes(saved_.key);
    if (!key) return done(api::Error{api::ErrorCode::malformed, {}, key.error().message});
    const auto surviving = manifests_of(joined_);
    for (SavedKey::LargeValue& value : saved_.large_values) {
      const bool referenced = std::ranges::count(referenced_, value.manifest) > 0;
      if (replaces_ || std::ranges::count(surviving, value.manifest) > 0)
        large_.emplace_back(cluster_, source_, *key, std::move(value), referenced);
    }
    const auto step = [this](std::size_t i, const Completion& next) { large_[i].prepare(next); };
    run_steps(large_.size(), 1, step, done);
  }

  void commit(const Completion& done) {
    const auto step = [this](std::size_t i, const Completion& next) { large_[i].commit(next); };
    run_steps(large_.size(), 1, step, done);
  }

  /// Sends the joined state. The saved one would revive a deleted value on a replica that is still empty.
  void join(const Completion& done) {
    if (!replaces_) after_join_ = shown(joined_);
    if (joined_.siblings.empty()) return done({});
    parts_ = causal::encode_in_parts(std::exchange(joined_, {}));
    const auto step = [this](std::size_t i, const Completion& next) {
      cluster_.join(saved_.key, parts_[i], completes(next));
    };
    run_steps(parts_.size(), 1, step, done);
  }

  /// Writes each value with the same context, so that they become siblings.
  void replace(const Completion& done) {
    if (!differs_) return done({});
    const auto step = [this](std::size_t i, const Completion& next) {
      cluster_.put(saved_.key, values_[i].value, context_, values_[i].deadline, completes(next));
    };
    run_steps(values_.size(), 1, step, done);
  }

  Cluster& cluster_;
  const RecordSource& source_;
  SavedKey saved_;
  bool replaces_;
  Origin origin_;
  int reads_{};
  WallTime now_ = cluster_.now();
  bool had_values_ = std::ranges::any_of(saved_.state.siblings, causal::is_value);
  std::vector<ShownValue> values_ = shown(saved_.state);  ///< the saved ones
  std::vector<ShownValue> before_, after_join_;
  causal::Object joined_;  ///< the saved state and all that were read
  std::vector<Bytes> parts_;
  std::vector<LargeRestore> large_;

  // From the latest read.
  Bytes context_;
  std::vector<large::Manifest> referenced_;
  bool differs_{};
};

}  // namespace

void restore_key(Cluster& cluster, const RecordSource& source, SavedKey saved, RestoreMode mode,
                 std::function<void(api::Result<Fate>)> done, Origin origin) {
  const auto restore = std::make_shared<KeyRestore>(cluster, source, std::move(saved), mode, origin);
  restore->run([restore, done = std::move(done)](const api::Result<void>& result) {
    if (!result) return done(result.error());
    done(restore->fate());
  });
}

}  // namespace starling::backup
