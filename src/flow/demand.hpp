#pragma once

#include <cstdint>
#include <optional>

#include "port/event.hpp"

/// What clients' requests cost a node, whatever resource they use. The unit is about one byte of a value.
namespace starling::flow {

/// The cost of reading or writing one small value.
inline constexpr std::uint64_t access_cost = 4096;

/// Requests of one kind use the same resources, and share a limit.
enum class RequestKind : std::uint8_t { read, write, listing, watch, chunk, renewal, kinds };

struct Demand {
  RequestKind kind{};
  std::uint64_t tenant{};   ///< names the user, or without a login the bucket
  std::uint64_t cost{};     ///< without the reply
  std::uint32_t steps = 1;  ///< itself, and those like it that are admitted with it
  bool returns_values{};
  bool is_patient{};         ///< as in port::Priority
  ring::KeyKind key_kind{};  ///< of a get or put
  Duration timeout{};
};

/// Returns nothing for a request that never waits: administration, a health check or the watch of one key.
std::optional<Demand> demand_of(const port::ClientAsked& asked, Duration default_timeout);
/// Returns the cost of the rows and values in a reply.
std::uint64_t cost_of(const port::ClientReply& reply);

/// Counts a wait as time in transit, like the gateway.
void add_wait(port::ClientRequest& request, const Demand& demand, Duration waited);

}  // namespace starling::flow
