#pragma once

#include <cstdint>

#include "storage/engine.hpp"
#include "storage/log/compactor.hpp"

namespace starling::storage::log {

/// Keeps the log short, and room on the disk, so that it can go on and be made smaller once the disk is full.
///
/// - Ordinary writes leave the spare room alone. The first one that finds no other room is refused, and so are all that
///   come, until check() has found room again.
/// - What makes room writes into the spare room, and cleaning gets that back.
class FreeSpace {
 public:
  /// `spare_bytes`: held on the disk when it is full; 0: none.
  FreeSpace(Store& store, std::uint64_t segment_bytes, std::uint64_t spare_bytes);

  /// Before an ordinary transaction.
  Result<> may_grow();
  /// Before one that makes room.
  Result<> use_reserve();
  Result<> begin();
  Result<> commit();

  bool is_full() const { return full_; }
  Result<> check();
  Result<> maintain(Engine::Pace pace);
  /// The last maintain() has cleaned a part of the log, which is still too long.
  bool is_compacting() const { return has_cleaned_ && too_long(); }

 private:
  void on_full();
  Result<bool> compact(std::uint64_t bytes);
  std::uint64_t garbage() const { return store_.log().bytes() - store_.live_bytes(); }
  std::uint64_t garbage_allowed() const { return store_.live_bytes() / 2 + 2 * segment_bytes_; }
  bool too_long() const { return garbage() > garbage_allowed(); }
  /// The cleaner has not kept up with the writes. Only then does it delay them: its work is spread evenly over them.
  bool is_behind() const { return garbage() > garbage_allowed() + cleaner_.passed(); }
  bool hold(std::uint64_t bytes);

  Store& store_;
  Compactor cleaner_;
  std::uint64_t segment_bytes_;
  std::uint64_t spare_bytes_;
  std::uint64_t written_{};  ///< since the log was cleaned
  bool has_cleaned_{};
  bool full_{};
  bool check_due_{};
};

}  // namespace starling::storage::log
