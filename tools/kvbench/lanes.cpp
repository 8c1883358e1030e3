#include "kvbench/lanes.hpp"

#include <algorithm>

#include "client/answer.hpp"
#include "client/request.hpp"

namespace starling::bench {

Lanes::Lanes(client::Loop& loop, client::Endpoint::Listener& listener, client::Credentials credentials,
             const std::vector<client::HostPort>& nodes, std::uint32_t connections, std::uint32_t pipeline,
             api::RingInfo ring, std::string zone)
    : credentials_(std::move(credentials)), pipeline_(pipeline), all_(pipeline), view_(std::move(zone)) {
  for (std::uint32_t i = 0; i < connections; ++i) {
    all_.add(lanes_.emplace_back(loop, listener, credentials_, nodes[i % nodes.size()]));
  }
  view_.learn(std::move(ring));
}

void Lanes::tick(Instant now) {
  for (Lane& lane : lanes_) lane.endpoint.tick(now);
}

bool Lanes::all_usable() const {
  return std::ranges::all_of(lanes_, [](const Lane& lane) { return lane.endpoint.usable(); });
}

bool Lanes::any_usable() const {
  return std::ranges::any_of(lanes_, [](const Lane& lane) { return lane.endpoint.usable(); });
}

void Lanes::ask_for_ring() {
  if (Lane* lane = all_.next()) lane->endpoint.send(ring_msgid, {protocol::method("cluster.ring"), {}});
}

void Lanes::on_ring(const client::Connection::Answer& answer) {
  if (answer.failed) return;
  api::Result<api::RingInfo> ring = client::decode<api::RingInfo>(answer.content);
  if (!ring || ring->epoch <= view_.epoch()) return;
  view_.learn(*std::move(ring));
  map_members();
}

void Lanes::map_members() {
  of_member_.assign(view_.members().size(), LaneChoice<Lane>(pipeline_));
  for (std::size_t member = 0; member < of_member_.size(); ++member) {
    for (Lane& lane : lanes_)
      if (lane.endpoint.node_id() == view_.members()[member].id) of_member_[member].add(lane);
  }
}

Lane* Lanes::choose(Token token) {
  const auto replicas = view_.near_replicas_of(token);
  const auto far = std::ranges::find_if_not(replicas, [this](std::uint32_t member) { return view_.is_near(member); });
  Lane* lane = lane_to_replica({replicas.begin(), far}, of_member_);
  if (lane == nullptr) lane = lane_to_replica({far, replicas.end()}, of_member_);
  return lane != nullptr ? lane : all_.next();
}

std::string Lanes::why_not() const {
  for (const Lane& lane : lanes_) {
    if (lane.endpoint.usable()) continue;
    return lane.endpoint.name() + ": " + (lane.endpoint.failed() ? lane.endpoint.why() : "no answer");
  }
  return {};
}

}  // namespace starling::bench
