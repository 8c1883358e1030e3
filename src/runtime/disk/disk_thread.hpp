#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "port/event.hpp"
#include "runtime/disk/disk_batch.hpp"
#include "runtime/disk/read_pool.hpp"
#include "runtime/disk/shard_lane.hpp"
#include "runtime/loop/event_sink.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::runtime {

/// The thread of one shard, where commits wait for the disk so that sockets do not.
///
/// The loop submits commands and hands them over once per turn. The thread takes all that waits,
/// runs it as one transaction with one commit (group commit), and answers all of it; of large values it
/// takes a few at a time (DiskBatch). When commands come in numbers it waits a moment for more of them, since a
/// commit costs as much as several writes. The two sides share two queues, and the shard's lane.
///
/// Rows that are not in memory are read by a pool of further threads, and their commands resume afterwards.
class DiskThread {
 public:
  /// `broken` is called on the loop when housekeeping failed: the node must stop.
  DiskThread(Loop& loop, EventSink& sink, ShardLane& lane, std::function<void(Error)> broken);
  /// Finishes what was handed over, then ends the thread.
  ~DiskThread();

  void submit(port::Ticket ticket, storage::Command&& command);
  /// Hands over what was submitted. Reads are answered here and now if the lane is free, and may
  /// lead to further submissions, which are handed over as well.
  void hand_over();

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t never = SIZE_MAX;

  bool is_enough(std::size_t rows) const;
  /// Inside the lane: runs the parked reads of keys that are ready, and appends their answers.
  void resume_reads(std::vector<port::StorageAnswered>& answers);
  // On the loop:
  bool read_here();
  void pass_on();
  void take_answers();
  void resume_here();
  // On the thread:
  void work();
  void read_for_loop();
  bool read_what_waits();
  bool wait_for_work(DiskBatch& batch);
  bool sleep_until(std::unique_lock<std::mutex>& lock, std::size_t rows, Duration at_most);
  /// Calls it with the queues locked, and then wakes the loop.
  template <class Leave>
  void leave_for_loop(const Leave& leave);
  void answer(const DiskBatch& batch, std::vector<Result<storage::Answer>> answers);
  void tell(const DiskBatch& batch, storage::UnsyncedPuts puts);
  void keep_house(storage::Engine::Pace pace);
  void check_files();
  void report(Error failure);

  EventSink& sink_;
  ShardLane& lane_;
  std::function<void(Error)> broken_;
  DiskBatch submitted_;
  DiskBatch reading_;
  std::vector<port::StorageAnswered> taken_;

  std::mutex queues_;
  std::condition_variable work_arrived_;
  DiskBatch waiting_;
  std::size_t wake_at_ = never;  ///< for how many rows that wait it is worth waking the thread
  std::size_t last_batch_ = 0;
  bool small_before_ = false;  ///< the last batch had other commands than writes of large values
  bool has_chores_ = false;    ///< housekeeping goes on as soon as there is a pause
  bool ending_ = false;
  bool resumes_ = false;       ///< parked commands may be ready
  std::atomic<bool> reads_done_ = false;  ///< since the loop last looked
  Clock::time_point next_file_check_;
  std::vector<port::StorageAnswered> answered_;
  std::optional<Error> housekeeping_failure_;

  Handle<uv_async_t> answers_ready_;
  ReadPool readers_;
  std::thread thread_;
};

}  // namespace starling::runtime
