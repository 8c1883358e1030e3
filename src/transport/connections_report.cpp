// The counts and problems that Connections reports to the status and the metrics.
#include <fmt/format.h>

#include <algorithm>

#include "transport/connections.hpp"

namespace starling::transport {

Overhead Connections::overhead() const {
  Overhead total = past_overhead_;
  for (const auto& connection : connections_) connection->add_overhead_to(total);
  return total;
}

std::size_t Connections::plain() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      connections_, [](const auto& connection) { return connection->up() && !connection->is_authenticated(); }));
}

std::size_t Connections::up() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(peers_, [](const Peer& peer) { return peer.connection != nullptr; }));
}

std::vector<port::Problem> Connections::problems() const {
  std::vector<port::Problem> found;
  const Instant now = driver_.now();
  for (const auto& [address, rejection] : rejections_)
    found.push_back({fmt::format("cannot connect to the node at {}: {}", to_string(address), rejection.why),
                     "give both nodes the same file in security.cluster_key"});
  for (const Peer& peer : peers_) {
    if (peer.connection == nullptr) continue;
    if (const auto mismatch = peer.connection->key_mismatch())
      found.push_back({fmt::format("the connection to {} stays plain: {}", to_string(peer.address), *mismatch),
                       "give both nodes the same file in security.cluster_key"});
    if (peer.loss.is_black_hole(now))
      found.push_back(
          {fmt::format("part of what is sent to {} never arrives, though the connection is there: requests fail by it",
                       to_string(peer.address)),
           "often large packets are lost and small ones pass: compare the MTU of the network cards, tunnels and "
           "switches between this machine and that one"});
    else if (const auto percent = peer.loss.percent(now))
      found.push_back(
          {fmt::format(
               "the network to {} loses packets: {} of 100 were retransmitted, so requests are slower and may fail",
               to_string(peer.address), *percent),
           "check the cables, switches and network cards between this machine and that one"});
  }
  return found;
}

}  // namespace starling::transport
