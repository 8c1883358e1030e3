#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/address.hpp"
#include "base/boxed.hpp"
#include "base/bytes.hpp"
#include "base/cluster_time.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/quorum_level.hpp"
#include "base/time.hpp"
#include "causal/dot.hpp"
#include "format/item_page.hpp"
#include "format/key.hpp"
#include "port/atomic.hpp"
#include "port/backup.hpp"
#include "port/changes.hpp"
#include "port/large_collection.hpp"
#include "port/link_commands.hpp"
#include "port/link_status.hpp"
#include "port/metric.hpp"
#include "port/policy.hpp"
#include "port/promotion.hpp"
#include "port/repair.hpp"
#include "port/sites.hpp"
#include "port/topology.hpp"
#include "wire/member_update.hpp"
#include "wire/usage.hpp"

/// What a client may ask of a node, and what it is told: the meaning, without any protocol.
/// A gateway turns bytes into these and back.
namespace starling::port {

using starling::QuorumLevel;

struct GetRequest {
  ring::Key key;
  QuorumLevel r;
  std::optional<Duration> timeout;
  bool trace{};   ///< the reply is to say what was done for it
  bool hidden{};  ///< also returns values that have expired or lost to a later overwrite, as long as they are stored
  /// The level of the write that will use the context. Without `r`, the read then asks at least a majority.
  std::optional<QuorumLevel> for_write{};
};
/// A put, or with `tombstone` a delete. A delete without a context reads one first.
struct PutRequest {
  ring::Key key;
  bool tombstone{};
  Bytes value;
  std::optional<Bytes> context;  ///< the token as the client sent it
  QuorumLevel w;
  std::optional<Duration> timeout;
  std::uint64_t request_id{};  ///< 0: none. A repeated one finds its own earlier write
  bool sloppy{};               ///< other nodes may stand in for replicas that cannot be reached
  bool trace{};
  std::optional<std::uint64_t> ttl_ms{};  ///< 0: never expires. Unset: the bucket's default
  std::optional<bool> replace{};  ///< overwrites all values, and the last write wins. Unset: the bucket's default
  std::uint64_t expires{};        ///< if not 0, the deadline itself, in place of `ttl_ms`
  std::optional<std::uint64_t> retry_age_ms{};  ///< of a retry: the time since the first attempt was sent
  std::uint64_t delay_ms{};                     ///< how long this attempt was in transit, if the client tells its time
  bool age_by_clocks{};                         ///< `retry_age_ms` compares two nodes' clocks, so it shortens no TTL
  bool compress = true;                         ///< false overrides the bucket's setting, which a chunk does not have
  /// Completes an earlier attempt of this retry, and writes nothing new. Fails with `not_found` if none was applied.
  bool only_repeats{};
  bool rereads{};  ///< the gateway has read the context, and would read another for a retry
};
/// Gives the values of a key a new deadline. Answered by a PutReply, with no siblings if the key is absent.
struct TouchRequest {
  ring::Key key;
  std::uint64_t ttl_ms{};  ///< 0: never expires
  QuorumLevel w{};
  std::optional<Duration> timeout{};
  std::uint64_t request_id{};
  std::optional<std::uint64_t> retry_age_ms{};  ///< these two as in PutRequest
  std::uint64_t delay_ms{};
};
/// A page over all partitions, in token order.
struct ScanRequest {
  Bytes bucket;
  Bytes prefix;
  Bytes cursor;  ///< empty: from the start
  std::uint32_t limit{};
  QuorumLevel r;
  std::optional<Duration> timeout;
  bool atomic{};      ///< lists atomic keys instead of plain ones; a listing is not linearizable
  Token first{};      ///< without a cursor, starts at this token; only after the upgrade is finished
  bool names_only{};  ///< the items have no values
  bool receipts{};    ///< the items of atomic keys have their receipts
  bool items{};       ///< lists the items of all collections instead of plain keys; `prefix` must be empty
  /// With `items`: lists up to `limit` names of collections instead, which may be empty. The cursor is a name.
  bool collections{};
};
/// A page of one collection, in the order of its sort keys. Answered by a ScanReply.
struct QueryRequest {
  enum class Shows : std::uint8_t { values, names, count };  ///< names come with contexts and deadlines
  ring::ItemRange range;
  Bytes cursor{};         ///< of the last page; empty: from the start
  std::uint32_t limit{};  ///< 0: as many as a page holds. A count ignores it
  Shows shows{};
  QuorumLevel r{};
  std::optional<Duration> timeout{};
  /// As in GetRequest. The reply then also has the `deleted` items whose delete is in doubt, which need another.
  std::optional<QuorumLevel> for_write{};
  bool packs{};          ///< the caller reads ScanReply::packed too
  bool contexts = true;  ///< false: the caller has no use for them
};
/// Waits until items of a range have writes that `position` does not cover, and returns their present states in a
/// ScanReply: a deleted item has no values, and the cursor is the next position. After the timeout there are no items.
struct ItemWatchRequest {
  static constexpr Duration default_timeout = 30s;

