#pragma once

#include <deque>
#include <functional>
#include <map>

#include "base/error.hpp"
#include "flow/window.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::flow {

/// `key` stands for the rounds of an atomic key. Its queue is at the proposer, and has no gate.
enum class Resource : std::uint8_t { cpu, disk, link, replica, key };

/// Work that waits at a gate. It has had no effect so far.
struct Waiter {
  using Then = std::move_only_function<void(const Result<>&, const port::View&, port::Outbox&)>;

  std::uint64_t work{};  ///< in the unit of the gate's window
  /// Is called once: to begin the work, or with `overloaded` to refuse it.
  Then then;
  NodeId sender{};  ///< of a message, which is dropped without a call when that node's connection is lost
  // Of a request:
  Instant arrived{};  ///< when the node began it
  Instant deadline{};
};

/// The queue in front of one resource. Work passes while the resource's window has space, and waits here otherwise,
/// where it can still be refused without effect. There are three lanes:
///
/// 1. *Replication* completes writes that are under way, so it goes first, unless a small request has waited for long.
/// 2. *Requests* go in the order of their arrival, but large ones later. Entry keeps this lane
///    short. A request that has waited for half of its time all the same is refused.
/// 3. *Background* work uses the space that the others leave. It is sure of an eighth of the window.
class Gate {
 public:
  /// `shared_with`: a gate whose waiters need this resource too, so that background work must leave it to them.
  Gate(Resource resource, const Window::Limits& limits, const Gate* shared_with = nullptr)
      : window(limits), resource_(resource), shared_with_(shared_with) {}

  /// Return whether work of a lane may begin now. Replication ignores the reservations of new requests.
  bool admits_replication(Instant now) const { return replication_.empty() && has_space(window.in_flight(), now); }
  bool admits_request(Instant now) const {
    return (replication_.empty() || is_requests_turn_) && has_space(window.load(), now);
  }
  /// Also counts the work against the lane's share, if it may begin.
  bool admit_background(std::uint64_t work, Instant now) { return background_.empty() && take_share(work, now); }

  void hold_replication(Waiter waiter, Instant deadline);
  void hold_request(Waiter waiter);
  void hold_background(Waiter waiter);

  /// Removes and returns the next waiter that may begin.
  std::optional<Waiter> take_next(Instant now);
  /// Removes and returns the waiters that are too late, or beyond the bound on memory.
  std::vector<Waiter> take_late(Instant now);
  /// Removes and returns all requests.
  std::vector<Waiter> take_requests();
  void drop_from(NodeId sender);

  Resource resource() const { return resource_; }
  bool empty() const { return replication_.empty() && requests_.empty() && background_.empty(); }
  bool has_requests() const { return !requests_.empty(); }
  bool has_background() const { return !background_.empty(); }
  /// Returns how long ago the next request has arrived. It may have waited at other gates before.
  Duration delay(Instant now) const {
    return requests_.empty() ? Duration() : now - requests_.begin()->second.waiter.arrived;
  }
  /// Returns how long a refused client should wait.
  Duration retry_after(Instant now) const;

  Window window;
  bool has_demand{};  ///< requests wait for this resource elsewhere, so background work must leave it to them

 private:
  struct Request {
    Waiter waiter;
    Instant latest;  ///< when it has to begin
  };

  bool has_space(std::uint64_t load, Instant now) const;
  bool take_share(std::uint64_t work, Instant now);

  Resource resource_;
  const Gate* shared_with_;
  std::deque<std::pair<Instant, Waiter>> replication_;  ///< with their deadlines
  std::multimap<Instant, Request> requests_;            ///< in their order
  std::deque<Waiter> background_;

  bool is_requests_turn_{};  ///< take_next() has just returned one
  std::uint64_t share_used_{};
  std::uint64_t share_ends_{};  ///< the offset in the window at which the share is free again
};

}  // namespace starling::flow
