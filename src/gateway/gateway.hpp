#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "gateway/access.hpp"
#include "gateway/large/active_uploads.hpp"
#include "gateway/methods.hpp"
#include "ring/reserved_bucket.hpp"
#include "wire/version.hpp"

namespace starling::gateway {

struct Caller {
  enum class Via : std::uint8_t { msgpack, http, text, redis, internal };
  Via via{};
};

/// The memory that all connections of a node hold for requests and results.
struct Budget {
  std::size_t limit = 192 * 1024 * 1024;
  /// A connection may hold this much even when the limit is reached, so that small requests are always served.
  std::size_t guaranteed = 1280 * 1024;
  std::size_t used{};

  /// The size of a read is unknown until it returns, so reads in flight are paced by an estimate.
  std::size_t reads{};
  std::size_t read_estimate{};
  /// The last sizes seen of keys with values beyond `guaranteed`. Their reads are charged in advance.
  std::map<Token, std::size_t> big_keys{};

  /// Returns whether transfers should use their smallest buffers.
  bool tight() const { return used > limit / 4; }
  /// Updates the estimate, a decaying maximum of the sizes read and written.
  void observe(std::size_t bytes) { read_estimate = std::max(bytes, read_estimate - read_estimate / 8); }

  void note_size(Token key, std::size_t bytes) {
    constexpr std::size_t big_keys_max = 16 * 1024;
    if (!big_keys.empty()) big_keys.erase(key);
    if (bytes <= guaranteed) return;
    if (big_keys.size() == big_keys_max) big_keys.erase(big_keys.begin());
    big_keys.emplace(key, bytes);
  }

  /// Returns the last size seen of a big key, and 0 for any other.
  std::size_t known_size(Token key) const {
    const auto found = big_keys.find(key);
    return found == big_keys.end() ? 0 : found->second;
  }
};

/// The state that all channels of a node share, and the services of its driver. Outlives the channels.
struct Gateway {
  std::function<WallTime()> wall_time = [] { return WallTime{}; };
  std::function<Instant()> now = [] { return Instant{}; };
  /// Draws upload ids, which must be unguessable: a node uses the system's generator.
  std::function<std::uint64_t()> random = [n = std::uint64_t{}]() mutable { return ++n; };
  /// Returns the name of a member that does not speak this peer protocol version; empty if all do.
  std::function<std::string(wire::Version)> older_member = [](wire::Version) { return std::string(); };
  /// Returns the node's `quorum.read` and `quorum.write`.
  std::function<std::pair<QuorumLevel, QuorumLevel>()> levels = [] { return std::pair<QuorumLevel, QuorumLevel>(); };

  /// Both sizes are the same on all nodes of a cluster. Only simulations and tests reduce them.
  std::size_t chunk_bytes = ring::chunk_bytes;
  std::size_t inline_bytes_max = value_bytes_max;  ///< larger values are stored as chunks

  Budget budget{};
  large::ActiveUploads uploads{};
  Access access{};

  /// Returns the unit in which clients send a large value.
  std::size_t piece_bytes() const { return 4 * chunk_bytes; }
};

}  // namespace starling::gateway
