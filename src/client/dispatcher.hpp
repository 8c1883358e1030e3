#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/random.hpp"
#include "client/call.hpp"
#include "client/call_pool.hpp"
#include "client/cluster_view.hpp"
#include "client/endpoint.hpp"
#include "client/loop.hpp"
#include "starling/client.hpp"

namespace starling::client {

/// Carries calls to nodes, on one loop: chooses whom to ask, matches answers, tries again what is
/// worth it, and ends every call by its deadline. It keeps the view of the ring fresh with calls
/// of its own.
class Dispatcher final : private Endpoint::Listener {
 public:
  Dispatcher(Loop& loop, const api::ClientOptions& options, Credentials credentials, std::vector<HostPort> configured,
             Random random);

  /// For any thread.
  std::unique_ptr<Call> new_call() { return call_pool_.take(); }
  void start(std::unique_ptr<Call> call);
  /// Ends every call; a write that was sent ends in doubt.
  void stop();
  /// Deadlines, reconnections, the ring's refresh. To be called at least every tick_period().
  void tick();
  std::chrono::milliseconds tick_period() const;
  /// Nodes have come or gone, calls were repeated, or the ring has changed, and not long ago: clients may ask different
  /// replicas for the same key. For any thread.
  bool was_disturbed() const;

 private:
  void on_usable(Endpoint& endpoint) override;
  void on_answer(Endpoint& endpoint, const Connection::Answer& answer) override;
  void on_unusable(Endpoint& endpoint, const std::string& why) override;

  Call& enter(std::uint32_t msgid, std::unique_ptr<Call> call);
  std::unique_ptr<Call> take_out(std::uint32_t msgid);
  /// Sends it to a node, or leaves it waiting.
  void attempt(std::uint32_t msgid, Call& call);
  /// Does it for each of the calls that are under way as it begins, if it still is in its turn: what one is told may
  /// end others, or the client.
  void for_calls(auto matches, auto act);
  /// A client belongs to one cluster: the one that it was told, or that of the first node it was given, or of the next
  /// one where that is not heard.
  void find_cluster();
  bool is_of_cluster(const Endpoint& endpoint) const;
  /// The best of those who can be asked now; each attempt of a call takes the next best.
  Endpoint* choose(const Call& call);
  /// Has the next tick connect to the replica that the call prefers. Until then any connected node serves it.
  void dial_replica(const Call& call);
  /// Connects to more nodes while there is no spare connection, or a call has run out of nodes to try.
  void dial_spares(Instant now);
  /// Finds who is who again, after a greeting or a new ring; makes the endpoints that are missing.
  void map_members();
  Endpoint* add_endpoint(HostPort address, bool configured);
  Endpoint* endpoint_of(const api::Member& member);
  /// Where a member was, any process may listen by now.
  void forget_old_addresses();
  bool reaches_all_members() const;
  bool nobody_can_be_reached() const;
  /// Returns whether every node that the call may ask has failed, some by refusing the login since the call began.
  bool is_locked_out(const Call& call) const;
  /// Returns why no node could be asked, with each node's cause.
  api::Error no_node_error(bool locked_out = false) const;

  void tick_call(std::uint32_t msgid, Call& call, Instant now);
  void on_attempt_failed(std::uint32_t msgid, Call& call, api::Error error);
  void finish(std::uint32_t msgid, api::Result<wire::Reader> result);
  /// Has the caller take the result. What a callback throws ends there: this thread has other calls to serve.
  void hand_over(Call& call, api::Result<wire::Reader> result);
  void tell_of_throw(const Call& call, const char* what);
  /// To the caller's listener, if there is one.
  void tell(api::Client::Event event, const Endpoint* where = nullptr);
  void finish_failed(std::uint32_t msgid, Call& call, api::Error error);

  void refresh_ring();
  void on_ring(api::RingInfo ring);

  Loop& loop_;
  const api::ClientOptions& options_;
  Credentials credentials_;
  Random random_;
  std::vector<std::unique_ptr<Endpoint>> endpoints_;
  std::string cluster_;  ///< its id; empty: not known yet
  Instant began_;
  ClusterView view_;
  std::vector<Endpoint*> endpoint_of_member_;  ///< as view_ numbers them; null: no address known
  std::vector<Endpoint*> candidates_;          ///< scratch of choose()
  using Calls = std::unordered_map<std::uint32_t, std::unique_ptr<Call>>;
  Calls calls_;                          ///< by msgid
  std::vector<Calls::node_type> spare_;  ///< entries of calls that have ended, for the next ones
  CallPool call_pool_;
  std::uint32_t last_msgid_{};
  std::size_t next_endpoint_{};  ///< who is first asked where it does not matter
  std::atomic<Instant> disturbed_{};
  bool out_of_nodes_{};  ///< a call has tried all connected nodes
  Instant next_dial_;    ///< the earliest time to connect to another one for that reason
  bool stopped_{};
  bool refreshing_{};
  Instant next_refresh_;
};

}  // namespace starling::client
