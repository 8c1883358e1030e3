#include "backup/core/key_restore.hpp"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"
#include "causal/closed_mark.hpp"
#include "causal/parts.hpp"
#include "causal/retry.hpp"
#include "causal/visibility.hpp"

namespace starling::backup {
namespace {

// A saved value that the cluster has overwritten cannot return under its dot, so a restore writes a *copy*. The copy's
// request id marks it, and a later backup of the same source changes or deletes it like the original. In the source
// itself a copy undoes a mistake, which no later backup may repeat, so there it has no mark.

/// Returns the request id of a copy. `twin` numbers equal values, which readers would see as one if they shared an id.
std::uint64_t id_of_copy(const Origin& origin, std::size_t twin) {
  return origin.foreign_id == 0 ? 0 : hash_words(origin.foreign_id, twin) >> 1 | 1;
}

/// Returns whether the sibling is a copy, and its value is one of those in `state`.
bool is_copy(const causal::Object& state, const causal::Sibling& sibling, const Origin& origin) {
  if (origin.foreign_id == 0 || !causal::is_value(sibling)) return false;
  for (auto twin = std::ranges::count(state.siblings, sibling.value, &causal::Sibling::value); twin-- > 0;) {
    const std::uint64_t id = id_of_copy(origin, twin);
    if (sibling.request == id || (sibling.flags & causal::client_id_bits) == causal::client_id_hash({.request = id}))
      return true;
  }
  return false;
}

/// Returns whether `closed` covers a value of `other` by a history that only its own cluster has closed.
bool drops_by_closing(const causal::Object& closed, const causal::Object& other) {
  return std::ranges::any_of(causal::live_dots(other), [&](causal::Dot dot) {
    return closed.context.covers(dot) && closed.find(dot) == nullptr &&
           causal::is_closed_for(dot.actor, closed.context, other.context);
  });
}

api::Error closed_history() {
  return {api::ErrorCode::invalid,
          {},
          "the backup and the cluster share a history that 'kvcli restore --close' has closed for one of them, so a "
          "join could take values for deleted: pass --missing, --replace or --exact"};
}

class KeyRestore {
 public:
  KeyRestore(Cluster& cluster, const RecordSource& source, SavedKey saved, RestoreRule rule, Origin origin)
      : cluster_(cluster), source_(source), saved_(std::move(saved)), rule_(rule), origin_(origin) {
    ensure(replaces_ || !rule_.deadline_min, "a join cannot change deadlines");
  }

  void run(const Completion& done) {
    if (replaces_ && values_.empty() && rule_.mode != RestoreMode::exact) return done({});
    read([this, done](const api::Result<void>& result) {
      if (!result) return done(result);
      run_in_order(this, plan(), done);
    });
  }

  /// Compares what a read showed before the restore with what it shows after it.
  Fate fate() const {
    const bool repaired = std::ranges::any_of(large_, &LargeRestore::repaired);
    const Fate written = before_.empty() ? Fate::created : Fate::changed;
    if (replaces_) {
      if (values_.empty()) return differed_ ? Fate::removed : had_values_ ? Fate::expired : Fate::none;
      if (!differed_) return repaired ? Fate::changed : Fate::unchanged;
      return yields_ ? Fate::kept : written;
    }
    const std::vector<ShownValue>& after = after_join_;
    if (values_.empty()) return had_values_ ? Fate::expired : after == before_ ? Fate::none : Fate::removed;
    const auto is_new = [&](const ShownValue& value) {
      return std::ranges::count(after, value) > std::ranges::count(before_, value);
    };
    if (std::ranges::any_of(values_, is_new) || repaired) return written;
    if (std::ranges::includes(after, values_)) return after == before_ ? Fate::unchanged : written;
    return after.empty() ? Fate::deleted : Fate::kept;
  }

 private:
  using Step = void (KeyRestore::*)(const Completion&);

  /// Returns the steps after the first read.
  std::vector<Step> plan() const {
    using Self = KeyRestore;
    std::vector<Step> steps;
    if (yields_) return steps;
    if (replaces_ && values_.empty()) {
      if (differed_ && !rule_.dry_run) steps.push_back(&Self::remove);
      return steps;
    }
    if (!saved_.large_values.empty()) steps.push_back(&Self::prepare);
    if (rule_.dry_run) return steps;
    // No manifest is written before its chunks are committed. That can take long, so the key is then read again.
    if (!saved_.large_values.empty()) steps.insert(steps.end(), {&Self::commit, &Self::read});
    // Most keys of a standby cluster take one request.
    if (rule_.mode == RestoreMode::exact && !differed_ && has_seen_saved_) return steps;
    // A replace joins too: once the cluster has seen the saved dots, no later restore adds them as siblings.
    steps.push_back(&Self::join);
    if (replaces_) steps.insert(steps.end(), {&Self::read, &Self::replace});
    return steps;
  }

