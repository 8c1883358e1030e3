#pragma once

#include <map>
#include <set>

#include "sites/replicas/write_signal.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites::testing {

inline causal::Seen dots_of(std::initializer_list<std::uint64_t> counters, ActorId actor = {7}) {
  causal::Seen seen;
  for (const std::uint64_t n : counters) seen.add({actor, n});
  return seen;
}

/// The runners of nodes 1 to 4, without storage. Nodes 1 to 3 are the replicas of both partitions.
struct Members : port::Peers {
  struct Member {
    explicit Member(NodeId id) : runner(id, id.value) {}
    Runner runner;
    WriteSignal writes{runner};
  };

  Members() {
    for (const ring::Member& member : ring.members()) nodes.try_emplace(member.id, member.id);
  }

  bool reachable(NodeId node) const override { return !down.contains(node); }

  /// Has every node answer a kind of request with `answer(node, request)`.
  template <class Request>
  void serve(auto answer) {
    for (auto& [id, member] : nodes)
      member.runner.template serve<Request>(
          [answer, self = id](NodeId, Request request, auto then) { then(answer(self, request)); });
  }

  /// Runs `work` at a node, and delivers all messages that follow.
  void at(NodeId node, const std::function<void(Member&)>& work) {
    if (hung.contains(node)) return;
    port::Outbox out;
    Member& member = nodes.at(node);
    member.runner.run({ring, *this, now}, out, [&] { work(member); });
    for (const port::Effect& effect : out.effects()) {
      if (const auto* timer = std::get_if<port::ArmTimer>(&effect)) timers.insert({timer->at, {node, timer->ticket}});
      if (const auto* send = std::get_if<port::SendMessage>(&effect))
        at(send->to, [&](Member& to) {
          if (const auto* request = std::get_if<wire::FeedRequest>(&send->message))
            return to.runner.on_message(node, *request);
          to.runner.on_message(node, std::get<wire::FeedReply>(send->message));
        });
    }
  }

  void pass(Duration time) {
    const Instant end = now + time;
    while (!timers.empty() && timers.begin()->first <= end) {
      const auto timer = timers.extract(timers.begin());
      now = timer.key();
      at(timer.mapped().first, [&](Member& member) { member.runner.on_timer(timer.mapped().second); });
    }
    now = end;
    for (const auto& [id, ignored] : nodes) at(id, [](Member& member) { member.runner.poll(); });
  }

  ring::Ring ring = ring::Ring::make({9}, {1}, 3, {{.id = {1}}, {.id = {2}}, {.id = {3}}, {.id = {4}}},
                                     ring::Assignment(2, {NodeId{1}, NodeId{2}, NodeId{3}}))
                        .value();
  Instant now;
  std::map<NodeId, Member> nodes;
  std::set<NodeId> down;
  std::set<NodeId> hung;
  std::multimap<Instant, std::pair<NodeId, port::Ticket>> timers;
};

}  // namespace starling::sites::testing
