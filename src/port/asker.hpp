#pragma once

#include <cstdint>

#include "port/event.hpp"
#include "wire/request.hpp"

/// Routes replies to modules by request number. Handoff, repair, transfer and atomic tag the top byte. All others
/// belong to the coordinator, whose SlotTable needs over 10^12 requests to reach these tags.
namespace starling::port {

constexpr std::uint64_t asker_mark(Room room) { return std::uint64_t{0xff} - static_cast<std::uint64_t>(room); }

/// Returns a module's first request number, randomised so that replies to an earlier boot do not match.
constexpr std::uint64_t first_request(Room room, std::uint64_t random) { return asker_mark(room) << 56 | random >> 9; }

constexpr Room asker_of(wire::RequestId request) {
  const auto room = static_cast<Room>(0xff - (request.value >> 56));
  const bool tags = room == Room::handoff || room == Room::repair || room == Room::transfer || room == Room::atomic;
  return tags ? room : Room::coordinator;
}

}  // namespace starling::port