  std::vector<ShownValue> shown(const causal::Object& state) const { return shown_values(state, now_, saved_.latest); }

  std::vector<ShownValue> values_to_restore() const {
    auto values = shown_values(saved_.state, rule_.deadline_min ? WallTime{} : now_, saved_.latest);
    for (ShownValue& value : values) value.deadline = rule_.deadline(value.deadline);
    std::ranges::sort(values);
    return values;
  }

  /// Decides whether the saved values have to be written over the key's present state.
  void compare(const causal::Object& current) {
    const std::vector<ShownValue> values = shown(current);
    differs_ = values != values_;
    // The bucket's conflict rule may be restored afterwards, or stay. Written values are visible under both.
    if (rule_.mode == RestoreMode::exact && saved_.latest_now != saved_.latest)
      differs_ |= shown_values(current, now_, saved_.latest_now) != values_;
    if (rule_.mode != RestoreMode::missing) return;
    // After the first read, saved values are those of this restore's own join.
    yields_ |= std::ranges::any_of(values, [this](const ShownValue& one) {
      return reads_ == 0 || std::ranges::count(values_, one.value, &ShownValue::value) == 0;
    });
  }

  /// Lets the join replace the key's other values, if that leaves exactly the saved ones. These then keep their dots,
  /// by which a later increment changes or deletes them.
  void supersede(causal::Object& current) const {
    causal::Object rest = current;
    std::erase_if(rest.siblings, [&](const auto& one) { return causal::is_value(one) && !joined_.find(one.dot); });
    if (rest.siblings.size() < current.siblings.size() && shown(causal::join(joined_, rest)) == values_)
      current = std::move(rest);
  }

  /// Lets a join of a later backup replace the copies from an earlier one.
  void supersede_copies(causal::Object& current) {
    const auto is_seen = [&](const causal::Sibling& saved) { return current.context.covers(saved.dot); };
    const auto copied = [&](const causal::Sibling& one) { return is_copy(current, one, origin_); };
    if (std::ranges::none_of(current.siblings, copied) || std::ranges::all_of(joined_.siblings, is_seen)) return;
    if (std::ranges::all_of(current.siblings, [&](const auto& one) { return one.tombstone || copied(one); })) {
      rule_.mode = RestoreMode::exact;  // also applies a later touch, which names the original's dot
      replaces_ = true;
      return;
    }
    auto kept = current.siblings;
    std::erase_if(kept, [&](const causal::Sibling& one) {
      const auto is_original = [&](const causal::Sibling& saved) { return is_seen(saved) && saved.value == one.value; };
      return copied(one) && std::ranges::none_of(joined_.siblings, is_original);
    });
    current.siblings = std::move(kept);
  }

  /// Returns whether a join would drop a value that the other side may never have had.
  bool meets_closed_history(const causal::Object& current) const {
    if (origin_.foreign_id == 0 || planted(Bug::joined_after_closing)) return false;
    return (!values_.empty() && drops_by_closing(current, joined_)) || drops_by_closing(joined_, current);
  }

