#include "histories/agreement_scene.hpp"
#include "histories/histories.hpp"
#include "sim/mutants.hpp"

namespace starling::sim {
namespace {

/// Demands that the ring can change, that the counter goes on from `counted`, and that no problem is left.
void check_working(AgreementScene& scene, HostIndex host, int counted) {
  scene.world.run_for(90s);
  CHECK(scene.change(host, "later"));
  CHECK(scene.count(host) == std::to_string(counted + 1));
  if (scene.world.host(0).up()) CHECK(scene.problems(host) == "");
}

TEST_CASE("agreement: each history passes, and fails with its planted bug") {
  for (const PlantedHistory& history : agreement_histories()) {
    CAPTURE(history.bug);
    INFO(std::string(history.what));
    CHECK(history.live().empty());
    plant(history.bug);
    CHECK_FALSE(history.live().empty());
    plant(Bug::none);
  }
}

TEST_CASE("agreement: the others admit a restored node by themselves, at every size") {
  for (const std::size_t hosts : {1, 2, 3, 4, 5}) {
    CAPTURE(hosts);
    AgreementScene scene(hosts);
    REQUIRE(scene.count(0) == "1");
    REQUIRE(scene.change(0, "first"));
    scene.roll_back(0);
    check_working(scene, 0, hosts == 1 ? 0 : 1);
    CHECK(scene.knows(0, "first") == (hosts > 1));
    CHECK_FALSE(scene.force(0));
  }
}

TEST_CASE("agreement: a restored node that was alone can get company") {
  AgreementScene scene(1);
  scene.roll_back(0);
  for (int i = 0; i < 2; ++i) scene.world.add_host({scene.world.host(0).peer()}).start();
  check_working(scene, 2, 0);
}

TEST_CASE("agreement: a member that returns to a snapshot from before its join recovers before it answers") {
  AgreementScene scene(2);
  Host& third = scene.world.add_host({scene.world.host(0).peer(), scene.world.host(1).peer()});
  third.start();
  scene.snapshots.push_back(third.disk().copy());
  const NodeId id = third.id();
  check_working(scene, 2, 0);
  scene.world.host(1).kill();
  scene.write(0, {.value = "x"});
  REQUIRE(scene.count(0) == "2");
  scene.world.host(0).kill();
  scene.world.host(1).start();
  scene.roll_back(2, false);
  scene.world.run_for(30s);
  REQUIRE(third.id() == id);
  REQUIRE(third.ready());
  CHECK_FALSE(scene.succeeds(1, port::GetRequest{.key = scene.key}));
  CHECK(scene.count(1) == "");
  scene.world.host(0).start();
  scene.world.run_for(90s);
  CHECK(scene.values(2, one_replica) == Values{"x"});
  CHECK(scene.count(2) == "3");
}

TEST_CASE("agreement: after a restore of all nodes, plain keys work, and one command brings back the rest") {
  AgreementScene scene;
  for (HostIndex host = 0; host < 3; ++host) scene.roll_back(host);
  scene.world.run_for(15s);
  scene.write(0, {.value = "x"});
  CHECK(scene.values(1) == Values{"x"});
  const Instant asked = scene.world.now();
  CHECK(scene.refusal(0, port::AtomicRequest{ring::Key::make_atomic("", "k").value(), {}, 10s})
            .message.contains("lost data"));
  CHECK(scene.world.now() < asked + 1200ms);
  CHECK(scene.refusal(0, AgreementScene::setting("first")).message.contains("'kvcli cluster recover'"));
  for (HostIndex host = 0; host < 3; ++host) CHECK(scene.problems(host).contains("'kvcli cluster recover'"));
  REQUIRE(scene.force(1));
  check_working(scene, 2, 0);
}

TEST_CASE("agreement: versions that all nodes have lost are not issued again") {
  for (const HostIndex hosts : {1, 3}) {
    AgreementScene scene(hosts);
    const port::AtomicRequest put{ring::Key::make_atomic("", "k").value(), {.kind = wire::AtomicOperation::Kind::put}};
    scene.ask<port::AtomicReply>(0, put);
    for (HostIndex host = 0; host < hosts; ++host) scene.snapshots[host] = scene.world.host(host).disk().copy();
    const std::uint64_t lost = scene.ask<port::AtomicReply>(0, put).version;
    for (HostIndex host = 0; host < hosts; ++host) scene.roll_back(host);
    scene.world.run_for(15s);
    if (hosts > 1) REQUIRE(scene.force(0));
    scene.world.run_for(15s);
    CHECK(scene.ask<port::AtomicReply>(0, put).version > lost);
  }
}

TEST_CASE("a delete that finds nothing at a majority still needs its own quorum") {
  AgreementScene scene;
  const Bytes context = scene.write(0, {.value = "x", .w = all_replicas}).context;
  scene.part({2});
  scene.write(0, {.tombstone = true, .context = context});
  scene.world.run_for(15s);
  REQUIRE(scene.values(2, one_replica) == Values{"x"});
  CHECK(scene.succeeds(0, port::PutRequest{.key = scene.key, .tombstone = true}));
  CHECK_FALSE(scene.succeeds(0, port::PutRequest{.key = scene.key, .tombstone = true, .w = all_replicas}));
  scene.heal();
  scene.world.run_for(15s);
  scene.write(0, {.tombstone = true, .w = all_replicas});
  CHECK(scene.values(2, one_replica).empty());
}

/// Returns how many scans at a restored node show a key whose delete all replicas had seen and reaped.
static std::size_t scans_with_reaped_key(QuorumLevel r) {
  AgreementScene scene;
  const Bytes context = scene.write(0, {.value = "x", .w = all_replicas}).context;
  scene.snapshots[2] = scene.world.host(2).disk().copy();
  scene.write(0, {.tombstone = true, .context = context, .w = all_replicas});
  for (HostIndex host = 0; host < 3; ++host)
    REQUIRE(scene.world.run_until([&] { return scene.row(host).siblings.empty(); }, 1h));
  scene.roll_back(2);
  std::size_t shown = 0;
  for (int second = 0; second < 60; ++second) {
    scene.world.run_for(1s);
    shown += scene.ask<port::ScanReply>(2, port::ScanRequest{.bucket = "bucket", .r = r}).items.size();
  }
  return shown;
}

TEST_CASE("agreement: a majority with a restored node shows no deleted key") { CHECK(scans_with_reaped_key({}) == 0); }

TEST_CASE("agreement: a restored node alone shows no deleted key") { CHECK(scans_with_reaped_key(one_replica) == 0); }

TEST_CASE("agreement: a restored node drops exactly the deleted keys, over several pages") {
  AgreementScene scene;
  const auto select = [&](int number) { scene.key = ring::Key::make("bucket", std::to_string(number)).value(); };
  for (int number = 0; number < 90; ++number) {
    select(number);
    scene.write(0, {.value = "old", .w = all_replicas});
  }
  scene.snapshots[2] = scene.world.host(2).disk().copy();
  for (int number = 0; number < 60; ++number) {
    select(number);
    scene.write(0, {.tombstone = number >= 30, .value = Bytes(number < 30 ? 40'000 : 0, 'n'), .w = all_replicas});
  }
  REQUIRE(scene.world.run_until([&] { return scene.row(0).siblings.empty() && scene.row(1).siblings.empty(); }, 1h));
  scene.roll_back(2);
  REQUIRE(scene.world.run_until([&] { return scene.world.host(2).noticed(port::NoticeKind::recovered) > 0; }, 1min));
  for (int number = 0; number < 90; ++number) {
    select(number);
    CHECK(scene.values(2, one_replica).size() == (number < 30 ? 2 : number < 60 ? 0 : 1));
  }
}

TEST_CASE("a new member learns of a hung disk that cannot store its ring") {
  AgreementScene scene;
  scene.world.host(2).disk().stall(1min);
  scene.write(0, {.value = "x"});
  scene.world.add_host({scene.world.host(0).peer()}).start();
  scene.world.run_for(15s);
  CHECK(scene.problems(3).contains("is slow"));
}

TEST_CASE("agreement: a restored node beside a dead one needs that node, or its forced removal") {
  AgreementScene scene;
  REQUIRE(scene.count(0) == "1");
  scene.forget_a_change();
  for (const HostIndex host : {1, 2}) CHECK(scene.problems(host).contains("'kvcli cluster remove n0 --force'"));
  CHECK_FALSE(scene.force(2));
  SUBCASE("it returns") { scene.start(0); }
  SUBCASE("it is removed") { REQUIRE(scene.force(2, {{"n0", {}}})); }
  check_working(scene, 1, 1);
  CHECK(scene.knows(2, "first") == scene.world.host(0).up());
}

TEST_CASE("agreement: the status names the way out of a join that waits for a recovery and a lost node") {
  AgreementScene scene;
  REQUIRE(scene.count(0) == "1");
  const Epoch before = ring_at(scene.world, 0)->epoch();
  scene.roll_back(1);
  REQUIRE(scene.world.run_until([&] { return ring_at(scene.world, 0)->epoch() > before; }, 10s));
  scene.world.retire(2);
  scene.world.add_host().start();
  scene.world.run_for(15s);
  scene.order(0, AgreementScene::Kind::replace, {1, 3});
  scene.world.run_for(15s);
  CHECK(scene.problems(1).contains("run 'kvcli cluster abort', and then remove it with --skip-checks"));
  scene.order(0, AgreementScene::Kind::abort, {});
  scene.world.run_for(15s);
  port::ChangeRequest removal{.kind = AgreementScene::Kind::remove, .nodes = {{"n2"}}};
  removal.skip_checks = true;
  REQUIRE(std::holds_alternative<port::ChangeReply>(scene.world.ask(0, removal).value()));
  scene.world.run_for(1min);
  CHECK(scene.count(0) == "2");
}

TEST_CASE("the status counts no partition as writable whose next replicas lack a quorum") {
  AgreementScene scene;
  scene.order(0, AgreementScene::Kind::leave, {2});
  REQUIRE(scene.world.run_until([&] { return !ring_at(scene.world, 0)->settled(); }, 1s));
  scene.world.host(1).kill();
  scene.world.run_for(15s);
  REQUIRE(ring_at(scene.world, 0)->stage() == ring::Stage::read_old);
  REQUIRE_FALSE(scene.succeeds(0, port::PutRequest{.key = scene.key}));
  CHECK(scene.ask<port::StatusReply>(0, port::StatusRequest{}).partitions_below_quorum == 1);
}

TEST_CASE("agreement: a node that stops refuses the changes that still wait there, at every step") {
  const port::NodeName absent{.words = "absent", .address = World::address_of(9)};
  for (const port::ChangeRequest& change :
       {port::ChangeRequest{.kind = AgreementScene::Kind::join, .nodes = {absent}},
        {.kind = AgreementScene::Kind::leave, .nodes = {{.words = "n0"}}, .skip_checks = true}}) {
    for (const Duration wait : {0us, 200us, 500us, 1000us, 500'000us}) {
      CAPTURE(wait.count());
      AgreementScene scene;
      scene.order(0, AgreementScene::Kind::leave, {2});
      REQUIRE(scene.world.run_until([&] { return !ring_at(scene.world, 0)->settled(); }, 1s));
      scene.world.host(1).kill();  // holds up that change
      std::optional<port::ClientReply> reply;
      scene.world.host(0).ask(change, [&](auto answer) { reply = std::move(answer); });
      scene.world.run_for(wait);
      scene.world.host(0).ask_to_stop();
      scene.world.run_for(20s);
      REQUIRE(reply);
      CHECK(std::get<port::Failure>(*reply).error.code == ErrorCode::not_ready);
    }
  }
}

TEST_CASE("agreement: two rings stop all changes until the operator has chosen one") {
  for (const HostIndex kept : {0, 2}) {
    for (const int further : {0, 5, 70}) {
      CAPTURE(kept);
      CAPTURE(further);
      AgreementScene scene;
      scene.forget_a_change(false);
      for (int i = 0; i <= further; ++i) REQUIRE(scene.change(2, "second" + std::to_string(i)));
      scene.heal();
      scene.world.run_for(5s);
      for (HostIndex host = 0; host < 3; ++host) {
        CHECK(scene.world.host(host).noticed(port::NoticeKind::rings_conflict) > 0);
        CHECK(scene.refusal(host, AgreementScene::setting("third")).message.contains("two rings"));
      }
      REQUIRE(scene.force(kept));
      check_working(scene, 1, 0);
      for (HostIndex host = 0; host < 3; ++host) CHECK(scene.knows(host, "first") == (kept == 0));
    }
  }
}

TEST_CASE("agreement: two rings that are far apart are reported before an upgrade is finished") {
  AgreementScene scene(3, wire::newest_version - 1);
  for (HostIndex host = 0; host < 3; ++host) {
    scene.world.host(host).kill();
    scene.world.host(host).install(wire::newest_version);
    scene.start(host);
    scene.world.run_for(5s);
  }
  scene.snapshots[1] = scene.world.host(1).disk().copy();
  scene.forget_a_change(false);
  for (int i = 0; i < 40; ++i) REQUIRE(scene.change(2, "second" + std::to_string(i)));
  scene.heal();
  scene.world.run_for(5s);
  CHECK(scene.knows(0, "first"));
  for (HostIndex host = 0; host < 3; ++host) CHECK(scene.problems(host).contains("two rings"));
}

TEST_CASE("agreement: a witness that has restarted still exposes forgotten votes on rings") {
  for (const HostIndex proposer : {1, 2}) {
    for (const bool is_rolled_back : {true, false}) {
      CAPTURE(proposer);
      CAPTURE(is_rolled_back);
      AgreementScene scene;
      for (const char* bucket : {"a", "b"}) REQUIRE(scene.change(proposer, bucket));
      REQUIRE(scene.change(0, "c"));
      scene.world.run_for(2s);
      scene.world.host(2).kill();
      REQUIRE(scene.change(0, "first"));
      scene.world.host(0).kill();
      if (!is_rolled_back) scene.snapshots[1] = scene.world.host(1).disk().copy();
      scene.roll_back(1, false);
      scene.world.run_for(5s);
      scene.world.host(2).start();
      scene.world.run_for(15s);
      CHECK(scene.change(2, "second") == !is_rolled_back);
      scene.start(0);
      scene.world.run_for(30s);
      for (HostIndex host = 0; host < 3; ++host) CHECK(scene.knows(host, "first"));
    }
  }
}

// The limit that the guarantees state. The two running nodes are a majority, and after an undeclared rollback their
// disks are those of a cluster that has never removed the user.
TEST_CASE("agreement: a rollback undoes a removal that a member lacks, unless it is declared") {
  bool is_declared = true;
  SUBCASE("declared") {}
  SUBCASE("undeclared") { is_declared = false; }
  AgreementScene scene;
  const ring::User ann{.name = "ann", .token = hash_token("ann")};
  scene.succeeds(0, port::PolicyRequest{{.kind = ring::PolicyChange::Kind::add, .user = ann}});
  scene.snapshots[1] = scene.world.host(1).disk().copy();
  Host& absent = scene.world.host(2);
  absent.kill();
  const port::PolicyRequest removal{{.kind = ring::PolicyChange::Kind::remove, .user = ann}};
  CHECK(scene.ask<port::PolicyReply>(0, removal).unaware == std::vector{absent.config().name});
  scene.world.host(0).kill();
  scene.roll_back(1, is_declared);
  absent.config().users_stale_after = 10s;
  absent.start();
  scene.world.run_for(30s);
  REQUIRE(absent.ready());
  const auto admits_ann = [&] { return absent.policy()->find("ann") != nullptr && absent.check_users(); };
  CHECK(admits_ann() == !is_declared);
  scene.start(0);
  scene.world.run_for(30s);
  CHECK_FALSE(admits_ann());
}

// The sender may have lost that chunk in its crash. Its peers would then confirm a counter that is too low.
TEST_CASE("agreement: no replica stores a paced chunk after it has confirmed the actors of the restarted sender") {
  Scene scene(1, 3);
  World& world = scene.world;
  for (int put = 0; put < 60; ++put) scene.put(0, 0, Op::Strength::all);  // small requests begin the pacing
  int arrived = 0;
  std::set<HostIndex> confirmed;
  for (const HostIndex replica : {1, 2}) {
    world.host(replica).misses = [&](const wire::Message& message) {
      arrived += std::holds_alternative<wire::MergeRequest>(message) ? 1 : 0;
      return false;
    };
    world.host(replica).disk().on_committed = [&, replica](const storage::Command& command, const auto&) {
      if (std::holds_alternative<storage::CheckActors>(command)) confirmed.insert(replica);
      if (const auto* merge = std::get_if<storage::Merge>(&command); merge != nullptr && !merge->looks_for_strays)
        CHECK_FALSE(confirmed.contains(replica));
    };
  }
  const ring::Key chunk = *ring::Key::make(ring::reserved_bucket, ring::chunk_prefix);
  world.host(0).ask(port::PutRequest{.key = chunk, .value = "bytes"}, [](const auto&) {});
  while (arrived < 2 && world.host(0).owes() > 0) world.run_for(50us);
  world.host(0).kill();
  world.host(0).start();
  world.run_for(1s);
  CHECK(confirmed.size() == 2);
}

TEST_CASE("agreement: values that were written under two rings reach every replica once the operator has chosen") {
  for (const HostIndex kept : {0, 2}) {
    CAPTURE(kept);
    AgreementScene scene;
    scene.forget_a_change(false);
    REQUIRE(scene.change(2, "second"));
    scene.write(2, {.value = "under the second ring"});
    scene.heal();
    scene.world.run_for(5s);
    scene.write(0, {.value = "under the first ring", .w = one_replica});
    REQUIRE(scene.force(kept));
    scene.world.run_for(2min);
    for (HostIndex host = 0; host < 3; ++host) CHECK(scene.row(host).siblings.size() == 2);
  }
}

// Erasing needs the promise of every replica. The rolled-back one must not vote until a new ring admits it, and two
// rings stop all changes.
TEST_CASE("agreement: a deleted atomic key keeps its row under two rings, until the operator has chosen one") {
  AgreementScene scene;
  scene.key = ring::Key::make_atomic("", "counter").value();
  scene.forget_a_change(false);
  REQUIRE(scene.change(2, "second"));
  REQUIRE(scene.count(2) == "1");
  REQUIRE(scene.succeeds(2, port::AtomicRequest{scene.key, {.kind = wire::AtomicOperation::Kind::remove}}));
  scene.heal();
  scene.world.run_for(5s);
  scene.snapshots[1] = scene.world.host(1).disk().copy();
  scene.roll_back(1);  // now it knows that it has lost votes
  scene.world.run_for(3min);
  CHECK(scene.problems(2).contains("kvcli cluster recover"));
  CHECK(scene.row(2).live());

  REQUIRE(scene.force(2));
  scene.world.run_for(3min);
  for (HostIndex host = 0; host < 3; ++host) CHECK_FALSE(scene.row(host).live());
}

TEST_CASE("agreement: an upgrade finishes after restores, and a snapshot from before it is a new incarnation") {
  AgreementScene scene(3, ring::Feature::policy.since.protocol);
  const port::PolicyRequest finish{{.kind = ring::PolicyChange::Kind::finish_upgrade}};
  CHECK_FALSE(scene.succeeds(0, finish));
  for (HostIndex host = 0; host < 3; ++host) {
    scene.world.host(host).install(wire::newest_version);
    scene.roll_back(host);
    scene.world.run_for(20s);
  }
  REQUIRE(scene.count(0) == "1");
  REQUIRE(scene.succeeds(0, finish));
  CHECK(scene.count(0) == "2");
  scene.forget_a_change();
  CHECK_FALSE(scene.change(2, "second"));
  scene.start(0);
  check_working(scene, 1, 2);
}

}  // namespace
}  // namespace starling::sim
