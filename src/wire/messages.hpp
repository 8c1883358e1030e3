#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/address.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/hash.hpp"
#include "base/ids.hpp"
#include "base/quorum_level.hpp"
#include "base/slice.hpp"
#include "base/time.hpp"
#include "storage/write_memory.hpp"
#include "wire/atomic_messages.hpp"
#include "wire/bucket_messages.hpp"
#include "wire/erasure_report.hpp"
#include "wire/link_report.hpp"
#include "wire/member_update.hpp"
#include "wire/repair_messages.hpp"
#include "wire/request.hpp"
#include "wire/settings.hpp"
#include "wire/topology_messages.hpp"
#include "wire/usage.hpp"
#include "wire/version.hpp"

/// Every message between nodes, as plain values. Requests name themselves by an id that their
/// sender chose; replies repeat it. `ttl` is what was left of the request's deadline when it was
/// sent: work that is older is dropped before it costs anything. wire/fields.hpp lists the fields
/// once more, in the order in which they travel.
namespace starling::wire {

using starling::QuorumLevel;

// --- Replica requests -------------------------------------------------------------------------

/// Asks a replica for its state of a key: in full, or as a digest (causal::digest).
struct ReadRequest {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  Bytes key;  ///< ring::Key::bytes
  bool full{};
  Duration ttl{};
  std::uint64_t write_id{};  ///< these two as in storage::Get
  bool outline{};
  friend bool operator==(const ReadRequest&, const ReadRequest&) = default;
};
struct ReadReply {
  RequestId request;
  std::optional<Error> error;
  std::uint64_t digest{};
  Bytes object;           ///< filled and encoded when asked in full, else empty
  bool verified{};        ///< as in storage::GetAnswer
  bool write_replaced{};  ///< these five as in storage::WriteMemory
  std::optional<std::uint64_t> remembered_ms{};
  std::uint64_t reaped_ms{};
  std::uint64_t received_ms{};
  std::vector<storage::UnreceivedActor> unreceived{};
  bool is_outline{};
  bool found_nothing{};  ///< as in storage::WriteMemory
  friend bool operator==(const ReadReply&, const ReadReply&) = default;
};

/// Hands a replica the state that another has coordinated. Answered after the commit, never before.
struct MergeRequest {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  Bytes key;
  Slice object;
  Duration ttl{};
  bool background{};     ///< no client waits for it
  bool authoritative{};  ///< as in storage::Merge
  friend bool operator==(const MergeRequest&, const MergeRequest&) = default;
};
struct MergeReply {
  RequestId request;
  std::optional<Error> error;
  bool confirms_deadlines{};  ///< as in storage::MergeAnswer
  friend bool operator==(const MergeReply&, const MergeReply&) = default;
};

/// A merge that `target` cannot take now, for a node that is no replica of the partition: it keeps it
/// durably and hands it over when the target is back. Answered by a MergeReply.
struct StandInRequest {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  Bytes key;
  Bytes object;
  NodeId target;
  Duration ttl{};
  friend bool operator==(const StandInRequest&, const StandInRequest&) = default;
};

/// A client's write, handed to a replica because the node that the client asked is none.
/// Forwarded at most once: the receiver coordinates it or refuses.
struct ForwardWrite {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  Bytes key;
  bool tombstone{};
  Bytes value;
  Bytes context;  ///< the client's token, as it came; empty: none
  QuorumLevel w;  ///< never standard
  std::uint64_t client_request{};
  std::uint64_t hlc{};
  bool sloppy{};
  Duration ttl{};
  std::uint32_t flags{};  ///< these six as in coordinator::Write
  std::uint64_t expires{};
  std::uint64_t confirm_by{};
  Bytes base{};
  bool recorded{};
  bool repeat{};
  friend bool operator==(const ForwardWrite&, const ForwardWrite&) = default;
};
struct WriteResult {
  std::optional<Error> error;
  std::uint32_t siblings{};
  Bytes context;                  ///< sealed; empty where siblings remain that the client has not read
  std::vector<NodeId> acked;      ///< who is known to have the write durably
  std::vector<NodeId> stand_ins;  ///< of a sloppy one that is done: those of them that are no replicas
  friend bool operator==(const WriteResult&, const WriteResult&) = default;
};
struct ForwardReply {
  RequestId request;
  WriteResult result;
  friend bool operator==(const ForwardReply&, const ForwardReply&) = default;
};

/// A page of one partition, tombstones included: see storage::Scan.
struct ScanRequest {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  Bytes after;
  Bytes prefix;
  std::uint32_t rows_max{};
  std::uint32_t bytes_max{};
  Duration ttl{};
  Token first{};      ///< without `after`, smaller tokens are skipped
  bool names_only{};  ///< an older replica sends the values all the same
  Bytes ranges{};     ///< encoded format::ScanRanges; an older replica sends the other rows too
  bool summary{};     ///< as in storage::Scan; an older replica sends none

