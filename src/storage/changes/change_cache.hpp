#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "causal/object.hpp"
#include "format/key.hpp"

namespace starling::storage {

/// Remembers the keys of the latest dots in the partitions that a link or the change feed is reading, so that a reader
/// who keeps up needs no walk over the partition. It records nothing while nobody reads.
class ChangeCache {
 public:
  static constexpr std::size_t default_bytes = std::size_t{24} * 1024 * 1024;
  /// A write is forgotten after this time, and so is a partition that nobody has read.
  static constexpr std::uint64_t life_ms = 300'000;

  /// Each is recorded only for its own readers: a link reads one replica's plain rows, and a majority's registers.
  enum class Rows : std::uint8_t { plain, registers };
  struct Scope {
    PartitionId partition;
    Rows rows{};
    friend auto operator<=>(const Scope&, const Scope&) = default;
  };
  struct Write {
    ring::Key key;
    ClusterId origin;  ///< the site from which a link has brought it, or zero
    std::uint64_t at_ms{};
    bool deletes{};
  };
  using Visitor = std::function<void(causal::Dot dot, const Write& write)>;

  explicit ChangeCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Begins or continues to record these rows of a partition, whose replica has `seen`.
  void follow(Scope scope, const causal::Seen& seen, std::uint64_t now_ms);
  /// Records the new dots of a client's row, if it is followed.
  void record(PartitionId partition, const ring::Key& key, const causal::Object& row, ClusterId origin,
              std::uint64_t now_ms);
  /// Visits every write outside `since` that a row has held, even if it has been replaced or reaped. Returns false, and
  /// visits none, if some may be forgotten.
  bool visit(Scope scope, const causal::Seen& seen, const causal::Seen& since, const Visitor& visitor) const;

  /// Must be called when the partition's `seen` shrinks, or gains a delete that no row has brought.
  void forget(PartitionId partition);
  void clear() { *this = ChangeCache(bytes_max_); }
  bool empty() const { return logs_.empty(); }

 private:
  /// Invariant: each dot that a client's row holds, or has held, is in `writes` or covered by `forgotten`.
  struct Log {
    causal::VersionVector forgotten;
    std::map<ActorId, std::map<std::uint64_t, Write>> writes;  ///< by counter, so most come last and go first
    std::uint64_t read_ms{};

    /// Returns false if the dot is known.
    bool add(causal::Dot dot, Write write);
    void forget(causal::Dot dot);
  };
  struct Arrival {
    Scope scope;
    std::uint32_t bytes{};
    causal::Dot dot;
    std::uint64_t at_ms{};
  };

  void evict(std::uint64_t now_ms);

  std::map<Scope, Log> logs_;
  std::deque<Arrival> arrivals_;  ///< oldest first; also of logs that have been dropped
  std::size_t bytes_{};
  std::size_t bytes_max_;
};

}  // namespace starling::storage
