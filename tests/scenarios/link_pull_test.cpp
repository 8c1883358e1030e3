#include <algorithm>

#include "causal/codec.hpp"
#include "causal/fork_mark.hpp"
#include "format/large/entry.hpp"
#include "link_pull_scene.hpp"
#include "sim/workloads/feed_reader.hpp"
#include "wire/site_codec.hpp"

namespace starling::sim {
namespace {

TEST_CASE("a write crosses a long link within half a second, once, and with few further bytes") {
  constexpr std::size_t writes = 2000;
  PullScene scene(256);
  scene.fill(0, 1500, 10, writes);  // so that the partitions have their actors
  scene.fill(1, 1500, 10, 2 * writes);
  scene.link_all();
  const std::uint64_t bytes_before = scene.bytes_both_ways();
  const std::uint64_t rows_before = scene.rows_pulled(0) + scene.rows_pulled(1);

  std::size_t visible = 0;
  for (std::size_t i = 0; i < writes; ++i) {
    const SiteIndex at = i % 2;
    scene.ask(at, port::PutRequest{.key = scene.named(i), .value = scene.noise(1024)}, [](const auto&) {});
    scene.agenda().after(500ms, [&, at, i] {
      scene.ask(1 - at, port::GetRequest{scene.named(i)},
                [&](const auto& reply) { visible += std::get<port::GetReply>(reply.value()).values.size(); });
    });
    scene.run_for(2ms);
  }
  scene.run_for(700ms);
  CHECK(visible >= writes * 99 / 100);
  CHECK(scene.bytes_both_ways() - bytes_before < writes * 1024 * 13 / 10);
  scene.run_for(15s);
  CHECK(scene.rows_pulled(0) + scene.rows_pulled(1) - rows_before == writes);
}

TEST_CASE("among three sites a write reaches each once, and takes a detour around a cut") {
  PullScene scene(16, 3);
  scene.link_all();
  scene.fill(0, 500, 100);
  scene.wait_all();
  CHECK(scene.rows_pulled(0) + scene.rows_pulled(1) + scene.rows_pulled(2) <= 1050);

  scene.cut({0, 2});
  scene.write(0, scene.named(500), "detour");
  REQUIRE(scene.wait({0, 1}));
  scene.run_for(15s);
  CHECK(scene.values(2, scene.named(500)) == std::vector<Bytes>{"detour"});
}

TEST_CASE("catching up fills the link") {
  struct Case {
    std::uint32_t partitions;
    std::uint64_t rate;  ///< in bytes per second
    std::size_t value_bytes;
    std::size_t hosts = 1;
  };
  for (const Case one : {Case{64, 125'000, 1024, 3}, Case{64, 6'000'000, 16'384}, Case{1, 1'000'000, 4096}}) {
    CAPTURE(one.rate);
    const std::size_t rows = 10 * one.rate / one.value_bytes;
    PullScene scene(one.partitions, 2, one.hosts);
    scene.fill(0, rows, one.value_bytes);
    scene.wan().ways().limit(0, 1, one.rate);
    scene.wan().ways().limit(1, 0, one.rate);
    REQUIRE(scene.link({0, 1}));
    const Instant began = scene.now();
    REQUIRE(scene.run_until([&] { return scene.rows_pulled(1) >= rows; }, 60s));
    CHECK((scene.now() - began) / 1ms < 10'000 / 0.7);
    REQUIRE(scene.wait({0, 1}));
    CHECK(scene.rows_pulled(1) == rows);
    CHECK(scene.noticed(1, port::NoticeKind::link_failed) == 0);
  }
}

TEST_CASE("a catch-up resumes after a cut and after the loss of a node at either site") {
  PullScene scene(4);
  scene.fill(0, 6000, 512);
  scene.wan().ways().limit(0, 1, 200'000);
  REQUIRE(scene.link({0, 1}));
  scene.run_for(4s);
  scene.cut({0, 1});
  scene.run_for(20s);
  scene.mend({0, 1});
  scene.run_for(6s);
  scene.world(0).host(0).kill();
  scene.run_for(3s);
  scene.world(1).host(0).kill();
  REQUIRE(scene.wait({0, 1}));
  CHECK(scene.rows_pulled(1) < 6600);
  const port::LinkVerifyReply compared = scene.verify();
  CHECK(compared.keys == 6000);
  CHECK(compared.differing == 0);
}

TEST_CASE("the links of a chain keep up with hot keys while a node of each site is down") {
  for (const auto& [sites, hosts] : {std::pair(2, 5), std::pair(3, 3)}) {
    CAPTURE(sites);
    PullScene scene(8, sites, hosts);
    scene.keep_changing(20, 25ms);
    for (SiteIndex at = 1; at < scene.sites(); ++at) REQUIRE((scene.link({at - 1, at}) && scene.link({at, at - 1})));
    scene.wait_all();
    for (SiteIndex at = 0; at < scene.sites(); ++at) scene.world(at).host(at).kill();
    scene.run_for(5s);
    for (const Route route : scene.linkage().links) CHECK(scene.wait(route, 1s));
  }
}

TEST_CASE("a link goes on while the only replica that could claim a relayed dot is down") {
  PullScene scene(1, 3);
  scene.write(0, scene.named(0), "replaced");
  scene.write(0, scene.named(0), "kept");
  std::uint64_t later_resyncs = 0;
  SUBCASE("in a plain pass") {}
  SUBCASE("in a resync, which is repeated with that replica") {
    scene.delete_and_reap(0, scene.named(0));
    later_resyncs = 1;
  }
  REQUIRE((scene.link({1, 2}) && scene.link({2, 1})));
  scene.world(2).host(0).kill();
  REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
  REQUIRE(scene.wait({1, 2}, 15s));
  for (const char* value : {"one", "two", "three"}) scene.write(1, scene.named(1), value);
  CHECK(scene.wait({1, 2}, 1s));

  const std::uint64_t resyncs = scene.noticed(2, port::NoticeKind::link_resynced);
  scene.world(2).start_all();
  scene.run_for(20s);
  CHECK(scene.noticed(2, port::NoticeKind::link_resynced) >= resyncs + later_resyncs);
  for (HostIndex host = 0; host < 3; ++host) CHECK(scene.seen(2, host).covers(scene.seen(0, 0)));
}

/// In the cycle 0 > 1 > 2 > 0, site 0 deletes and reaps a value of site 2. Site 1 then resyncs without a replica, and
/// defers a relayed dot. Returns the values that site 2 is left with.
std::vector<Bytes> values_after_relayed_delete(bool was_written_before_links) {
  PullScene scene(1, 3);
  const auto write_at_one_node = [&](std::size_t key, const char* value) {
    scene.world(2).ask(0, port::PutRequest{.key = scene.named(key), .value = value, .replace = true});
  };
  for (const char* value : {"replaced", "kept"}) write_at_one_node(1, value);
  if (was_written_before_links) write_at_one_node(0, "deleted");
  ensure(scene.link({2, 0}) && scene.link({1, 2}), "the sites are linked");
  if (!was_written_before_links) write_at_one_node(0, "deleted");
  scene.wait_all();
  ensure(scene.values(0, scene.named(0)).size() == 1, "the value has crossed");
  scene.delete_and_reap(0, scene.named(0));
  scene.world(1).host(0).kill();
  ensure(scene.link({0, 1}) && scene.wait({0, 1}) && scene.wait({1, 2}), "the links catch up");
  const std::vector<Bytes> left = scene.values(2, scene.named(0));

  scene.world(1).start_all();
  scene.run_for(30s);
  ensure(scene.values(2, scene.named(0)).empty(), "the value stays deleted when the replica has returned");
  return left;
}

TEST_CASE("a reaped delete passes through a site that lacks a replica") {
  CHECK(values_after_relayed_delete(/*was_written_before_links=*/false).empty());
}

// Such a dot does not name its site, so site 1 defers it as perhaps its own.
TEST_CASE("so does the delete of a value that is older than the links") {
  CHECK(values_after_relayed_delete(/*was_written_before_links=*/true).empty());
}

TEST_CASE("a replica that has missed a resync brings no deleted value to a further site") {
  for (HostIndex stale = 0; stale < 3; ++stale) {
    CAPTURE(stale);
    PullScene scene(1, 3);
    World& middle = scene.world(1);
    REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
    for (const HostIndex other : {(stale + 1) % 3, (stale + 2) % 3}) middle.host(other).kill();
    scene.write(0, scene.named(0), "deleted");
    scene.run_for(15s);
    REQUIRE(scene.seen(1, stale).covers(scene.seen(0, 0)));
    scene.change(0, ring::SitesChange::Kind::pause, 1);
    middle.host(stale).kill();
    scene.delete_and_reap(0, scene.named(0));
    for (const HostIndex other : {(stale + 1) % 3, (stale + 2) % 3}) middle.host(other).start();
    scene.run_for(10s);
    scene.change(0, ring::SitesChange::Kind::resume, 1);
    REQUIRE(scene.wait({0, 1}));

    REQUIRE(scene.noticed(1, port::NoticeKind::link_resynced) > 0);
    scene.isolate(0);
    middle.host(stale).start();
    REQUIRE(scene.run_until([&] { return middle.all_ready(); }, 10s));
    REQUIRE(scene.link({1, 2}));
    REQUIRE_FALSE(scene.seen(1, stale).covers(scene.seen(0, 0)));
    scene.run_for(30s);
    REQUIRE(scene.wait({1, 2}));
    CHECK(scene.values(2, scene.named(0)).empty());
  }
}

TEST_CASE("a feed keeps its position through a resync that one replica misses") {
  for (HostIndex down = 0; down < 3; ++down) {
    CAPTURE(down);
    PullScene scene(1);
    scene.link_all();
    for (std::size_t key = 0; key < 10; ++key) scene.write(key % 2, scene.named(key), "old");
    scene.wait_all();
    Verdict verdict;
    FeedReader reader(scene.world(1), 1, verdict);
    reader.verify(1min);
    scene.change(0, ring::SitesChange::Kind::pause, 1);
    for (const std::size_t key : {0, 1}) scene.delete_and_reap(0, scene.named(key));
    scene.world(1).host(down).kill();
    scene.run_for(10s);
    scene.change(0, ring::SitesChange::Kind::resume, 1);
    REQUIRE(scene.wait({0, 1}));
    REQUIRE(scene.noticed(1, port::NoticeKind::link_resynced) > 0);
    scene.world(1).start_all();
    scene.run_for(30s);

    reader.verify(1min);
    CHECK(reader.copy.size() == 8);
    CHECK(reader.restarts == "");
    CHECK(verdict.take().empty());
  }
}

TEST_CASE("also if that replica returns with deleted values that no other has had") {
  for (HostIndex alone = 0; alone < 3; ++alone) {
    CAPTURE(alone);
    PullScene scene(4);
    World& sink = scene.world(1);
    scene.link_all();
    Verdict verdict;
    FeedReader reader(sink, 1, verdict);
    reader.verify(1min);
    for (const HostIndex other : {(alone + 1) % 3, (alone + 2) % 3}) sink.host(other).kill();
    for (std::size_t key = 20; key < 28; ++key)
      sink.ask(alone, port::PutRequest{.key = scene.named(key), .value = "old", .w = {QuorumLevel::Kind::one}});
    scene.run_for(15s);
    scene.change(0, ring::SitesChange::Kind::pause, 1);
    sink.host(alone).kill();
    for (const HostIndex other : {(alone + 1) % 3, (alone + 2) % 3}) sink.host(other).start();
    for (std::size_t key = 20; key < 28; ++key) scene.delete_and_reap(0, scene.named(key));
    scene.change(0, ring::SitesChange::Kind::resume, 1);
    REQUIRE(scene.wait({0, 1}));
    for (const HostIndex puller : {(alone + 1) % 3, (alone + 2) % 3}) {
      sink.host(puller).kill();
      sink.host(puller).start();
      scene.run_for(10s);
    }

    sink.host(alone).start();
    for (int turn = 0; turn < 300; ++turn) {
      const auto reply = sink.ask(alone, port::GetRequest{scene.named(20 + turn % 8)});
      if (const auto* got = std::get_if<port::GetReply>(&reply.value())) CHECK(got->values.empty());
      scene.run_for(100ms);
    }
    reader.verify(1min);
    CHECK(reader.restarts == "");
    CHECK(verdict.take().empty());
  }
}

TEST_CASE("a feed and a watch lose a deleted value that they have got from its only replica, which never returns") {
  PullScene scene(1);
  World& sink = scene.world(1);
  const ring::Key item = ring::Key::make_item("", "log", "a").value();
  REQUIRE(scene.link({0, 1}));
  REQUIRE(scene.wait({0, 1}));
  sink.host(2).kill();
  sink.host(1).disk().ail(Ailment::full);
  scene.write(0, item, scene.noise(500'000));  // more than the log has preallocated
  scene.run_for(15s);
  scene.change(0, ring::SitesChange::Kind::pause, 1);

  Verdict verdict;
  FeedReader reader(sink, 1, verdict);
  for (int polls = 0; !reader.poll(0); ++polls) REQUIRE(polls < 10);
  REQUIRE(reader.copy.contains(item));
  port::ItemWatchRequest watch{.range = {ring::collection_prefix("", "log")}, .timeout = 1ms};
  const auto first = std::get<port::ScanReply>(sink.ask(0, watch).value());
  REQUIRE(first.items.size() == 1);
  watch.position = first.cursor;

  sink.host(0).kill();
  sink.host(1).disk().ail(Ailment::none);
  sink.host(2).start();
  scene.delete_and_reap(0, item);
  scene.change(0, ring::SitesChange::Kind::resume, 1);
  REQUIRE(scene.wait({0, 1}));
  SUBCASE("at once") {}
  SUBCASE("after a restart") {
    for (const HostIndex host : {1, 2}) {
      sink.host(host).kill();
      sink.host(host).start();
    }
    scene.run_for(20s);
  }
  for (int polls = 0; !reader.poll(1); ++polls) REQUIRE(polls < 10);
  CHECK(reader.copy.empty());
  CHECK(reader.restarts.contains("tombstones are reaped"));
  const auto second = sink.ask(1, watch).value();
  REQUIRE(std::holds_alternative<port::Failure>(second));
  CHECK(std::get<port::Failure>(second).error.code == ErrorCode::position_expired);
}

TEST_CASE("a feed has the deletes of a resync once they have crossed, although the puller had missed their values") {
  for (HostIndex missed = 0; missed < 3; ++missed) {
    CAPTURE(missed);
    PullScene scene(1);
    World& sink = scene.world(1);
    const HostIndex holder = (missed + 1) % 3, down = (missed + 2) % 3;
    REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
    sink.host(missed).kill();
    scene.fill(0, 2, 10);
    REQUIRE(scene.wait({0, 1}));
    Verdict verdict;
    FeedReader reader(sink, 1, verdict);
    for (int polls = 0; !reader.poll(holder); ++polls) REQUIRE(polls < 10);
    REQUIRE(reader.copy.size() == 2);
    scene.change(0, ring::SitesChange::Kind::pause, 1);
    scene.delete_and_reap(0, scene.named(0));
    sink.host(down).kill();
    scene.change(0, ring::SitesChange::Kind::resume, 1);
    sink.host(missed).start();
    REQUIRE(scene.wait({0, 1}));
    REQUIRE(scene.noticed(1, port::NoticeKind::link_resynced) > 0);
    for (int polls = 0; !reader.poll(holder); ++polls) REQUIRE(polls < 10);
    CHECK(reader.copy.size() == 1);
    CHECK(reader.restarts == "");
  }
}

TEST_CASE("a feed that reads during a long resync keeps its position") {
  PullScene scene(1);
  scene.link_all();
  scene.fill(0, 10, 10);
  scene.wait_all();
  scene.change(0, ring::SitesChange::Kind::pause, 1);
  scene.delete_and_reap(0, scene.named(0));
  for (int round = 0; round < 2; ++round) scene.fill(0, 3000, 100, 10);
  Verdict verdict;
  FeedReader reader(scene.world(1), 1, verdict);
  scene.wan().ways().limit(0, 1, 200'000);
  scene.keep_changing(50, 20ms);
  scene.change(0, ring::SitesChange::Kind::resume, 1);
  for (HostIndex turn = 0; scene.noticed(1, port::NoticeKind::link_resynced) == 0; ++turn) {
    REQUIRE(turn < 10'000);
    reader.poll(turn % 3);
  }
  for (HostIndex turn = 0; turn < 9; ++turn) reader.poll(turn % 3);
  CHECK(reader.restarts == "");
  CHECK(reader.copy.size() > 2900);
}

TEST_CASE("a resync writes no tombstone before its node knows the time") {
  PullScene scene(1);
  scene.write(0, scene.named(0), "deleted");
  REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
  scene.change(0, ring::SitesChange::Kind::pause, 1);
  scene.delete_and_reap(0, scene.named(0));
  scene.isolate(1);
  scene.change(0, ring::SitesChange::Kind::resume, 1);
  scene.kill(1);
  scene.mend_all();
  scene.world(1).host(0).disk().on_committed = [](const storage::Command& command, const auto&) {
    if (const auto* deletes = std::get_if<storage::DeleteAbsent>(&command)) CHECK(deletes->hlc != 0);
  };
  scene.world(1).host(0).start();
  scene.run_for(30s);
  scene.world(1).start_all();
  REQUIRE(scene.wait({0, 1}));
  CHECK(scene.values(1, scene.named(0)).empty());
}

TEST_CASE("a link goes around a disk that hangs") {
  for (const SiteIndex at : {0, 1}) {
    CAPTURE(at);
    PullScene scene(4);
    scene.link_all();
    scene.keep_changing(20, 100ms);
    scene.world(at).host(0).disk().stall(1h);
    scene.run_for(15s);
    for (int i = 0; i < 3; ++i) CHECK(scene.wait({0, 1}, 1s));
  }
}

TEST_CASE_FIXTURE(PullScene, "sites that each fill a key to its limit during a cut converge") {
  link_all();
  std::size_t siblings = 100;
  std::size_t size = 10;
  SUBCASE("by number") {}
  SUBCASE("by size") {
    siblings = 2;
    size = 8'000'000;
  }
  isolate(0);
  for (const SiteIndex at : {0, 1})
    for (std::size_t i = 0; i < siblings; ++i) fill(at, 1, size);
  mend_all();
  REQUIRE((wait({0, 1}) && wait({1, 0})));
  for (const SiteIndex at : {0, 1}) CHECK(values(at, named(0)).size() == 2 * siblings);
  write(0, named(0), "resolved");
  REQUIRE(wait({0, 1}));
  CHECK(values(1, named(0)).size() == 1);
}

TEST_CASE("restored sites exchange only what they lack, and then fall quiet") {
  PullScene scene(1, 3);
  scene.fill(2, 3000, 100);
  for (std::size_t i = 0; i < 3000; ++i) {
    if (i % 2 == 0) scene.restore({2, 0}, scene.named(i), scene.named(i));
    if (i % 3 == 0) scene.restore({2, 1}, scene.named(i), scene.named(i));
  }
  REQUIRE(scene.link({0, 1}));
  REQUIRE(scene.wait({0, 1}));
  const std::uint64_t before = scene.bytes_both_ways();
  scene.run_for(10s);
  CHECK(scene.rows_pulled(1) == 1000);
  CHECK(scene.bytes_both_ways() - before < 15'000);
}

TEST_CASE_FIXTURE(PullScene, "a large value appears whole, holds up no other row, and its chunks cross once") {
  REQUIRE(link({0, 1}));
  wan().ways().limit(0, 1, 1'000'000);
  const auto value = write_large(0, named(0), 40);
  fill(0, 50, 10, 1);
  run_for(4s);
  CHECK(values(1, named(0)).empty());
  for (std::size_t i = 1; i <= 50; ++i) CHECK(values(1, named(i)).size() == 1);

  SUBCASE("undisturbed") {
    run_for(10s);
    CHECK(values(1, named(0)).size() == 1);
  }
  SUBCASE("across a restart of the sink") {
    kill(1);
    world(1).start_all();
    run_for(5s);
  }
  REQUIRE(wait({0, 1}));
  CHECK(wan().bytes_sent({0, 1}) < value.bytes * 12 / 10);
  for (std::uint64_t i = 0; i < 40; ++i) {
    const ring::Key chunk = format::large::key_of_chunk(value.upload, i);
    CHECK(values(1, chunk) == values(0, chunk));
  }
  CHECK(format::large::join_entries(values(1, format::large::key_of_entry(value.upload))).value().is_final());
}

TEST_CASE_FIXTURE(PullScene, "of a large value that is overwritten faster than it crosses, some versions are skipped") {
  REQUIRE(link({0, 1}));
  wan().ways().limit(0, 1, 100'000);
  for (int i = 0; i < 8; ++i) {
    write_large(0, named(0), 4);
    run_for(1s);
  }
  REQUIRE(wait({0, 1}));
  CHECK(values(1, named(0)) == values(0, named(0)));
  CHECK(noticed(1, port::NoticeKind::link_chunks_copied) <= 12);
}

TEST_CASE_FIXTURE(PullScene, "a chunk that the source has lost is reported until its key is written again") {
  const auto value = write_large(0, named(0), 2);
  const port::PutRequest loss{.key = format::large::key_of_chunk(value.upload, 1), .tombstone = true};
  REQUIRE(request<port::PutReply>(0, loss));
  REQUIRE(link({0, 1}));
  run_for(20s);
  fill(0, 50, 10, 1);
  const auto waited = request<port::LinkWaitReply>(1, port::LinkWaitRequest{}).value();
  CHECK(waited.pending.at(0).key == named(0).bytes);
  CHECK_FALSE(waited.pending.at(0).problem.contains("key 0"));
  CHECK(verify().differing == 1);

  write(0, named(0), "small");
  CHECK(wait({0, 1}));
}

TEST_CASE_FIXTURE(PullScene, "verify names the keys that differ") {
  fill(0, 3, 10);
  REQUIRE(link({0, 1}));
  REQUIRE(wait({0, 1}));
  write(1, named(0), "changed");
  REQUIRE(request<port::PutReply>(1, port::PutRequest{.key = named(1), .tombstone = true}));
  write(1, named(3), "added");

  using enum port::LinkVerifyReply::Difference::Kind;
  const auto found = verify().differences;
  REQUIRE(found.size() == 3);
  CHECK((found[0].key == named(0).bytes && found[0].kind == unequal));
  CHECK((found[1].key == named(1).bytes && found[1].kind == only_there));
  CHECK((found[2].key == named(3).bytes && found[2].kind == only_here));
  CHECK(request<port::LinkVerifyReply>(1, port::LinkVerifyRequest{.cursor = "xx"}).error().code == ErrorCode::invalid);
  CHECK(request<port::LinkWaitReply>(1, port::LinkWaitRequest{.cursor = "xx"}).error().code == ErrorCode::invalid);
}

TEST_CASE_FIXTURE(PullScene, "a repair either runs before the next wait ends, or fails") {
  REQUIRE(link({0, 1}));
  write(1, named(0), "only here");
  SUBCASE("on a slow link") {
    wan().delay_of_answer = [](BytesView answer) {
      return std::holds_alternative<wire::SiteReadReply>(wire::decode_site_message(answer)->message) ? 4s : 0s;
    };
    CHECK(verify(/*repair=*/true).differing == 1);
    REQUIRE(wait({0, 1}));
    CHECK(noticed(1, port::NoticeKind::link_resynced) == 1);
  }
  SUBCASE("on a suspended link") {
    change(1, ring::SitesChange::Kind::pause, 0);
    const auto repaired = request<port::LinkVerifyReply>(1, port::LinkVerifyRequest{.repair = true});
    REQUIRE_FALSE(repaired);
    CHECK(repaired.error().message.contains("cannot repair"));
  }
}

TEST_CASE_FIXTURE(PullScene, "verify reports nothing while both sites write and delete") {
  link_all();
  keep_changing(200, 10ms);
  std::uint64_t in_flight = 0;
  for (int i = 0; i < 5; ++i) {
    run_for(1s);
    const port::LinkVerifyReply compared = verify();
    CHECK(compared.differing == 0);
    in_flight += compared.in_flight;
  }
  CHECK(in_flight > 0);
}

TEST_CASE_FIXTURE(PullScene, "a source answers every damaged request, and goes on") {
  fill(0, 50, 10);
  REQUIRE(link({0, 1}));
  const causal::Seen dots = seen(0, 0);
  const std::vector<wire::SiteMessage> requests{
      wire::SiteRead{{{.since = dots}, {.partition = {1}, .after = named(0).bytes}, {.partition = {2}}}, 100},
      wire::SiteCheckpoint{{{.seen = dots}, {.partition = {1}}}},
      wire::SiteChunk{format::large::key_of_chunk({{1}, 2}, 0).bytes},
      wire::SiteDigests{{}, format::encode_ranges({{Token{0}, Token{1000}}})},
      wire::Relayed<wire::SiteHello>{{ClusterId{1}}},
      wire::SiteCompared{1, "a loss"},
      wire::SiteBaselines{{1, 2}},
      wire::SiteChanges{{{}, {PartitionId{1}, "position"}}},
      wire::ReplicaSurvey{{{}}}};
  std::size_t unanswered = 0;
  for (const wire::SiteMessage& one : requests) {
    const Bytes intact = wire::encode_site_message({world(1).host(0).hello().cluster}, one);
    for (std::size_t bit = 0; bit < 8 * intact.size(); ++bit) {
      Bytes damaged = intact;
      damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ 1 << bit % 8);
      ++unanswered;
      ask(0, port::SiteRequest{damaged}, [&](const auto&) { --unanswered; });
      run_for(1ms);
    }
  }
  CHECK(run_until([&] { return unanswered == 0; }, 10s));
  CHECK(wait({0, 1}));
}

TEST_CASE("a row that one replica of the source has lost still crosses") {
  PullScene scene(1);
  SUBCASE("into a new link") {}
  SUBCASE("from the cache") {
    REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
    scene.isolate(1);
  }
  SUBCASE("in a resync") {
    scene.write(0, scene.named(3), "deleted");
    scene.delete_and_reap(0, scene.named(3));
  }
  scene.fill(0, 3, 10);
  scene.run_for(2s);
  for (HostIndex host = 0; host < 3; ++host) REQUIRE(scene.world(0).host(host).disk().lose_row(scene.named(host)));
  scene.mend_all();
  REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
  for (std::size_t key = 0; key < 3; ++key) CHECK(scene.values(1, scene.named(key)).size() == 1);
}

TEST_CASE("a row crosses although one replica of the source has lost it, and another has never got it") {
  for (const auto& [loser, behind] : {std::pair(0, 1), {0, 2}, {1, 0}, {1, 2}, {2, 0}, {2, 1}}) {
    CAPTURE(loser);
    CAPTURE(behind);
    PullScene scene(1);
    REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
    scene.isolate(1);
    scene.world(0).host(behind).disk().ail(Ailment::full);
    scene.run_for(5s);
    const auto written = scene.world(0).ask(loser, port::PutRequest{.key = scene.named(0), .value = "held by one"});
    REQUIRE(std::holds_alternative<port::PutReply>(written.value()));
    REQUIRE(scene.world(0).host(loser).disk().lose_row(scene.named(0)));
    scene.mend_all();
    scene.run_for(20s);
    scene.world(0).host(behind).disk().ail(Ailment::none);
    REQUIRE(scene.wait({0, 1}));
    CHECK(scene.values(1, scene.named(0)).size() == 1);
  }
}

TEST_CASE("the last replica of a source sends its rows, and the rows that it has lost follow later") {
  PullScene scene(1);
  REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
  scene.isolate(1);
  scene.fill(0, 3, 10);
  scene.run_for(2s);
  scene.kill(0);
  scene.world(0).host(0).start();
  scene.run_for(30s);
  REQUIRE(scene.world(0).host(0).disk().lose_row(scene.named(0)));
  scene.mend_all();
  scene.run_for(30s);
  for (std::size_t key = 1; key < 3; ++key) CHECK(scene.values(1, scene.named(key)).size() == 1);
  scene.world(0).start_all();
  REQUIRE(scene.wait({0, 1}));
  CHECK(scene.values(1, scene.named(0)).size() == 1);
}

TEST_CASE("a wait lasts until the writes have crossed, and no longer, if the source's clock is set back") {
  for (const SiteIndex at : {0, 1}) {
    for (const Duration jump_after : {0ms, 500ms}) {
      CAPTURE(at);
      PullScene scene(1, 2, 1);
      REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
      scene.run_for(3s);
      scene.wan().delay_of_answer = [](BytesView answer) { return answer.contains("awaited") ? 3s : 0s; };
      scene.write(0, scene.named(0), "awaited");
      scene.agenda().after(jump_after, [&] { scene.world(0).host(0).clock().jump(-1h); });
      scene.run_for(1ms);
      CHECK(scene.finish([&](const auto& done) { scene.LinkedWorlds::wait({0, 1}, at, scene.now() + 10s, done); }));
      CHECK(scene.values(1, scene.named(0)).size() == 1);
    }
  }
}

TEST_CASE("clusters that cannot be linked are refused with the reason, and stay unchanged") {
  PullScene scene(1);
  scene.add_site(scene.site_with(2));
  CHECK(scene.link({0, 2}).error().message.contains("it has 1 partitions, and this cluster has 2"));

  scene.write(0, scene.named(0), "one write");
  scene.restore({0, 1}, scene.named(0), scene.named(1));
  CHECK(scene.link({0, 1}).error().message.contains("different writes with the same id"));
  for (const SiteIndex at : {0, 1, 2})
    CHECK(scene.request<port::LinkWaitReply>(at, port::LinkWaitRequest{}).error().code == ErrorCode::not_found);
}

TEST_CASE("a fork whose dots may be those of its origin is refused at either end, also once it is linked") {
  PullScene scene(1, 3);
  REQUIRE(scene.link({0, 2}));
  const causal::Object marked = causal::put({}, {}, {.dot = causal::fork_mark, .value = "v"});
  REQUIRE(scene.request<port::PutReply>(0, port::RestoreRequest{scene.named(0), causal::encode(marked)}));
  CHECK(scene.link({0, 1}).error().message.contains("the other site was forked before release 0.5.0"));
  CHECK(scene.link({1, 0}).error().message.contains("this cluster was forked before release 0.5.0"));
  scene.run_for(30s);
  CHECK(scene.request<port::LinkWaitReply>(2, port::LinkWaitRequest{}).error().message.contains("was forked"));
  CHECK(scene.values(2, scene.named(0)).empty());
}

}  // namespace
}  // namespace starling::sim
