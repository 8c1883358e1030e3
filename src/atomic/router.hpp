#pragma once

#include <optional>
#include <vector>

#include "atomic/learner.hpp"
#include "base/id_table.hpp"
#include "base/random.hpp"
#include "flow/control.hpp"

namespace starling::atomic {

/// Fails for a request beyond the limits, or one that needs a finished upgrade.
Result<> check_request(const port::AtomicRequest& request, const ring::Policy& policy);

/// Takes each client request to the first replica of its key that can serve it, so that proposers seldom compete.
/// Safety does not depend on the choice. Answers every request once, by its deadline.
class Router {
 public:
  Router(Learner& learner, Proposer& proposer, Random random)
      : learner_(learner), proposer_(proposer), random_(random) {}

  RunLater run_later;

  /// The request's timeout must be set. A write without an id gets one in a session of this node.
  void on_client(port::ClientToken client, port::AtomicRequest&& request, Step& step);
  /// Reads the key for Watches. Its result comes by take_subscribed_reads().
  void read_and_subscribe(ring::Key key, Step& step);
  std::vector<std::pair<ring::Key, port::ClientReply>> take_subscribed_reads() { return std::exchange(reads_, {}); }
  void on_message(NodeId from, wire::AtomicForward&& forward, Step& step);
  void on_message(NodeId from, wire::AtomicOutcome&& outcome, Step& step);
  void on_peer_lost(NodeId peer, Step& step);
  void poll(Step& step);
  /// See Service.
  bool drain(ring::Homes stopped, const port::View& view);

  std::size_t in_flight() const { return routes_.size(); }

 private:
  struct Route {
    wire::RequestId id;                       ///< of all its attempts
    std::optional<port::ClientToken> client;  ///< none for read_and_subscribe()
    port::AtomicRequest request;
    Instant deadline;
    bool has_own_session{};
    bool peeks{};            ///< a query first tries this node, if it is a replica, which saves forwarding
    NodeId proposer{};       ///< none during a pause
    NodeId slow_proposer{};  ///< was left for being slow, and may still answer
    Instant since{};         ///< the start of the attempt or pause
    std::vector<NodeId> tried{};
    std::optional<Error> error{};
    bool in_doubt{};             ///< an attempt has ended so
    std::uint32_t unanswered{};  ///< abandoned attempts of a write, which may still be running
    bool is_last_attempt{};      ///< the one at `proposer`

    bool may_be_applied() const { return in_doubt || unanswered > 0; }
    /// Returns the slow proposer, whose attempt stops counting as abandoned.
    NodeId take_slow_proposer() {
      if (unanswered > 0) --unanswered;
      return std::exchange(slow_proposer, {});
    }
  };
  struct Session {
    std::uint64_t id{};
    std::uint64_t sequence{};
  };

  struct Drain {
    ring::Homes stopped;
    Instant until;
  };

  bool is_drained(const port::AtomicRequest& request, const port::View& view) const;
  void assign_session(wire::AtomicOperation& operation);
  void send_attempt(const Route& route, Step& step);
  void run_here(const ring::Key& key, Job&& job, port::EarlierRead earlier, Step& step);
  static bool should_move(const Route& route, Step& step);

  // Each of these may end the route.
  void forward(Route& route, Step& step);
  void on_failure(Route& route, Error error, Step& step);
  /// Stops waiting for the proposer, which may still run the operation.
  void abandon(Route& route, Step& step);
  void refuse(const Route& route, Error error, Step& step);
  template <class Reply>
  void answer(const Route& route, Reply&& reply, Step& step);

  Learner& learner_;
  Proposer& proposer_;
  Random random_;
  Budget budget_;
  std::optional<Drain> drain_;
  std::vector<Session> idle_sessions_;
  std::vector<std::pair<ring::Key, port::ClientReply>> reads_;
  IdTable<wire::RequestId, Route> routes_;
};

}  // namespace starling::atomic
