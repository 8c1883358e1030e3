#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "starling/change.hpp"
#include "starling/large.hpp"

/// What the calls of a Client take and give back. Plain values; copying one is always safe.
/// Keys and values are bytes in a std::string; nothing in them is assumed to be text.
namespace starling::api {

/// How many replicas must answer before a call is done. R + W > N gives read-your-writes.
struct Level {
  enum class Kind { standard, one, quorum, all, number };
  Kind kind{Kind::standard};  ///< standard: the bucket's default or the node's, a majority unless told otherwise
  std::uint32_t count{};      ///< for Kind::number

  static Level one() { return {Kind::one, 0}; }
  static Level quorum() { return {Kind::quorum, 0}; }
  static Level all() { return {Kind::all, 0}; }
  static Level number(std::uint32_t replicas) { return {Kind::number, replicas}; }
};

/// One thing that was done for a request, for those who wonder why it is slow.
struct TraceStep {
  std::chrono::microseconds after{};  ///< since the asked node has the request
  std::string node{};                 ///< where: its id
  std::string what{};
};
/// Which write a value comes from.
struct Origin {
  std::string writer{};                             ///< the id under which a replica has written it
  std::uint64_t write{};                            ///< its how manieth in this partition
  std::chrono::system_clock::time_point written{};  ///< by the clock of the node that took the write
};

/// For get, exists and mget.
struct ReadOptions {
  std::string bucket{};                 ///< empty: the default bucket
  Level r{};                            ///< how many replicas must answer
  std::chrono::milliseconds timeout{};  ///< zero: the client's default
  bool trace{};                         ///< fills `trace` and `origins` of what is read
  std::stop_token stop{};               ///< ends the call early, as its timeout would
  /// The level to retry with if too few replicas answer for `r`; by default none. Give the read that precedes a write
  /// that write's `w`, so that it needs no more replicas than the write.
  Level fallback_r{};
  bool other_kind{};  ///< get and look: if the key is absent, the node looks for an atomic key of that name
  /// The context is for a write with `fallback_r` as its `w`. Unless `r` is set, the node then reads a majority even if
  /// its default is lower.
  bool for_write{};
};

/// For put, remove and mput.
struct WriteOptions {
  std::string bucket{};  ///< empty: the default bucket
  /// What the writer has seen, from Reading::context or Written::context. The write replaces that
  /// and only that: without a context it is kept beside every value there is (a sibling). A remove
  /// without a context reads first, and removes what it has read.
  std::string context{};
  Level w{};                            ///< how many replicas must have it durably
  std::chrono::milliseconds timeout{};  ///< zero: the client's default
  /// Where too few replicas can be reached, other nodes may keep the write for them: see
  /// Written::stand_ins. One replica at least must be there.
  bool sloppy{};
  bool trace{};  ///< fills Written::trace
  /// Names a write, so that repeating it with the same context and value makes no second value (docs/protocol.md).
  /// Zero: the client finds one. It repeats by itself until the timeout.
  std::uint64_t request_id{};
  std::stop_token stop{};      ///< ends the call early, as its timeout would: in doubt, if it was under way
  std::string content_type{};  ///< stored with the value, and sent as Content-Type over HTTP
  /// The value's time to live. Zero: it never expires. Unset: the bucket's default; update() keeps the key's deadline.
  std::optional<std::chrono::milliseconds> ttl{};
  /// True: the value overwrites all others in one round trip, without a context, and of concurrent writes the last
  /// wins. False: they become siblings. Unset: the bucket's default.
  std::optional<bool> replace{};
  std::uint64_t expires_ms{};  ///< a deadline in ms since 1970, instead of `ttl`; zero: none
};

/// What a read found.
struct Reading {
  /// The key's concurrent values: usually one; several where writers did not know of each other
  /// (siblings); none where the key is not there.
  std::vector<std::string> values{};
  /// Stands for everything this read has seen, a missing key too. Pass it to the next write of this
  /// key. Opaque; never empty.
  std::string context{};
  std::vector<TraceStep> trace{};                 ///< if it was asked for
  std::vector<Origin> origins{};                  ///< of each value, if a trace was asked for
  std::chrono::milliseconds ttl{};                ///< until the key is gone; zero if some value never expires
  std::vector<std::chrono::milliseconds> ttls{};  ///< of each value, zero for never; empty if none expires
  /// The key is absent, but an atomic key has its name. Nodes check that for ReadOptions::other_kind, and in the
  /// buckets of the Redis port.
  bool other_kind{};

