#pragma once

#include <map>
#include <optional>
#include <vector>

#include "atomic/step.hpp"

namespace starling::atomic {

/// Takes each client request to the first replica of its key that can serve it, so that proposers seldom compete.
/// Safety does not depend on the choice. Answers every request once, by its deadline.
class Router {
 public:
  /// The request's timeout must be set.
  void on_client(port::ClientToken client, port::AtomicRequest request, Step& step);
  void on_message(NodeId from, wire::AtomicOutcome outcome, Step& step);
  void on_peer_lost(NodeId peer, Step& step);
  void poll(Step& step);

  std::size_t in_flight() const { return routes_.size(); }

 private:
  struct Route {
    port::ClientToken client;
    port::AtomicRequest request;
    Instant deadline;
    NodeId proposer{};  ///< none during a pause
    Instant since{};    ///< the start of the attempt or pause
    std::vector<NodeId> tried{};
    std::optional<Error> error{};
    bool in_doubt{};    ///< an attempt may have been applied
    bool unanswered{};  ///< an attempt may still be running
  };

  void forward(Route route, Step& step);
  void on_failure(Route route, Error error, Step& step);
  /// Stops waiting for the proposer, which may still run the operation.
  void abandon(Route route, Step& step);
  void refuse(const Route& route, Error error, Step& step);
  void answer(const Route& route, port::ClientReply reply, Step& step);
  std::vector<Route> take_routes(const auto& selected);

  Budget budget_;
  std::map<wire::RequestId, Route> routes_;
};

}  // namespace starling::atomic
