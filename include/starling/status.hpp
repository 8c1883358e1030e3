#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "starling/bindings.hpp"
#include "starling/change.hpp"
#include "starling/level.hpp"

/// What a Client learns about the cluster and its nodes.
namespace starling::api {

/// The requests for data that were answered in the last ten seconds.
struct RequestLoad {
  std::uint64_t requests{};
  std::uint64_t failed{};           ///< for lack of replicas, time or a working disk
  std::uint64_t shed{};             ///< refused as overloaded
  std::chrono::microseconds p50{};  ///< the latencies are estimated only for the whole cluster
  std::chrono::microseconds p99{};

  using Bindings = BoundMembers<&RequestLoad::requests, &RequestLoad::failed, &RequestLoad::shed, &RequestLoad::p50,
                                &RequestLoad::p99>;
};

/// A node's RepairStatus in brief.
struct RepairSummary {
  std::uint64_t pairs{};     ///< the other replicas of all its partitions
  std::uint64_t verified{};  ///< within the repair interval
  std::uint64_t differing{};
  std::uint64_t fetched_bytes{};

  using Bindings = BoundMembers<&RepairSummary::pairs, &RepairSummary::verified, &RepairSummary::differing,
                                &RepairSummary::fetched_bytes>;
};

/// The writes that the other members keep for a member that has missed them.
struct MemberLag {
  std::uint64_t hints{};
  std::chrono::milliseconds age{};

  using Bindings = BoundMembers<&MemberLag::hints, &MemberLag::age>;
};

/// Something that has happened in the cluster, written for people.
struct ClusterEvent {
  std::uint64_t time_ms{};  ///< since 1970
  std::string text{};

  using Bindings = BoundMembers<&ClusterEvent::time_ms, &ClusterEvent::text>;
};

/// The resources that one node uses.
struct Usage {
  std::uint64_t keys{};                            ///< an estimate; each chunk of a large value counts as a key
  std::uint64_t data_bytes{};                      ///< size of the data directory
  std::optional<std::uint64_t> disk_free_bytes{};  ///< absent if the file system does not report it
  std::uint64_t memory_bytes{};                    ///< resident
  std::uint64_t memory_limit_bytes{};
  std::uint64_t index_entries{};
  std::uint64_t index_capacity{};  ///< entries at which new keys are refused; 0: unlimited
  std::uint64_t uptime_seconds{};
  /// The values that entered the cluster at this node since its start, before and after compression.
  std::uint64_t written_bytes{};
  std::uint64_t written_stored_bytes{};
  std::optional<RequestLoad> load{};      ///< absent before release 0.6.0
  std::string overload{};                 ///< the resource for which it sheds load, such as "its disk"
  std::optional<RepairSummary> repair{};  ///< absent before release 0.6.0

  using Bindings = BoundMembers<&Usage::keys, &Usage::data_bytes, &Usage::disk_free_bytes, &Usage::memory_bytes,
                                &Usage::memory_limit_bytes, &Usage::index_entries, &Usage::index_capacity,
                                &Usage::uptime_seconds, &Usage::written_bytes, &Usage::written_stored_bytes>;
};

/// An upload that takes disk space and has not become a value.
struct UploadInfo {
  std::string id{};
  std::string bucket{};
  std::string key{};
  std::string state{};    ///< "open", "restoring" or "aborted"
  std::uint64_t bytes{};  ///< stored so far, per replica
  std::chrono::milliseconds age{};

  using Bindings = BoundMembers<&UploadInfo::id, &UploadInfo::bucket, &UploadInfo::key, &UploadInfo::state,
                                &UploadInfo::bytes, &UploadInfo::age>;
};

/// Data that no read returns any more, and that still takes space.
struct Garbage {
  std::string kind{};  ///< "tombstones", "expired", "hints", "replaced_chunk_bytes" or "other_chunk_bytes"
  std::uint64_t amount{};
  std::string waits_for{};  ///< one word
  std::string text{};       ///< all of that as a sentence

  using Bindings = BoundMembers<&Garbage::kind, &Garbage::amount, &Garbage::waits_for, &Garbage::text>;
};

/// How far deleted data has left the members' files. Times are milliseconds since 1970.
struct Erasure {
  /// A member that is at work, or holds the others back.
  struct Delay {
    std::string node{};       ///< its id
    std::string waits_for{};  ///< one word
    std::string text{};       ///< the same as a sentence

