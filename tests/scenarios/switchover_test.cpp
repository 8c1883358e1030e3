// What applications and operators can rely on when a home moves, in good order or not.
#include <doctest/doctest.h>

#include "format/discarded_writes.hpp"
#include "homes_scene.hpp"
#include "sim/workloads/http_client.hpp"

namespace starling::sim {
namespace {

struct Switchover : HomesScene {
  using HomesScene::HomesScene;

  void jump(SiteIndex at, std::chrono::milliseconds by) {
    for (HostIndex host = 0; host < 3; ++host) world(at).host(host).clock().jump(by);
    run_for(10s);
  }

  /// Returns the problems and warnings, with the reports of all members.
  std::string complaints(SiteIndex at) {
    world(at).ask(0, port::StatusRequest{});
    run_for(500ms);
    const auto status = std::get<port::StatusReply>(world(at).ask(0, port::StatusRequest{}).value());
    std::string text;
    for (const port::Problem& problem : status.problems) text += "problem: " + problem.what + "\n";
    for (const std::string& warning : status.warnings) text += warning + "\n";
    return text;
  }

  /// Returns the kept writes as "BUCKET/KEY=VALUE", in the order of their keys.
  std::string discarded(SiteIndex at) {
    const port::QueryRequest query{{ring::collection_prefix(format::discarded_bucket, format::discarded_collection)}};
    std::string text;
    for (const auto& item : succeeded(request<port::ScanReply>(at, query)).items)
      text += item.key.substr(0, item.key.find('@')) + "=" + item.values.at(0) + " ";
    return text;
  }
};

TEST_CASE_FIXTURE(Switchover, "orderly moves under load leave no write in doubt") {
  wan().round_trip = 80ms;
  link_all();
  int done = 0, in_doubt = 0;
  bool has_ended = false;
  std::function<void(int, SiteIndex)> add = [&](int client, SiteIndex at) {
    ask(at, port::AtomicRequest{key(std::to_string(client)), {.kind = Kind::add, .addend = 1}},
        [&, client, at](const auto& reply) {
          done += reply.has_value();
          in_doubt += !reply && reply.error().code == ErrorCode::in_doubt;
          if (!has_ended)
            agenda().after(reply ? 1ms : 50ms, [&add, client, next = reply ? at : 1 - at] { add(client, next); });
        });
  };
  for (int client = 0; client < 8; ++client) add(client, 0);
  for (const SiteIndex home : {1, 0}) CHECK(succeeded(promote(home)).warnings.empty());
  has_ended = true;
  run_for(10s);
  int counted = 0;
  for (int client = 0; client < 8; ++client) counted += std::stoi(read(0, key(std::to_string(client))).value);
  CHECK(counted == done);
  CHECK(in_doubt == 0);
  CHECK(discarded(0) + discarded(1) == "");
}

TEST_CASE_FIXTURE(Switchover, "a retry at the new home is the same write, also if its key is gone") {
  link_all();
  const Instant began = now();
  wire::AtomicOperation put{.kind = Kind::put, .value = "v", .request_id = 1};
  const std::uint64_t version = succeeded(operate(0, key("k"), put)).version;
  erase(0, key("k"));
  succeeded(promote(1));
  put.retry_age_ms = (now() - began) / 1ms;
  CHECK(succeeded(operate(1, key("k"), put)).version == version);
  CHECK_FALSE(read(1, key("k")).found());
}

TEST_CASE_FIXTURE(Switchover, "so is the repeat of an Idempotency-Key, in whichever period it falls") {
  link_all();
  const auto add_to_all = [this](SiteIndex at) {
    std::string sums;
    for (int name = 0; name < 20; ++name) {
      std::optional<HttpResponse> response;
      const HttpRequest add{"POST", "/v2/atomic/" + std::to_string(name) + "?add=1"};
      send_http(world(at).host(0), add.with("Idempotency-Key", "a"), [&](const auto& given) { response = given; });
      REQUIRE(run_until([&] { return response.has_value(); }, 30s));
      sums += response->body;
    }
    return sums;
  };
  const std::string first = add_to_all(0);
  SUBCASE("later") { jump(0, 25min), jump(1, 25min); }
  SUBCASE("at clocks that are behind") { jump(1, -25min); }
  succeeded(promote(1));
  CHECK(add_to_all(1) == first);
  jump(0, 3h), jump(1, 3h);
  CHECK(add_to_all(1) != first);
}

TEST_CASE_FIXTURE(Switchover, "a failover states its loss and the skew, although the clocks here are behind") {
  write(0, key("k"));
  link_all();
  jump(1, -2min);
  isolate(0);
  run_for(41s);
  const auto warnings = succeeded(promote(1, {.all = true, .force = true})).warnings;
  CHECK(warnings.at(0).contains("of the last 5"));
  CHECK(warnings.back().contains("too late"));
}

TEST_CASE_FIXTURE(Switchover, "a move stops if the clocks here jump ahead before the home has stopped") {
  write(0, key("k"));
  link_all();
  delay_copies(4s);
  run_for(5s);
  std::optional<Result<port::ClientReply>> moved;
  ask(1, port::PromoteRequest{.all = true}, [&](auto reply) { moved = std::move(reply); });
  run_for(500ms);
  jump(1, 2min);
  REQUIRE(run_until([&] { return moved.has_value(); }, 70s));
  CHECK((!*moved && moved->error().message.contains("too early")));
}

TEST_CASE_FIXTURE(Switchover, "a promotion works while readers of the feed take all places of the old home") {
  link_all();
  port::FeedRequest idle{.bucket = "quiet", .from_now = true};
  idle = {.position = succeeded(request<port::FeedReply>(0, idle)).position, .bucket = "quiet", .timeout = 60s};
  std::size_t waiting = 0;
  for (HostIndex host = 0; host < 3; ++host)
    for (int reader = 0; reader < 300; ++reader, ++waiting) world(0).host(host).ask(idle, [&](auto) { --waiting; });
  run_for(5s);
  REQUIRE(waiting == 3 * 256);
  succeeded(operate(0, key("k"), {.kind = Kind::put, .value = "v"}));
  CHECK(succeeded(promote(1)).warnings.empty());
  CHECK(read(1, key("k")).value == "v");
  run_for(60s);
}

TEST_CASE_FIXTURE(Switchover, "a promotion tells that the new home's disks are full") {
  link_all();
  for (HostIndex host = 0; host < 3; ++host) world(1).host(host).disk().ail(Ailment::full);
  for (int attempt = 0; attempt < 40; ++attempt)
    (void)ask(1, port::PutRequest{.key = ring::Key::make("b", std::to_string(attempt)).value(),
                                  .value = Bytes(100'000, 'v')});
  run_for(3s);
  const auto moved = promote(1);
  CHECK((!moved || moved->warnings.at(0).contains("is full")));
}

TEST_CASE_FIXTURE(Switchover, "a lost standby shows at its source, also after the clocks there were set back") {
  REQUIRE(link({0, 1}));
  run_for(5s);
  kill(1);
  jump(0, -1h);
  run_for(40s);
  CHECK(complaints(0).contains("behind"));
}

TEST_CASE_FIXTURE(Switchover, "a move that is cut halfway is a problem, and undoes itself") {
  wan().round_trip = 160ms;
  link_all();
  interrupt_promotion();
  CHECK(complaints(0).contains("problem: some atomic keys take no writes"));
  run_for(15s);
  CHECK_FALSE(refuses(0));
  CHECK_FALSE(complaints(0).contains("problem"));
  mend_all();
  run_for(15s);
  CHECK((refuses(1) && !refuses(0)));
  CHECK(complaints(1) == "");
}

TEST_CASE_FIXTURE(Switchover, "skew is reported, and a site whose clocks are ahead takes a home only by force") {
  link_all();
  jump(1, 2min);
  CHECK(complaints(1).contains("ahead of those of site"));
  CHECK(complaints(0).contains("behind those of site"));
  CHECK(promote(1).error().message.contains("too early"));
  CHECK_FALSE(refuses(0));
  const port::PromoteReply forced = succeeded(promote(1, {.all = true, .force = true}));
  CHECK((!forced.forced && forced.warnings.at(0).contains("too early")));
  succeeded(promote(0));
  jump(1, -2min);
  CHECK(complaints(0) + complaints(1) == "");
}

TEST_CASE_FIXTURE(Switchover, "a promotion first repairs the copies that differ from their home") {
  for (const char* name : {"lost", "changed"}) write(0, key(name), "right");
  link_all();
  const std::uint64_t stamp = world(1).host(0).policy()->sites.homes.of("b").stamp();
  for (const auto& [name, version] : {std::pair("lost", 0U), {"changed", 1U}, {"extra", 1U}}) {
    run_for(1s);
    const wire::AtomicOperation damage{
        .kind = Kind::copy, .value = "wrong", .version_min = version, .request_id = 1, .home = stamp};
    REQUIRE(succeeded(operate(1, key(name), damage)).applied);
  }
  succeeded(promote(1));
  for (const char* name : {"lost", "changed"}) CHECK(read(1, key(name)).value == "right");
  CHECK_FALSE(read(1, key("extra")).found());
}

TEST_CASE_FIXTURE(Switchover, "the writes that a failover discards are kept and reported, and no others") {
  for (const char* name : {"changed", "deleted", "same", "theirs", "their delete"}) write(0, key(name), "before");
  link_all();
  run_for(10s);
  isolate(0);
  succeeded(promote(1, {.all = true, .force = true}));
  for (const char* name : {"theirs", "their new"}) write(1, key(name), "after");
  erase(1, key("their delete"));
  for (const char* name : {"changed", "created"}) write(0, key(name), "lost");
  erase(0, key("deleted"));
  SUBCASE("at once") {}
  SUBCASE("after a long outage") {
    run_for(5min);
    restart(0);
  }
  mend_all();
  run_for(20s);
  wait_all();
  const std::string kept = "b/changed=lost b/created=lost b/deleted= ";
  CHECK(discarded(0) == kept);
  CHECK(noticed(0, port::NoticeKind::writes_discarded) > 0);

  for (const SiteIndex home : {0, 1}) {
    succeeded(promote(home));
    write(home, key("same"), "later");
  }
  restart(0);
  run_for(15s);
  CHECK(discarded(0) == kept);
  for (const SiteIndex at : {0, 1}) CHECK(complaints(at).contains("has discarded atomic writes"));

  const port::QueryRequest query{{ring::collection_prefix(format::discarded_bucket, format::discarded_collection)}};
  for (const auto& item : succeeded(request<port::ScanReply>(0, query)).items) {
    const auto record = ring::Key::make_item(format::discarded_bucket, format::discarded_collection, item.key).value();
    succeeded(ask(0, port::PutRequest{.key = record, .tombstone = true}));
  }
  run_for(10s);
  CHECK(complaints(0) + complaints(1) == "");
}

TEST_CASE_FIXTURE(Switchover, "so are items whose names differ only in where their collection ends") {
  link_all();
  for (const SiteIndex at : {0, 1}) declare_atomic_items(at);
  isolate(1);
  const auto item = [](BytesView collection, BytesView name) {
    return ring::Key::make_item("b", collection, name).value().atomic_item();
  };
  std::size_t written = 0;
  for (const ring::Key& which : {item("u/v", "w"), item("u", "v/w")})
    ask(0, port::AtomicRequest{which, {.kind = Kind::put, .value = "value", .version_min = std::uint64_t{1} << 52}},
        [&](const auto& reply) { written += reply ? 1 : 0; });
  REQUIRE(run_until([&] { return written == 2; }, 10s));
  succeeded(promote(1, {.all = true, .force = true}));
  mend_all();
  run_for(60s);
  CHECK(std::ranges::count(discarded(0), '=') == 2);
}

TEST_CASE_FIXTURE(Switchover, "so is a delete, although the failover is repeated") {
  write(0, key("deleted"), "before");
  link_all();
  run_for(10s);
  isolate(0);
  erase(0, key("deleted"));
  for (int time = 0; time < 2; ++time) succeeded(promote(1, {.all = true, .force = true}));
  mend_all();
  run_for(20s);
  wait_all();
  CHECK(discarded(0) == "b/deleted= ");
}

TEST_CASE_FIXTURE(Switchover, "so is a delete whose key the new home writes again, unless it had crossed") {
  for (const char* name : {"crossed", "lost"}) write(0, key(name), "before");
  link_all();
  erase(0, key("crossed"));
  Duration outage{};
  SUBCASE("at once") { run_for(10s); }
  SUBCASE("after a long outage") { run_for(outage = 10min); }
  isolate(0);
  erase(0, key("lost"));
  succeeded(promote(1, {.all = true, .force = true}));
  for (const char* name : {"crossed", "lost"}) write(1, key(name), "after");
  run_for(outage);
  mend_all();
  run_for(20s);
  wait_all();
  CHECK(discarded(0) == "b/lost= ");
}

TEST_CASE_FIXTURE(Switchover, "no delete is listed for a key that the site never had") {
  write(0, key("old"));
  REQUIRE((link({0, 1}) && wait({0, 1})));
  isolate(0);
  write(0, key("uncrossed"));
  succeeded(promote(1, {.all = true, .force = true}));
  mend_all();
  run_for(10s);
  succeeded(promote(0, {.from = name_at(0, 1), .force = true}));
  run_for(30s);
  REQUIRE(read(1, key("uncrossed")).found());
  CHECK(discarded(1) == "");
}

TEST_CASE_FIXTURE(Switchover, "nor for a key of the other site, if both have forced a promotion") {
  link_all();
  run_for(10s);
  isolate(0);
  succeeded(promote(0, {.from = Wan::name_of(1), .force = true}));
  write(0, key("swept"));
  run_for(2s);
  succeeded(promote(1, {.all = true, .force = true}));
  write(1, key("theirs"));
  run_for(2s);
  write(0, key("swept"));
  write(0, key("later"));
  for (const char* name : {"swept", "later"}) erase(0, key(name));
  run_for(5min);
  mend_all();
  run_for(20s);
  wait_all();
  REQUIRE(read(0, key("theirs")).found());
  CHECK(discarded(0) == "");
}

TEST_CASE_FIXTURE(Switchover, "nor for a key that the former home has lost by returning to a snapshot") {
  link_all();
  run_for(10s);
  const auto before = snapshot(0);
  run_for(10s);
  write(0, key("crossed"));
  run_for(10s);
  wait_all();
  kill(0);
  succeeded(promote(1, {.all = true, .force = true}));
  roll_back(before);
  run_for(60s);
  wait_all();
  REQUIRE(read(0, key("crossed")).found());
  CHECK(discarded(0) == "");
}

TEST_CASE("and so are all three, although the home has moved on to a third site") {
  for (const bool is_forced : {false, true}) {
    CAPTURE(is_forced);
    Switchover scene(3);
    for (const char* name : {"changed", "deleted"}) scene.write(0, scene.key(name), "before");
    for (const Route route : {Route{0, 1}, Route{0, 2}, Route{1, 2}, Route{2, 1}})
      REQUIRE((scene.link(route) && scene.wait(route)));
    scene.run_for(10s);
    scene.isolate(0);
    for (const char* name : {"changed", "created"}) scene.write(0, scene.key(name), "lost");
    scene.erase(0, scene.key("deleted"));
    scene.run_for(12s);
    scene.succeeded(scene.promote(1, {.all = true, .force = true}));
    scene.write(1, scene.key("theirs"), "after");
    scene.mend_all();
    scene.run_for(15s);
    if (is_forced) scene.isolate(1);
    scene.succeeded(scene.promote(2, {.all = true, .force = is_forced}));
    scene.mend_all();
    scene.run_for(15s);
    REQUIRE((scene.link({2, 0}) && scene.wait({2, 0})));
    CHECK(scene.discarded(0) == "b/changed=lost b/created=lost b/deleted= ");
  }
}

TEST_CASE_FIXTURE(Switchover, "so are those that the copies lose to a home that was rolled back") {
  for (const char* name : {"changed", "deleted", "same"}) write(0, key(name), "before");
  link_all();
  const Snapshot before = snapshot(0);
  for (const char* name : {"changed", "created"}) write(0, key(name), "lost");
  erase(0, key("deleted"));
  wait_all();
  roll_back(before);
  run_for(30s);
  wait_all();
  CHECK(discarded(1) == "b/changed=lost b/created=lost b/deleted= ");
}

TEST_CASE("a new site does not take a bucket unasked from a home of which its source has no copy") {
  HomesScene scene(3);
  REQUIRE((scene.link({0, 1}) && scene.wait({0, 1})));
  scene.succeeded(scene.promote(1, {.buckets = {"b"}}));
  for (const SiteIndex at : {1, 2}) scene.write(at, scene.key("k"));
  const auto added = scene.ask(2, port::LinkAddRequest{.name = Wan::name_of(0), .endpoint = Wan::endpoint_of(0)});
  REQUIRE_FALSE(added);
  CHECK(added.error().message.contains("--home"));
}

TEST_CASE_FIXTURE(Switchover, "a delete during a suspension is not taken for a lost write") {
  write(0, key("k"));
  link_all();
  change(0, ring::SitesChange::Kind::pause, 1);
  run_for(3s);
  erase(0, key("k"));
  run_for(5min);
  change(0, ring::SitesChange::Kind::resume, 1);
  run_for(15s);
  wait_all();
  CHECK(discarded(1) == "");
}

TEST_CASE_FIXTURE(Switchover, "a failover of one bucket reports nothing in a bucket that has kept its home") {
  link_all();
  succeeded(promote(1, {.buckets = {"b"}}));
  run_for(10s);
  const ring::SitesChange pause{
      .kind = ring::SitesChange::Kind::pause, .name = "site0", .scope = ring::SitesChange::Scope::link};
  succeeded(ask(1, port::PolicyRequest{ring::policy_change(pause)}));
  run_for(5s);
  write(0, key("created", "other"));
  run_for(10s);
  isolate(0);
  write(1, key("k"), "lost");
  succeeded(promote(0, {.buckets = {"b"}, .force = true}));
  mend_all();
  change(1, ring::SitesChange::Kind::resume, 0);
  run_for(20s);
  wait_all();
  CHECK(discarded(1) == "b/k=lost ");
}

}  // namespace
}  // namespace starling::sim
