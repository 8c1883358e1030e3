#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "ring/policy.hpp"
#include "ring/sites.hpp"

/// Calls between linked clusters (part of port/client.hpp). The caller's core emits a SiteCall, the other core gets a
/// SiteRequest, and its SiteReply or Failure returns as a SiteAnswer. Only the cores decode the payloads.
namespace starling::port {

struct SiteEndpoint {
  std::vector<std::string> addresses;  ///< client addresses, as HOST:PORT
  std::string login{};                 ///< the text of a login file; empty for an open cluster. Never log it
  std::vector<std::string> members{};  ///< the addresses that its members advertise, for when `addresses` fail
  ClusterId cluster{};                 ///< nodes of other clusters are passed over; zero: any
  friend auto operator<=>(const SiteEndpoint&, const SiteEndpoint&) = default;
};

inline SiteEndpoint endpoint_of(const ring::Link& link) {
  return {.addresses = link.addresses, .login = link.login, .members = link.members};
}

struct SiteRoute {
  SiteEndpoint endpoint;
  Duration wait{};   ///< how long the other site may wait before it begins to answer
  bool elsewhere{};  ///< the node that answered last may be cut off from its cluster: prefer another from now on
  std::size_t answer_bytes_max = UINT32_MAX;  ///< a longer answer is not read, and fails the call
};

struct SiteRequest {
  Bytes payload;
  std::optional<ring::Requester> requester{};
};
struct SiteReply {
  Bytes payload;
};

}  // namespace starling::port
