#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "storage/engine.hpp"
#include "storage/log/files.hpp"
#include "storage/log/place.hpp"

namespace starling::storage::log {

/// Bulk work reads past the page cache, which stays with what requests need.
enum class Reader : std::uint8_t { request, bulk };

/// The places of the log that other threads are reading, or have read. The bytes at a place never change, so only an
/// error here can become stale.
class BackgroundReads {
 public:
  struct Wanted {
    Place place;
    std::shared_ptr<File> file;
    bool uncached{};  ///< by File::read_uncached()
  };

  void read_by(const Engine::StartReads& start) { start_ = start; }
  bool enabled() const { return start_ != nullptr; }
  /// Returns false while commands hold so much that bulk work should read only what it needs next.
  bool may_read_ahead();

  /// Starts reading in file order, and neighbours together. Adds the reads to `awaited`.
  void start(std::vector<Wanted> wanted, Reader reader, AwaitedReads& awaited);
  /// Returns the bytes, the error of their read, deferred(), or nothing if nobody reads them. Adds the reads that have
  /// them to `awaited`, if that is not null.
  std::optional<Result<BytesView>> find(const Place& place, AwaitedReads* awaited) const;
  /// Frees what no command holds, except for so many bytes that were read ahead for bulk work.
  void trim(std::uint64_t bulk_bytes_kept);

 private:
  struct Batch;
  struct Location {
    std::shared_ptr<Batch>* batch{};
    std::size_t range{};
  };
  bool drop_oldest(std::deque<std::shared_ptr<Batch>>& batches);

  Engine::StartReads start_;
  std::deque<std::shared_ptr<Batch>> requested_, bulk_;
  std::map<Position, Location> ranges_;  ///< by their first bytes
  std::uint64_t bulk_bytes_{};
};

}  // namespace starling::storage::log
