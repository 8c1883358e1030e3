#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "format/reserved_bucket.hpp"
#include "gateway/state/access.hpp"
#include "gateway/state/active_uploads.hpp"
#include "gateway/state/budget.hpp"
#include "gateway/state/user_limits.hpp"
#include "ring/features.hpp"
#include "wire/usage.hpp"

namespace starling::gateway {

struct Caller {
  enum class Via : std::uint8_t { msgpack, http, text, redis, internal };
  Via via{};
};

/// The state that all channels of a node share, and the services of its driver. Outlives the channels.
struct Gateway {
  std::function<WallTime()> wall_time = [] { return WallTime{}; };
  std::function<Instant()> now = [] { return Instant{}; };
  /// The last time for which the process did not run. A request that is read at its end may be as old as its start.
  struct Pause {
    Instant since, until;
  } last_pause;
  /// Draws upload ids, which must be unguessable: a node uses the system's generator.
  std::function<std::uint64_t()> random = [n = std::uint64_t{}]() mutable { return ++n; };
  /// Returns the name of a member that lacks the feature; empty if all have it.
  std::function<std::string(const ring::PeerFeature&)> older_member = [](const ring::PeerFeature&) {
    return std::string();
  };
  /// Returns the node's `quorum.read` and `quorum.write`.
  std::function<std::pair<QuorumLevel, QuorumLevel>()> levels = [] { return std::pair<QuorumLevel, QuorumLevel>(); };
  /// Returns its `quorum.timeout`.
  std::function<Duration()> timeout = [] { return Duration(2s); };
  /// Returns the cluster's number of partitions, which never changes; 0 while the node is in no cluster.
  std::function<std::uint32_t()> partitions = [] { return 1U; };
  /// Returns the message that names the resource of which the node is short, or an empty one.
  std::function<std::string()> overload_message = [] { return std::string(); };
  /// Fails while the node's list of users is too old to serve them.
  std::function<Result<>()> check_users = [] { return Result<>(); };
  /// Is called at most once per second and connection.
  std::function<void(const TokenHash&)> on_token_used = [](const TokenHash&) {};

  /// Both sizes are the same on all nodes of a cluster. Only simulations and tests reduce them.
  std::size_t chunk_bytes = ring::chunk_bytes;
  std::size_t inline_bytes_max = value_bytes_max;  ///< larger values are stored as chunks
  /// Simulations and tests set it, to check that a task answers as a single step does.
  bool ignores_one_step{};

  /// How many more requests the node can begin soon. The driver renews it after each step of the node.
  std::int64_t free_requests = INT64_MAX;
  Budget budget{};
  large::ActiveUploads uploads{};
  Access access{};
  UserLoads users{};
  wire::UnreferencedChunks unreferenced{};
  bool has_large_values{};  ///< an upload or a sweep has met one since the start
  std::uint64_t shed{};     ///< the requests refused for lack of memory, or after waiting on their connection

  /// Returns the unit in which clients send a large value.
  std::size_t piece_bytes() const { return 4 * chunk_bytes; }
};

}  // namespace starling::gateway
