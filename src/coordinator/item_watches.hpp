#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "coordinator/config.hpp"
#include "coordinator/watch_position.hpp"
#include "port/range_subscriptions.hpp"
#include "port/watch_schedule.hpp"

namespace starling::coordinator {

/// Holds the watches of collections, and has them look for changes (ChangesRequest).
///
/// Such a read subscribes to its range at all replicas. With R + W > N, the next done write reaches one of any R that
/// stay in touch, which then prompts the next read.
///
/// Equal requests share their reads. Once a group has found no change, its position no longer matters, and it joins the
/// *idle group* of its range.
class ItemWatches {
 public:
  struct Key {
    Token token;                      ///< of the collection
    std::uint64_t range{};            ///< its id
    Bytes request{};                  ///< its range and options
    std::optional<Bytes> position{};  ///< as the clients sent it; unset for the idle group
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct State {
    port::ItemWatchRequest request;  ///< of an idle group: the last one that has joined it
    WatchPosition position;
    bool is_unchanged{};  ///< the result of its last read
  };
  struct Read {
    Key key;
    State state;
  };
  /// The number of the timer after which begin_read() may have a group. InFlight counts its own from 1.
  static constexpr std::uint64_t timer = 0;

  /// Fails with `overloaded` if there are too many.
  Result<> add(port::WaitingWatch watch, State state, Instant now, port::Outbox& out);
  void on_changed(wire::ItemsChanged signal, Instant now, port::Outbox& out);
  /// Takes a write to this node's own replica.
  void on_written(BytesView item, Instant now, port::Outbox& out);
  /// Has the watches read again whose subscriptions may be lost: those at one replica, or all.
  void read_again(std::optional<NodeId> replica, const View& view, port::Outbox& out);
  void refuse_all(const Error& error, port::Outbox& out) { schedule_.refuse_all(error, out); }

  /// Returns a read that is to begin now. It ends with one of the next two calls.
  std::optional<Read> begin_read(Instant now, port::Outbox& out);
  void answer(const Key& key, const port::ClientReply& reply, Instant now, port::Outbox& out);
  /// Keeps the read's position. Only the watches whose time is up get the empty page.
  void keep_waiting(Read read, port::ScanReply empty_page, Instant now, port::Outbox& out);

  /// Is called at least once for each watch that waits for a change.
  std::function<void(port::ClientToken, Instant)> on_idle = [](port::ClientToken, Instant) {};

 private:
  using Schedule = port::WatchSchedule<Key, State>;
  static constexpr std::size_t reads_max = 64;

  void join_idle_group(const Key& key, Instant now);
  void arm_timer(port::Outbox& out);

  Schedule schedule_{reads_max};
  port::RangeSubscriptions own_replica_;
  std::set<Instant> armed_;
};

}  // namespace starling::coordinator
