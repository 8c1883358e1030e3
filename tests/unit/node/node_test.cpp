#include "node/node.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "format/key.hpp"
#include "ring/plan.hpp"
#include "topology/cluster_record.hpp"

using namespace starling;
using namespace starling::node;

namespace {

Config config(InitMode init) {
  return {
      .name = "a", .peer = *parse_address("10.0.0.1:4702"), .client = *parse_address("10.0.0.1:4701"), .init = init};
}

const storage::BootRecord fresh{.node = {1}, .generation = {1}, .nonce = 5, .fresh = true};

/// Of a member of a cluster, whose directory is in another place than in its last life.
storage::BootRecord elsewhere(bool whole, std::uint64_t cluster_size) {
  std::vector<ring::Member> members;
  for (std::uint64_t id = 1; id <= cluster_size; ++id) members.push_back({NodeId{id}, "", 1});
  const ClusterId cluster{9};
  const auto replicas = static_cast<std::uint32_t>(cluster_size);
  const auto ring = *ring::Ring::make(cluster, {1}, replicas, members, *ring::plan(members, 4, replicas));
  storage::BootRecord boot{.node = {1}, .generation = {2}, .nonce = 5, .elsewhere = true, .whole = whole};
  boot.records[topology::cluster_record_name] = encode(topology::ClusterRecord{.cluster = cluster});
  boot.records[topology::ring_record_name] = encode(ring);
  return boot;
}

/// One node without a driver: every storage command can be answered by hand.
struct Driven {
  explicit Driven(InitMode init) : Driven(config(init)) {}
  explicit Driven(Config config, storage::BootRecord boot = fresh)
      : node(std::move(config), std::move(boot), Random(1), port::seeded_secrets(1)) {
    node.start(now, out);
  }

  /// Answers every storage command so far, and those that follow from the answers.
  void store_all(const Result<storage::Answer>& answer = storage::Answer{storage::Done{}}) {
    for (std::size_t i = 0; i < out.effects().size(); ++i)
      if (const auto* store = std::get_if<port::Store>(&out.effects()[i]))
        if (answered.insert(store->ticket).second)
          node.step(port::StorageAnswered{store->ticket, fitting(store->command, answer)}, now, out);
  }
  static Result<storage::Answer> fitting(const storage::Command& command, const Result<storage::Answer>& answer) {
    if (answer && std::holds_alternative<storage::CountHints>(command)) return storage::CountHintsAnswer{};
    if (answer && std::holds_alternative<storage::BuildTree>(command)) return storage::BuildTreeAnswer{true};
    if (answer && std::holds_alternative<storage::ListPartitions>(command)) return storage::ListPartitionsAnswer{};
    if (answer && std::holds_alternative<storage::Rebase>(command)) return storage::RebaseAnswer{};
    return answer;
  }
  void pass(Duration time) {
    now = now + time;
    for (std::size_t i = 0, armed = out.effects().size(); i < armed; ++i)
      if (const auto* timer = std::get_if<port::ArmTimer>(&out.effects()[i]))
        node.step(port::TimerElapsed{timer->ticket}, now, out);
  }
  /// How often storage was told to doubt actors.
  std::size_t doubts() {
    return static_cast<std::size_t>(std::ranges::count_if(out.effects(), [](const port::Effect& effect) {
      const auto* store = std::get_if<port::Store>(&effect);
      return store && std::holds_alternative<storage::DoubtActors>(store->command);
    }));
  }
  void ask(port::ClientRequest request) { node.step(port::ClientAsked{{7}, std::move(request), {}}, {}, out); }

  template <class Effect>
  const Effect* last() {
    const Effect* found = nullptr;
    for (const auto& effect : out.effects())
      if (const auto* e = std::get_if<Effect>(&effect)) found = e;
    return found;
  }
  Error refusal() { return std::get<port::Failure>(last<port::AnswerClient>()->reply).error; }

  Instant now;
  port::Outbox out;
  std::set<port::Ticket> answered;
  Node node;
};

const port::GetRequest get{.key = *ring::Key::make("", "k")};

}  // namespace

