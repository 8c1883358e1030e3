#include "storage/reserve.hpp"

#include <utility>

namespace starling::storage {

Result<Reserve> Reserve::open(std::unique_ptr<ResizableFile> file) {
  const auto held = file->size();
  if (!held) return std::unexpected(held.error());
  Reserve reserve;
  reserve.file_ = std::move(file);
  reserve.held_ = *held;
  return reserve;
}

/// Syncs growth, because the disk may be full by the time the node returns from a power loss.
bool Reserve::hold(std::uint64_t bytes) {
  if (!file_) return bytes == 0;
  const bool done = bytes > held_ ? file_->grow(bytes) && file_->sync() : file_->truncate(bytes).has_value();
  if (done)
    held_ = bytes;
  else
    (void)file_->truncate(held_);
  return done;
}

void Reserve::refill(std::uint64_t bytes) {
  for (std::uint64_t eighths = 8; held_ < bytes * eighths / 8; --eighths)
    if (hold(bytes * eighths / 8)) return;
}

}  // namespace starling::storage
