#include "kvcli/cluster/peer_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <optional>
#include <ranges>

#include "base/address.hpp"
#include "base/host_port.hpp"
#include "base/node_name.hpp"
#include "os/look_ups.hpp"

namespace starling::cli {
namespace {

api::Result<std::string> numeric_peer(const std::string& text, std::chrono::milliseconds timeout) {
  const auto named = parse_host_port(text);
  if (parse_address(text) || !named || !is_host_name(named->host)) return text;
  std::promise<void> promise;
  auto answered = promise.get_future();
  os::LookUps look_ups([&promise] { promise.set_value(); });
  look_ups.ask(named->host);
  const auto refuse = [&](const std::string& why) {
    return std::unexpected(api::Error{
        api::ErrorCode::invalid, {}, fmt::format("the name {} cannot be looked up: {}", named->host, why), {}});
  };
  if (answered.wait_for(timeout) != std::future_status::ready) return refuse("no name server answers");
  const os::Answer answer = look_ups.take().front();
  if (answer.numeric.empty()) return refuse(answer.why);
  // Dual-stack nodes announce their IPv4 address.
  const auto ipv4 =
      std::ranges::find_if(answer.numeric, [](const std::string& host) { return host.find(':') == std::string::npos; });
  if (ipv4 != answer.numeric.end()) return fmt::format("{}:{}", *ipv4, named->port);
  return fmt::format("[{}]:{}", answer.numeric.front(), named->port);
}

/// Returns the announced peer address of the session's node, if that node has the host name and port of `peer`.
std::optional<std::string> announced_peer(Session& session, const HostPort& peer) {
  const auto client = session.client();
  if (!client) return {};
  const auto node = (*client)->info();
  if (!node || !node->peer_address.ends_with(fmt::format(":{}", peer.port))) return {};
  const std::string host = peer.host.substr(0, peer.host.find('.'));
  if (node->name != host && !is_default_name_on(node->name, host)) return {};
  return node->peer_address;
}

}  // namespace

api::Result<std::vector<std::string>> numeric_peers(Session& session, const std::vector<std::string>& nodes) {
  std::vector<std::string> numeric;
  for (const std::string_view line : nodes | std::views::transform(split_node_lines) | std::views::join) {
    const std::string node(line);
    auto address = numeric_peer(node, session.settings.timeout);
    if (!address) return std::unexpected(std::move(address).error());
    // Debian maps a machine's own name to loopback, while its node announces the external address.
    if (*address != node && address->starts_with("127.0.1.1:"))
      address = announced_peer(session, *parse_host_port(node)).value_or(*address);
    numeric.push_back(*std::move(address));
  }
  return numeric;
}

api::Result<std::vector<std::string>> with_services(api::Client& client, std::vector<std::string> nodes) {
  const auto members = client.members();
  if (!members) return std::unexpected(members.error());
  const auto is_older = [](const api::Member& one) {
    return one.in_ring && (one.release.starts_with("0.5.") || one.release.starts_with("0.6."));
  };
  if (std::ranges::none_of(*members, is_older)) return nodes;
  const auto is_named = [given = nodes](const api::Member& one) {
    return std::ranges::contains(given, one.name) || std::ranges::contains(given, one.peer_address);
  };
  for (const api::Member& first : *members) {
    auto others = *members | std::views::filter([&](const api::Member& one) {
      return one.in_ring && one.name != first.name && first_node_name(one.name) == first.name &&
             one.machine == first.machine;
    });
    if (is_named(first) && !first.machine.empty() && std::ranges::none_of(others, is_named))
      nodes.append_range(others | std::views::transform(&api::Member::id));
  }
  return nodes;
}

}  // namespace starling::cli
