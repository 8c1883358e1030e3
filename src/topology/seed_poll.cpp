#include "topology/seed_poll.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "base/address_kind.hpp"

namespace starling::topology {

void SeedPoll::ask(Instant now, port::Outbox& out) {
  resolved_ = seeds_.size() >= configured_;
  // A name may have addresses of both kinds, and its node then listens on the IPv4 one.
  const auto v4 = static_cast<std::size_t>(std::ranges::count_if(seeds_, is_v4));
  const bool v4_suffices = v4 > 0 && v4 >= configured_;
  open_.clear();
  for (const Address& seed : seeds_) {
    if (seed == self_ || (v4_suffices && !is_v4(seed))) continue;
    const wire::RequestId request{tickets_.next().number};
    open_[request] = seed;
    out.send(seed, wire::FoundingProbe{request});
  }
  timer_ = tickets_.next();
  out.arm(timer_, now + 1s);
}

void SeedPoll::on_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  if (ticket == timer_) ask(now, out);
}

void SeedPoll::on_reply(const wire::FoundingProbeReply& reply) {
  if (!reply.cluster && !reply.expects_cluster) open_.erase(reply.request);
}

std::string SeedPoll::missing() const {
  std::string seeds;
  for (const auto& [request, seed] : open_) seeds += (seeds.empty() ? "" : ", ") + to_string(seed);
  return resolved_ ? seeds : "their names to resolve";
}

std::string SeedPoll::waiting_for() const {
  return fmt::format(
      "cluster.init = true creates a cluster only after all seeds have answered that they are in none; this node waits "
      "for {}. Start them, or if there is certainly no cluster yet, run 'kvcli cluster init {}'",
      missing(), to_string(self_));
}

}  // namespace starling::topology
