#include "backup/core/key_restore.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "causal/parts.hpp"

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
    std::vector steps{&Self::read};
    if (!saved_.large_values.empty()) steps.insert(steps.end(), {&Self::prepare, &Self::commit, &Self::read});
    // A replace joins too: once the cluster has seen the saved dots, no later restore adds them as siblings.
    steps.push_back(&Self::join);
    if (replaces_) {
      values_ = shown_values(saved_.state, now_, saved_.latest);
      steps.insert(steps.end(), {&Self::read, &Self::replace});
    }
    run_in_order(this, std::move(steps), std::move(done));
  }

 private:
  void read(const Completion& done) {
    cluster_.get(saved_.key, on_success(done, [this, done](api::StoredState stored) {
                   auto current = decode_state(stored.states);
                   if (!current) return done(current.error());
                   context_ = std::move(stored.context);
                   referenced_ = manifests_of(*current);
                   differs_ = replaces_ && shown_values(*current, now_, saved_.latest) != values_;
                   if (reads_++ == 0) joined_ = joinable(std::move(saved_.state), *current, origin_);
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
  std::vector<ShownValue> values_;  ///< the saved ones, for a replace
  causal::Object joined_;           ///< the saved state and all that were read
  std::vector<Bytes> parts_;
  std::vector<LargeRestore> large_;

  // From the latest read.
  Bytes context_;
  std::vector<large::Manifest> referenced_;
  bool differs_{};
};

}  // namespace

void restore_key(Cluster& cluster, const RecordSource& source, SavedKey saved, RestoreMode mode, Completion done,
                 Origin origin) {
  if (mode == RestoreMode::replace && !saved.shown_at(cluster.now())) return done({});
  const auto restore = std::make_shared<KeyRestore>(cluster, source, std::move(saved), mode, origin);
  restore->run([restore, done = std::move(done)](api::Result<void> result) { done(std::move(result)); });
}

}  // namespace starling::backup
