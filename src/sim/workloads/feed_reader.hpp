#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/check/clocks.hpp"
#include "sim/check/violation.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Keeps a copy of a cluster by its change feed. It asks any node, pauses, and sometimes loses its last position as if
/// it had crashed before saving it. The rule "change feed":
///
/// - No batch exceeds its limit or has a key twice, and no position is refused as invalid.
/// - In the healed cluster the reader catches up, and its copy then equals what scans of a majority find in its share.
/// - A consumer's position does not expire for reaped tombstones, unless it was suspended or state was lost.
class FeedReader {
 public:
  FeedReader(World& world, std::uint64_t seed, Verdict& verdict)
      : world_(world), random_(~seed * 127), verdict_(verdict) {}

  void start(Instant until);
  /// Judges the copy, unless the cluster's upgrade is unfinished.
  void verify(Duration within, const Clocks& clocks = {});

  /// Makes one request that does not wait, and applies it. Returns whether the reader has caught up.
  bool poll(HostIndex host, bool saves_position = true);
  /// Returns how the copy differs from the cluster; empty if they are equal. It may lack a value that wrong clocks
  /// have expired early, and that shows again without a write since they were corrected.
  std::string compare(HostIndex host, const Clocks& clocks = {});

  port::FeedRequest request;  ///< the next one, with the whole position
  bool uses_tokens{};
  std::size_t position_bytes{};  ///< that it has sent and received
  std::map<ring::Key, port::KeyState> copy;
  std::size_t delivered{};
  std::string restarts;  ///< their messages
  std::optional<Error> last_error;

 private:
  void keep_reading(Instant until);
  port::FeedRequest next_request();
  void on_failure(const Error& error);
  bool apply(const std::optional<port::ClientReply>& reply, bool saves_position);
  void report(const std::string& fault);

  World& world_;
  Random random_;
  Verdict& verdict_;
  bool is_verifying_{};
  Bytes token_;
  HostIndex host_{};
  std::set<ring::Key> unsaved_;  ///< were last delivered by a batch whose position is lost
};

/// The readers of a trial. By the seed, they are one reader, or the workers of a consumer of one bucket or of all.
class FeedReaders {
 public:
  FeedReaders(World& world, std::uint64_t seed, Verdict& verdict);

  void start(Instant until);
  /// Judges each copy, and then removes the consumer, so that no tombstone waits for it.
  void verify(Duration within, const Clocks& clocks);

 private:
  /// Repeats the request, because a rollback may undo it.
  void keep_adding(Instant until);

  World& world_;
  Random random_;
  std::optional<ring::SitesChange> consumer_;
  std::deque<FeedReader> readers_;
};

}  // namespace starling::sim
