#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "starling/backup.hpp"
#include "starling/result.hpp"
#include "starling/types.hpp"
#include "wire/msgpack_reader.hpp"

/// What the protocol's results mean. Each is `malformed` for a result that is not what
/// docs/protocol.md says; unknown fields of a map are passed over.
namespace starling::client {

api::Result<api::Reading> decode_reading(wire::Reader result);
/// With large values, which a map stands for.
api::Result<api::Holding> decode_holding(wire::Reader result);
api::Result<std::string> decode_bytes(wire::Reader result);
/// Whatever it is: that there is one is the answer. True.
api::Result<bool> decode_nothing(wire::Reader result);
api::Result<api::Written> decode_written(wire::Reader result);
/// Of an upload: the token for its next request, and how far it has come.
struct UploadReached {
  std::string token;
  std::uint64_t offset{};
  std::uint64_t piece{};           ///< of whose multiples all bytes but the last are sent; told when it begins
  std::vector<std::string> ahead;  ///< tokens for the places one piece further, two pieces further ...
  /// Of a find: the CRC-32 that was sent with the piece of the given token, and the end of that piece.
  std::optional<std::uint32_t> checksum{};
  std::uint64_t checksum_offset{};
};
api::Result<UploadReached> decode_upload(wire::Reader result);
api::Result<bool> decode_bool(wire::Reader result);
api::Result<bool> decode_found(wire::Reader result);
api::Result<api::ScanPage> decode_scan_page(wire::Reader result);
api::Result<api::StoredPage> decode_stored_page(wire::Reader result);
api::Result<api::StoredState> decode_stored_state(wire::Reader result);
api::Result<std::vector<api::Member>> decode_members(wire::Reader result);
api::Result<api::RingInfo> decode_ring_info(wire::Reader result);
api::Result<api::Status> decode_status(wire::Reader result);
api::Result<api::NodeInfo> decode_info(wire::Reader result);
api::Result<api::NodeStats> decode_stats(wire::Reader result);
api::Result<api::Founded> decode_founded(wire::Reader result);
api::Result<api::RepairStatus> decode_repair_status(wire::Reader result);
api::Result<std::uint32_t> decode_repairing(wire::Reader result);
api::Result<api::ChangeReport> decode_change_report(wire::Reader result);

/// The `change` and the `waiting` of a status.
std::optional<api::ChangeStatus> change_status_of(wire::Reader& map_or_nil);
api::WaitingJoiner waiting_joiner_of(wire::Reader& map);

}  // namespace starling::client
