#pragma once

#include "node/rooms.hpp"

namespace starling::node {

/// Answers a client, or hands its request to the room that will.
struct InquiryDispatch {
  Rooms& rooms;
  port::ClientToken client;
  WallTime wall;
  Instant now;
  port::Outbox& out;

  /// Any request without an overload of its own is the coordinator's.
  template <class Request>
  void operator()(Request&& request) {
    if constexpr (requires { request.key; })
      if (refused(request.key)) return;
    if (!serves()) return;
    // The sweep of chunks tries all replicas first.
    if constexpr (std::is_same_v<Request, port::GetRequest>)
      if (request.hidden && request.r.kind == QuorumLevel::Kind::all) rooms.troubles.exclude(client);
    coordinator::Coordinator& coordinator = rooms.cluster->coordinator;
    const port::View view = rooms.cluster->serving(now);
    if constexpr (requires { coordinator.on_client(client, std::forward<Request>(request), wall, view, out); })
      coordinator.on_client(client, std::forward<Request>(request), wall, view, out);
    else
      coordinator.on_client(client, std::forward<Request>(request), view, out);
  }
  void operator()(port::AtomicRequest&& request);
  void operator()(port::BackupFinishedRequest&& request);
  void operator()(port::MembersRequest&& request);
  void operator()(port::RingRequest&& request);
  void operator()(port::StatusRequest&& request);
  void operator()(port::InfoRequest&& request);
  void operator()(port::StatsRequest&& request);
  void operator()(port::InitRequest&& request);
  void operator()(port::RepairStatusRequest&& request);
  void operator()(port::RepairNowRequest&& request);
  void operator()(port::ChangeRequest&& request);
  void operator()(port::CanStopRequest&& request);
  void operator()(port::PolicyRequest&& request);
  void operator()(port::UsersRequest&& request);
  void operator()(port::BucketsRequest&& request);
  void operator()(port::FeedRequest&& request) { run_in(&Cluster::change_feed, std::move(request)); }
  void operator()(port::SiteRequest&& request);
  void operator()(port::LinkAddRequest&& request) { run_in(&Cluster::sites, std::move(request)); }
  void operator()(port::LinkResumeRequest&& request) { run_in(&Cluster::sites, std::move(request)); }
  void operator()(port::LinkWaitRequest&& request) { run_in(&Cluster::sites, std::move(request)); }
  void operator()(port::LinkVerifyRequest&& request) { run_in(&Cluster::sites, std::move(request)); }
  void operator()(port::CloseHistoryRequest&& request) { run_in(&Cluster::sites, std::move(request)); }
  void operator()(port::PromoteRequest&& request) { run_in(&Cluster::sites, std::move(request)); }

 private:
  /// Hands the request to a module that is built on sites::Runner.
  template <class Module, class Request>
  void run_in(Module Cluster::*module, Request request) {
    rooms.troubles.exclude(client);
    if (refused()) return;
    Cluster& cluster = *rooms.cluster;
    cluster.run(now, out, [&] { (cluster.*module).on_client(client, std::move(request)); });
  }
  bool refused() const;
  /// Also while its actors are confirmed: then other replicas issue the writes.
  bool serves() const { return rooms.life == Rooms::Life::confirming || !refused(); }
  /// Refuses an atomic key, whose row only Paxos may change, and an item that the cluster cannot hold.
  bool refused(const ring::Key& key) const;
  bool in_no_cluster() const;
  /// Takes the reconcile step of a node that is no serving member. At most it founds the cluster.
  port::ReconcileReply reconcile_outside(const port::ChangeRequest& request) const;
};

}  // namespace starling::node