  bool found() const { return !values.empty(); }
};

/// What a read found, where values may be large. The members are those of a Reading.
struct Holding {
  std::vector<AnyValue> values{};
  std::string context{};
  std::vector<TraceStep> trace{};
  std::vector<Origin> origins{};
  std::chrono::milliseconds ttl{};
  bool other_kind{};

  bool found() const { return !values.empty(); }
};

/// What a write left behind.
struct Written {
  std::uint32_t siblings{};  ///< values the key has now: 1 if all is resolved, 0 after a remove
  /// For the writer's next write of this key. Empty where siblings remain that the writer has not
  /// read: read before the next write.
  std::string context{};
  /// Of a sloppy write: the nodes that count toward W and are no replicas of the key. It is as durable
  /// as any other, but reads may miss it until the replicas are back and have been given it.
  std::vector<std::string> stand_ins{};
  std::vector<TraceStep> trace{};  ///< if it was asked for
  bool other_kind{};               ///< a remove found no such key, but an atomic key of that name, which remains
};

/// One of the writes of an mput. Its context has the meaning of WriteOptions::context.
struct PutItem {
  std::string key{};
  std::string value{};
  std::string context{};
  std::optional<std::chrono::milliseconds> ttl{};  ///< unset: WriteOptions::ttl
};

struct ScanOptions {
  std::string bucket{};                 ///< empty: the default bucket
  std::string prefix{};                 ///< only keys that begin so
  std::string cursor{};                 ///< ScanPage::cursor of the page before; empty: from the start
  std::uint32_t limit{1000};            ///< items a page has at most; the node may send fewer
  bool keys_only{};                     ///< leave the values out
  std::chrono::milliseconds timeout{};  ///< of one page; zero: the client's default
  Level r{};                            ///< how many replicas must answer
  /// Every bucket, whatever `bucket` and `prefix` say; ScanItem::bucket tells them apart. A node of a release before
  /// 0.2 answers `unsupported`.
  bool all_buckets{};
  std::stop_token stop{};  ///< ends the call early, as its timeout would
  /// With `keys_only`, still returns each key's context, or an atomic key's version and ttl. Older nodes ignore it.
  bool versions{};
  /// With `all_buckets`, in a scan of atomic keys: returns AtomicItem::receipts. Release 0.4.0 answers `invalid`.
  bool receipts{};
  /// Lists the items of all collections instead of keys, and takes no `prefix`. Releases before 0.5.0 answer
  /// `unsupported`.
  bool items{};
};

struct ScanItem {
  std::string key{};
  std::vector<std::string> values{};
  std::string context{};
  std::string bucket{};
  std::vector<AnyValue> large{};  ///< the key's values of more than 8 MiB, for Client::read(); never in `values`
  std::vector<std::string> content_types{};  ///< of `values`; empty if none has one
  std::chrono::milliseconds ttl{};           ///< as in a Reading
  std::vector<std::chrono::milliseconds> ttls{};
  std::vector<std::uint64_t> expires_ms{};  ///< the deadlines that belong to `ttls`, in ms since 1970; zero: never
  std::string collection{};                 ///< with ScanOptions::items; `key` is then the sort key
  bool deleted{};                           ///< in a watch: the item was deleted or has expired, and has no values
};

/// The items of a scan come in the order of their place in the hash space: every key once, in no order that
/// people would know.
struct ScanPage {
  std::vector<ScanItem> items{};
  std::string cursor{};  ///< for the next page; empty: this was the last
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
};

/// An upload that takes disk space and has not become a value.
struct UploadInfo {
  std::string id{};
  std::string bucket{};
  std::string key{};
  std::string state{};    ///< "open", "restoring" or "aborted"
  std::uint64_t bytes{};  ///< stored so far, per replica
  std::chrono::milliseconds age{};
};

/// Data that no read returns any more, and that still takes space.
struct Garbage {
  std::string kind{};  ///< "tombstones", "expired", "hints", "replaced_chunk_bytes" or "other_chunk_bytes"
  std::uint64_t amount{};
  std::string waits_for{};  ///< one word
  std::string text{};       ///< all of that as a sentence
};

struct UploadListOptions {
  bool recent{};                        ///< only uploads of the last two days, which is faster
  std::chrono::milliseconds timeout{};  ///< zero: the client's default
};

/// How a node protects its ports.
struct Security {
  std::string mode{};                           ///< "open", "mixed" (TLS and plain) or "secured"
  std::vector<std::string> key_fingerprints{};  ///< of its cluster keys
  std::uint64_t plain_clients{};                ///< open connections without TLS
  std::uint64_t plain_peers{};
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
};

/// Who owns what. `assignment[p]` lists the replicas of partition p, the preferred coordinator
/// first, as indices into `members`.
struct RingInfo {
  /// A partition that gets another owner: `assignment` says which of the two lists reads go by, writes go by both.
  struct Moving {
    std::uint32_t partition{};
    std::vector<std::uint32_t> present{};
    std::vector<std::uint32_t> next{};
  };
  std::string cluster_id{};
  std::uint64_t epoch{};     ///< 0: no cluster has been founded yet
  std::uint32_t replicas{};  ///< N as configured
  std::vector<Member> members{};
  std::vector<std::vector<std::uint32_t>> assignment{};
  std::string stage{};  ///< "settled", "read_old" or "read_new"
  std::vector<Moving> moving{};
};

/// What keeps a cluster from being all well, and what to do about it.
struct Problem {
  std::string what{};
  std::string advice{};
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
  /// So many more replicas of any key can fail before it loses its majority. Absent before release 0.5.0.
  std::optional<std::uint32_t> failures_tolerated{};
  std::optional<std::chrono::milliseconds> backup_age{};  ///< the time since the last complete backup began
  std::optional<std::chrono::milliseconds> users_age{};   ///< since a majority confirmed the node's list of users
  std::vector<Garbage> garbage{};  ///< only the kinds of which there is some

