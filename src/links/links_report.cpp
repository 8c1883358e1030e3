// The counts and problems that Links reports to the status and the metrics.
#include <fmt/format.h>

#include <algorithm>

#include "links/links.hpp"

namespace starling::links {

Overhead Links::overhead() const {
  Overhead total = past_overhead_;
  for (const auto& link : links_) link->add_overhead_to(total);
  return total;
}

std::size_t Links::plain() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(links_, [](const auto& link) { return link->up() && !link->is_authenticated(); }));
}

std::size_t Links::up() const {
  return static_cast<std::size_t>(std::ranges::count_if(peers_, [](const Peer& peer) { return peer.link != nullptr; }));
}

std::vector<port::Problem> Links::problems() const {
  std::vector<port::Problem> found;
  const Instant now = driver_.now();
  for (const auto& [address, rejection] : rejections_)
    found.push_back({fmt::format("cannot connect to the node at {}: {}", to_string(address), rejection.why),
                     "give both nodes the same file in security.cluster_key"});
  for (const Peer& peer : peers_) {
    if (peer.link == nullptr) continue;
    if (const auto mismatch = peer.link->key_mismatch())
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

}  // namespace starling::links