    using Bindings = BoundMembers<&Delay::node, &Delay::waits_for, &Delay::text>;
  };
  std::optional<std::uint64_t> erased_ms{};   ///< no member's files hold data that was deleted before this
  std::chrono::milliseconds within{};         ///< the setting `erasure.within`
  std::chrono::milliseconds overdue{};        ///< by how much the cluster misses that bound
  std::optional<std::uint64_t> ordered_ms{};  ///< the last result of Client::erase()
  bool in_progress{};                         ///< a member has not yet done all that it can for that order
  std::vector<Delay> delays{};

  using Bindings = BoundMembers<&Erasure::erased_ms, &Erasure::within, &Erasure::overdue, &Erasure::ordered_ms,
                                &Erasure::in_progress, &Erasure::delays>;
};

struct UploadListOptions {
  bool recent{};                        ///< only uploads of the last two days, which is faster
  std::chrono::milliseconds timeout{};  ///< zero: the client's default

  using Bindings = BoundMembers<&UploadListOptions::recent, &UploadListOptions::timeout>;
};

/// How a node protects its ports.
struct Security {
  std::string mode{};                           ///< "open", "mixed" (TLS and plain) or "secured"
  std::vector<std::string> key_fingerprints{};  ///< of its cluster keys
  std::uint64_t plain_clients{};                ///< open connections without TLS
  std::uint64_t plain_peers{};

  using Bindings =
      BoundMembers<&Security::mode, &Security::key_fingerprints, &Security::plain_clients, &Security::plain_peers>;
};

/// A node as the asked node believes it to be.
struct Member {
  std::string id{};  ///< sixteen hex digits
  std::string name{};
  std::string zone{};
  std::string state{};  ///< "alive", "suspect", "dead" or "left"
  std::string peer_address{};
  std::string client_address{};
  std::uint64_t generation{};   ///< how often it has booted
  std::uint32_t incarnation{};  ///< how often it has refuted its own death
  std::uint32_t weight{1};
  bool in_ring{};
  bool self{};             ///< the node that answered
  std::string standing{};  ///< in a RingInfo: "active", "joining" or "leaving"
  std::string release{};   ///< that it runs; empty if that is not known, or if a node of release 0.1.0 answered
  bool slow_disk{};        ///< it commits much more slowly than the others, so requests avoid it
  /// Only in a Status. Each status request polls the other members, so theirs appear from the second request on.
  std::optional<Usage> usage{};
  std::optional<Security> security{};  ///< arrives with `usage`; absent before release 0.4.0
  std::string machine{};               ///< empty if it names none
  std::optional<MemberLag> lag{};      ///< only in a Status, if hints wait for it

  using Bindings = BoundMembers<&Member::id, &Member::name, &Member::zone, &Member::state, &Member::peer_address,
                                &Member::client_address, &Member::generation, &Member::incarnation, &Member::weight,
                                &Member::in_ring, &Member::self, &Member::standing, &Member::release,
                                &Member::slow_disk, &Member::usage, &Member::security, &Member::machine>;
};

/// Who owns what. `assignment[p]` lists the replicas of partition p, the preferred coordinator
/// first, as indices into `members`.
struct RingInfo {
  /// A partition that gets another owner: `assignment` says which of the two lists reads go by, writes go by both.
  struct Moving {
    std::uint32_t partition{};
    std::vector<std::uint32_t> present{};
    std::vector<std::uint32_t> next{};

    using Bindings = BoundMembers<&Moving::partition, &Moving::present, &Moving::next>;
  };
  std::string cluster_id{};
  std::uint64_t epoch{};     ///< 0: no cluster has been founded yet
  std::uint32_t replicas{};  ///< N as configured
  std::vector<Member> members{};
  std::vector<std::vector<std::uint32_t>> assignment{};
  std::string stage{};  ///< "settled", "read_old" or "read_new"
  std::vector<Moving> moving{};

  using Bindings = BoundMembers<&RingInfo::cluster_id, &RingInfo::epoch, &RingInfo::replicas, &RingInfo::members,
                                &RingInfo::assignment, &RingInfo::stage, &RingInfo::moving>;
};

/// What keeps a cluster from being all well, and what to do about it.
struct Problem {
  std::string what{};
  std::string advice{};

