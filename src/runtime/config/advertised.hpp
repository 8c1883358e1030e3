#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "runtime/config/settings.hpp"

namespace starling::runtime {

/// A listener whose address is announced to clients or peers.
struct Endpoint {
  Address listens;         ///< the bound address
  Address announced;       ///< the address that others connect to
  std::string configured;  ///< `announced` as the settings spell it
  bool inferred{};         ///< `announced` was derived from the machine's addresses or the peer address
};

/// All listeners of a node, with host names resolved.
struct Endpoints {
  Endpoint client;
  Endpoint peer;
  Address http;     ///< unset if disabled
  Address text;     ///< unset if disabled
  Address redis{};  ///< unset if disabled
};

/// The addresses of each host name, without ports.
using Hosts = std::map<std::string, std::vector<Address>>;

/// Validates the configured addresses without resolving names.
Result<> check_endpoints(const Settings& settings);
/// Returns the distinct host names in the [listen] and [announce] sections.
std::vector<std::string> endpoint_host_names(const Settings& settings);
/// Resolves the configured addresses. `hosts` must hold all of endpoint_host_names(); `own` lists this machine's
/// addresses.
Result<Endpoints> resolve_endpoints(const Settings& settings, const Hosts& hosts, std::span<const Address> own);
/// Returns a running node's endpoints after its names were resolved again. Only announced addresses change. Fails if a
/// listener's name has moved away from an address that the machine no longer has.
Result<Endpoints> follow_endpoints(Endpoints current, const Settings& settings, const Hosts& hosts,
                                   std::span<const Address> own);
/// Returns the wire::MemberUpdate::http of a node that serves HTTP at `listens`. Keeps host names, because an
/// operator's certificate may list no IP address.
std::string announced_http(const Settings& settings, const Endpoints& endpoints, const Address& listens);
/// Returns the seeds with the node's own name replaced by its announced address, if that name resolves to loopback.
std::vector<std::string> effective_seeds(const Settings& settings, const Endpoint& peer);

}  // namespace starling::runtime
