#include "kvcli/cluster/client_addresses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>

#include "starling/client.hpp"

namespace starling::cli {
namespace {

/// Returns the peer address of the node that serves clients at `address`, if there is one.
std::optional<std::string> peer_address_behind(const Session& session, const std::string& address) {
  api::ClientOptions options = session.client_options({address});
  options.timeout = std::chrono::seconds(1);
  auto client = api::Client::open(std::move(options));
  if (!client) return {};
  auto node = client->info();
  if (!node) return {};
  return std::move(node->peer_address);
}

}  // namespace

std::optional<std::string> client_address_advice(const Session& session, std::vector<std::string> peers) {
  std::vector<std::string> for_clients;
  for (std::string& address : peers) {
    auto peer = peer_address_behind(session, address);
    if (!peer) continue;
    for_clients.push_back(std::move(address));
    address = *std::move(peer);
  }
  if (for_clients.empty()) return {};
  return fmt::format("clients connect to {}; nodes know each other by their peer addresses:\nkvcli cluster init {}",
                     fmt::join(for_clients, ", "), fmt::join(peers, " "));
}

}  // namespace starling::cli