  using Bindings = BoundMembers<&Problem::what, &Problem::advice>;
};

/// One direction between this cluster and another site, or a consumer of the change feed.
struct LinkStatus {
  std::string name{};
  std::string direction{};  ///< "from", "to" or "feed"
  std::string cluster{};
  std::vector<std::string> addresses{};
  std::string user{};
  std::string state{};  ///< "running", "behind", "catching_up", "absent", "down", "suspended", "refused" or "paused"
  std::optional<std::chrono::milliseconds> lag{};  ///< a lower bound while partitions are behind or unreported
  std::uint64_t lag_bytes{};
  std::uint32_t partitions_behind{};
  std::uint32_t partitions_unreported{};
  std::string problem{};
  std::vector<std::string> buckets{};                    ///< of a consumer of the feed; empty: all
  std::optional<std::chrono::milliseconds> last_read{};  ///< how long ago its slowest reader has asked, if known

  using Bindings =
      BoundMembers<&LinkStatus::name, &LinkStatus::direction, &LinkStatus::cluster, &LinkStatus::addresses,
                   &LinkStatus::user, &LinkStatus::state, &LinkStatus::lag, &LinkStatus::lag_bytes,
                   &LinkStatus::partitions_behind, &LinkStatus::partitions_unreported, &LinkStatus::problem>;
};

/// The site that writes a bucket's atomic keys and items.
struct HomeStatus {
  std::optional<std::string> bucket{};  ///< absent: all other buckets
  std::string site{};                   ///< "here", or the name of another site
  bool moving{};

  using Bindings = BoundMembers<&HomeStatus::bucket, &HomeStatus::site, &HomeStatus::moving>;
};

/// What replaced nodes and crashes have left in a node's partitions.
struct Age {
  std::uint64_t actors{};           ///< the writers, present and former, of the partition that has had the most
  std::uint64_t context_entries{};  ///< how many of them a context lists at most
  std::uint64_t baseline_bytes{};   ///< of the records that keep the others out of contexts

  using Bindings = BoundMembers<&Age::actors, &Age::context_entries, &Age::baseline_bytes>;
};

struct Status {
  bool ready{};
  std::string cluster_id{};
  std::uint64_t epoch{};
  std::uint32_t replicas{};
  std::uint32_t partitions{};
  std::uint32_t partitions_below_quorum{};  ///< fewer than a majority of their replicas reachable
  std::uint32_t partitions_degraded{};      ///< some replica unreachable, a majority there
  std::vector<Member> members{};
  std::optional<ChangeStatus> change{};  ///< none: the ring is settled
  std::vector<WaitingJoiner> waiting{};
  std::vector<Problem> problems{};
  bool upgrade_finished{};              ///< see Client::finish_upgrade()
  std::optional<Security> security{};   ///< of the node that answered; absent before release 0.4.0
  std::vector<std::string> warnings{};  ///< worth knowing, though all may be well
  /// Client::finish_upgrade() has more to enable. `upgrade_finished` covers only the features of release 0.4.0.
  bool upgrade_pending{};
  /// How many more machines (nodes, if all share one) can fail before a key loses its majority. Absent before release
  /// 0.5.0.
  std::optional<std::uint32_t> failures_tolerated{};
  std::optional<std::chrono::milliseconds> backup_age{};  ///< the time since the last complete backup began
  std::optional<std::chrono::milliseconds> users_age{};   ///< since a majority confirmed the node's list of users
  std::vector<Garbage> garbage{};                         ///< only the kinds of which there is some

  /// The size of a collection, estimated from a sample.
  struct CollectionSize {
    std::string bucket{};
    std::optional<std::string> name{};  ///< absent if the user may not read the bucket
    std::uint64_t items{};
    std::uint64_t bytes{};

    using Bindings =
        BoundMembers<&CollectionSize::bucket, &CollectionSize::name, &CollectionSize::items, &CollectionSize::bytes>;
  };
  std::vector<CollectionSize> collections{};  ///< only large ones, the largest first
  std::optional<RequestLoad> load{};          ///< of all members that have reported
  std::vector<ClusterEvent> events{};         ///< the latest 100, oldest first
  std::vector<LinkStatus> links{};
  std::vector<HomeStatus> homes{};  ///< empty without other sites
  std::optional<Age> age{};         ///< of the node that answered; absent before release 0.7.0

