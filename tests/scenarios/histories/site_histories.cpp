// A history for each planted bug of linked sites and of the change feed.
#include <array>

#include "../sites_scene.hpp"
#include "histories.hpp"
#include "sim/workloads/feed_reader.hpp"
#include "sim/workloads/file_clients.hpp"
#include "sim/workloads/home_clients.hpp"
#include "sim/world/keys.hpp"

namespace starling::sim {

namespace {

/// Sites that are 160 ms apart.
struct DistantSites : SitesScene {
  explicit DistantSites(std::size_t count) : SitesScene(count) { wan().round_trip = 160ms; }

  /// Runs anti-entropy until the tombstones are reaped, unless they wait for something.
  void collect_garbage() {
    for (int round = 0; round < 3; ++round) {
      for (Site& one : site)
        for (HostIndex host = 0; host < one.world.hosts(); ++host) one.world.ask(host, port::RepairNowRequest{});
      run_for(10s);
    }
  }

  /// Deletes with a context, because the retry record of another delete would stay for minutes.
  void read_and_remove(SiteIndex at, std::size_t key) {
    get(at, key);
    run(at, {.kind = Op::Kind::remove, .key = key}, /*blind=*/false);
  }
};

/// Two sites that pull from each other.
struct LinkedPair : DistantSites {
  LinkedPair() : DistantSites(2) { link_all(); }

  /// Suspends both links while `work` runs and its tombstones are reaped.
  void while_suspended(const std::function<void()>& work) {
    change(0, ring::SitesChange::Kind::pause, 1);
    run_for(10s);
    work();
    collect_garbage();
    restart(0);
    demand(resume_paused());
    run_for(30s);
    wait_all();
  }

  /// Makes a site forget all that it has only in memory.
  void restart(SiteIndex one) {
    kill(one);
    world(one).start_all();
    run_for(10s);
  }

  void put_atomic(SiteIndex at, std::size_t key = 0) { homes.run(at, {.kind = AtomicOp::Kind::put, .key = key}); }
  void promote(SiteIndex to, bool force) {
    demand(finish([&](const Done& done) { homes.promote(to, force, done); }));
    run_for(100ms);
  }

  /// Reads every key at both sites, and applies all rules.
  std::vector<Violation> judge() {
    for (const std::size_t key : history.keys())
      for (SiteIndex at = 0; at < sites(); ++at) get(at, key);
    check_homes(homes.history(), homes.promotions(), linkage(), {}, verdict);
    for (Violation& one : verdict.take()) failures.push_back(std::move(one));
    return violations();
  }

