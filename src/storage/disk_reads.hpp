#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

#include "base/error.hpp"

namespace starling::storage {

/// Reads that an engine hands to other threads. They may run in any order, and beside any call of the engine.
class DiskReads {
 public:
  /// `is_bulk`: the reads of requests go first. `is_begun`: it is one small read, which the kernel has in flight.
  DiskReads(std::size_t count, bool is_bulk, bool is_begun = false)
      : count_(count), left_(count), is_bulk_(is_bulk), is_begun_(is_begun) {}
  virtual ~DiskReads() = default;

  /// Waits for one of the reads. Returns whether it was the last to finish.
  bool run(std::size_t index) {
    read(index);
    return --left_ == 0;
  }
  bool done() const { return left_ == 0; }
  std::size_t count() const { return count_; }
  bool is_bulk() const { return is_bulk_; }
  bool is_begun() const { return is_begun_; }

 private:
  virtual void read(std::size_t index) = 0;

  std::size_t count_;
  std::atomic<std::size_t> left_;
  bool is_bulk_;
  bool is_begun_;
};

/// The reads that a command waits for. The engine keeps their bytes while anybody holds them.
using AwaitedReads = std::vector<std::shared_ptr<const DiskReads>>;

/// Returns the failure of an engine's call that can be repeated once the awaited reads are done.
inline std::unexpected<Error> deferred() { return fail(ErrorCode::not_ready, "being read"); }
template <class T>
bool is_deferred(const Result<T>& result) {
  return !result && result.error().code == ErrorCode::not_ready;
}

}  // namespace starling::storage
