#pragma once

#include <cstdint>

#include "port/event.hpp"

namespace starling::topology {

/// Issues tickets for the components that share Room::change. The top byte routes each event to its owner.
class ChangeTickets {
 public:
  enum class Owner : std::uint8_t { votes, conductor, new_lineage, requests, policy };

  explicit ChangeTickets(Owner owner) : last_(std::uint64_t{static_cast<std::uint8_t>(owner)} << owner_shift) {}
  port::Ticket next() { return {port::Room::change, ++last_}; }

  static Owner owner_of(port::Ticket ticket) { return static_cast<Owner>(ticket.number >> owner_shift); }

 private:
  static constexpr int owner_shift = 56;

  std::uint64_t last_;
};

}  // namespace starling::topology
