#include "causal/retry_record.hpp"
#include "histories/histories.hpp"
#include "histories/retry_scene.hpp"

namespace starling::sim {
namespace {

TEST_CASE("retries: the histories of the planted bugs pass without them") {
  for (const auto history : {stranded_overwrite_returns, overwrite_at_long_frozen_node, retry_after_all_restarted,
                             expiring_put_at_frozen_replica, overwrite_in_delayed_connection})
    for (const Violation& violation : history()) FAIL_CHECK(violation.what);
}

TEST_CASE("retries: a stranded attempt goes after the other replicas have restarted") {
  enum End : std::uint8_t { deleted, replaced, expired };
  for (const Retried kind : {Retried::put, Retried::put_with_own_id, Retried::blind_put, Retried::overwrite}) {
    for (const End end : {deleted, replaced, expired}) {
      CAPTURE(kind);
      CAPTURE(end);
      RetryScene scene;
      scene.begin(kind);
      scene.strand(0);
      REQUIRE(scene.retry(1) == RetryScene::done);
      if (end == deleted) scene.write(1, {.tombstone = true});
      if (end == replaced) scene.write(2, {.value = "new", .context = scene.read(2).context});
      if (end == expired) scene.touch(1, 100);
      scene.world.run_for(20s);
      scene.restart({1, 2});
      scene.check_everywhere(end == replaced ? Values{"new"} : Values{});
    }
  }
}

TEST_CASE("retries: a key stays light under many retries while a replica is down, and its stranded attempt goes") {
  for (const Retried kind : {Retried::put, Retried::overwrite}) {
    RetryScene scene;
    scene.begin(kind);
    scene.strand(0);
    REQUIRE(scene.retry(1) == RetryScene::done);
    for (std::uint64_t id = 100; id < 150; ++id)
      scene.write(1, {.value = "new", .request_id = single_write | id, .replace = true, .retry_age_ms = 1});
    for (const HostIndex host : {1U, 2U}) CHECK(causal::count_retry_records(scene.row(host)) <= 13);
    scene.restart({1, 2});
    CHECK(scene.retry(2) == RetryScene::done);
    scene.check_everywhere({"new"});
  }
}

TEST_CASE("retries: a stranded attempt goes after its partition has moved") {
  RetryScene scene(4);
  scene.begin(Retried::put);
  scene.strand(scene.owners[0]);
  REQUIRE(scene.retry(scene.owners[1]) == RetryScene::done);
  scene.write(scene.owners[1], {.tombstone = true});
  scene.world.run_for(20s);
  scene.move_away_from(scene.owners[1]);
  scene.restart({scene.owners[2], scene.others[0]});
  scene.check_everywhere({});
}

TEST_CASE("retries: a stranded touch whose retry finds nothing does not make an expired value permanent") {
  RetryScene scene;
  scene.begin(Retried::touch, 1000);
  scene.touch(2, 500);
  scene.world.run_for(100ms);
  scene.strand(0);
  CHECK(scene.ask<port::PutReply>(1, scene.next_attempt()).siblings == 0);
  scene.heal();
  scene.check_everywhere({});
}

TEST_CASE("retries: a stranded touch does not undo a later one") {
  RetryScene scene;
  scene.begin(Retried::touch, 0);
  scene.strand(0);
  REQUIRE(scene.retry(1) == RetryScene::done);
  scene.touch(2, 30'000);
  scene.restart({1, 2});
  scene.heal();
  scene.world.run_for(30s);
  scene.check_everywhere({});
}

TEST_CASE("retries: an attempt in a frozen coordinator leaves newer values") {
  for (const Retried kind : all_retried) {
    for (const bool is_replica : {true, false}) {
      CAPTURE(kind);
      CAPTURE(is_replica);
      RetryScene scene(4);
      scene.begin(kind, kind == Retried::touch ? 5000 : 0);
      scene.freeze_with_attempt(is_replica ? scene.owners[0] : scene.others[0]);
      REQUIRE(scene.retry(scene.owners[1]) == RetryScene::done);
      scene.overwrite(scene.owners[2], "new");
      scene.world.run_for(20s);
      scene.restart({scene.owners.begin() + (is_replica ? 1 : 0), scene.owners.end()});
      scene.thaw();
      scene.check_everywhere({"new"});
    }
  }
}

TEST_CASE("retries: a retry that found nothing stops the attempt in a frozen coordinator") {
  for (const Retried kind : {Retried::touch, Retried::remove}) {
    CAPTURE(kind);
    RetryScene scene;
    scene.begin(kind, kind == Retried::touch ? 1000 : 0);
    scene.write(0, {.tombstone = true});
    scene.freeze_with_attempt(0);
    CHECK(scene.ask<port::PutReply>(1, scene.next_attempt()).siblings == 0);
    scene.overwrite(2, "new");
    CHECK(scene.ask<port::PutReply>(2, scene.next_attempt()).siblings == 0);  // as the earlier retry was answered
    scene.restart({1, 2});
    scene.thaw();
    scene.check_everywhere({"new"});
  }
}

TEST_CASE("retries: touches that found nothing keep their answers, and their key stays light while a replica is down") {
  RetryScene scene;
  scene.begin(Retried::touch, 1000);
  scene.write(0, {.tombstone = true});
  scene.world.host(2).kill();
  scene.next_attempt();
  const port::ClientRequest first_retry = scene.next_attempt();
  auto retry = std::get<port::TouchRequest>(first_retry);
  for (int touch = 0; touch < 1100; ++touch, ++retry.request_id)
    REQUIRE(scene.ask<port::PutReply>(0, retry).siblings == 0);
  CHECK(causal::count_retry_records(scene.row(0)) < 20);
  scene.overwrite(0, "new");
  CHECK(scene.ask<port::PutReply>(1, first_retry).siblings == 0);
}

TEST_CASE("retries: a retry is done after any restarts while the write that has replaced it is there") {
  for (const Retried kind : all_retried) {
    CAPTURE(kind);
    RetryScene scene;
    scene.begin(kind, kind == Retried::touch ? 5000 : 0);
    scene.ask<port::PutReply>(0, scene.next_attempt());
    scene.world.run_for(100ms);
    scene.overwrite(1, "new");
    scene.restart({0, 1, 2});
    CHECK(scene.retry(0) == RetryScene::done);
    scene.check_everywhere({"new"});
  }
}

TEST_CASE("retries: a retry of a replaced write is done if enough replicas remember, and else in doubt") {
  for (const Retried kind : all_retried) {
    for (const std::vector<HostIndex>& restarted : {std::vector<HostIndex>{}, {0}, {0, 1, 2}}) {
      CAPTURE(kind);
      CAPTURE(restarted.size());
      RetryScene scene;
      scene.begin(kind, kind == Retried::touch ? 5000 : 0);
      scene.ask<port::PutReply>(0, scene.next_attempt());
      scene.world.run_for(100ms);
      scene.overwrite(1, "names the write");
      scene.overwrite(1, "new");
      scene.restart(restarted);
      const bool is_forgotten = restarted.size() == 3 && kind != Retried::remove;
      CHECK(scene.retry(0) == (is_forgotten ? RetryScene::in_doubt : RetryScene::done));
      scene.check_everywhere({"new"});
    }
  }
}

TEST_CASE("retries: a retry of a write that was deleted and reaped is in doubt after a restart") {
  for (const std::size_t hosts : {1U, 3U}) {
    RetryScene scene(hosts);
    scene.begin(Retried::overwrite);
    scene.ask<port::PutReply>(0, scene.next_attempt());
    scene.world.run_for(100ms);
    scene.write(0, {.tombstone = true});
    REQUIRE(scene.world.run_until([&] { return scene.rows_are_empty(); }, 30s));
    scene.restart(scene.owners);
    CHECK(scene.retry(0) == RetryScene::in_doubt);
    scene.check_everywhere({});
  }
}

TEST_CASE("retries: a retry after a restart neither revives an expired value nor restarts its TTL") {
  for (const Retried kind : {Retried::put, Retried::blind_put, Retried::overwrite})
    for (const Duration pause : {1s, 20s}) {
      CAPTURE(kind);
      CAPTURE(pause.count());
      RetryScene scene;
      scene.begin(kind, 8000);
      scene.ask<port::PutReply>(0, scene.next_attempt());
      scene.world.run_for(pause);
      scene.restart({0, 1, 2});
      CHECK(scene.retry(0) != RetryScene::refused);
      scene.world.agenda().run_to(std::max(scene.world.now(), *scene.first_sent + 8200ms));
      CHECK_FALSE(scene.values(0).contains("retried"));
    }
}

TEST_CASE("retries: a new owner does not vouch for the time before it had the partition") {
  RetryScene scene(4);
  scene.begin(Retried::overwrite);
  scene.ask<port::PutReply>(scene.owners[0], scene.next_attempt());
  scene.world.run_for(100ms);
  scene.overwrite(scene.owners[0], "names the write");
  scene.overwrite(scene.owners[0], "new");
  scene.move_away_from(scene.owners[0]);
  scene.restart({scene.owners[1]});
  scene.world.host(scene.owners[2]).kill();
  CHECK(scene.retry(scene.others[0]) == RetryScene::in_doubt);
  scene.check_everywhere({"new"});
}

TEST_CASE("retries: a retry of a lost attempt succeeds after one restart, even if the key has changed") {
  for (const Retried kind : all_retried) {
    CAPTURE(kind);
    RetryScene scene;
    scene.begin(kind);
    scene.next_attempt();
    scene.world.run_for(100ms);
    scene.overwrite(1, "other");
    scene.restart({0});
    CHECK(scene.retry(0) == RetryScene::done);
    if (kind == Retried::remove) CHECK(scene.values(1).empty());
    if (kind != Retried::remove && kind != Retried::touch) CHECK(scene.values(1).contains("retried"));
  }
}

TEST_CASE("retries: a retry succeeds after the only node has restarted, if the key has not changed") {
  for (const Retried kind : all_retried) {
    for (const bool is_absent : {false, true}) {
      CAPTURE(kind);
      CAPTURE(is_absent);
      RetryScene scene(1);
      scene.begin(kind);
      if (is_absent) scene.key = ring::Key::make("bucket", "absent").value();
      if (is_absent && (kind == Retried::put || kind == Retried::put_with_own_id)) scene.read_context();
      scene.next_attempt();
      scene.restart({0});
      CHECK(scene.retry(0) == RetryScene::done);
    }
  }
}

TEST_CASE("retries: a delete without a context runs once, with or without an age, also if it found nothing") {
  for (const bool finds_nothing : {false, true}) {
    CAPTURE(finds_nothing);
    RetryScene scene;
    scene.begin(Retried::remove);
    if (finds_nothing) scene.write(0, {.tombstone = true});
    const port::ClientRequest first = scene.next_attempt();
    const auto reply = scene.ask<port::PutReply>(0, first);
    CHECK(reply.unchanged == finds_nothing);
    CHECK_FALSE(reply.context.empty());
    scene.world.run_for(20s);  // the tombstone is reaped
    scene.write(1, {.value = "new"});
    scene.restart({0, 1, 2});
    scene.ask<port::PutReply>(2, first);
    CHECK(scene.values(0) == Values{"new"});

    scene.world.run_for(5min);
    REQUIRE(scene.row(0).siblings.size() == 1);  // and so is the record
    CHECK(scene.retry(1) == RetryScene::done);
    scene.check_everywhere({"new"});
  }
}

TEST_CASE("retries: records are reaped from a key that is written all the time") {
  RetryScene scene;
  scene.begin(Retried::overwrite);
  scene.next_attempt();
  REQUIRE(scene.retry(0) == RetryScene::done);
  REQUIRE(causal::count_retry_records(scene.row(0)) == 1);
  for (HostIndex turn = 0; turn < 300; ++turn) {
    scene.overwrite(turn % 3, "new");
    scene.world.run_for(1s);
  }
  for (HostIndex host = 0; host < 3; ++host) CHECK(scene.row(host).siblings.size() == 1);
}

TEST_CASE("retries: they succeed and run once while replicas speak an older protocol") {
  for (const Retried kind : all_retried) {
    for (const std::size_t older : {1U, 3U}) {
      CAPTURE(kind);
      CAPTURE(older);
      RetryScene scene(4);
      const std::vector<HostIndex> hosts(scene.owners.begin(), scene.owners.begin() + std::ptrdiff_t(older));
      for (const HostIndex host : hosts)
        scene.world.host(host).install(ring::Feature::retry_records.since.protocol - 1);
      scene.restart(hosts);
      scene.begin(kind);
      scene.next_attempt();
      CHECK(scene.retry(scene.others[0]) == RetryScene::done);
      scene.overwrite(scene.owners[1], "new");
      CHECK(scene.retry(scene.others[0]) == RetryScene::done);
      scene.check_everywhere({"new"});
    }
  }
}

TEST_CASE("retries: an age without a request id is refused") {
  RetryScene scene(1);
  CHECK(scene.refusal(0, port::PutRequest{.key = scene.key, .retry_age_ms = 1}).code == ErrorCode::invalid);
  CHECK(scene.refusal(0, port::TouchRequest{.key = scene.key, .retry_age_ms = 1}).code == ErrorCode::invalid);
}

/// Until the next upgrade is finished, a context does not name the writes that it covers.
constexpr wire::Version without_names = ring::Feature::replaced_ids.since.protocol - 1;

/// Leaves a put's first attempt on node 0, which stays cut off, and deletes it through node 1.
void delete_stranded_attempt(RetryScene& scene) {
  scene.begin(Retried::put);
  scene.strand(0);
  scene.start(0);
  scene.write(1, {.tombstone = true, .context = scene.read(0, one_replica).context});
}

TEST_CASE("retries: a retry learns from the replacing write of an attempt on a replica that is cut off") {
  RetryScene scene;
  delete_stranded_attempt(scene);
  CHECK(scene.retry(1) == RetryScene::done);
  CHECK(scene.values(1).empty());
  scene.check_everywhere({});
}

TEST_CASE("retries: an attempt that only one replica has shown is not repeated") {
  RetryScene scene(3, without_names);
  delete_stranded_attempt(scene);
  SUBCASE("while that replica is cut off") { CHECK(scene.retry(1) == RetryScene::in_doubt); }
  SUBCASE("after anti-entropy") {
    scene.heal();
    scene.world.run_for(20s);
    CHECK(scene.retry(1) == RetryScene::done);
  }
  CHECK(scene.values(1).empty());
  scene.check_everywhere({});
}

TEST_CASE("retries: a retry waits for a slow replica that alone knows its first attempt") {
  RetryScene scene(3, without_names);
  delete_stranded_attempt(scene);
  const Instant stalled_until = scene.world.now() + 4s;
  scene.world.host(0).disk().stall(4s);
  scene.world.heal();
  scene.world.run_for(2700ms);
  CHECK(scene.retry(1) == RetryScene::done);
  CHECK(scene.world.now() >= stalled_until);
  scene.check_everywhere({});
}

TEST_CASE("retries: a late attempt at w=one leaves an isolated replica's newer value") {
  for (const Retried kind : {Retried::overwrite, Retried::remove}) {
    RetryScene scene;
    scene.begin(kind);
    scene.part({0});
    scene.world.run_for(15s);
    auto late = std::get<port::PutRequest>(scene.next_attempt());
    late.w = one_replica;
    scene.world.run_for(1s);
    REQUIRE(scene.retry(1) == RetryScene::done);
    scene.write(0, {.value = "new", .w = one_replica, .replace = true});
    late.delay_ms = (scene.world.now() - *scene.first_sent) / 1ms;
    CHECK(scene.refusal(0, late).code == ErrorCode::in_doubt);
    CHECK(scene.values(0, one_replica) == Values{"new"});
  }
}

/// Gives every write the request id 1.
struct ConstantIdClient : Scene {
  using Values = std::vector<Bytes>;  // sorted

  ConstantIdClient() : Scene(1, 3) { REQUIRE(all_well(20s)); }

  port::PutRequest writing(Bytes value, Bytes context = {}) const {
    return {.key = session_key, .value = std::move(value), .context = std::move(context), .request_id = 1};
  }
  void write(HostIndex host, port::PutRequest request) {
    REQUIRE(std::holds_alternative<port::PutReply>(world.ask(host, std::move(request)).value()));
  }
  port::GetReply read(HostIndex host = 0) {
    return std::get<port::GetReply>(world.ask(host, port::GetRequest{.key = session_key}).value());
  }
  void erase() { write(0, {.key = session_key, .tombstone = true, .context = read().context, .request_id = 1}); }
  void check_everywhere(const Values& expected) {
    world.run_for(10s);
    for (HostIndex host = 0; host < 3; ++host) {
      Values values = read(host).values;
      std::ranges::sort(values);
      CHECK(values == expected);
    }
  }

  ring::Key session_key = *ring::Key::make("", "session");
};

TEST_CASE_FIXTURE(ConstantIdClient, "retries: the attempt at a frozen node does not bring a replaced value back") {
  const port::PutRequest login = writing("logged in", read().context);
  world.host(2).freeze();
  world.host(2).ask(login, [](const auto&) {});
  write(0, login);
  Values expected;
  SUBCASE("deleted") { erase(); }
  SUBCASE("overwritten") {
    write(0, writing("logged out", read().context));
    expected = {"logged out"};
  }
  world.run_for(3s);
  world.host(2).thaw();
  check_everywhere(expected);
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: a repeated delete without a context leaves a value written since") {
  const port::PutRequest deleting{.key = session_key, .tombstone = true, .request_id = 2};
  write(0, writing("old"));
  write(0, deleting);
  write(0, writing("new"));
  write(1, deleting);
  check_everywhere({"new"});
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: a reused id loses no write") {
  for (const char* value : {"on", "off", "on", "on"}) {
    write(0, writing(value, read().context));
    check_everywhere({value});
  }
  for (HostIndex host = 0; host < 2; ++host) {
    erase();
    check_everywhere({});
    write(host, writing("on"));
    check_everywhere({"on"});
  }
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: concurrent writers with the same id both keep their value") {
  Bytes context;
  SUBCASE("with the same context") { context = read().context; }
  SUBCASE("without a context") {}
  write(0, writing("a", context));
  write(0, writing("b", context));
  check_everywhere({"a", "b"});
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: attempts with different contexts read as one value") {
  const Bytes earlier = read().context;
  write(0, writing("old", earlier));
  write(0, writing("new", read().context));
  write(1, writing("new", earlier));
  check_everywhere({"new"});
}

}  // namespace
}  // namespace starling::sim