  using Bindings =
      BoundMembers<&Status::ready, &Status::cluster_id, &Status::epoch, &Status::replicas, &Status::partitions,
                   &Status::partitions_below_quorum, &Status::partitions_degraded, &Status::members, &Status::change,
                   &Status::waiting, &Status::problems, &Status::upgrade_finished, &Status::security, &Status::warnings,
                   &Status::upgrade_pending, &Status::failures_tolerated, &Status::backup_age, &Status::users_age,
                   &Status::garbage, &Status::collections>;
};

struct NodeInfo {
  std::string id{};
  std::string name{};
  std::string cluster_id{};
  std::string peer_address{};
  std::string client_address{};
  std::uint64_t generation{};
  bool ready{};
  std::uint64_t time_ms{};  ///< the cluster's time in ms since 1970; zero before release 0.4.0
  Level r{}, w{};           ///< its `quorum.read` and `quorum.write`; Level() before release 0.5.0
  /// How far the versions of atomic keys are ahead of that time, as after a failover between linked sites.
  std::chrono::milliseconds version_lead{};

  using Bindings = BoundMembers<&NodeInfo::id, &NodeInfo::name, &NodeInfo::cluster_id, &NodeInfo::peer_address,
                                &NodeInfo::client_address, &NodeInfo::generation, &NodeInfo::ready, &NodeInfo::time_ms,
                                &NodeInfo::r, &NodeInfo::w>;
};

/// Counters of one node since its start, by name.
struct NodeStats {
  std::vector<std::pair<std::string, std::uint64_t>> counters{};

  using Bindings = BoundMembers<&NodeStats::counters>;
};

/// How far a node's partitions are known to be what their other replicas hold.
struct RepairStatus {
  using Age = std::optional<std::chrono::milliseconds>;

  struct Peer {
    std::string id{};
    std::string name{};
    bool reachable{};
    std::uint64_t hints_owed{};  ///< keys that it has missed and that will be handed to it
    Age owed_for{};

    using Bindings = BoundMembers<&Peer::id, &Peer::name, &Peer::reachable, &Peer::hints_owed, &Peer::owed_for>;
  };
  /// Another replica of a partition.
  struct Copy {
    std::string node{};
    Age verified{};                 ///< so long ago both were last found to hold the same; none: not since the start
    bool differs{};                 ///< at the last look
    std::uint64_t bytes_fetched{};  ///< from there, of rows that the asked node lacked, since it started
    std::uint64_t bytes_sent{};     ///< to there, likewise

    using Bindings =
        BoundMembers<&Copy::node, &Copy::verified, &Copy::differs, &Copy::bytes_fetched, &Copy::bytes_sent>;
  };
  struct Partition {
    std::uint32_t partition{};
    std::vector<Copy> copies{};
    std::uint64_t tombstones{};            ///< keys that keep the mark of a delete
    std::vector<std::string> waits_for{};  ///< until these nodes have seen the marks, none of them goes

    using Bindings =
        BoundMembers<&Partition::partition, &Partition::copies, &Partition::tombstones, &Partition::waits_for>;
  };

  std::chrono::milliseconds interval{};  ///< within which each copy is to be verified again
  std::chrono::milliseconds kept_for{};  ///< since when the node keeps this account
  std::uint64_t rows_pulled{};           ///< from others by anti-entropy, since the asked node started
  std::uint64_t bytes_pulled{};          ///< of these rows
  std::uint64_t bytes_sent{};            ///< to others that pulled
  std::vector<Peer> peers{};
  std::vector<Partition> partitions{};

  using Bindings = BoundMembers<&RepairStatus::interval, &RepairStatus::kept_for, &RepairStatus::rows_pulled,
                                &RepairStatus::bytes_pulled, &RepairStatus::bytes_sent, &RepairStatus::peers,
                                &RepairStatus::partitions>;
};

/// A cluster has been founded.
struct Founded {
  std::string cluster_id{};
  std::uint32_t members{};
  std::uint32_t partitions{};           ///< zero before release 0.4.0
  std::vector<std::string> warnings{};  ///< about uneven placement

  using Bindings = BoundMembers<&Founded::cluster_id, &Founded::members, &Founded::partitions, &Founded::warnings>;
};

}  // namespace starling::api
