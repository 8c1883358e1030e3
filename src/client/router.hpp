#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "client/call.hpp"
#include "client/cluster_view.hpp"
#include "client/endpoint.hpp"
#include "client/loop.hpp"
#include "starling/client.hpp"

namespace starling::client {

/// Keeps the known nodes, connects to those that calls need, and chooses the node for each attempt.
class Router {
 public:
  Router(Loop& loop, Endpoint::Listener& listener, const api::ClientOptions& options, Credentials credentials,
         std::vector<HostPort> configured, std::uint64_t seed);

  /// Has the next tick connect to the replica that the call prefers. Returns whether that is a new connection.
  bool dial_for(const Call& call);
  /// Returns the node for the call's next attempt, or null if the call has to wait.
  Endpoint* choose(const Call& call);
  /// Moves later scans past the nodes that have failed this one.
  void on_finished(const Call& call);

  /// Opens and watches connections.
  void tick(Instant now);
  /// Identifies the nodes after one has answered its hello.
  void on_usable();
  /// Drops the idle endpoints whose address has left the ring: any process may listen there by now.
  void forget_old_addresses(const std::function<bool(const Endpoint&)>& has_calls);

  /// Returns whether a ring with this id is of the client's cluster. The first id seen becomes the client's.
  bool accepts_cluster(const std::string& id);
  /// Routes by this ring unless it is older. Returns whether any preference list has changed.
  bool learn(api::RingInfo ring);
  const ClusterView& view() const { return view_; }

  bool reaches_all_members() const;
  /// Returns whether every node that a call with this target may ask has failed, and not just by being slow.
  bool nobody_can_be_reached(Target target) const;
  /// Returns whether every node that the call may ask has failed, some by refusing the login since the call began.
  bool is_locked_out(const Call& call) const;
  /// Returns why no node could be asked, with each node's cause.
  api::Error no_node_error(const Call& call, bool locked_out = false) const;
  /// Redials those nodes soon, since the login file or the users may have changed. Returns whether there are any.
  bool retry_logins_refused_before(Instant time);

 private:
  bool prefers_zone(const Call& call) const;
  std::span<const std::uint32_t> replicas_for(const Call& call) const;
  /// Returns the node that the client's zone suggests, connected or not, or null if it suggests none.
  Endpoint* choose_by_zone(const Call& call);
  /// Returns the best connected node, or null. Each attempt of a call takes the next best.
  Endpoint* best_connected(const Call& call);
  /// Returns a number that picks among equally good nodes. Scans stay at one node, because its disk has read ahead.
  std::size_t take_turn(const Call& call);
  /// Wakes the endpoint, and returns whether it was dormant.
  bool dial(Endpoint& endpoint);
  /// Connects to more nodes while there is no spare connection, or a call has run out of nodes to try.
  void dial_spares(Instant now);

  /// Adopts the cluster of the first configured node that answers, and disconnects from nodes of other clusters.
  void find_cluster();
  bool is_of_cluster(const Endpoint& endpoint) const;
  /// Returns whether the node was in no cluster when it last said, although the client knows its own. It may be in
  /// another one by now, so it gets only the calls that are about itself.
  bool is_outsider(const Endpoint& endpoint) const;
  /// Matches members to endpoints, and creates the missing endpoints.
  void map_members();
  Endpoint* add_endpoint(HostPort address, bool configured);
  Endpoint* endpoint_of(const api::Member& member);

  Loop& loop_;
  Endpoint::Listener& listener_;
  const api::ClientOptions& options_;
  Credentials credentials_;
  std::vector<std::unique_ptr<Endpoint>> endpoints_;
  std::string cluster_;  ///< its id; empty: not known yet
  Instant began_;
  ClusterView view_;
  bool has_ring_{};                            ///< a node has sent its ring, if only an empty one
  std::vector<Endpoint*> endpoint_of_member_;  ///< as view_ numbers them; null: no address known
  std::vector<Endpoint*> candidates_;          ///< scratch of choose()
  std::uint64_t seed_;                         ///< spreads the clients of a zone over its nodes
  std::size_t next_endpoint_{};                ///< round robin among equally good nodes
  std::size_t failed_scans_{};
  bool out_of_nodes_{};  ///< a call has tried all connected nodes
  Instant next_dial_;    ///< the earliest time to connect to another one for that reason
  Instant wait_until_;   ///< until then, calls wait for the ring or a connection instead of leaving the zone
};

}  // namespace starling::client
