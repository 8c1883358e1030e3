#pragma once

#include <cstdint>
#include <memory>

#include "base/error.hpp"

namespace starling::storage {

/// The file operations that a reserve needs. Each engine implements them on its own file layer.
class ResizableFile {
 public:
  virtual ~ResizableFile() = default;

  virtual Result<std::uint64_t> size() = 0;
  /// Extends the file to `size` bytes and allocates their disk space.
  virtual Result<> grow(std::uint64_t size) = 0;
  virtual Result<> truncate(std::uint64_t size) = 0;
  /// Makes all changes durable. After an error any of them may be lost, even if a later sync succeeds.
  virtual Result<> sync() = 0;
};

/// A preallocated file, shrunk on a full disk so that deletes, compaction and a start can still write.
class Reserve {
 public:
  /// Creates a reserve that never holds anything.
  Reserve() = default;
  /// Takes over the space that `file` already has.
  static Result<Reserve> open(std::unique_ptr<ResizableFile> file);

  /// Resizes the reserve. Returns false, and keeps the old size, if the disk lacks the space.
  bool hold(std::uint64_t bytes);
  /// Grows the reserve to as many eighths of `bytes` as fit on the disk.
  void refill(std::uint64_t bytes);
  std::uint64_t held() const { return held_; }

 private:
  std::unique_ptr<ResizableFile> file_;
  std::uint64_t held_{};
};

}  // namespace starling::storage
