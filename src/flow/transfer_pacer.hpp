#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>

#include "flow/fair_queue.hpp"

namespace starling::flow {

/// Holds back the chunks of large values while the node also serves small requests (docs/internals/overload.md).
///
/// Chunks and small requests share disks, links and event loops. So a chunk that takes longer than one that runs alone
/// has measured the queue that the transfers cause there, also at other nodes. As in LEDBAT (RFC 6817), a window of
/// chunks keeps that queue near `delay_target`. Beside a crowd of small requests the window is closed. Whatever the
/// window is, chunks begin at the *floor* rate.
class TransferPacer {
 public:
  static constexpr Duration delay_target = 4ms;
  /// Pacing begins at so many small requests within `period`, and lasts for as long.
  static constexpr int requests_min = 20;
  static constexpr Duration period = 1s;
  static constexpr Duration wait_max = 1s;

  /// Sets the floor, in bytes per second. It is shared by so many nodes while peers send chunks too.
  void set_floor(std::uint64_t rate, std::uint32_t replicas);

  /// Records a request of this node's clients.
  void on_request(ring::KeyKind kind, Instant now);
  /// Records a read or write for another node's client.
  void on_peer_request(ring::KeyKind kind, Instant now);
  /// Records that small requests compete with each other.
  void on_crowd(Instant now) { crowded_until_ = now + period / 10; }

  /// Returns whether a new chunk may begin. Otherwise give it to hold().
  bool admits(Instant now) const { return held_.empty() && has_space(now); }
  void hold(FairQueue::Request&& request) { held_.push_back(std::move(request)); }
  /// Returns the oldest chunk if it may now begin, or has waited for long. Unless the `lane_is_free`, only the latter
  /// holds: the lane's queue then decides which chunks go first, and which are refused.
  std::optional<FairQueue::Request> take_next(Instant now, bool lane_is_free = true);
  bool empty() const { return held_.empty(); }

  /// Returns the number of chunks in progress, with this one.
  std::uint32_t on_begun(Instant now);
  struct Ended {
    bool is_read{};
    std::uint32_t in_progress{};  ///< as on_begun() has returned
    std::uint64_t bytes{};        ///< 0 if it has failed, or has found nothing
    Duration latency{};
  };
  void on_ended(const Ended& chunk, Instant now);

 private:
  bool has_space(Instant now) const;
  Duration time_at_floor(std::uint64_t bytes, Instant now) const;

  std::uint64_t floor_ = 16ULL << 20;
  std::uint32_t replicas_ = 1;
  int requests_{};  ///< small ones since `counted_from_`
  Instant counted_from_;
  Instant paced_until_;
  Instant crowded_until_;
  Instant shared_until_;
  Instant floor_due_;
  double window_ = 1;
  Duration base_{};  ///< of the last chunk
  Instant window_due_;
  std::uint32_t in_progress_{};
  std::array<std::optional<Duration>, 2> bases_;  ///< the latencies of a write and a read without a queue
  std::deque<FairQueue::Request> held_;
};

}  // namespace starling::flow
