#include "kvsim/scale.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <nlohmann/json.hpp>
#include <numeric>
#include <vector>

#include "sim/world/world.hpp"

namespace starling::kvsim {

namespace {

constexpr Duration phase_timeout = 5min;
constexpr Duration idle_span = 20s;

/// The founders, and a last host that joins them.
class ScaleRun {
 public:
  explicit ScaleRun(const Plan& plan)
      : founders_(plan.scale),
        json_(plan.json),
        world_({.seed = plan.seed, .hosts = founders_ + 1, .spare = 1, .engine = sim::EngineKind::memory}) {}

  bool found() {
    world_.start_all();
    return world_.found() &&
           await_each([&](sim::HostIndex host) { return seen(host, wire::MemberState::alive) == founders_; });
  }

  /// Waits until gossip has no news left: a node then sends one probe and one answer a second.
  bool settle() {
    while (world_.now() < deadline_) {
      const std::uint64_t before = world_.network().counts().datagrams;
      world_.run_for(1s);
      if (world_.network().counts().datagrams - before < founders_ * 21 / 10 + 2) return true;
    }
    return false;
  }

  bool idle() {
    world_.run_for(idle_span);
    return true;
  }

  bool join() {
    world_.put_to_use(founders_);
    const auto reply = world_.ask(0, port::ChangeRequest{.kind = port::ChangeRequest::Kind::join,
                                                         .nodes = {{"", world_.host(founders_).peer()}},
                                                         .timeout = 30s});
    return reply && std::holds_alternative<port::ChangeReply>(*reply) && await_each([&](sim::HostIndex host) {
             const auto status = ask<port::StatusReply>(host, port::StatusRequest{.ask_members = false});
             return status.ready && !status.change && count(status.members, wire::MemberState::alive) == founders_ + 1;
           });
  }

  bool crash() {
    world_.retire(founders_ / 2);
    return await_each([&](sim::HostIndex host) { return seen(host, wire::MemberState::dead) == 1; });
  }

  /// Runs a phase and prints its line. Returns whether it finished.
  bool measure(std::string_view name, bool (ScaleRun::*phase)()) {
    const Instant began = world_.now();
    deadline_ = began + phase_timeout;
    const auto before = sent();
    const bool finished = (this->*phase)();
    auto bytes = sent();
    std::ranges::transform(bytes, before, bytes.begin(), std::minus{});
    const double seconds = std::chrono::duration<double>(world_.now() - began).count();
    const std::uint64_t mean = std::reduce(bytes.begin(), bytes.end()) / founders_;
    const std::uint64_t most = std::ranges::max(bytes);
    if (json_)
      fmt::print("{}\n", nlohmann::ordered_json{{"phase", name},
                                                {"finished", finished},
                                                {"seconds", seconds},
                                                {"bytes_per_node", mean},
                                                {"bytes_of_busiest_node", most}}
                             .dump());
    else
      fmt::print("{:<6} {:7.2f} s {:10} bytes per node {:10} from the busiest{}\n", name, seconds, mean, most,
                 finished ? "" : "  DID NOT FINISH");
    (void)std::fflush(stdout);
    return finished;
  }

 private:
  /// Counts the ring's members in a state, without those known only by address.
  static std::size_t count(const std::vector<port::MemberInfo>& members, wire::MemberState state) {
    return static_cast<std::size_t>(std::ranges::count_if(members, [state](const port::MemberInfo& member) {
      return member.in_ring && member.update.generation && member.update.state == state;
    }));
  }

  /// Returns an empty reply if the host is down.
  template <class Reply>
  Reply ask(sim::HostIndex host, port::ClientRequest request) {
    auto reply = world_.ask(host, std::move(request));
    return reply ? std::get<Reply>(*std::move(reply)) : Reply{};
  }

  std::size_t seen(sim::HostIndex host, wire::MemberState state) {
    return count(ask<port::MembersReply>(host, port::MembersRequest{}).members, state);
  }

  bool await_each(const std::function<bool(sim::HostIndex)>& condition) {
    for (sim::HostIndex host = 0; host < world_.hosts(); ++host)
      if (world_.in_service(host) && !world_.run_until([&] { return condition(host); }, deadline_ - world_.now()))
        return false;
    return true;
  }

  std::vector<std::uint64_t> sent() {
    std::vector<std::uint64_t> bytes(world_.hosts());
    for (sim::HostIndex host = 0; host < bytes.size(); ++host) bytes[host] = world_.network().bytes_sent_by(host);
    return bytes;
  }

  std::size_t founders_;
  bool json_;
  sim::World world_;
  Instant deadline_;
};

}  // namespace

bool measure_scale(const Plan& plan) {
  ScaleRun run(plan);
  return run.measure("found", &ScaleRun::found) && run.measure("settle", &ScaleRun::settle) &&
         run.measure("idle", &ScaleRun::idle) && run.measure("join", &ScaleRun::join) &&
         run.measure("crash", &ScaleRun::crash);
}

}  // namespace starling::kvsim