  ring::ItemRange range;  ///< forwards
  Bytes position{};       ///< empty: covers nothing
  bool from_now{};        ///< returns at once, with no items and a position that covers what a query would find
  std::uint32_t limit{};
  bool names_only{};
  QuorumLevel r{};
  std::optional<Duration> timeout{};
};
struct MembersRequest {};
struct RingRequest {};
struct StatusRequest {
  /// Whether to query every member for the next status. Off for monitoring, which polls all nodes anyway.
  bool ask_members = true;
};
struct InfoRequest {};
struct StatsRequest {};
/// Founds a cluster of this node and the named peers (peer addresses; this node's own may be among them).
struct InitRequest {
  std::vector<Address> peers;
  std::optional<std::uint32_t> expected_nodes{};  ///< overrides the setting
};

/// A struct instead of an alias, so that only client.cpp compiles the copy, move and destructor of each alternative.
struct ClientRequest
    : std::variant<GetRequest, PutRequest, ScanRequest, MembersRequest, RingRequest, StatusRequest, InfoRequest,
                   StatsRequest, InitRequest, RepairStatusRequest, RepairNowRequest, ChangeRequest, BackupScanRequest,
                   BackupGetRequest, RestoreRequest, RewindRequest, PolicyRequest, UsersRequest, TouchRequest,
                   AtomicRequest, BucketsRequest, CanStopRequest, BackupFinishedRequest, QueryRequest, ItemWatchRequest,
                   SiteRequest, FeedRequest, StatesRequest, LinkAddRequest, LinkWaitRequest, LinkVerifyRequest,
                   PromoteRequest, LinkResumeRequest, CloseHistoryRequest> {
  using variant::variant;
  ClientRequest();
  ClientRequest(const ClientRequest&);
  ClientRequest(ClientRequest&&) noexcept;
  ClientRequest& operator=(const ClientRequest&);
  ClientRequest& operator=(ClientRequest&&) noexcept;
  ~ClientRequest();
};

/// One thing that was done for a request, for those who wonder why it is slow.
struct TraceStep {
  Duration after{};  ///< since the node that the client asked has the request
  NodeId node;
  std::string what;
};
/// Which write a value comes from.
struct Origin {
  causal::Dot dot;
  std::uint64_t written_ms{};  ///< since 1970, by the clock of the node that took the write
};
struct GetReply {
  std::vector<Bytes> values;      ///< of the live siblings, a repeated request's only once; empty: not found
  Bytes context;                  ///< never empty
  std::vector<Origin> origins{};  ///< of these values, if a trace was asked for
  std::vector<TraceStep> trace{};
  std::vector<std::uint64_t> ttls_ms{};    ///< the time left of each value, 0 for never; empty if none expires
  bool unanimous{};                        ///< each replica that was read holds exactly these values
  std::optional<std::uint64_t> version{};  ///< of an atomic item; 0 if it is absent
  ClusterTime time{};                      ///< at the end of the read
};
struct PutReply {
  std::uint32_t siblings{};
  Bytes context;                  ///< empty where siblings remain that the client has not read
  std::vector<NodeId> stand_ins;  ///< of a sloppy write: they keep it for replicas that could not be reached
  std::vector<TraceStep> trace{};
  bool unchanged{};  ///< the write read first and had nothing to do, like a delete of an absent key
  std::optional<std::uint64_t> version{};  ///< as in GetReply
};
struct ScanReply {
  struct Item {
    Bytes key;
    std::vector<Bytes> values;
    Bytes context;
    std::vector<std::uint64_t> ttls_ms{};  ///< as in GetReply
    std::uint64_t version{};               ///< of a register, which has one value, and a context only as an item
    /// Parallel to `ttls_ms`: the deadlines themselves, for exports and backups.
    std::vector<std::uint64_t> deadlines{};
    Bytes receipts{};    ///< as in wire::AtomicResult
    ValueType type{};    ///< of an atomic key, also in a scan of names
    Bytes collection{};  ///< with ScanRequest::items; `key` then has the sort key in place of a key
    bool deleted{};      ///< it has no visible value
  };
  std::vector<Item> items;
  Bytes cursor;                      ///< empty: that was the last page
  std::uint64_t count{};             ///< of a QueryRequest that counts
  bool more{};                       ///< a watch has not caught up
  Boxed<format::ItemPage> packed{};  ///< in place of `items`, only if QueryRequest::packs
};
struct MemberInfo {
  wire::MemberUpdate update;
  bool in_ring{};
  bool self{};
  bool slow_disk{};
  std::optional<wire::Usage> usage{};  ///< only in a status, and only if the member has reported it lately
  std::optional<wire::Backlog> lag{};  ///< only in a status: the hints that all members keep for it, if any
  bool disconnected{};                 ///< only in a status: it is alive, but this node has no connection to it
};
struct MembersReply {
  std::vector<MemberInfo> members;
};
struct RingReply {
  Bytes ring;  ///< ring::encode, without the policy; empty: no ring yet
  std::vector<MemberInfo> members;
};
/// Something that keeps the cluster from being all well, and what to do about it.
struct Problem {
  std::string what;
  std::string advice;
};
/// Whom another member does not reach, as it has told lately.
struct Reach {
  NodeId node;
  std::vector<NodeId> missed;
};
/// The sum of the loads that the members have reported.
struct ClusterLoad : wire::RequestLoad {
  Duration p50{};
  Duration p99{};
};
struct StatusReply {
  bool ready{};
  ClusterId cluster;
  Epoch epoch;
  std::uint32_t replicas{};
  std::uint32_t partitions{};
  std::uint32_t partitions_below_quorum{};  ///< fewer than a majority of their replicas reachable and complete
  std::uint32_t partitions_degraded{};      ///< some replica unreachable, a majority there
  std::vector<MemberInfo> members;
  std::optional<ChangeStatus> change;  ///< none: the ring is settled
  std::vector<WaitingJoiner> waiting;
  std::vector<Problem> problems;
  std::vector<Reach> others{};  ///< of each other member that was asked before this request and has answered
  bool upgrade_finished{};
  /// This node's, as the driver last set it in wire::Usage::security. Other members' is in MemberInfo::usage.
  wire::Security security{};
  std::vector<std::string> warnings{};  ///< worth knowing, though all may be well
  bool upgrade_pending{};               ///< `cluster upgrade finish` would enable more
  /// How many more machines (nodes, if all share one) can fail before a key loses its majority. Absent without a ring.
  std::optional<std::uint32_t> failures_tolerated{};
  std::string unready{};                         ///< why the readiness probe fails, although the node accepts requests
  std::optional<std::uint64_t> backup_age_ms{};  ///< the time since the last complete backup began
  std::optional<std::uint64_t> users_age_ms{};   ///< of this node's list of users, if it has any
  std::vector<Garbage> garbage{};
  std::vector<LargeCollection> collections{};  ///< by falling bytes; their warnings are not among `warnings`
  std::optional<ClusterLoad> load{};
  std::vector<wire::ClusterEvent> events{};  ///< oldest first
  std::vector<LinkStatus> links{};
  std::vector<HomeStatus> homes{};
  std::optional<Age> age{};  ///< absent without a ring
  Erasure erasure{};

