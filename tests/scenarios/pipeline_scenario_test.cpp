// Redis programs and pipelines on a simulated cluster.
#include "histories/expiry_scene.hpp"
#include "sim/workloads/pipeline_clients.hpp"

namespace starling::sim {
namespace {

std::size_t violations_of(gateway::redis::Settings promised, gateway::redis::Settings used,
                          bool renames_unconditionally = false) {
  Verdict verdict;
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    ExpiryScene scene(5, Scene::small_node());
    PipelineClients clients(scene.world, seed, verdict, promised, used);
    clients.renames_unconditionally = renames_unconditionally;
    clients.start(scene.world.now() + 1s);
    scene.world.run_for(2s);
  }
  CHECK(verdict.coverage.rules["pipelines"].judged > 1000);
  CHECK(verdict.coverage.rules["renames"].judged > 300);
  return verdict.take().size();
}

struct RedisScene : ExpiryScene {
  RedisScene() : ExpiryScene(4) { world.run_for(2s); }

  std::vector<RedisReply> run(const std::vector<Bytes>& commands) {
    std::optional<std::vector<RedisReply>> replies;
    send_pipeline(world.host(others[0]), commands, {}, [&](auto all) { replies = std::move(all); });
    REQUIRE(world.run_until([&] { return replies.has_value(); }, 30s));
    return *replies;
  }
  /// Kills the proposer when another replica has accepted its next proposal.
  void lose_next_reply() {
    on_commit<storage::Merge>(owners[1], [this](const auto&) { world.host(owners[0]).kill(); });
  }
};

TEST_CASE("pipelines keep the order that their setting promises, and the check can tell the settings apart") {
  constexpr gateway::redis::Settings per_key{.pipeline_per_key = true};
  CHECK(violations_of({}, {}) == 0);
  CHECK(violations_of(per_key, per_key) == 0);
  CHECK(violations_of({}, per_key) > 0);
}

TEST_CASE("the check finds a rename that deletes a changed source") { CHECK(violations_of({}, {}, true) > 0); }

TEST_CASE_FIXTURE(RedisScene, "a script whose proposer dies applies once, and has its first reply") {
  const Bytes name =
      *run({"SCRIPT LOAD \"return {redis.call('rpush', KEYS[1], 'v'), string.rep('x', 999)}\""})[0].items.at(0);
  world.run_for(1s);
  lose_next_reply();
  const auto replies = run({"EVALSHA " + name + " 1 k"});
  CHECK_FALSE(world.host(owners[0]).up());
  CHECK(replies[0].items == std::vector<std::optional<Bytes>>{"1", Bytes(999, 'x')});
  CHECK(run({"LLEN k"})[0].items.at(0) == "1");
}

TEST_CASE_FIXTURE(RedisScene, "a reply that is too long for its receipt is in doubt after a failover") {
  run({"RPUSH k " + Bytes(20'000, 'x') + " second"});
  world.run_for(1s);
  lose_next_reply();
  CHECK(run({"LPOP k"})[0].error.value().code == ErrorCode::in_doubt);
  CHECK(run({"LLEN k"})[0].items.at(0) == "1");
}

TEST_CASE_FIXTURE(RedisScene, "a command that changes nothing writes nothing, and commands on one key share a round") {
  const auto proposals = [&] { return world.host(owners[0]).noticed(port::NoticeKind::atomic_proposed); };
  CHECK(run(std::vector<Bytes>(100, "INCR k")).back().items.at(0) == "100");
  world.run_for(1s);
  run({"DELIFEQ k 0"});
  run({"SET k 0 NX"});
  CHECK(proposals() == 1);
}

TEST_CASE_FIXTURE(RedisScene, "long programs on one key take a round each, and all apply") {
  const Bytes name =
      *run({"SCRIPT LOAD \"for i = 1, 2100000 do end return redis.call('incr', KEYS[1])\""})[0].items.at(0);
  std::set<Bytes> counts;
  for (int client = 0; client < 4; ++client)
    call_redis(world.host(others[0]), {"EVALSHA " + name + " 1 k"},
               [&](auto reply) { counts.insert(*reply.value().items.at(0)); });
  world.run_for(1s);
  CHECK(counts == std::set<Bytes>{"1", "2", "3", "4"});
  CHECK(world.host(owners[0]).noticed(port::NoticeKind::atomic_proposed) == 1 + 4);
}

TEST_CASE_FIXTURE(RedisScene, "RENAME drains a busy counter exactly, and one of two concurrent ones wins") {
  std::vector<Bytes> counting;
  for (int number = 0; number < 100; ++number) counting.insert(counting.end(), {"INCR k", "PING"});
  for (const HostIndex host : owners) send_pipeline(world.host(host), counting, {}, [](auto) {});
  int drained = 0;
  for (int turn = 0; turn < 6; ++turn) {
    world.run_for(turn < 5 ? 10ms : 5s);
    const auto replies = run({"RENAME k taken", "GET taken"});
    REQUIRE_FALSE(replies[0].error);
    drained += std::stoi(*replies[1].items.at(0));
  }
  CHECK(drained == 300);

  int winners = 0;
  for (const HostIndex host : owners)
    call_redis(world.host(host), {fmt::format("RENAME taken by{}", host)},
               [&](auto reply) { winners += !reply.value().error; });
  world.run_for(1s);
  CHECK(winners == 1);
}

}  // namespace
}  // namespace starling::sim
