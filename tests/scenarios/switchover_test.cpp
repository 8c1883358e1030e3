// What applications and operators can rely on when a home moves, in good order or not.
#include <doctest/doctest.h>

#include "../support/known_fault.hpp"
#include "format/discarded_writes.hpp"
#include "homes_scene.hpp"

namespace starling::sim {
namespace {

struct Switchover : HomesScene {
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
  check_known_fault("a repeated failover discards a delete without a record", discarded(0) == "b/deleted= ");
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

}  // namespace
}  // namespace starling::sim
