#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include <pthread.h>

#include "storage/disk_reads.hpp"

namespace starling::runtime {

/// Threads that wait for the disk's reads, so that many are in flight. They are started as they are needed. Requests
/// go first, and bulk work leaves them half of the threads.
///
/// The kernel has begun a single small read when it missed the page cache, so one thread can wait for many in turn.
/// That saves a third of a cold get's CPU. A further thread joins only if they queue up, as behind a bad sector.
class ReadPool {
 public:
  static constexpr std::size_t threads_max = 32;
  static constexpr std::size_t single_reads_per_thread = 16;

  /// `on_done` is called, on any thread, whenever all reads of one start() have finished.
  explicit ReadPool(std::function<void()> on_done) : on_done_(std::move(on_done)) {}
  /// Waits for the running reads, and drops the others.
  ~ReadPool();

  void start(std::shared_ptr<storage::DiskReads> reads);

 private:
  struct Job {
    std::shared_ptr<storage::DiskReads> reads;
    std::size_t next{};
  };

  bool may_run_single() const { return single_.size() > single_running_ * single_reads_per_thread; }
  /// Has so many more threads look for work. Needs the lock.
  void wake(std::size_t count);
  bool add_thread();
  void work();
  /// Runs one read, if any may start.
  bool run_next(std::unique_lock<std::mutex>& lock);

  std::function<void()> on_done_;
  std::mutex mutex_;
  std::condition_variable work_arrived_;
  std::deque<Job> single_, requested_, bulk_;
  std::size_t unfinished_{};  ///< reads
  std::size_t single_running_{}, bulk_running_{};
  bool ending_{};
  std::vector<pthread_t> threads_;
};

}  // namespace starling::runtime
