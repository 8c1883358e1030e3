#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "base/ensure.hpp"
#include "port/outbox.hpp"

namespace starling::port {

/// A client's request that waits for a change.
struct WaitingWatch {
  ClientToken client;
  Instant deadline;
  std::uint64_t version{};  ///< of an atomic key
};

/// Decides when watches read. Those with one `Key` form a *group*, which has one read at a time and may keep a `State`.
/// A watch is answered with the result of a read that began after it arrived.
///
/// A read subscribes at the replicas, and the next write wakes the group. So an idle watch costs nothing until its
/// deadline, when the group reads once more.
template <class Key, class State = std::monostate>
class WatchSchedule {
 public:
  static constexpr Instant never{Duration::max()};
  struct Group {
    State state{};
    std::vector<WaitingWatch> watches{};  ///< in order of arrival
    std::size_t covered{};                ///< so many arrived before the read in flight; 0 if there is none
    Instant next_read = never;
    bool is_counted{};  ///< its read in flight counts against `reads_max`

    bool is_idle(Instant now) const { return covered == 0 && now < next_read; }
  };

  /// `reads_max` bounds the reads in flight, and so their memory.
  explicit WatchSchedule(std::size_t reads_max) : reads_max_(reads_max) {}

  /// Fails with `overloaded` if there is no space for another watch.
  Result<> admit() const {
    if (count_ < 100'000) return {};
    return fail(ErrorCode::overloaded, "this node holds 100,000 watches; ask another node");
  }
  /// Adds a watch, and has its group read by this time. A new group takes the state.
  void add(const Key& key, WaitingWatch watch, Instant read_by, State state = {}) {
    Group& group = groups_.try_emplace(key, Group{std::move(state)}).first->second;
    group.watches.push_back(watch);
    ++count_;
    schedule(key, group, read_by);
  }
  /// Lets a group's next read begin beyond `reads_max`, because flow control has admitted it.
  void set_admitted(const Key& key) { admitted_.push_back(key); }
  /// Removes a group that is not reading, and returns it.
  Group take(const Key& key) {
    Group group = std::move(groups_.extract(key).mapped());
    ensure(group.covered == 0, "a group outlives its read");
    schedule_.erase({group.next_read, key});
    count_ -= group.watches.size();
    return group;
  }
  /// Returns null if there is no such group.
  Group* find(const Key& key) {
    const auto found = groups_.find(key);
    return found == groups_.end() ? nullptr : &found->second;
  }

  /// Wakes the groups from `first` on, for as long as their keys match.
  void wake(const Key& first, const auto& matches, Instant now) {
    for (auto next = groups_.lower_bound(first); next != groups_.end() && matches(next->first); ++next)
      schedule(next->first, next->second, now);
  }
  /// Wakes the groups whose subscriptions may be lost: those at one replica, or all. A key's `token` places it.
  void read_again(std::optional<NodeId> replica, const auto& view) {
    for (auto& [key, group] : groups_)
      if (!replica || view.ring.owns(*replica, view.ring.partition_of(key.token))) schedule(key, group, view.now);
  }

  /// Returns when begin_read() has a group.
  std::optional<Instant> due() const {
    if (schedule_.empty() || (admitted_.empty() && counted_reads_ >= reads_max_)) return std::nullopt;
    return schedule_.begin()->first;
  }
  /// Returns a group whose read is to begin now.
  std::optional<Key> begin_read(Instant now) {
    while (!admitted_.empty()) {
      Key key = std::move(admitted_.front());
      admitted_.pop_front();
      if (const Group* group = find(key); group != nullptr && group->covered == 0 && group->next_read <= now)
        return begin_read_of(std::move(key), false);
    }
    if (due().value_or(never) > now) return std::nullopt;
    return begin_read_of(schedule_.begin()->second, true);
  }

  struct Read {
    const ClientReply& reply;
    std::size_t bytes{};   ///< of its values
    Instant next = never;  ///< when to read again even without a signal
  };
  /// Answers the watches for which the reply `is_news`, and those whose time is up. Large replies go out in portions.
  void end_read(const Key& key, Read read, const auto& is_news, Instant now, Outbox& out) {
    constexpr std::size_t portion_bytes = std::size_t{16} * 1024 * 1024;
    constexpr Duration portion_pause = 50ms;
    Group& group = groups_.at(key);
    ensure(group.covered > 0, "a group has one read at a time");
    counted_reads_ -= std::exchange(group.is_counted, false) ? 1 : 0;
    std::size_t answers_left = std::max<std::size_t>(1, portion_bytes / (1 + read.bytes));
    std::vector<WaitingWatch> waiting;
    for (std::size_t i = 0; i < group.watches.size(); ++i) {
      const WaitingWatch& watch = group.watches[i];
      const bool ends = i < group.covered && (is_news(watch) || now >= watch.deadline);
      if (ends && answers_left > 0) {
        out.answer(watch.client, read.reply);
        --answers_left;
        --count_;
      } else {
        waiting.push_back(watch);
        read.next = std::min(read.next, ends ? now + portion_pause : watch.deadline);
      }
    }
    if (waiting.empty()) return void(groups_.erase(key));
    group.watches = std::move(waiting);
    group.covered = 0;
    schedule(key, group, read.next);
  }

  void refuse_all(const Error& error, Outbox& out) {
    for (auto& [key, group] : groups_)
      for (const WaitingWatch& watch : std::exchange(group.watches, {})) out.answer(watch.client, Failure{error, {}});
    std::erase_if(groups_, [](const auto& entry) { return entry.second.covered == 0; });
    schedule_.clear();
    count_ = 0;
  }

 private:
  Key begin_read_of(Key key, bool is_counted) {
    Group& group = groups_.at(key);
    schedule_.erase({std::exchange(group.next_read, never), key});
    group.covered = group.watches.size();
    group.is_counted = is_counted;
    counted_reads_ += is_counted ? 1 : 0;
    return key;
  }

  /// Has the group read by this time at the latest.
  void schedule(const Key& key, Group& group, Instant at) {
    schedule_.erase({group.next_read, key});
    group.next_read = std::min(group.next_read, at);
    if (group.covered == 0) schedule_.emplace(group.next_read, key);
  }

  std::size_t reads_max_;
  std::size_t counted_reads_{};
  std::deque<Key> admitted_;
  std::map<Key, Group> groups_;
  std::set<std::pair<Instant, Key>> schedule_;  ///< of the groups without a read in flight
  std::size_t count_{};
};

}  // namespace starling::port
