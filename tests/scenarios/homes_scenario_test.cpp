// Atomic keys at linked sites: their copies, and the moves of their homes.
#include <doctest/doctest.h>

#include "homes_scene.hpp"
#include "sim/workloads/feed_reader.hpp"
#include "sim/world/rings.hpp"
#include "sites/homes/first_homes.hpp"

namespace starling::sim {
namespace {

TEST_CASE_FIXTURE(HomesScene, "copies follow their home, with versions, deadlines and deletes") {
  for (int n = 0; n < 40; ++n) write(0, key(std::to_string(n)), Bytes(20'000, 'x'));
  link_all();
  const auto lease = succeeded(operate(0, key("lease"), {.kind = Kind::put, .value = "me", .ttl_ms = 600'000}));
  erase(0, key("0"));
  wait_all();
  for (int n = 0; n < 40; ++n)
    CHECK(read(1, key(std::to_string(n))).version == read(0, key(std::to_string(n))).version);
  CHECK(read(1, key("lease")).expires == lease.expires);
  CHECK(refuses(1));

  CHECK_FALSE(succeeded(promote(1)).forced);
  CHECK(refuses(0));
  CHECK(
      succeeded(operate(1, key("lease"), {.kind = Kind::touch, .if_version = lease.version, .ttl_ms = 1000})).applied);
  CHECK_FALSE(succeeded(promote(1)).changed);
}

TEST_CASE_FIXTURE(HomesScene, "promotions under load lose no increment") {
  wan().round_trip = 160ms;
  link_all();
  int done = 0, in_doubt = 0;
  for (const SiteIndex home : {1, 0, 1}) {
    std::optional<Result<port::ClientReply>> promoted;
    ask(home, port::PromoteRequest{.buckets = {"b"}}, [&](auto reply) { promoted = std::move(reply); });
    for (SiteIndex at = 0; !promoted; at = 1 - at) {
      const auto added = operate(at, key("counter"), {.kind = Kind::add, .addend = 1});
      done += added.has_value();
      in_doubt += !added && added.error().code == ErrorCode::in_doubt;
      run_for(10ms);
    }
    succeeded(*promoted);
    const int counted = std::stoi(read(home, key("counter")).value);
    CHECK(counted >= done);
    CHECK(counted <= done + in_doubt);
  }
  CHECK(refuses(1, "other"));
}

TEST_CASE_FIXTURE(HomesScene, "a deleted key's version grows at its new home, whatever the clocks have shown") {
  const auto jump = [this](SiteIndex at, std::chrono::hours by) {
    for (HostIndex host = 0; host < 3; ++host) world(at).host(host).clock().jump(by);
    run_for(10s);
  };
  jump(0, 24h);
  const std::uint64_t version = write(0, key("k"));
  erase(0, key("k"));
  SUBCASE("its row is still there") {}
  SUBCASE("it is swept and reaped") {
    for (HostIndex turn = 0; turn < 30; ++turn) {
      world(0).ask(turn % 3, port::RepairNowRequest{});
      run_for(10s);
    }
  }
  jump(0, -24h);
  link_all();
  succeeded(promote(1));
  jump(1, -24h);
  CHECK(write(1, key("k")) > version);
}

TEST_CASE_FIXTURE(HomesScene, "so it does after a forced promotion, if the delete has crossed") {
  link_all();
  for (HostIndex host = 0; host < 3; ++host) world(0).host(host).clock().jump(24h);
  run_for(10s);
  const std::uint64_t version = write(0, key("k"));
  erase(0, key("k"));
  wait_all();
  isolate(0);
  succeeded(promote(1, {.all = true, .force = true}));
  CHECK(write(1, key("k")) > version);
}

TEST_CASE_FIXTURE(HomesScene, "a forced promotion states the loss, and the former home discards its later writes") {
  link_all();
  for (const char* name : {"changed", "deleted"}) write(0, key(name), "before");
  wait_all();
  isolate(0);
  const auto refused = promote(1);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("may lose its atomic writes of the last"));
  // Several sites are asked one after the other, so the figure that compares them must not grow meanwhile.
  const auto since = [](const std::string& message) { return message.substr(message.find(", since ")); };
  CHECK(since(promote(1).error().message) == since(refused.error().message));
  CHECK(succeeded(promote(1, {.from = Wan::name_of(0), .force = true})).forced);

  const std::uint64_t token = write(1, key("lock"));
  run_for(5s);
  for (const char* name : {"lock", "changed", "created"}) CHECK(write(0, key(name), "lost") < token);
  erase(0, key("deleted"));
  mend_all();
  wait_all();
  CHECK(refuses(0));
  for (const char* name : {"changed", "deleted"}) CHECK(read(0, key(name)).value == "before");
  CHECK_FALSE(read(0, key("created")).found());
  succeeded(promote(0));
  CHECK(write(0, key("lock")) > token);
}

TEST_CASE_FIXTURE(HomesScene, "a former home asks the other site before it claims to be the home already") {
  link_all();
  isolate(0);
  succeeded(promote(1, {.all = true, .force = true}));
  CHECK(succeeded(promote(0)).warnings.size() == 1);
  mend_all();
  CHECK(succeeded(promote(0)).changed);
  CHECK(refuses(1));
}

TEST_CASE("a forced promotion holds, and raises the versions, although its site has missed other moves") {
  HomesScene scene(3);
  scene.link_all();
  scene.isolate(2);
  for (const SiteIndex home : {1, 0, 1}) HomesScene::succeeded(scene.promote(home));
  const std::uint64_t token = scene.write(1, HomesScene::key("lock"));
  CHECK(HomesScene::succeeded(scene.promote(2, {.from = Wan::name_of(0), .force = true})).forced);
  CHECK(scene.write(2, HomesScene::key("lock"), "after") > token);
  scene.mend_all();
  scene.run_for(15s);
  scene.wait_all();
  CHECK((scene.refuses(0) && scene.refuses(1)));
  for (SiteIndex site = 0; site < 3; ++site) CHECK(scene.read(site, HomesScene::key("lock")).value == "after");
}

TEST_CASE_FIXTURE(HomesScene, "a former home takes over again by force, although it has not heard of the failover") {
  link_all();
  for (const SiteIndex last : {0, 1}) {
    CAPTURE(last);
    isolate(0);
    REQUIRE(succeeded(promote(1 - last, {.all = true, .force = true})).forced);
    const std::uint64_t token = write(1 - last, key("lock"));
    CHECK(succeeded(promote(last, {.from = Wan::name_of(1 - last), .force = true})).forced);
    CHECK(write(last, key("lock"), "after") > token);
    mend_all();
    run_for(15s);
    wait_all();
    CHECK(refuses(1 - last));
    for (const SiteIndex site : {0, 1}) CHECK(read(site, key("lock")).value == "after");
  }
}

TEST_CASE_FIXTURE(HomesScene, "a promotion that is still running does not undo its cancellation") {
  wan().round_trip = 160ms;
  link_all();
  std::string outcome;
  ask(1, port::PromoteRequest{.all = true},
      [&](const auto& reply) { outcome = reply ? "done" : reply.error().message; });
  for (int attempt = 0; attempt < 1000 && !refuses(0); ++attempt) run_for(5ms);
  REQUIRE(succeeded(promote(0)).changed);
  run_for(30s);
  CHECK_MESSAGE(outcome.contains("cancelled"), outcome);
  CHECK_FALSE(refuses(0));
}

/// Restores site 1 into a new cluster. The backup lacks the free lock, and has only the lead of the versions.
void check_version_in_new_cluster(HomesScene& scene) {
  const auto info = [&](SiteIndex at) { return scene.request<port::InfoReply>(at, port::InfoRequest{}).value(); };
  const std::uint64_t lead_ms = info(1).version_lead_ms;
  scene.run_for(5s);
  const std::uint64_t token = scene.write(1, HomesScene::key("lock"));
  scene.erase(1, HomesScene::key("lock"));
  scene.add_site(SitesScene::small_site());
  if (lead_ms > 0) {
    const ring::Homes raised{.version_floor = wire::atomic_version_at(info(2).time.unix_ms + lead_ms)};
    const auto change = ring::policy_change({.kind = ring::SitesChange::Kind::set_homes, .homes = {raised}});
    REQUIRE(scene.request<port::PolicyReply>(2, port::PolicyRequest{change}));
  }
  CHECK(scene.write(2, HomesScene::key("lock")) > token);
}

TEST_CASE_FIXTURE(HomesScene, "a new cluster's versions exceed those of a site that has got its homes by a handover") {
  link_all();
  succeeded(promote(1));
  check_version_in_new_cluster(*this);
}

TEST_CASE_FIXTURE(HomesScene, "and those of a site that has taken them by force") {
  link_all();
  isolate(0);
  succeeded(promote(1, {.all = true, .force = true}));
  check_version_in_new_cluster(*this);
}

TEST_CASE_FIXTURE(HomesScene, "an interrupted promotion can be cancelled or finished") {
  wan().round_trip = 160ms;
  link_all();
  interrupt_promotion();
  CHECK_FALSE(succeeded(promote(0)).forced);
  const std::uint64_t version = write(0, key("k"));
  mend_all();
  wait_all();
  interrupt_promotion();
  mend_all();
  CHECK_FALSE(succeeded(promote(1)).forced);
  CHECK(read(1, key("k")).version == version);
}

TEST_CASE_FIXTURE(HomesScene, "a new puller resumes at the saved position") {
  for (int n = 0; n < 30; ++n) write(0, key(std::to_string(n)));
  link_all();
  run_for(10s);
  const std::uint64_t copied = noticed(1, port::NoticeKind::atomic_copied);
  world(1).host(0).kill();
  run_for(15s);
  erase(0, key("7"));
  wait_all();
  CHECK_FALSE(read(1, key("7")).found());
  CHECK(noticed(1, port::NoticeKind::atomic_copied) <= copied + 2);
}

TEST_CASE_FIXTURE(HomesScene, "a second puller's copy does not wait in a connection, and then undo a later delete") {
  link_all();
  const std::uint64_t version = write(0, key("k"));
  wait_all();
  World& sink = world(1);
  const ring::Ring ring = ring_of(sink).value();
  const auto replicas = ring.preference_list(ring.partition_of(key("k").token));
  const auto host_of = [&](NodeId node) {
    HostIndex host = 0;
    while (sink.host(host).id() != node) ++host;
    return host;
  };
  const HostIndex first = host_of(replicas[0]), second = host_of(replicas[1]);
  const wire::AtomicOperation copy{.kind = Kind::copy,
                                   .value = "value",
                                   .version_min = version,
                                   .request_id = 1,
                                   .retry_age_ms = 0,
                                   .session = 1,
                                   .sequence = 1,
                                   .home = sink.host(first).policy()->sites.homes.of("b").stamp()};
  sink.network().links().clog(second, first);
  sink.host(second).ask(port::AtomicRequest{key("k"), copy}, [](const auto&) {});
  erase(0, key("k"));
  run_for(2s);
  sink.network().links().unclog(second, first);
  run_for(10s);
  wait_all();
  CHECK(read(1, key("k")).version == 0);
}

TEST_CASE_FIXTURE(HomesScene, "a delete that was reaped during a suspension reaches the copy") {
  write(0, key("k"));
  link_all();
  change(0, ring::SitesChange::Kind::pause, 1);
  run_for(3s);
  erase(0, key("k"));
  run_for(5min);
  change(0, ring::SitesChange::Kind::resume, 1);
  run_for(15s);
  wait_all();
  CHECK_FALSE(read(1, key("k")).found());
}

TEST_CASE_FIXTURE(HomesScene, "the age of a saved position counts neither as lag nor as loss") {
  link_all();
  run_for(2min);
  delay_copies(8s);
  restart(1);
  for (int n = 0; n < 40; ++n, run_for(500ms))
    for (const port::LinkStatus& link :
         succeeded(request<port::StatusReply>(1, port::StatusRequest{.ask_members = true})).links)
      REQUIRE(link.lag_ms.value_or(0) < 30'000);
  kill(0);
  run_for(20s);
  restart(1);
  const std::string refusal = promote(1).error().message;
  CHECK(std::stoi(refusal.substr(refusal.find("last ") + 5)) < 60);
}

TEST_CASE_FIXTURE(HomesScene, "tombstones wait for copies that are behind the rest of their link") {
  for (const char* name : {"kept", "deleted"}) write(0, key(name));
  link_all();
  const std::uint64_t compared = noticed(1, port::NoticeKind::copies_compared);
  stall_copies(3min);
  erase(0, key("deleted"));
  for (int round = 0; round < 8; ++round, run_for(20s))
    for (HostIndex host = 0; host < 3; ++host) world(0).ask(host, port::RepairNowRequest{});
  restart(0);
  wait_all();
  CHECK_FALSE(read(1, key("deleted")).found());
  CHECK(noticed(1, port::NoticeKind::copies_compared) == compared);
}

TEST_CASE_FIXTURE(HomesScene, "copies and feeds follow a home that was rolled back, although its dots return") {
  for (const char* name : {"changed", "deleted"}) write(0, key(name), "before");
  link_all();
  const Snapshot before = snapshot(0);
  SUBCASE("the snapshot knows the actors") {}
  SUBCASE("they are newer") { restart(0); }
  for (const char* name : {"changed", "created"}) write(0, key(name), "lost");
  erase(0, key("deleted"));
  wait_all();
  Verdict verdict;
  FeedReader reader{world(0), 1, verdict};
  REQUIRE(reader.poll(0));

  stall_copies(40s);
  roll_back(before);
  run_for(30s);
  wait_all();
  for (const char* name : {"changed", "deleted"}) CHECK(read(1, key(name)).value == "before");
  CHECK_FALSE(read(1, key("created")).found());
  for (int polls = 0; !reader.poll(0); ++polls) REQUIRE(polls < 10);
  CHECK(reader.compare(0) == "");
}

TEST_CASE_FIXTURE(HomesScene, "copies that are newer than the saved position follow a rollback too") {
  for (const char* name : {"changed", "deleted"}) write(0, key(name), "before");
  REQUIRE((link({0, 1}) && wait({0, 1})));
  run_for(10s);
  for (int n = 0; n < 100; ++n) write(0, key(std::to_string(n)));  // the next saves are due in five seconds
  run_for(1500ms);
  const Snapshot before = snapshot(0);
  for (const char* name : {"changed", "created"}) write(0, key(name), "lost");
  erase(0, key("deleted"));
  run_for(500ms);
  REQUIRE(read(1, key("created")).found());

  kill(1);
  roll_back(before);
  restart(1);
  run_for(30s);
  REQUIRE(wait({0, 1}));
  for (const char* name : {"changed", "deleted"}) CHECK(read(1, key(name)).value == "before");
  CHECK_FALSE(read(1, key("created")).found());
  CHECK(discarded_at(1) == 3);
}

TEST_CASE_FIXTURE(HomesScene, "their writes are kept although the home has just moved") {
  write(0, key("changed"), "before");
  link_all();
  run_for(10s);
  const Snapshot before = snapshot(0);
  for (const SiteIndex at : {1, 0}) succeeded(promote(at));
  for (const char* name : {"changed", "created"}) write(0, key(name), "lost");
  for (int polls = 0; !read(1, key("created")).found() || read(1, key("changed")).value != "lost"; run_for(50ms))
    REQUIRE(++polls < 200);

  kill(1);
  roll_back(before);
  restart(1);
  run_for(30s);
  wait_all();
  CHECK(read(1, key("changed")).value == "before");
  CHECK(discarded_at(1) == 2);
}

TEST_CASE_FIXTURE(HomesScene, "a lost write is kept although the home has written its key again") {
  write(0, key("k"), "before");
  REQUIRE((link({0, 1}) && wait({0, 1})));
  const Snapshot before = snapshot(0);
  write(0, key("k"), "lost");
  REQUIRE(wait({0, 1}));
  isolate(1);
  roll_back(before);
  run_for(10s);
  for (int n = 0; n < 3; ++n) write(0, key("k"), "new");
  mend_all();
  run_for(10s);
  REQUIRE(wait({0, 1}));
  CHECK(read(1, key("k")).value == "new");
  CHECK(discarded_at(1) == 1);
}

TEST_CASE("restarts under a load of puts and deletes discard nothing") {
  HomesScene scene(2, {.hosts = 1, .node = HomesScene::small_site().node});
  REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
  Random random(1);
  for (int round = 0; round < 10; ++round) {
    for (int n = 0; n < 400; ++n, scene.run_for(5ms)) {
      const auto kind = random.chance(2, 5) ? HomesScene::Kind::remove : HomesScene::Kind::put;
      (void)scene.operate(0, HomesScene::key(std::to_string(random.below(60))), {.kind = kind});
    }
    if (round % 2 == 1) scene.restart(1);
    scene.restart(0);
  }
  REQUIRE(scene.wait({0, 1}));
  CHECK(scene.discarded_at(1) == 0);
}

TEST_CASE_FIXTURE(HomesScene, "restarts of both sites, one after the other, cause no comparison") {
  write(0, key("k"));
  link_all();
  run_for(10s);
  const std::uint64_t compared = noticed(1, port::NoticeKind::copies_compared);
  for (const SiteIndex at : {0, 1}) {
    restart(at);
    run_for(20s);
  }
  wait_all();
  CHECK(noticed(1, port::NoticeKind::copies_compared) == compared);
}

TEST_CASE_FIXTURE(HomesScene, "a lease that was renewed during a cut returns to its copy") {
  link_all();
  succeeded(operate(0, key("lease"), {.kind = Kind::put, .value = "me", .ttl_ms = 20'000}));
  wait_all();
  isolate(1);
  const auto renewed = succeeded(operate(0, key("lease"), {.kind = Kind::touch, .ttl_ms = 600'000}));
  run_for(2min);
  CHECK_FALSE(read(1, key("lease")).found());
  mend_all();
  CHECK_FALSE(succeeded(promote(1)).forced);
  CHECK(read(1, key("lease")).version == renewed.version);
  CHECK(read(1, key("lease")).expires == renewed.expires);
}

TEST_CASE_FIXTURE(HomesScene, "a site must declare a bucket's atomic items before it becomes their home") {
  const ring::Key item = ring::Key::make_item("b", "jobs", "1").value().atomic_item();
  declare_atomic_items(0);
  link_all();
  const auto of_empty = succeeded(promote(1, {.buckets = {"other"}}));
  CHECK(of_empty.warnings.at(0).contains("'other' has no atomic keys"));
  SUBCASE("that have crossed") {
    write(0, item);
    wait_all();
  }
  SUBCASE("that cross during the promotion") {
    stall_copies(4s);
    write(0, item);
  }
  const auto refused = promote(1);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("--items atomic"));
  CHECK_FALSE(refuses(0));
  declare_atomic_items(1);
  succeeded(promote(1));
  CHECK(read(1, item).found());
}

TEST_CASE("a bucket's first atomic key survives if it is written while the link is added") {
  for (const SiteIndex writer : {0, 1}) {
    int acknowledged = 0;
    for (const Duration delay : {500ms, 700ms, 900ms, 1100ms}) {
      HomesScene scene;
      scene.wan().round_trip = 200ms;
      const port::LinkAddRequest add{
          .name = Wan::name_of(0), .endpoint = Wan::endpoint_of(0), .home = writer == 0 ? "here" : ""};
      scene.ask(1, add, [](const auto&) {});
      scene.run_for(delay);
      const auto written = scene.operate(writer, scene.key("k"), {.kind = HomesScene::Kind::put, .value = "v"});
      scene.run_for(5s);
      scene.link_all();
      for (const SiteIndex at : {0, 1}) CHECK((!written || scene.read(at, scene.key("k")).found()));
      acknowledged += written ? 1 : 0;
    }
    CHECK(acknowledged > 0);
  }
}

TEST_CASE_FIXTURE(HomesScene, "an interrupted link add gives the homes back, or the status warns") {
  wan().round_trip = 200ms;
  ask(1, port::LinkAddRequest{.name = Wan::name_of(0), .endpoint = Wan::endpoint_of(0)},
      [](const auto& reply) { CHECK_FALSE(reply); });
  const auto has_homes = [&] { return world(1).host(0).policy()->sites.homes.is_shared(); };
  for (int step = 0; step < 1000 && !has_homes(); ++step) run_for(5ms);
  REQUIRE(has_homes());
  isolate(1);
  SUBCASE("by a cut") {
    run_for(60s);
    CHECK_FALSE(refuses(1));
  }
  SUBCASE("by a crash") {
    restart(1);
    run_for(5s);
    REQUIRE(refuses(1));
    const auto warnings = succeeded(request<port::StatusReply>(1, port::StatusRequest{})).warnings;
    CHECK(std::ranges::any_of(warnings, [](const std::string& one) { return one.contains("no link copies them"); }));
  }
  mend_all();
  link_all();
  CHECK((refuses(1) && !refuses(0)));
}

TEST_CASE("a first copy loads few partitions at a time") {
  WorldConfig config{.hosts = 1};
  config.node.partitions = 64;
  HomesScene scene(2, config);
  scene.wan().round_trip = 160ms;
  for (int n = 0; n < 600; ++n) scene.write(0, scene.key(std::to_string(n)), Bytes(20'000, 'x'));
  std::ptrdiff_t most_loading = 0;
  scene.wan().delay_of_answer = [&](BytesView payload) {
    const auto answer = wire::decode_site_message(payload).value();
    if (const auto* reply = std::get_if<wire::SiteChangesReply>(&answer.message)) {
      const auto is_loading = [](const wire::PartitionChanges& page) { return !page.reached.empty(); };
      most_loading = std::max(most_loading, std::ranges::count_if(reply->partitions, is_loading));
    }
    return 2s;  // keeps the replies small
  };
  REQUIRE(scene.link({0, 1}));
  scene.run_for(60s);
  CHECK(most_loading > 0);
  CHECK(most_loading <= 16);
}

TEST_CASE_FIXTURE(HomesScene, "verify does not take a busy key for crossing while its link is suspended") {
  wan().round_trip = 160ms;
  link_all();
  change(1, ring::SitesChange::Kind::pause, 0);
  run_for(3s);
  std::optional<Result<port::ClientReply>> verified;
  ask(1, port::LinkVerifyRequest{}, [&](auto reply) { verified = std::move(reply); });
  for (int n = 0; !verified; ++n, run_for(10ms)) write(0, key("busy"), std::to_string(n));
  REQUIRE_FALSE(*verified);
  CHECK_MESSAGE(verified->error().message.contains("kvcli link resume"), verified->error().message);
}

TEST_CASE("three sites keep their own buckets, and follow a move between two of them") {
  HomesScene scene(3);
  const auto key_of = [](SiteIndex site) { return HomesScene::key("k", Wan::name_of(site)); };
  for (SiteIndex site = 0; site < 3; ++site) scene.write(site, key_of(site));
  scene.link_all();
  scene.succeeded(scene.promote(1, {.from = Wan::name_of(0)}));
  const std::array versions{scene.write(1, key_of(0)), scene.write(1, key_of(1)), scene.write(2, key_of(2))};
  scene.wait_all();
  for (SiteIndex at = 0; at < 3; ++at)
    for (SiteIndex site = 0; site < 3; ++site) CHECK(scene.read(at, key_of(site)).version == versions[site]);
}

TEST_CASE("a new link replaces atomic keys only by the operator's choice") {
  using sites::homes::choose_homes;
  constexpr ClusterId sink{3}, source{2}, third{1};
  const sites::homes::Claims at_sink{sink, {{5}}, {"both", "sink"}}, at_source{source, {}, {"both", "source"}};
  CHECK(choose_homes(at_sink, at_source, {}, "west").error().message.contains("bucket 'both'"));
  const ring::Homes after_test_write = choose_homes(at_sink, {source}, {}, "west").value();
  CHECK((after_test_write.of("sink").site == sink && after_test_write.of("empty").site == source));
  for (const ClusterId chosen : {sink, source}) {
    const ring::Homes homes = choose_homes(at_sink, at_source, chosen, "west").value();
    CHECK(homes.of("both").site == chosen);
    CHECK(homes.of("sink").site == sink);
    CHECK(homes.of("source").site == source);
    CHECK(ring::merged(homes, at_sink.homes) == homes);
    CHECK(choose_homes({source, homes, {"both"}}, {sink, homes, {"both"}}, {}, "east").value() == homes);
    CHECK(choose_homes({sink, homes, {"both"}}, {third}, {}, "north").value() == homes);
  }
}

}  // namespace
}  // namespace starling::sim
