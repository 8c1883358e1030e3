#include "runtime/disk/read_pool.hpp"

#include <algorithm>
#include <utility>

namespace starling::runtime {

ReadPool::~ReadPool() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  work_arrived_.notify_all();
  for (const pthread_t thread : threads_) pthread_join(thread, nullptr);
}

void ReadPool::start(std::shared_ptr<storage::DiskReads> reads) {
  const std::size_t count = reads->count();
  std::unique_lock lock(mutex_);
  unfinished_ += count;
  auto& jobs = reads->is_bulk() ? bulk_ : reads->is_begun() ? single_ : requested_;
  const bool was_woken = may_run_single();
  jobs.push_back({std::move(reads)});
  if (&jobs == &single_ && (was_woken || !may_run_single())) return;
  wake(count);
  while (threads_.empty() && run_next(lock)) {  // the system grants no thread
  }
}

void ReadPool::wake(std::size_t count) {
  while (threads_.size() < std::min(unfinished_, threads_max) && add_thread()) {
  }
  for (std::size_t woken = 0; woken < std::min(count, threads_max / 2); ++woken) work_arrived_.notify_one();
}

/// Uses no std::thread, whose stack of 8 MiB counts against a limit on memory.
bool ReadPool::add_thread() {
  constexpr std::size_t stack_bytes = 256 * 1024;
  const auto run = [](void* pool) -> void* {
    pthread_setname_np(pthread_self(), "reader");
    static_cast<ReadPool*>(pool)->work();
    return nullptr;
  };
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, stack_bytes);
  pthread_t thread{};
  const bool started = pthread_create(&thread, &attributes, run, this) == 0;
  pthread_attr_destroy(&attributes);
  if (started) threads_.push_back(thread);
  return started;
}

void ReadPool::work() {
  std::unique_lock lock(mutex_);
  while (!ending_)
    if (!run_next(lock)) work_arrived_.wait(lock);
}

bool ReadPool::run_next(std::unique_lock<std::mutex>& lock) {
  // Bulk work gets one thread even from a disk that requests saturate.
  const bool is_bulk = !bulk_.empty() && bulk_running_ < (requested_.empty() && single_.empty() ? threads_max / 2 : 1);
  auto& jobs = is_bulk ? bulk_ : may_run_single() ? single_ : requested_;
  if (jobs.empty()) return false;
  auto [reads, index] = jobs.front();
  if (++jobs.front().next == reads->count()) jobs.pop_front();
  bulk_running_ += is_bulk ? 1 : 0;
  single_running_ += &jobs == &single_ ? 1 : 0;
  if (may_run_single()) wake(1);
  lock.unlock();
  if (reads->run(index)) on_done_();
  lock.lock();
  bulk_running_ -= is_bulk ? 1 : 0;
  single_running_ -= &jobs == &single_ ? 1 : 0;
  --unfinished_;
  return true;
}

}  // namespace starling::runtime
