#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "format/key.hpp"
#include "ring/ring.hpp"

/// A copier's position outlives its puller in a plain row. An older position only costs more work, so the row needs
/// neither consensus nor prompt updates. But it does not notice if the home loses writes that were copied after it.
namespace starling::sites::homes {

/// Whether the home has lost writes that were copied.
enum class HomeLoss : std::uint8_t { none, possible, certain };

/// How far the copies of one partition have come.
struct CopyPosition {
  Bytes local{};          ///< wire::PartitionPosition::position
  Bytes compared_to{};    ///< the key up to which a first pass has removed extra keys
  bool missed_replica{};  ///< that pass has not seen the keys of every replica
  // As in wire::Copied.
  std::uint64_t time_ms{};
  std::uint64_t version_max{};
  HomeLoss loss{};  ///< the cause of a first pass

  /// Returns a position that reads all keys again.
  CopyPosition restarted() const { return {.time_ms = time_ms, .version_max = version_max, .loss = loss}; }
  friend bool operator==(const CopyPosition&, const CopyPosition&) = default;
};

/// Returns the key of the row. It lies in the partition itself, and is therefore rolled back with the copies.
ring::Key position_key(const ring::Ring& ring, ClusterId source, PartitionId partition);

/// `scope` is a hash of everything on which the position's meaning depends.
Bytes encode_position(const CopyPosition& position, std::uint64_t scope);
/// Returns the start unless the bytes are a position of this scope.
CopyPosition decode_position(BytesView bytes, std::uint64_t scope);
/// Returns the `time_ms` of a position of any scope, or 0.
std::uint64_t time_of_position(BytesView bytes);

}  // namespace starling::sites::homes
