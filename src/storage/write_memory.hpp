#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.hpp"

namespace starling::storage {

/// An actor of which a key's context covers writes that a replica has not received.
struct UnreceivedActor {
  ActorId actor;
  std::uint64_t age_ms{};  ///< all those writes are at least so old

  friend bool operator==(const UnreceivedActor&, const UnreceivedActor&) = default;
};

/// What a replica knows about the write whose request id came with a read.
struct WriteMemory {
  bool replaced{};  ///< an attempt was replaced here, or the row has the write's retry record
  /// For so long the replica has forgotten no replacement of the write. Unset if no id was asked for.
  std::optional<std::uint64_t> remembered_ms{};
  /// Since 1970. No later tombstone has been reaped, either here or by a replica whose partition came here.
  std::uint64_t reaped_ms{};
  /// For so long the key's context has covered no new write that the replica has not received, and whose request id it
  /// therefore does not know. Valid only with the full state.
  std::uint64_t received_ms{};
  std::vector<UnreceivedActor> unreceived{};  ///< the same by actor; empty from an older release
  bool found_nothing{};  ///< it is a touch that found no value, and its record has left the row. Only with the full
                         ///< state
};

}  // namespace starling::storage