  // As in storage::Scan. An older replica sends the rows that these exclude.
  bool clients_only{};
  Token last{UINT64_MAX};
  std::vector<std::uint64_t> known{};
  Bytes items{};       ///< an encoded storage::ItemScan. One for changes subscribes the sender to an ItemsChanged
  Bytes pass{};        ///< its encoded storage::WatchPass
  bool collections{};  ///< as in storage::Scan; `epoch` is then the ring's
  friend bool operator==(const ScanRequest&, const ScanRequest&) = default;
};
struct ScanReply {
  RequestId request;
  std::optional<Error> error;
  std::vector<Row> rows;
  Bytes complete_to;
  Bytes absent{};   ///< storage::ScanAnswer::absent, encoded
  bool verified{};  ///< as in GetReply
  Bytes summary{};
  std::vector<std::uint32_t> confirmed{};
  Bytes seen{};  ///< encoded; empty: no dots
  bool lacks_deletes{};
  bool holds_unsettled{};
  ActorId actor{};  ///< these two are storage::ScanAnswer::issued
  std::uint64_t counter{};
  friend bool operator==(const ScanReply&, const ScanReply&) = default;
};
/// An item of the collection has been written since the receiver's last scan for changes.
struct ItemsChanged {
  Token collection;
  std::uint64_t range{};  ///< the id of the scanned range that has the item; 0: any
  friend bool operator==(const ItemsChanged&, const ItemsChanged&) = default;
};

// --- Baselines (repair/baseline_exchange.hpp) -------------------------------------------------

/// Says which updates the sender has stored.
struct BaselinesHeld {
  std::uint64_t digest{};              ///< of all
  std::vector<std::uint64_t> names{};  ///< of those that the receiver may lack
  bool reply_wanted{};
  friend bool operator==(const BaselinesHeld&, const BaselinesHeld&) = default;
};
struct BaselinesRequest {
  std::vector<std::uint64_t> names;
  friend bool operator==(const BaselinesRequest&, const BaselinesRequest&) = default;
};
/// One for each requested name.
struct BaselinesReply {
  Bytes update;
  friend bool operator==(const BaselinesReply&, const BaselinesReply&) = default;
};

// --- Flow control (flow/control.hpp) ----------------------------------------------------------

/// Follows some data, so that its sender learns how soon that is received and stored.
struct FlowMark {
  std::uint64_t number{};
  friend bool operator==(const FlowMark&, const FlowMark&) = default;
};

/// Answers a mark at once, and a second time if the writes before it had to wait for the disk.
struct FlowAck {
  std::uint64_t number{};
  bool stored{};  ///< those writes have been handed to storage
  bool busy{};    ///< background data from or for the receiver is waiting, so a reply may still come
  friend bool operator==(const FlowAck&, const FlowAck&) = default;
};

// --- Links and the change feed (sites/runner/runner.hpp) -----------------------------------------------

/// Carries a request of site_codec.hpp to another member.
struct FeedRequest {
  RequestId request;
  Epoch epoch;  ///< of the sender's ring
  Bytes payload;
  bool background{};  ///< it has rows, and gives way to clients
  friend bool operator==(const FeedRequest&, const FeedRequest&) = default;
};
struct FeedReply {
  RequestId request;
  std::optional<Error> error;
  Epoch epoch{};
  Bytes payload{};
  bool background{};
  friend bool operator==(const FeedReply&, const FeedReply&) = default;
};

// --- Actors ------------------------------------------------------------------------------------

/// After a start: "these are my actors and how far I have issued; does anybody know more?"
struct ActorCheck {
  struct Claim {
    PartitionId partition;
    ActorId actor;
    std::uint64_t counter{};
    friend bool operator==(const Claim&, const Claim&) = default;
  };
  RequestId request;
  std::vector<Claim> claims;
  bool serving{};  ///< it asks nothing, and only says that the sender has confirmed its actors
  friend bool operator==(const ActorCheck&, const ActorCheck&) = default;
};
struct ActorCheckReply {
  RequestId request;
  std::optional<Error> error;
  std::vector<PartitionId> ahead;                   ///< where the replier has seen more than the claim
  std::optional<ActorCheck::Claim> acknowledged{};  ///< the last write that the asker has acknowledged to the replier
  bool vouches{};                                   ///< the replier has been running since the asker was serving
  bool knows_readers{};  ///< it knows of a watch or a reader of the feed, which may have dots that no peer has
  friend bool operator==(const ActorCheckReply&, const ActorCheckReply&) = default;
};

// --- Hinted handoff ---------------------------------------------------------------------------

/// Asks a node that was away how much of what it is owed it can take now. `hints` 0: that was all,
/// and what was granted may go to others. The objects then travel as merges.
struct HandoffOffer {
  RequestId request;
  std::uint64_t hints{};
  friend bool operator==(const HandoffOffer&, const HandoffOffer&) = default;
};
/// So many may be sent, after so long; 0: ask again later.
struct HandoffGrant {
  RequestId request;
  std::uint32_t credits{};
  Duration delay{};
  friend bool operator==(const HandoffGrant&, const HandoffGrant&) = default;
};

// --- Membership (SWIM + Lifeguard) ------------------------------------------------------------

struct Ping {
  std::uint64_t sequence{};
  NodeId target;  ///< zero: any node that listens there (a seed)
  friend bool operator==(const Ping&, const Ping&) = default;
};
struct PingRequest {
  std::uint64_t sequence{};
  NodeId target;
  Address address;
  Duration remaining{};  ///< until the requester's own deadline; a nack comes at 0.8 of it
  friend bool operator==(const PingRequest&, const PingRequest&) = default;
};
struct Ack {
  std::uint64_t sequence{};
  friend bool operator==(const Ack&, const Ack&) = default;
};
struct Nack {
  std::uint64_t sequence{};
  friend bool operator==(const Nack&, const Nack&) = default;
};
/// Nothing but the updates.
struct Gossip {
  friend bool operator==(const Gossip&, const Gossip&) = default;
};
/// To an address of another cluster: told once in words, then ignored.
struct WrongCluster {
  friend bool operator==(const WrongCluster&, const WrongCluster&) = default;
};

/// One datagram: who speaks, what it wants, and as many updates as fit.
struct Datagram {
  using Body = std::variant<Ping, PingRequest, Ack, Nack, Gossip, WrongCluster>;
  ClusterId cluster;
  NodeId from;
  Epoch epoch;  ///< of the sender's ring, so that a node that is behind learns it
  Body body;
  std::vector<MemberUpdate> updates;
  friend bool operator==(const Datagram&, const Datagram&) = default;
};
inline constexpr std::size_t datagram_bytes_max = 1400;

/// Lifeguard's probe over the stream, for where datagrams are dropped.
struct StreamPing {
  std::uint64_t sequence{};
  Bytes padding{};  ///< makes it fill a packet: some networks lose just the large ones
  friend bool operator==(const StreamPing&, const StreamPing&) = default;
};
struct StreamAck {
  std::uint64_t sequence{};
  friend bool operator==(const StreamAck&, const StreamAck&) = default;
};
/// The whole membership, both ways.
struct PushPull {
  bool reply_wanted{};
  Epoch epoch;
  std::vector<MemberUpdate> members;
  friend bool operator==(const PushPull&, const PushPull&) = default;
};
/// When a token was last used (admin/policy/token_uses.hpp).
struct TokenUse {
  std::uint64_t token{};  ///< the start of its hash
  std::uint64_t unix_ms{};
  friend bool operator==(const TokenUse&, const TokenUse&) = default;
};
/// Which members the sender does not reach: a cut between two members shows at a third by nothing else.
struct Reach {
  std::vector<NodeId> missed;
  bool reply_wanted{};
  std::optional<Usage> usage{};  ///< of the sender
  std::uint64_t lost_rows{};     ///< recently found by the sender
  std::vector<PartitionId> recovering{};
  std::string limitation{};  ///< why the sender cannot take part in every quorum, such as "is stopping"
  Epoch epoch{};
  std::optional<Settings> settings{};
  std::uint64_t survey{};              ///< numbers a question; the reply repeats it
  bool ring_pending{};                 ///< the sender is proposing a next ring, or has accepted one
  std::vector<TokenUse> token_uses{};  ///< only in the reply to a survey
  std::uint64_t events_digest{};       ///< of the sender's health::EventLog
  std::vector<ClusterEvent> events{};  ///< that log, unless the receiver is known to have the same
  std::vector<LinkReport> links{};
  ErasureReport erasure{};
  friend bool operator==(const Reach&, const Reach&) = default;
};
/// The sender's recent commit latency (health/observe/slow_disks.hpp).
struct CommitLatency {
  Duration mean{};
  bool slow{};  ///< other replicas should coordinate writes
  bool reply_wanted{};
  friend bool operator==(const CommitLatency&, const CommitLatency&) = default;
};

/// The last complete backup that the sender knows of (health::LastBackup). The greater report is the newer one.
struct BackupReport {
  std::uint64_t serial{};  ///< grows with each backup; 0: there was none
  std::uint64_t begun_ms{};
  friend auto operator<=>(const BackupReport&, const BackupReport&) = default;
};

/// Asks for the receiver's wall clock (expiry/cluster_clock.hpp). The fields mean something only to the sender.
struct ClockProbe {
  std::uint64_t boot_nonce{};
  Duration sent{};
  std::uint64_t sent_unix_ms{};
  friend bool operator==(const ClockProbe&, const ClockProbe&) = default;
};
struct ClockReply {
  ClockProbe probe;
  std::uint64_t unix_ms{};
  Epoch voted{};  ///< the sender has accepted no later ring; 0 if it cannot tell (admin/policy/policy_age.hpp)
  friend bool operator==(const ClockReply&, const ClockReply&) = default;
};

/// No alias: what copies, moves and destroys any kind is compiled in messages.cpp alone: a third less to build.
struct Message
    : std::variant<ReadRequest, ReadReply, MergeRequest, MergeReply, ForwardWrite, ForwardReply, ScanRequest, ScanReply,
                   ActorCheck, ActorCheckReply, RingFetch, RingIs, FoundingProbe, FoundingProbeReply, FoundingPropose,
                   FoundingVote, FoundingQuery, FoundingDecision, StreamPing, StreamAck, PushPull, HandoffOffer,
                   HandoffGrant, RepairMarks, RepairViews, PullRequest, PullReply, SumsRequest, SumsReply,
                   DigestsRequest, DigestsReply, StandInRequest, PaxosPrepare, PaxosPromise, PaxosAccept, PaxosAccepted,
                   JoinAsk, JoinInvite, JoinWelcome, ChangeReport, LeftoverOffer, LeftoverReply, LineageAsk,
                   LineageReply, Reach, CommitLatency, EpochReport, ClockProbe, ClockReply, AtomicForward,
                   AtomicOutcome, AtomicPrepare, AtomicPromise, AtomicAccept, AtomicAccepted, AtomicSync,
                   AtomicSyncReply, BucketSizesRequest, BucketSizesReply, VoterReport, AtomicChanged, BackupReport,
                   BarrierPassed, Reclaim, ExpiryCheck, ExpiryMerge, ExpiryReply, ItemsChanged, FlowMark, FlowAck,
                   AtomicReceipts, AtomicConfirm, AtomicConfirmed, FeedRequest, FeedReply, BaselinesHeld,
                   BaselinesRequest, BaselinesReply> {
  using variant::variant;
  Message();
  Message(const Message&);
  Message(Message&&) noexcept;
  Message& operator=(const Message&);
  Message& operator=(Message&&) noexcept;
  ~Message();
};

}  // namespace starling::wire