  void read(const Completion& done) {
    cluster_.get(saved_.key, on_success(done, [this, done](api::StoredState stored) {
                   auto current = decode_state(stored.states);
                   if (!current) return done(current.error());
                   context_ = std::move(stored.context);
                   referenced_ = manifests_of(*current);
                   if (reads_ == 0) {
                     before_ = shown(*current);
                     joined_ = joinable(std::move(saved_.state), *current, origin_);
                     if (!replaces_ && meets_closed_history(*current)) return done(closed_history());
                     if (!replaces_) supersede_copies(*current);
                   }
                   if (replaces_) compare(*current);
                   if (reads_++ == 0) {
                     differed_ = differs_;
                     has_seen_saved_ = std::ranges::all_of(
                         causal::live_dots(joined_), [&](causal::Dot dot) { return current->context.covers(dot); });
                     if (replaces_ && !has_seen_saved_) supersede(*current);
                   }
                   joined_ = causal::join(std::move(joined_), *std::move(current));
                   if (!replaces_) after_join_ = shown(joined_);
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
    const auto step = [this](std::size_t i, const Completion& next) {
      if (rule_.dry_run)
        large_[i].check(next);
      else
        large_[i].prepare(next);
    };
    run_steps(large_.size(), 1, step, done);
  }

  void commit(const Completion& done) {
    ensure(!rule_.dry_run, "a dry run commits no upload");
    const auto step = [this](std::size_t i, const Completion& next) { large_[i].commit(next); };
    run_steps(large_.size(), 1, step, done);
  }

  /// Sends the joined state. At an older node, the saved one can revive a deleted value on an empty replica.
  void join(const Completion& done) {
    ensure(!rule_.dry_run, "a dry run joins nothing");
    ensure(reads_ > 0, "the saved state is joined with the key's present state first");
    if (joined_.siblings.empty() || yields_) return done({});
    parts_ = causal::encode_in_parts(std::exchange(joined_, {}));
    const auto step = [this](std::size_t i, const Completion& next) {
      cluster_.join(saved_.key, parts_[i], completes(next));
    };
    run_steps(parts_.size(), 1, step, done);
  }

  /// Writes each value with the same context, so that they become siblings.
  void replace(const Completion& done) {
    ensure(replaces_ && !rule_.dry_run, "neither a join nor a dry run overwrites a value");
    ensure(reads_ > 1, "the context of an overwrite was read after the join, and covers the saved dots");
    if (!differs_ || yields_) return done({});
    const auto step = [this](std::size_t i, const Completion& next) {
      const auto& [value, deadline] = values_[i];
      const auto twin = std::ranges::count(std::span(values_).first(i), value, &ShownValue::value);
      cluster_.put(saved_.key, value, context_, deadline, id_of_copy(origin_, twin), completes(next));
    };
    run_steps(values_.size(), 1, step, done);
  }

  /// Deletes what was read, so that a concurrent write survives.
  void remove(const Completion& done) {
    ensure(rule_.mode == RestoreMode::exact && !rule_.dry_run, "only an exact restore deletes a key");
    cluster_.remove(saved_.key, context_, completes(done));
  }

  Cluster& cluster_;
  const RecordSource& source_;
  SavedKey saved_;
  RestoreRule rule_;
  bool replaces_ = rule_.mode != RestoreMode::join;
  Origin origin_;
  int reads_{};
  WallTime now_ = cluster_.now();
  bool had_values_ = std::ranges::any_of(saved_.state.siblings, causal::is_value);
  std::vector<ShownValue> values_ = values_to_restore();
  std::vector<ShownValue> before_, after_join_;
  causal::Object joined_;  ///< the saved state and all that were read
  std::vector<Bytes> parts_;
  std::vector<LargeRestore> large_;

  // From the first read.
  bool differed_{};
  bool has_seen_saved_{};

  // From the latest read.
  Bytes context_;
  std::vector<large::Manifest> referenced_;
  bool differs_{};
  bool yields_{};  ///< only missing keys are restored, and this one exists
};

}  // namespace

void restore_key(Cluster& cluster, const RecordSource& source, SavedKey saved, RestoreRule rule,
                 std::function<void(api::Result<Fate>)> done, Origin origin) {
  const auto restore = std::make_shared<KeyRestore>(cluster, source, std::move(saved), rule, origin);
  restore->run([restore, done = std::move(done)](const api::Result<void>& result) {
    if (!result) return done(result.error());
    done(restore->fate());
  });
}

void restore_deletion(Cluster& cluster, SavedKey older, RestoreRule rule, std::function<void(api::Result<Fate>)> done,
                      Origin origin) {
  const Bytes key = older.key;
  cluster.get(key, [&cluster, older = std::move(older), rule, done, origin](api::Result<api::StoredState> stored) {
    auto current = stored ? decode_state(stored->states) : stored.error();
    if (!current) return done(current.error());
    const causal::Object saved = joinable(older.state, *current, origin);
    const auto is_saved = [&](const causal::Sibling& sibling) {
      if (is_copy(saved, sibling, origin)) return true;
      const causal::Sibling* same = saved.find(sibling.dot);
      return causal::is_value(sibling) && same != nullptr && same->hlc == sibling.hlc;
    };
    if (std::erase_if(current->siblings, is_saved) == 0) return done(Fate::none);
    const Completion removed = [done](const api::Result<void>& result) {
      if (!result) return done(result.error());
      done(Fate::removed);
    };
    if (rule.dry_run) return removed({});
    if (std::ranges::none_of(current->siblings, causal::is_value))
      return cluster.remove(older.key, stored->context, completes(removed));
    // The context of this state still covers the erased values, so a join drops them.
    const auto parts = std::make_shared<std::vector<Bytes>>(causal::encode_in_parts(*std::move(current)));
    const auto join = [&cluster, key = older.key, parts](std::size_t i, const Completion& next) {
      cluster.join(key, (*parts)[i], completes(next));
    };
    run_steps(parts->size(), 1, join, removed);
  });
}

}  // namespace starling::backup