  /// The size of a collection, estimated from a sample.
  struct CollectionSize {
    std::string bucket{};
    std::optional<std::string> name{};  ///< absent if the user may not read the bucket
    std::uint64_t items{};
    std::uint64_t bytes{};
  };
  std::vector<CollectionSize> collections{};  ///< only large ones, the largest first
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
};

/// Counters of one node since its start, by name.
struct NodeStats {
  std::vector<std::pair<std::string, std::uint64_t>> counters{};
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
  };
  /// Another replica of a partition.
  struct Copy {
    std::string node{};
    Age verified{};                 ///< so long ago both were last found to hold the same; none: not since the start
    bool differs{};                 ///< at the last look
    std::uint64_t bytes_fetched{};  ///< from there, of rows that the asked node lacked, since it started
    std::uint64_t bytes_sent{};     ///< to there, likewise
  };
  struct Partition {
    std::uint32_t partition{};
    std::vector<Copy> copies{};
    std::uint64_t tombstones{};            ///< keys that keep the mark of a delete
    std::vector<std::string> waits_for{};  ///< until these nodes have seen the marks, none of them goes
  };

  std::chrono::milliseconds interval{};  ///< within which each copy is to be verified again
  std::chrono::milliseconds kept_for{};  ///< since when the node keeps this account
  std::uint64_t rows_pulled{};           ///< from others by anti-entropy, since the asked node started
  std::uint64_t bytes_pulled{};          ///< of these rows
  std::uint64_t bytes_sent{};            ///< to others that pulled
  std::vector<Peer> peers{};
  std::vector<Partition> partitions{};
};

/// A cluster has been founded.
struct Founded {
  std::string cluster_id{};
  std::uint32_t members{};
  std::uint32_t partitions{};           ///< zero before release 0.4.0
  std::vector<std::string> warnings{};  ///< about uneven placement
};

}  // namespace starling::api
