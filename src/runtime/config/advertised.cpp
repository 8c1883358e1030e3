#include "runtime/config/advertised.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/address_kind.hpp"
#include "base/host_port.hpp"

namespace starling::runtime {

namespace {

using namespace std::string_view_literals;

/// An address as the settings give it: an IP address or an unresolved host name.
struct ConfiguredAddress {
  std::string key;  ///< "listen.peer"
  std::string text;
  std::string name;  ///< empty for an IP address
  Address address;   ///< only the port, for a host name
};

Result<ConfiguredAddress> parse_configured(std::string key, const std::string& text) {
  if (const auto numeric = parse_address(text)) return ConfiguredAddress{std::move(key), text, {}, *numeric};
  auto named = parse_host_port(text);
  if (!named) return fail(ErrorCode::invalid, fmt::format("{}: {}", key, named.error().message));
  if (!is_host_name(named->host))
    return fail(ErrorCode::invalid, fmt::format("{}: '{}' is neither an IP address nor a host name", key, named->host));
  return ConfiguredAddress{std::move(key), text, std::move(named->host), {.ip = {}, .port = named->port}};
}

std::string host_of(Address address) {
  address.port = 1;
  const std::string text = to_string(address);
  return text.substr(0, text.rfind(':'));
}

std::string hosts_of(const std::vector<Address>& addresses) {
  std::vector<std::string> hosts;
  std::ranges::transform(addresses, std::back_inserter(hosts), host_of);
  return fmt::format("{}", fmt::join(hosts, " and "));
}

Address at_port(Address address, std::uint16_t port) {
  address.port = port;
  return address;
}

bool is_local(std::span<const Address> own, const Address& address) {
  return is_loopback(address) || std::ranges::any_of(own, [&](const Address& one) { return one.ip == address.ip; });
}

Result<> check_exposure(const Settings& settings, const ConfiguredAddress& configured, const Address& at) {
  if (is_loopback(at) || settings.listen.insecure || !settings.security.cluster_key.empty()) return {};
  return fail(
      ErrorCode::invalid,
      fmt::format("{}: {} is not a loopback address, and traffic is not encrypted or authenticated. Create a key "
                  "with `kvcli security init cluster.key` and name it in security.cluster_key. Or use 127.0.0.1, or "
                  "set listen.insecure = true if everybody who can reach {} may read and change all data",
                  configured.key, configured.text, configured.text));
}

Result<Address> listen_address(const Settings& settings, std::string key, const std::string& text, const Hosts& hosts,
                               std::span<const Address> own) {
  const auto configured = parse_configured(std::move(key), text);
  if (!configured) return std::unexpected(configured.error());
  Address at = configured->address;
  if (!configured->name.empty()) {
    std::vector<Address> ours;
    const auto& found = hosts.at(configured->name);
    std::ranges::copy_if(found, std::back_inserter(ours), [&](const Address& one) { return is_local(own, one); });
    if (ours.empty())
      return fail(ErrorCode::invalid, fmt::format("{0}: {1} resolves to {2}, which is not an address of this machine. "
                                                  "Behind NAT, listen on 0.0.0.0:{3} and set announce{4} = \"{5}\"",
                                                  configured->key, configured->name, hosts_of(found), at.port,
                                                  configured->key.substr(configured->key.find('.')), text));
    at = at_port(*std::ranges::min_element(ours, {}, [](const Address& a) { return std::tuple(!is_v4(a), a.ip); }),
                 at.port);
  }
  if (auto allowed = check_exposure(settings, *configured, at); !allowed) return std::unexpected(allowed.error());
  return at;
}

/// Returns the addresses at which other machines can reach a listener.
std::vector<Address> external_addresses(const Address& listens, std::span<const Address> own) {
  if (!is_wildcard(listens)) return {listens};
  std::vector<Address> candidates;
  const auto collect = [&](bool v4) {
    for (const Address& one : own)
      if (is_v4(one) == v4 && !is_loopback(one) && !is_link_local(one) && !is_wildcard(one)) candidates.push_back(one);
  };
  collect(is_v4(listens));
  if (candidates.empty() && !is_v4(listens)) collect(true);
  return candidates;
}

/// Resolves an announced address. Among several addresses of a name it makes the same choice at every start.
Result<Endpoint> announced_endpoint(const std::string& key, const std::string& text, const Address& listens,
                                    const Hosts& hosts, std::span<const Address> own) {
  const auto configured = parse_configured(key, text);
  if (!configured) return std::unexpected(configured.error());
  if (configured->name.empty()) return Endpoint{listens, configured->address, text};
  const std::uint16_t port = configured->address.port;
  const Address best = std::ranges::min(hosts.at(configured->name), {}, [&](const Address& one) {
    return std::tuple(is_loopback(one), !is_local(own, one), !is_v4(one), one.ip);
  });
  if (!is_loopback(best) || is_loopback(listens) || configured->name == "localhost")
    return Endpoint{listens, at_port(best, port), text};
  // Debian maps a machine's own name to 127.0.1.1. Other machines resolve the name to its external address.
  const auto external = external_addresses(listens, own);
  if (external.size() == 1)
    return Endpoint{
        .listens = listens, .announced = at_port(external.front(), port), .configured = text, .inferred = true};
  return fail(ErrorCode::invalid, fmt::format("{0}: {1} resolves to the loopback address {2}, and this machine has "
                                              "{3}. Put the address that other machines use into {0} or /etc/hosts",
                                              key, configured->name, host_of(best),
                                              external.empty() ? "no other address" : hosts_of(external)));
}

/// Returns the address to announce for a wildcard listener, or fails if the machine has several.
Result<Address> only_address(std::string_view purpose, const Address& listens, std::span<const Address> own) {
  const auto candidates = external_addresses(listens, own);
  if (candidates.empty()) return parse_address(fmt::format("127.0.0.1:{}", listens.port));
  if (candidates.size() == 1) return at_port(candidates.front(), listens.port);
  return fail(
      ErrorCode::invalid,
      fmt::format("listen.{0}: {1} is every address of this machine, and it has {2}: say which one others reach, "
                  "as in announce.{0} = \"{3}\"",
                  purpose, to_string(listens), hosts_of(candidates),
                  to_string(at_port(candidates.front(), listens.port))));
}

/// Returns whether the two listeners would bind the same port.
bool ports_conflict(const ConfiguredAddress& a, const ConfiguredAddress& b) {
  const auto everywhere = [](const ConfiguredAddress& endpoint) {
    return endpoint.name.empty() && is_wildcard(endpoint.address);
  };
  const bool one_host = a.name == b.name && a.address.ip == b.address.ip;
  return a.address.port == b.address.port && (one_host || everywhere(a) || everywhere(b));
}

}  // namespace

Result<> check_endpoints(const Settings& settings) {
  std::vector<ConfiguredAddress> endpoints;
  for (const auto& [key, text] :
       {std::pair{"listen.client", settings.listen.client}, std::pair{"listen.peer", settings.listen.peer},
        std::pair{"listen.http", settings.listen.http}, std::pair{"listen.text", settings.listen.text},
        std::pair{"listen.redis", settings.listen.redis}}) {
    if (text.empty() && key != "listen.client"sv && key != "listen.peer"sv) continue;
    const auto endpoint = parse_configured(key, text);
    if (!endpoint) return std::unexpected(endpoint.error());
    if (endpoint->name.empty())
      if (auto allowed = check_exposure(settings, *endpoint, endpoint->address); !allowed) return allowed;
    for (const ConfiguredAddress& other : endpoints)
      if (ports_conflict(*endpoint, other))
        return fail(ErrorCode::invalid, fmt::format("{} and {} must be two addresses", other.key, endpoint->key));
    endpoints.push_back(*endpoint);
  }

  for (const auto& [key, text] :
       {std::pair{"announce.client", settings.announce.client}, std::pair{"announce.peer", settings.announce.peer},
        std::pair{"announce.http", settings.announce.http}}) {
    if (text.empty()) continue;
    const auto configured = parse_configured(key, text);
    if (!configured) return std::unexpected(configured.error());
    if (configured->name.empty() && is_wildcard(configured->address))
      return fail(ErrorCode::invalid,
                  fmt::format("{}: {} is no address that others can reach: name the one that they know", key, text));
  }
  if (!settings.announce.client.empty() && settings.announce.client == settings.announce.peer)
    return fail(ErrorCode::invalid, "announce.client and announce.peer must be two addresses");
  return {};
}

std::vector<std::string> endpoint_host_names(const Settings& settings) {
  std::vector<std::string> names;
  for (const std::string* text :
       {&settings.listen.client, &settings.listen.peer, &settings.listen.http, &settings.listen.text,
        &settings.listen.redis, &settings.announce.client, &settings.announce.peer})
    if (const auto configured = parse_configured("", *text);
        configured && !configured->name.empty() && std::ranges::count(names, configured->name) == 0)
      names.push_back(configured->name);
  return names;
}

Result<Endpoints> resolve_endpoints(const Settings& settings, const Hosts& hosts, std::span<const Address> own) {
  const auto find = [&](std::string_view purpose, const std::string& listen, const std::string& announce,
                        const Address* same_host) -> Result<Endpoint> {
    const auto at = listen_address(settings, fmt::format("listen.{}", purpose), listen, hosts, own);
    if (!at) return std::unexpected(at.error());
    if (!announce.empty()) return announced_endpoint(fmt::format("announce.{}", purpose), announce, *at, hosts, own);
    if (!is_wildcard(*at)) return Endpoint{*at, *at, listen};
    const auto announced = same_host != nullptr ? at_port(*same_host, at->port) : only_address(purpose, *at, own);
    if (!announced) return std::unexpected(announced.error());
    return Endpoint{.listens = *at, .announced = *announced, .configured = to_string(*announced), .inferred = true};
  };
  auto peer = find("peer", settings.listen.peer, settings.announce.peer, nullptr);
  if (!peer) return std::unexpected(peer.error());
  // The host of announce.peer is the default for clients too.
  auto client = find("client", settings.listen.client, settings.announce.client,
                     settings.announce.peer.empty() ? nullptr : &peer->announced);
  if (!client) return std::unexpected(client.error());
  Endpoints endpoints{.client = *std::move(client), .peer = *std::move(peer), .http = {}, .text = {}};
  for (const auto& [key, text, at] : {std::tuple{"listen.http", &settings.listen.http, &endpoints.http},
                                      std::tuple{"listen.text", &settings.listen.text, &endpoints.text},
                                      std::tuple{"listen.redis", &settings.listen.redis, &endpoints.redis}}) {
    if (text->empty()) continue;
    const auto found = listen_address(settings, key, *text, hosts, own);
    if (!found) return std::unexpected(found.error());
    *at = *found;
  }
  return endpoints;
}

Result<Endpoints> follow_endpoints(Endpoints current, const Settings& settings, const Hosts& hosts,
                                   std::span<const Address> own) {
  const auto next = resolve_endpoints(settings, hosts, own);
  if (!next) return current;  // the names and the interfaces do not agree yet
  for (const auto& [bound, wanted] :
       {std::pair{current.peer.listens, next->peer.listens}, std::pair{current.client.listens, next->client.listens},
        std::pair{current.http, next->http}, std::pair{current.text, next->text},
        std::pair{current.redis, next->redis}})
    if (bound != wanted && !is_local(own, bound))
      return fail(
          ErrorCode::unavailable,
          fmt::format("this machine's address has changed from {} to {}, and a listener is bound to the old one: "
                      "start the node again. Listeners on 0.0.0.0 need no restart",
                      host_of(bound), host_of(wanted)));
  const auto follow = [&](Endpoint& endpoint, const Endpoint& resolved) {
    // An address that the machine still has keeps working, so wrong DNS records cannot break a running cluster.
    if (!is_local(own, endpoint.announced) && !is_loopback(resolved.announced)) endpoint.announced = resolved.announced;
  };
  follow(current.peer, next->peer);
  follow(current.client, next->client);
  return current;
}

std::string announced_http(const Settings& settings, const Endpoints& endpoints, const Address& listens) {
  if (const auto given = parse_configured("", settings.announce.http)) {
    if (!given->name.empty()) return fmt::format("{}:{}", given->name, given->address.port);
    // Discovery hides another host's 127.0.0.1. This one is meant for clients, like a container's published port.
    const bool is_published = host_of(given->address) == "127.0.0.1";
    return is_published ? fmt::format("localhost:{}", given->address.port) : to_string(given->address);
  }
  const Endpoint& known =
      endpoints.client.inferred && settings.announce.client.empty() ? endpoints.peer : endpoints.client;
  const auto host = parse_configured("", is_wildcard(listens) ? known.configured : settings.listen.http);
  if (!host || host->name.empty() || is_loopback(is_wildcard(listens) ? known.announced : listens))
    return to_string(listens);
  return fmt::format("{}:{}", host->name, listens.port);
}

std::vector<std::string> effective_seeds(const Settings& settings, const Endpoint& peer) {
  std::vector<std::string> seeds = settings.cluster.seeds;
  if (peer.inferred) std::ranges::replace(seeds, peer.configured, to_string(peer.announced));
  return seeds;
}

}  // namespace starling::runtime
