#pragma once

#include <cstdint>
#include <optional>

#include "storage/engine.hpp"
#include "storage/log/compactor.hpp"

namespace starling::storage::log {

/// Schedules compaction by the garbage in the log and the free space on the disk, and handles a full disk.
///
/// Once a write finds the disk full, ordinary transactions are refused until check() finds free space. Deletes and
/// compaction write into the reserve meanwhile, and compaction refills it.
class FreeSpace {
 public:
  FreeSpace(Store& store, std::uint64_t segment_bytes, std::uint64_t reserve_bytes);

  /// Admits an ordinary transaction, or returns `disk_full`.
  Result<> may_grow();
  /// Admits a transaction that may use the reserve.
  Result<> use_reserve();
  /// Acts as Engine::is_reserve_low().
  bool is_reserve_low();
  Result<> begin();
  Result<> commit();

  bool is_full() const { return full_; }
  /// Returns `disk_full` if the disk is still full after a bounded amount of compaction.
  Result<> check();
  /// Runs one step of compaction if one is due.
  Result<> maintain(Engine::Pace pace);
  /// Returns whether the last step made progress and another is due.
  bool is_compacting() const { return progressed_ && (full_ ? is_in_pass() : garbage() > garbage_allowed()); }
  /// Runs a step of compaction whether or not one is due.
  Result<> compact(std::uint64_t bytes);
  /// Returns the bytes that compaction has to scan before it can remove a segment, at least 1.
  std::uint64_t left_of_oldest() const;
  /// Acts as Log::seal(), also on a full disk.
  Result<> seal();
  /// Returns by how much the log can grow without using the reserve.
  std::uint64_t free_bytes() const;

 private:
  /// Decides whether compaction can copy a frame on a full disk.
  struct Space {
    std::uint64_t available{};  ///< including the reserve
    std::uint64_t live{};
    friend bool operator==(const Space&, const Space&) = default;
  };
  Space space();

  std::uint64_t garbage() const { return store_.log().bytes() - store_.live_bytes(); }
  std::uint64_t garbage_allowed() const;
  std::uint64_t headroom() const;
  void measure();
  Result<> keep_up(std::uint64_t written, Engine::Pace pace);

  void on_full();
  std::unexpected<Error> refusal() const;
  Result<> resume_writes();
  bool is_in_pass() const { return store_.log().oldest() <= pass_end_; }
  Result<> reclaim();
  Result<> restore_reserve(std::uint64_t written);
  bool hold(std::uint64_t bytes);
  void refill_reserve();

  Store& store_;
  Compactor compactor_;
  std::uint64_t segment_bytes_;
  std::uint64_t reserve_bytes_;
  std::uint64_t capacity_{};     ///< size that the log can reach on this disk
  std::uint64_t measured_at_{};  ///< Log::written() when `capacity_` was measured
  std::uint64_t written_{};      ///< bytes committed since the last maintain()
  std::uint32_t pass_end_{};     ///< last segment of the compaction pass on a full disk
  /// Set if the last compaction found the disk full. Another would only read the same frame again.
  std::optional<Space> stuck_at_;
  bool progressed_{};
  bool full_{};
  bool check_due_{};  ///< space may have been freed since the last check()
};

}  // namespace starling::storage::log
