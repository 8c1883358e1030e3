#pragma once

#include <deque>
#include <vector>

#include "client/cluster_view.hpp"
#include "client/endpoint.hpp"
#include "kvbench/lane_choice.hpp"

namespace starling::bench {

/// A node that is silent for so long is given up.
constexpr Duration silence_max = 10s;

/// No operation has it: the lower half of an operation's is never 0.
constexpr std::uint32_t ring_msgid = 1U << 16;

/// One connection and how much is under way on it.
struct Lane {
  Lane(client::Loop& loop, client::Endpoint::Listener& listener, client::Credentials& credentials,
       const client::HostPort& node)
      : endpoint(loop, listener, credentials, node, true, "kvbench", silence_max) {}
  bool usable() const { return endpoint.usable(); }

  client::Endpoint endpoint;
  std::uint32_t in_flight{};
};

/// The connections of a run, spread evenly over the nodes, and the choice among them: like the client library, a
/// request goes to the first replica of its key. It goes to the next one while all pipelines to the first are full.
/// With a zone, it leaves that zone only while no replica there is connected.
class Lanes {
 public:
  Lanes(client::Loop& loop, client::Endpoint::Listener& listener, client::Credentials credentials,
        const std::vector<client::HostPort>& nodes, std::uint32_t connections, std::uint32_t pipeline,
        api::RingInfo ring, std::string zone);

  /// Opens what is not open.
  void tick(Instant now);
  bool all_usable() const;
  bool any_usable() const;
  /// A lane to a replica of the key; null while no connection is usable.
  Lane* choose(Token token);
  /// Asks a node for the ring. The answer comes with `ring_msgid`.
  void ask_for_ring();
  /// Routes by that ring from now on, among the connections that there are. A node that has joined gets none.
  void on_ring(const client::Connection::Answer& answer);
  /// Who is who, once lanes have greeted.
  void map_members();
  /// The words of one that could not connect.
  std::string why_not() const;

 private:
  client::Credentials credentials_;
  std::deque<Lane> lanes_;
  std::uint32_t pipeline_;
  LaneChoice<Lane> all_;
  client::ClusterView view_;
  std::vector<LaneChoice<Lane>> of_member_;
};

}  // namespace starling::bench