  HomeClients homes{*this, 1};
  Verdict verdict;
};

std::vector<Violation> delete_crosses() {
  LinkedPair scene;
  scene.put(0, 1);
  scene.wait_all();
  scene.read_and_remove(0, 1);
  scene.wait_all();
  return scene.judge();
}

std::vector<Violation> replica_misses_linked_rows() {
  LinkedPair scene;
  scene.world(1).host(2).kill();
  scene.run_for(10s);
  for (std::size_t key = 0; key < 20; ++key) scene.put(0, key);
  scene.wait_all();
  scene.world(1).host(2).start();
  for (std::size_t key = 20; key < 120; ++key) {
    scene.put(0, key);
    scene.run_for(30ms);
  }
  scene.world(1).host(1).kill();
  scene.run_for(5s);
  return scene.judge();
}

std::vector<Violation> row_lost_beside_busy_link() {
  LinkedPair scene;
  const std::array values{scene.put(0, 0), scene.put(1, 1)};
  scene.collect_garbage();
  // The replaced dots reach the sink only by offers.
  for (std::size_t write = 0; write < 120; ++write)
    scene.run(0, {.kind = Op::Kind::put, .key = 2 + write / 3, .replace = true});
  scene.wait_all();
  for (std::size_t key = 0; key < values.size(); ++key) {
    ensure(scene.world(1).host(0).disk().lose_row(plain_key(key)), "the disk is idle");
    scene.site[1].clients.get(Clients::no_habits, 0, key, Op::Strength::all);
  }
  scene.run_for(1s);
  scene.collect_garbage();
  // The read that met the loss may have been wrong, and the ledger reports each defence.
  for (const Holding& held : dump(scene.world(1), scene.history.keys()).holdings)
    if (held.object.siblings.empty()) return {{"no loss", "a replica has lost a value for good", held.key}};
  return scene.failures;
}

std::vector<Violation> rows_lost_before_crossing() {
  LinkedPair scene;
  scene.isolate(0);
  for (std::size_t key = 0; key < 30; ++key) scene.put(0, key);
  scene.run_for(2s);
  for (std::size_t key = 0; key < 30; ++key)
    ensure(scene.world(0).host(key % 3).disk().lose_row(plain_key(key)), "the disk is idle");
  scene.mend_all();
  scene.wait_all();
  for (const Holding& held : dump(scene.world(1), scene.history.keys()).holdings)
    if (held.object.siblings.empty()) return {{"no loss", "a value has not crossed", held.key}};
  return scene.failures;
}

std::vector<Violation> wait_behind_slow_rows() {
  LinkedPair scene;
  scene.wan().delay_of_answer = [](BytesView answer) { return answer.contains("key1") ? 20s : 0s; };
  scene.put(0, 1);
  scene.wait_all();
  return scene.judge();
}

std::vector<Violation> delete_during_long_cut() {
  LinkedPair scene;
  scene.put(0, 1);
  scene.wait_all();
  scene.isolate(0);
  scene.read_and_remove(0, 1);
  scene.collect_garbage();
  scene.mend_all();
  scene.wait_all();
  if (scene.noticed(1, port::NoticeKind::link_resynced) > 0)
    scene.failures.push_back({"cost", "a link that was never suspended had to compare a partition"});
  scene.collect_garbage();
  for (SiteIndex site = 0; site < scene.sites(); ++site)
    for (const Holding& held : dump(scene.world(site), scene.history.keys()).holdings)
      if (!held.object.siblings.empty()) scene.failures.push_back({"nothing left", "a tombstone stays"});
  return scene.judge();
}

std::vector<Violation> touch_during_cut() {
  LinkedPair scene;
  scene.run(0, {.kind = Op::Kind::put, .key = 1, .ttl = 20s});
  scene.wait_all();
  scene.isolate(0);
  scene.run(0, {.kind = Op::Kind::touch, .key = 1, .ttl = 1h});
  scene.run_for(1min);
  scene.get(1, 1);
  scene.mend_all();
  scene.wait_all();
  return scene.judge();
}

std::vector<Violation> touch_during_suspension() {
  LinkedPair scene;
  scene.run(0, {.kind = Op::Kind::put, .key = 1, .ttl = 20s});
  scene.wait_all();
  scene.change(1, ring::SitesChange::Kind::pause, 0);
  scene.run_for(3s);
  scene.run(0, {.kind = Op::Kind::touch, .key = 1, .ttl = 1h});
  scene.run_for(1min);
  scene.change(1, ring::SitesChange::Kind::resume, 0);
  scene.wait_all();
  scene.get(0, 1);
  return scene.judge();
}

std::vector<Violation> touch_at_standby() {
  DistantSites scene(2);
  scene.demand(scene.link({0, 1}));
  scene.run(0, {.kind = Op::Kind::put, .key = 1, .ttl = 20s});
  scene.run_for(1s);
  scene.wait_all();
  scene.run_for(1s);
  scene.run(1, {.kind = Op::Kind::touch, .key = 1, .ttl = 1h});
  scene.run_for(1min);
  scene.get(1, 1);
  return scene.violations();
}

Result<port::AtomicReply> operate(SitesScene& scene, SiteIndex at, wire::AtomicOperation operation) {
  return scene.request<port::AtomicReply>(
      at, port::AtomicRequest{ring::Key::make_atomic("b", "k").value(), std::move(operation)});
}

std::vector<Violation> clock_excursion_at_copy() {
  LinkedPair scene;
  scene.demand(operate(scene, 0, {.kind = wire::AtomicOperation::Kind::put, .value = "v", .ttl_ms = 3'600'000}));
  scene.wait_all();
  for (const auto by : {2h, -2h}) {
    for (HostIndex host = 0; host < 3; ++host) scene.world(1).host(host).clock().jump(by);
    scene.run_for(90s);
    if (by > 0h && operate(scene, 1, {}).value().found()) return {{"expiry", "a copy shows after its deadline"}};
  }
  if (!operate(scene, 1, {}).value().found()) return {{"copies", "the copy is gone"}};
  return scene.judge();
}

std::vector<Violation> retry_at_new_home() {
  LinkedPair scene;
  wire::AtomicOperation add{
      .kind = wire::AtomicOperation::Kind::add, .addend = 1, .request_id = 7, .session = 8, .sequence = 1};
  const Instant began = scene.now();
  scene.demand(operate(scene, 0, add));
  scene.demand(scene.ask(1, port::PromoteRequest{.all = true}));
  add.retry_age_ms = (scene.now() - began) / 1ms;
  const auto repeated = operate(scene, 1, add);
  if (!repeated || repeated->value != "1") return {{"homes", "the retry is not answered as the first attempt was"}};
  return scene.judge();
}

std::vector<Violation> writes_during_suspension() {
  LinkedPair scene;
  for (std::size_t key = 0; key < 10; ++key) scene.put(0, key);
  scene.wait_all();
  scene.while_suspended([&] {
    for (std::size_t key = 0; key < 10; ++key) {
      scene.read_and_remove(0, key);
      scene.put(1, key + 5);
    }
    // Site 1 compares before site 0 has heard of these puts.
    scene.wan().delay_of_answer = [](BytesView answer) { return answer.contains("vvv") ? 20s : 0s; };
  });
  scene.wait_all();
  return scene.judge();
}

/// A value leaves site 1 from the only replica that has it, and site 0 deletes it while that replica is down.
std::vector<Violation> delete_past_silent_replica() {
  DistantSites scene(3);
  for (const SiteIndex sink : {0, 2}) scene.demand(scene.link({1, sink}));
  scene.wait_all();
  World& middle = scene.world(1);
  for (const HostIndex host : {1, 2}) middle.host(host).kill();
  // Some of these dots reach site 0 only by an offer, so it relays all dots of their actor.
  const Op overwrite{
      .kind = Op::Kind::put, .client = Clients::no_habits, .key = 1, .strength = Op::Strength::one, .replace = true};
  for (int write = 0; write < 4; ++write) {
    scene.site[1].clients.submit(overwrite, 0, /*blind=*/true);
    scene.run_for(10ms);
  }
  scene.run_for(15s);
  for (const SiteIndex sink : {0, 2}) ensure(scene.get(sink, 1).values.size() == 1, "the value has crossed");
  middle.host(0).kill();
  for (const HostIndex host : {1, 2}) middle.host(host).start();
  scene.read_and_remove(0, 1);
  scene.collect_garbage();
  scene.demand(scene.link({0, 1}));
  for (const Route route : {Route{0, 1}, Route{1, 2}}) {
    scene.demand(scene.wait(route));
    scene.run_for(1ms);  // the checker takes events of one instant for concurrent
  }
  scene.get(2, 1);

  middle.start_all();
  for (int second = 0; second < 30; second += 2) {
    scene.run_for(2s);
    for (SiteIndex site = 0; site < scene.sites(); ++site) scene.get(site, 1);
  }
  return scene.violations();
}

std::vector<Violation> overwrites_during_cut() {
  LinkedPair scene;
  scene.isolate(0);
  for (SiteIndex site = 0; site < scene.sites(); ++site) {
    scene.run(site, {.kind = Op::Kind::put, .key = 1, .replace = true});
    scene.run_for(1s);
  }
  scene.mend_all();
  scene.wait_all();
  return scene.judge();
}

std::vector<Violation> uploads_at_both_sites() {
  LinkedPair scene;
  FileClients west(scene.world(0), 1, scene.verdict), east(scene.world(1), 2, scene.verdict);
  for (FileClients* clients : {&west, &east}) {
    clients->share_with(west);
    clients->start(scene.now() + 1min);
  }
  scene.run_for(70s);
  return scene.judge();
}

std::vector<Violation> writes_after_site_rollback() {
  LinkedPair scene;
  scene.put(0, 1);
  const LinkedWorlds::Snapshot snapshot = scene.snapshot(0);
  scene.put(0, 1);
  scene.wait_all();
  scene.isolate(0);
  scene.roll_back(snapshot);
  scene.run_for(10s);
  scene.put(0, 1);
  scene.mend_all();
  scene.wait_all();
  return scene.judge();
}

std::vector<Violation> lock_at_both_sites() {
  LinkedPair scene;
  for (SiteIndex site = 0; site < scene.sites(); ++site)
    scene.homes.run(site, {.kind = AtomicOp::Kind::put, .if_version = 0});
  return scene.judge();
}

std::vector<Violation> copy_of_former_puller() {
  LinkedPair scene;
  for (HostIndex puller = 0; puller < 3; ++puller) {
    World& sink = scene.world(1);
    scene.wan().delay_of_answer = [](BytesView answer) { return answer.contains(HomeClients::bucket) ? 25s : 0s; };
    scene.put_atomic(0);
    scene.run_for(1s);
    scene.wan().delay_of_answer = nullptr;
    sink.cut(puller, (puller + 1) % 3);
    sink.cut(puller, (puller + 2) % 3);
    scene.put_atomic(0);
    scene.run_for(15s);
    sink.heal();
    for (const Instant end = scene.now() + 15s; scene.now() < end; scene.run_for(50ms)) scene.homes.run(1, {});
  }
  return scene.judge();
}

std::vector<Violation> atomic_delete_during_suspension() {
  LinkedPair scene;
  scene.put_atomic(0);
  scene.wait_all();
  scene.while_suspended([&] {
    scene.homes.run(0, {.kind = AtomicOp::Kind::remove});
    scene.run_for(90s);  // until it is swept
  });
  scene.run_for(1ms);
  scene.homes.run(1, {});
  return scene.judge();
}

std::vector<Violation> promotion_under_writes() {
  LinkedPair scene;
  scene.wan().delay_of_answer = [](BytesView answer) { return answer.contains("key0") ? 2s : 0s; };
  bool has_moved = false;
  const auto on_moved = [&](const Result<>& result) {
    scene.demand(result);
    has_moved = true;
  };
  scene.homes.promote(1, false, on_moved, /*timeout=*/std::nullopt);
  for (; !has_moved; scene.run_for(50ms)) scene.put_atomic(0);
  scene.homes.run(1, {.kind = AtomicOp::Kind::put, .if_version = 0});
  return scene.judge();
}

std::vector<Violation> forced_promotion_with_slow_clocks() {
  LinkedPair scene;
  for (HostIndex host = 0; host < 3; ++host) scene.world(0).host(host).clock().jump(10min);
  scene.isolate(0);
  scene.run_for(10s);
  scene.put_atomic(0);
  scene.promote(1, true);
  scene.put_atomic(1);
  return scene.judge();
}

std::vector<Violation> feed_in_small_pages() {
  LinkedPair scene;
  FeedReader reader(scene.world(0), 1, scene.verdict);
  reader.request.limit = 1;
  for (std::size_t key = 0; key < 30; ++key) scene.put(key % 2, key);
  scene.wait_all();
  for (int page = 0; page < 100 && !reader.poll(0); ++page) scene.run_for(1ms);
  reader.verify(1min);
  return scene.judge();
}

std::vector<Violation> feed_behind_reaping() {
  LinkedPair scene;
  FeedReader reader(scene.world(0), 1, scene.verdict);
  scene.put(0, 1);
  reader.verify(1min);
  scene.read_and_remove(0, 1);
  scene.collect_garbage();
  scene.restart(0);
  reader.verify(1min);
  return scene.judge();
}

std::vector<Violation> feed_beside_stale_replica() {
  LinkedPair scene;
  World& world = scene.world(0);
  FeedReader reader(world, 1, scene.verdict);
  for (int polls = 0; polls < 50; ++polls) reader.poll(0);
  world.host(0).disk().stall(5s);
  const auto written = world.ask(1, port::PutRequest{.key = ring::Key::make("other", "key").value(), .value = "v"});
  if (std::holds_alternative<port::PutReply>(written.value()) && reader.poll(0) && reader.copy.empty())
    scene.verdict.report("change feed", 0, "a reader that has caught up lacks a done write");
  return scene.judge();
}

constexpr auto of_sites = std::to_array<PlantedHistory>({
    {Bug::tombstones_not_sent, "crossing", "a key is deleted at one site", delete_crosses},
    {Bug::offer_adopted_early, "no lost row", "a replica of the sink has missed rows", replica_misses_linked_rows},
    {Bug::offer_unverifies, "no loss", "a disk loses rows while a link is busy", row_lost_beside_busy_link},
    {Bug::lost_row_offered, "no loss", "each replica of the source loses rows", rows_lost_before_crossing},
    {Bug::delivered_early, "crossing", "rows take longer than checkpoints", wait_behind_slow_rows},
    {Bug::reaped_before_confirmed, "cost", "a key is deleted during a long cut", delete_during_long_cut},
    {Bug::expired_before_delivered, "expiry", "a session is extended during a cut", touch_during_cut},
    {Bug::expired_while_suspended, "expiry", "a session is extended during a suspension", touch_during_suspension},
    {Bug::extension_ignored, "expiry", "a session is extended at a one-way standby", touch_at_standby},
    {Bug::copy_expires_itself, "copies", "the clocks of a standby are ahead for a while", clock_excursion_at_copy},
    {Bug::receipts_not_copied, "homes", "a write is retried at the new home", retry_at_new_home},
    {Bug::resync_skipped, "crossing", "tombstones are reaped during a suspension", writes_during_suspension},
    {Bug::resync_deletes_unseen, "reads", "the sink writes during a suspension", writes_during_suspension},
    {Bug::aliases_not_offered, "crossing", "a value's only replica is down", delete_past_silent_replica},
    {Bug::aliases_ignored, "crossing", "a deleted value's only replica returns", delete_past_silent_replica},
    {Bug::earlier_overwrite_wins, "later wins", "both sites overwrite a key during a cut", overwrites_during_cut},
    {Bug::manifest_before_chunks, "whole values", "both sites upload and download", uploads_at_both_sites},
    {Bug::actors_kept_unvouched, "no dot twice", "a site writes after its rollback", writes_after_site_rollback},
    {Bug::copy_site_writes, "homes", "both sites take a lock", lock_at_both_sites},
    {Bug::late_copy_applied, "copies", "a puller returns with an old page", copy_of_former_puller},
    {Bug::copy_keeps_extras, "homes", "an atomic key is swept during a suspension", atomic_delete_during_suspension},
    {Bug::promoted_without_catch_up, "homes", "the home moves under load", promotion_under_writes},
    {Bug::version_ignores_term, "fencing", "the new home's clocks are behind", forced_promotion_with_slow_clocks},
    {Bug::feed_skips_unread, "change feed", "a partition takes several pages", feed_in_small_pages},
    {Bug::feed_ignores_reaping, "change feed", "a reader pauses while a delete is reaped", feed_behind_reaping},
    {Bug::feed_trusts_one_replica, "change feed", "one replica lacks a done write", feed_beside_stale_replica},
});

}  // namespace

std::span<const PlantedHistory> site_histories() { return of_sites; }

}  // namespace starling::sim
