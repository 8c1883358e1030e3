#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "storage/bucket_size.hpp"

namespace starling::wire {

/// How a node protects its ports.
struct Security {
  enum class Mode : std::uint8_t { open = 0, mixed = 1, secured = 2 };  // as they travel
  Mode mode{};
  std::vector<std::string> key_fingerprints{};  ///< in the order of the key file
  std::uint64_t plain_clients{};                ///< connections without TLS or a login, open or closed lately
  std::uint64_t plain_peers{};
  std::vector<std::string> problems{};  ///< with its key, certificate or list of users
  friend bool operator==(const Security&, const Security&) = default;
};

/// The chunks of the whole cluster that no key refers to, in bytes per replica, as one node last counted them.
struct UnreferencedChunks {
  std::uint64_t replaced_bytes{};  ///< kept only for readers
  std::uint64_t other_bytes{};     ///< a commit or restore may still need them
  std::uint64_t counted_ms{};      ///< since 1970; 0: never
  friend bool operator==(const UnreferencedChunks&, const UnreferencedChunks&) = default;
};

/// The writes that a node keeps for a member that has missed them.
struct Backlog {
  NodeId member;
  std::uint64_t hints{};
  std::uint64_t age_ms{};  ///< since the member was last owed nothing
  friend bool operator==(const Backlog&, const Backlog&) = default;
};

/// The requests for data that a node has answered in the last `period_seconds`.
struct RequestLoad {
  static constexpr std::uint64_t period_seconds = 10;
  /// The upper bounds of the latency buckets, in seconds. A further bucket has the slower requests.
  static constexpr std::array latency_bounds{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05,
                                             0.1,    0.25,  0.5,    1.0,   2.5,  5.0,   10.0};

  std::uint64_t requests{};
  std::uint64_t failed{};                  ///< by the cluster's fault, without those that were shed
  std::uint64_t shed{};                    ///< refused as overloaded
  std::vector<std::uint64_t> latencies{};  ///< the requests in each bucket, without watches
  friend bool operator==(const RequestLoad&, const RequestLoad&) = default;
};

/// How far anti-entropy has compared a node's partitions with each of their other replicas.
struct RepairSummary {
  std::uint64_t pairs{};
  std::uint64_t verified{};  ///< found equal within the repair interval
  std::uint64_t differing{};
  std::uint64_t fetched_bytes{};  ///< since the node started
  friend bool operator==(const RepairSummary&, const RepairSummary&) = default;
};

/// An entry of health::EventLog.
struct ClusterEvent {
  std::uint64_t time_ms{};  ///< since 1970
  std::uint64_t id{};
  std::string text{};
  friend auto operator<=>(const ClusterEvent&, const ClusterEvent&) = default;
};

/// The resources that one node uses, as it reports them in the status.
struct Usage {
  std::uint64_t keys{};                            ///< an estimate; each chunk of a large value counts as a key
  std::uint64_t data_bytes{};                      ///< size of the data directory
  std::optional<std::uint64_t> disk_free_bytes{};  ///< absent if the file system does not report it
  std::uint64_t memory_bytes{};                    ///< resident
  std::uint64_t memory_limit_bytes{};
  std::uint64_t index_entries{};
  std::uint64_t index_capacity{};  ///< entries at which new keys are refused; 0: unlimited
  std::uint64_t uptime_seconds{};
  bool disk_full{};  ///< the node refuses writes
  bool out_of_inodes{};
  std::optional<Security> security{};  ///< absent if the node runs an older release
  std::uint64_t tombstones{};
  std::uint64_t expired{};  ///< keys that the last expiry sweep could not remove
  std::uint64_t hints{};
  UnreferencedChunks chunks{};
  std::vector<std::string> warnings{};  ///< about its clients
  /// The values that entered the cluster at this node since its start, before and after compression.
  std::uint64_t written_bytes{};
  std::uint64_t written_stored_bytes{};
  std::vector<storage::CollectionSize> collections{};  ///< its largest; their names are clients' data
  std::string overload{};                              ///< what has made it refuse requests lately, such as "its disk"
  std::vector<Backlog> backlogs{};
  std::uint64_t transfer_stalled_ms{};  ///< for so long it has waited for partitions and received nothing
  std::optional<RequestLoad> load{};    ///< absent if the node runs an older release
  std::optional<RepairSummary> repair{};
  friend bool operator==(const Usage&, const Usage&) = default;
};

}  // namespace starling::wire