TEST_CASE("a node with an empty directory and no seeds founds a cluster of one, and is ready when that is durable") {
  Driven driven(InitMode::automatic);
  CHECK(driven.last<port::BecameReady>() == nullptr);
  driven.store_all();
  CHECK(driven.last<port::BecameReady>() != nullptr);
  CHECK(driven.last<port::JoinedCluster>() != nullptr);
}

TEST_CASE("a node whose seeds are names founds nothing, and asks where these lead to when they are looked up") {
  Config named = config(InitMode::automatic);
  named.seeds_named = true;
  Driven driven(std::move(named));
  driven.store_all();
  CHECK(driven.last<port::JoinedCluster>() == nullptr);
  const Address seed = *parse_address("10.0.0.2:4702");
  driven.node.step(port::SeedsResolved{{seed}}, {}, driven.out);
  std::vector<port::Ticket> timers;
  for (const auto& effect : driven.out.effects())
    if (const auto* timer = std::get_if<port::ArmTimer>(&effect)) timers.push_back(timer->ticket);
  for (const port::Ticket timer : timers) driven.node.step(port::TimerElapsed{timer}, Instant{1s}, driven.out);
  const auto asks = [&](const auto& effect) {
    const auto* sent = std::get_if<port::SendToAddress>(&effect);
    return sent && sent->to == seed && std::holds_alternative<wire::JoinAsk>(sent->message);
  };
  CHECK(std::ranges::any_of(driven.out.effects(), asks));
}

TEST_CASE("a node that waits to be founded says so to clients, and still tells who it is") {
  Driven driven(InitMode::never);
  driven.ask(get);
  CHECK(driven.refusal().code == ErrorCode::not_ready);
  CHECK(driven.refusal().message.find("kvcli cluster init") != std::string::npos);
  driven.ask(port::InfoRequest{});
  CHECK(std::get<port::InfoReply>(driven.last<port::AnswerClient>()->reply).name == "a");
}

TEST_CASE("a replica that has no ring yet says so to its peers, who can ask another at once") {
  Driven driven(InitMode::never);
  const auto refusal_of = [&]<class Reply>(wire::Message request, Reply) {
    driven.node.step(port::MessageArrived{{2}, std::move(request)}, {}, driven.out);
    const auto* sent = driven.last<port::SendMessage>();
    REQUIRE(sent != nullptr);
    CHECK(sent->to == NodeId{2});
    const auto& reply = std::get<Reply>(sent->message);
    CHECK(reply.request == wire::RequestId{5});
    REQUIRE(reply.error.has_value());
    return reply.error->code;
  };
  CHECK(refusal_of(wire::ReadRequest{.request = {5}, .ttl = 1s}, wire::ReadReply{}) == ErrorCode::not_ready);
  CHECK(refusal_of(wire::MergeRequest{.request = {5}, .ttl = 1s}, wire::MergeReply{}) == ErrorCode::not_ready);
  CHECK(refusal_of(wire::ScanRequest{.request = {5}, .ttl = 1s}, wire::ScanReply{}) == ErrorCode::not_ready);
}

TEST_CASE("a storage that fails stops the node with a reason, and nothing is done after that") {
  Driven driven(InitMode::automatic);
  driven.store_all(fail(ErrorCode::storage_failed, "input/output error"));
  const auto* halt = driven.last<port::Halt>();
  REQUIRE(halt != nullptr);
  CHECK(halt->failed);
  CHECK(halt->why.find("input/output error") != std::string::npos);
  const std::size_t effects = driven.out.effects().size();
  driven.ask(get);
  CHECK(driven.out.effects().size() == effects);
}

TEST_CASE("a node that is asked to stop refuses new work and ends well") {
  Driven driven(InitMode::automatic);
  driven.store_all();
  driven.node.step(port::StopAsked{}, {}, driven.out);
  const auto* halt = driven.last<port::Halt>();
  REQUIRE(halt != nullptr);
  CHECK_FALSE(halt->failed);
}

