#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "coordinator/config.hpp"
#include "coordinator/watch_position.hpp"
#include "port/outbox.hpp"

namespace starling::coordinator {

/// Holds the watches of collections, and decides when each looks for changes (ChangesRequest).
///
/// Such a read subscribes at all replicas. With R + W > N, the next done write reaches one of any R that stay in touch,
/// which then prompts the next read. So an idle watch costs nothing until its deadline, when it reads once more.
class ItemWatches {
 public:
  using Id = std::pair<Token, std::uint64_t>;  ///< the collection, and a serial number
  struct Watch {
    port::ClientToken client;
    port::ItemWatchRequest request;
    WatchPosition position;
    Instant deadline;
    Id id{};
    Instant next_read{Duration::max()};
    bool reading{};
  };
  /// The number of the timer after which next_due() may have a watch. InFlight counts its own from 1.
  static constexpr std::uint64_t timer = 0;

  /// Fails with `overloaded` if there are too many.
  Result<> add(Watch watch, Instant now, port::Outbox& out);
  void on_changed(Token collection, Instant now, port::Outbox& out);
  /// Has the watches read again whose subscriptions may be lost: those at one replica, or all.
  void read_again(std::optional<NodeId> replica, const View& view, port::Outbox& out);
  /// Refuses the idle watches, and has the others answer after their reads.
  void refuse_all(const Error& error, port::Outbox& out);

  /// Returns a watch whose read is to begin now, or null. The read ends with on_unchanged() or on_answered().
  Watch* next_due(Instant now, port::Outbox& out);
  void on_unchanged(Watch& watch, port::Outbox& out);
  void on_answered(Watch& watch, port::Outbox& out);

 private:
  /// Has the watch read by this time at the latest.
  void schedule(Watch& watch, Instant at, port::Outbox& out);
  bool may_begin_read() const;
  void arm_timer(port::Outbox& out);

  std::map<Id, Watch> watches_;
  std::set<std::pair<Instant, Id>> schedule_;  ///< of the watches that are not reading
  std::set<Instant> armed_;
  std::uint64_t serial_{};
};

}  // namespace starling::coordinator