  bool passes_probe() const { return ready && unready.empty(); }
};
struct InfoReply {
  NodeId node;
  std::string name;
  ClusterId cluster;
  Generation generation;
  Address peer;
  Address client;
  bool ready{};
  WallTime time{};  ///< ClusterTime::earliest
  /// See atomic::version_lead_ms().
  std::uint64_t version_lead_ms{};
};
struct StatsReply {
  std::vector<std::pair<std::string, std::uint64_t>> counters;
  std::vector<Metric> metrics;  ///< what drives the node has measured
};
struct InitReply {
  ClusterId cluster;
  std::uint32_t members{};
  std::uint32_t partitions{};
  std::vector<std::string> warnings{};
};

/// The request failed. For a write: `in_doubt` if some replica may have it; every other code says
/// that nothing happened.
struct Failure {
  Error error;
  std::vector<NodeId> acked;  ///< for in_doubt: who is known to have it
  std::vector<TraceStep> trace{};
};

/// A struct for the same reason as ClientRequest.
struct ClientReply
    : std::variant<GetReply, PutReply, ScanReply, MembersReply, RingReply, StatusReply, InfoReply, StatsReply,
                   InitReply, RepairStatusReply, RepairNowReply, ChangeReply, BackupReply, PolicyReply, UsersReply,
                   AtomicReply, BucketsReply, CanStopReply, ReconcileReply, SiteReply, FeedReply, StatesReply,
                   LinkAddReply, LinkWaitReply, LinkVerifyReply, PromoteReply, Failure> {
  using variant::variant;
  ClientReply();
  ClientReply(const ClientReply&);
  ClientReply(ClientReply&&) noexcept;
  ClientReply& operator=(const ClientReply&);
  ClientReply& operator=(ClientReply&&) noexcept;
  ~ClientReply();
};

}  // namespace starling::port