TEST_CASE("what the operator changes counts for requests that come after it, also before there is a ring") {
  for (const InitMode init : {InitMode::automatic, InitMode::never}) {
    Driven driven(init);
    Config changed = config(init);
    changed.read = {port::QuorumLevel::Kind::number, 3};
    if (init == InitMode::automatic) driven.store_all();
    driven.node.step(ConfigChanged{changed}, {}, driven.out);
    driven.ask(get);
    CHECK(driven.refusal().code == (init == InitMode::automatic ? ErrorCode::invalid : ErrorCode::not_ready));
    if (init == InitMode::never) continue;
    CHECK(driven.refusal().message.find(
              "the configuration of this node asks for 3 replicas of a key that has 1: change") != std::string::npos);
    driven.ask(port::StatusRequest{});
    const auto& problems = std::get<port::StatusReply>(driven.last<port::AnswerClient>()->reply).problems;
    CHECK(std::ranges::any_of(problems, [](const port::Problem& problem) {
      return problem.what.starts_with("quorum.read = 3 in the configuration of this node, and each key has 1 replica:");
    }));
  }
}

TEST_CASE("what the operator changes while a cluster is being founded counts in the cluster") {
  Driven driven(InitMode::automatic);
  Config changed = config(InitMode::automatic);
  changed.read = {port::QuorumLevel::Kind::number, 3};
  changed.repair.interval = 1h;
  driven.node.step(ConfigChanged{changed}, {}, driven.out);
  CHECK(driven.last<port::JoinedCluster>() == nullptr);
  driven.store_all();
  driven.ask(get);
  CHECK(driven.refusal().code == ErrorCode::invalid);
  driven.ask(port::RepairStatusRequest{});
  CHECK(std::get<port::RepairStatusReply>(driven.last<port::AnswerClient>()->reply).interval == 1h);
}

TEST_CASE("the actors of a directory that was copied while it was open are not doubted again after it was opened") {
  Driven driven(config(InitMode::automatic), elsewhere(false, 1));
  driven.store_all();
  CHECK(driven.last<port::BecameReady>() != nullptr);
  CHECK(driven.doubts() == 0);
}

TEST_CASE("the actors of a directory that was moved in good order are doubted if no other member confirms it") {
  Driven driven(config(InitMode::automatic), elsewhere(true, 2));
  driven.store_all();
  CHECK(driven.last<port::JoinedCluster>() == nullptr);
  driven.pass(2min);
  driven.store_all();
  CHECK(driven.last<port::JoinedCluster>() != nullptr);
  CHECK(driven.doubts() == 1);
}

TEST_CASE("a batch has the effects of its events one by one, and a status in it knows of the failures before it") {
  const auto run = [](bool together) {
    Driven driven(InitMode::automatic);
    driven.store_all();
    std::vector<port::Event> events;
    for (std::uint64_t client = 10; client < 13; ++client) {
      driven.ask(get);
      events.emplace_back(
          port::StorageAnswered{driven.last<port::Store>()->ticket, fail(ErrorCode::overloaded, "the disk is busy")});
      events.emplace_back(port::ClientAsked{{client}, get, {}});
      events.emplace_back(port::ClientAsked{{10 + client}, port::StatusRequest{}, {}});
    }
    driven.out.clear();
    if (together)
      driven.node.step(events, {}, driven.out);
    else
      for (port::Event& event : events) driven.node.step(std::move(event), {}, driven.out);
    std::string seen;
    for (const port::Effect& effect : driven.out.effects()) {
      seen += std::to_string(effect.index()) + "\n";
      const auto* answer = std::get_if<port::AnswerClient>(&effect);
      if (const auto* status = answer ? std::get_if<port::StatusReply>(&answer->reply) : nullptr)
        for (const port::Problem& problem : status->problems) seen += problem.what;
    }
    return seen;
  };
  const std::string together = run(true);
  CHECK(together.contains("3 requests"));
  CHECK(together == run(false));
}

TEST_CASE("the events of a batch after a halt have no effect") {
  Driven driven(InitMode::automatic);
  driven.store_all();
  std::vector<port::Event> events{port::ClientAsked{{1}, get, {}},
                                  port::StorageAnswered{{port::Room::node, 0}, fail(ErrorCode::storage_failed, "EIO")},
                                  port::ClientAsked{{2}, port::InfoRequest{}, {}}};
  driven.node.step(events, {}, driven.out);
  CHECK(driven.last<port::Halt>() != nullptr);
  CHECK(driven.last<port::AnswerClient>() == nullptr);
}
