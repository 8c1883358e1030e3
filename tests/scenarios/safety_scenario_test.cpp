// can-stop, readiness, the checks of changes, takeover and the replica count, one situation at a time.
#include <fmt/format.h>

#include "changing.hpp"
#include "sim/world/rings.hpp"
#include "topology/intent.hpp"

namespace starling::sim {
namespace {

using Kind = port::ChangeRequest::Kind;

node::Config with_replicas(std::uint32_t replicas, std::uint64_t rate = 100 << 20) {
  node::Config node = Scene::small_node();
  node.replicas = replicas;
  node.transfer.rate = rate;
  return node;
}

struct Site : Changing {
  explicit Site(std::size_t hosts, const node::Config& node = small_node(), std::size_t spare = 0)
      : Changing(1, hosts + spare, many_keys, EngineKind::memory, node, spare) {
    REQUIRE(all_well(20s));
    for (std::size_t key = 0; key < key_count; ++key) put(0, key);
  }

  /// Returns why the stop is unsafe, or an empty string.
  std::string can_stop(HostIndex at, const std::vector<HostIndex>& hosts, bool allow_outage = false) {
    port::CanStopRequest request{{}, allow_outage};
    for (const HostIndex host : hosts) request.nodes.push_back({fmt::format("n{}", host), {}});
    return std::get<port::CanStopReply>(world.ask(at, request).value()).reason;
  }
  std::string refusal_of(port::ChangeRequest request) {
    const auto reply = world.ask(0, std::move(request)).value();
    return std::holds_alternative<port::Failure>(reply) ? std::get<port::Failure>(reply).error.message : "";
  }
  std::string set_replicas(std::uint32_t count) { return refusal_of({.kind = Kind::replicas, .replicas = count}); }

  port::StatusReply status(HostIndex at, bool ask_members = false) {
    return std::get<port::StatusReply>(world.ask(at, port::StatusRequest{ask_members}).value());
  }
  std::string findings(HostIndex at) {
    status(at, true);
    world.run_for(100ms);
    const port::StatusReply reply = status(at);
    std::string text;
    for (const auto& problem : reply.problems) text += problem.what + ": " + problem.advice + "\n";
    for (const auto& warning : reply.warnings) text += warning + "\n";
    return text;
  }
  bool becomes_ready(HostIndex host) {
    return world.run_until([&] { return status(host).passes_probe(); }, 30s);
  }

  void start_empty(HostIndex host, node::InitMode init = node::InitMode::automatic) {
    world.host(host).kill();
    world.host(host).disk().wipe();
    world.host(host).config().init = init;
    world.host(host).config().seeds = {World::address_of(0), World::address_of(1), World::address_of(2)};
    world.host(host).start();
  }
  void restart(HostIndex host) {
    world.host(host).kill();
    world.host(host).start();
  }
  void await_lists(std::size_t length, std::size_t members) {
    const auto reached = [&] {
      const auto ring = ring_at(world, 0);
      return ring && ring->settled() && ring->preference_list({0}).size() == length &&
             ring->members().size() == members;
    };
    REQUIRE_MESSAGE(world.run_until(reached, 120s), findings(0));
    world.run_for(100ms);
  }
  void check_keys() {
    for (std::size_t key = 0; key < key_count; ++key) CHECK(get(0, key).outcome == Outcome::done);
    check_promises();
  }
};

TEST_CASE("can-stop: one of three may stop, two may not, and the others stay ready") {
  Site site(3);
  CHECK(site.can_stop(0, {0}) == "");
  CHECK(site.can_stop(0, {1, 2}).contains("16 of 16 partitions"));
  CHECK(site.status(0).failures_tolerated == 1);
  site.world.host(2).kill();
  CHECK(site.can_stop(0, {1}).contains("'n2' is unreachable"));
  CHECK(site.can_stop(0, {2}) == "");
  CHECK(site.status(0).failures_tolerated == 0);
  CHECK(site.status(0).passes_probe());
  site.world.host(1).kill();
  site.world.run_for(1s);
  CHECK(site.status(0).unready.contains("cut off"));
}

TEST_CASE("can-stop: a peer does not count if it is silent, cut off from another, or has a full disk") {
  Site site(3);
  std::string expected;
  SUBCASE("silent") {
    site.world.host(2).freeze();
    expected = "does not answer";
  }
  SUBCASE("cut") {
    site.world.cut(1, 2);
    site.world.run_for(5s);
    expected = "does not reach";
  }
  SUBCASE("full") {
    site.world.host(2).disk().ail(Ailment::full);
    site.put(0, 0);
    expected = "full disk";
  }
  const Instant asked = site.world.now();
  const std::string reason = site.can_stop(0, {0});
  CHECK_MESSAGE(reason.contains(expected), reason);
  CHECK(site.world.now() - asked < 1s);
}

TEST_CASE("can-stop: a recovering peer is unready, and all nodes know it without asking") {
  Site site(5, with_replicas(5));
  site.world.host(4).kill();
  Host& restored = site.world.host(3);
  restored.kill();
  restored.disk().announce_restores();
  restored.disk().restore(restored.disk().copy());
  restored.start();
  site.world.run_for(20s);
  CHECK(site.status(3).unready.contains("recovering"));
  CHECK(site.status(1).failures_tolerated == 0);
  CHECK(site.can_stop(0, {1}).contains("'n3' is recovering"));
  site.world.host(4).start();
  REQUIRE(site.becomes_ready(3));
  CHECK(site.can_stop(0, {1}) == "");
}

TEST_CASE("a snapshot from before a ring change also recovers the partitions that came later") {
  Site site(4);
  Host& restored = site.world.host(1);
  const auto snapshot = restored.disk().copy();
  site.order(0, Kind::leave, {3});
  site.await_lists(3, 3);
  site.world.run_for(5s);
  site.world.host(2).kill();  // so that the recovery cannot end
  restored.kill();
  restored.disk().announce_restores();
  restored.disk().restore(snapshot);
  restored.start();
  site.world.run_for(70s);  // a restored node first waits for all members
  REQUIRE(ring_at(site.world, 1).value().members().size() == 3);
  CHECK(site.status(1).partitions_below_quorum == 16);
  const port::ChangeRequest force{.kind = Kind::remove, .nodes = {Site::name(2)}, .dry_run = true, .force = true};
  CHECK(std::get<port::ChangeReply>(site.world.ask(0, force).value()).may_be_lost.contains("n1 had not caught up"));
  site.world.host(2).start();
  REQUIRE(site.becomes_ready(1));
  site.check_keys();
}

TEST_CASE("a snapshot does not wait for members that have been replaced since") {
  Site site(3);
  Host& restored = site.world.host(0);
  const auto snapshot = restored.disk().copy();
  for (const HostIndex host : {1, 2}) {
    site.start_empty(host);
    REQUIRE(site.becomes_ready(host));
  }
  restored.kill();
  restored.disk().announce_restores();
  restored.disk().restore(snapshot);
  restored.start();
  CHECK(site.becomes_ready(0));
}

TEST_CASE("a snapshot neither fences nor duplicates a member that it knows only from the ring") {
  for (const HostIndex index : {0, 2})
    for (const bool emptied : {false, true}) {
      Site site(5, with_replicas(5), 1);
      Host& restored = site.world.host(index);
      const auto snapshot = restored.disk().copy();
      site.start_empty(5);
      site.await_lists(5, 6);
      if (emptied) site.world.host(5).kill();
      site.world.run_for(1s);
      site.world.ask(4, port::RepairNowRequest{.reclaim = true});  // so that no recovery waits for it
      site.world.run_for(30s);                                     // until gossip no longer spreads the news
      const Epoch epoch = ring_at(site.world, index)->epoch();
      restored.kill();
      restored.disk().announce_restores();
      restored.disk().restore(snapshot);
      for (HostIndex host = 0; host < 5; ++host)  // only the snapshot can act, and gossip tells it nothing
        site.world.host(host).misses = [=](const wire::Message& message) {
          return host == index ? std::holds_alternative<wire::PushPull>(message)
                               : std::holds_alternative<wire::JoinAsk>(message);
        };
      restored.start();
      REQUIRE(site.world.run_until([&] { return ring_at(site.world, 4)->epoch() > epoch; }, 10s));
      if (emptied) {
        site.world.host(5).disk().wipe();
        site.world.host(5).config().seeds = {restored.peer()};
        site.world.host(5).start();
        site.world.run_for(10s);
        CHECK(ring_at(site.world, 4)->members().size() == 6);
        for (HostIndex host = 0; host < 5; ++host) site.world.host(host).misses = {};
        CHECK(site.becomes_ready(5));
      } else {
        site.world.ask(index, port::RepairNowRequest{.reclaim = true});
        site.world.run_for(10s);
        CHECK(ring_at(site.world, 4)->epoch().value == epoch.value + 1);  // only the readmission
      }
    }
}

TEST_CASE("can-stop: no stop is safe while a fence may still be decided") {
  Site site(5, with_replicas(5));
  site.world.host(4).kill();
  site.world.run_for(100ms);
  site.world.host(0).disk().stall(20s);
  site.world.ask(0, port::RepairNowRequest{.reclaim = true});
  site.world.host(4).start();
  REQUIRE(site.becomes_ready(4));
  CHECK(site.can_stop(1, {2}).contains("new ring"));
}

TEST_CASE("can-stop: with two replicas or w = all no stop is safe, unless an outage is allowed") {
  node::Config all = Scene::small_node();
  all.write = {QuorumLevel::Kind::all};
  CHECK(Site(3, all).can_stop(0, {1}).contains("quorum.write"));
  Site site(2);
  CHECK(site.can_stop(0, {1}).contains("--allow-outage"));
  CHECK(site.can_stop(0, {1}, true) == "");
  site.world.host(1).kill();
  CHECK(site.can_stop(0, {0}, true) != "");
  CHECK(site.status(0).passes_probe());
}

TEST_CASE("changes: a receiver must have the space and the memory") {
  Site site(4, Scene::small_node(), 1);
  site.world.host(0).set_usage({.keys = 12'000});
  site.world.host(1).set_usage({.disk_free_bytes = 1});
  CHECK(site.asked(0, Kind::leave, {3}).contains("'n1' needs about"));
  CHECK(site.set_replicas(4).contains("'n1' needs about"));
  site.world.host(1).set_usage({.index_entries = 12'000, .index_capacity = 15'500});
  CHECK(site.asked(0, Kind::remove, {3}).contains("16000 keys"));
  site.world.put_to_use(4);
  site.world.host(4).set_usage({.disk_free_bytes = 1});
  CHECK(site.asked(0, Kind::replace, {3, 4}).contains("'n4' needs about"));
  CHECK(site.refusal_of({.kind = Kind::leave, .nodes = {Site::name(3)}, .skip_checks = true}) == "");
}

TEST_CASE("changes: two leaves at once do not take a replica away") {
  Site site(4, with_replicas(3, 2000));
  std::size_t refused = 0;
  for (const HostIndex at : {0, 1})
    site.world.host(at).ask(port::ChangeRequest{.kind = Kind::leave, .nodes = {Site::name(at + 2)}}, [&](auto reply) {
      if (const auto* failure = std::get_if<port::Failure>(&*reply))
        refused += failure->error.message.contains("leaving too");
    });
  site.world.run_for(40s);
  CHECK(refused == 1);
  site.await_lists(3, 3);
}

TEST_CASE("changes: a leave does not take the majority away") {
  Site site(5, with_replicas(1));
  site.world.host(3).kill();
  site.world.host(4).kill();
  site.world.run_for(10s);
  CHECK(site.asked(0, Kind::leave, {2}).contains("no majority of the remaining members"));
  site.world.host(3).start();
  site.world.run_for(10s);
  CHECK(site.asked(0, Kind::leave, {2}) == "");
}

TEST_CASE("readiness: restored nodes are unready while they may not vote") {
  Site site(3);
  for (const HostIndex index : {0, 1, 2}) {
    Host& host = site.world.host(index);
    host.kill();
    host.disk().announce_restores();
    host.disk().restore(host.disk().copy());
  }
  site.world.start_all();
  site.world.run_for(90s);
  CHECK(site.status(0).unready.contains("may not vote"));
}

TEST_CASE("takeover: an emptied member without seeds is unready, and says what it needs") {
  Site site(3);
  Host& host = site.world.host(2);
  host.config().init = node::InitMode::automatic;
  host.config().seeds = {};
  site.restart(2);
  REQUIRE(site.becomes_ready(2));
  CHECK(site.findings(2).contains("names no other node"));
  host.kill();
  host.disk().wipe();
  host.start();
  site.world.run_for(10s);
  CHECK(site.status(2).unready.contains("another cluster"));
  CHECK(site.findings(2).contains("set cluster.seeds"));
}

TEST_CASE("changes: the removal of a node that the present change waits for advises the abort") {
  Site site(3, with_replicas(2, 200));
  REQUIRE(site.set_replicas(3) == "");
  site.world.host(2).kill();
  site.world.run_for(15s);
  CHECK(site.refusal_of({.kind = Kind::remove, .nodes = {Site::name(2)}, .timeout = 2s}).contains("cluster abort"));
  CHECK_FALSE(site.findings(0).contains("cluster replicas 2"));
}

TEST_CASE("takeover: all three nodes move to empty volumes, each once the last is ready") {
  Site site(3);
  for (const HostIndex host : {2, 1, 0}) {
    site.start_empty(host, host == 0 ? node::InitMode::always : node::InitMode::automatic);
    REQUIRE(site.becomes_ready(host));
    CHECK(ring_at(site.world, host)->members().size() == 3);
  }
  site.world.run_for(2s);
  site.check_keys();
  CHECK(site.can_stop(0, {1}) == "");
  CHECK(site.refusal_of({.kind = Kind::remove, .nodes = {{"n2", {}}}}).contains("two nodes"));
  CHECK(site.refusal_of({.kind = Kind::leave, .nodes = {{"n2", {}}}}) == "");
}

TEST_CASE("takeover: another address needs a host name") {
  for (const bool named : {true, false}) {
    Site site(3);
    site.world.host(2).move_to(World::address_of(9));
    site.world.host(2).config().announces_name = named;
    site.start_empty(2);
    CHECK(site.becomes_ready(2) == named);
  }
}

TEST_CASE("takeover: a successor may lose its volume too") {
  Site site(3, with_replicas(3, 500));
  site.start_empty(2);
  REQUIRE(site.world.run_until([&] { return site.world.host(2).ready(); }, 10s));
  site.world.run_for(20ms);
  REQUIRE(ring_at(site.world, 0)->stage() == ring::Stage::read_old);
  site.start_empty(2);
  CHECK_MESSAGE(site.becomes_ready(2), site.findings(0));
  site.check_keys();
}

TEST_CASE("takeover: a directory that is mounted late takes its place back") {
  Site site(3);
  Host& host = site.world.host(2);
  const NodeId first = host.id();
  host.kill();
  const DirectoryCopy unmounted = host.disk().copy();
  site.start_empty(2);
  REQUIRE(site.becomes_ready(2));
  site.world.run_for(5s);
  host.ask_to_stop();
  REQUIRE(site.world.run_until([&] { return !host.up(); }, 30s));
  host.disk().restore(unmounted);
  host.start();
  site.world.run_for(12s);
  REQUIRE(host.up());
  CHECK(site.findings(0) == "");
  CHECK(ring_at(site.world, 0)->find(first) != nullptr);
  CHECK(ring_at(site.world, 0)->members().size() == 3);
  site.check_keys();
}

TEST_CASE("takeover: it waits while writes could be lost, until the directory returns or the loss is accepted") {
  Site site(3, with_replicas(1));
  Host& host = site.world.host(2);
  host.kill();
  const DirectoryCopy unmounted = host.disk().copy();
  site.start_empty(2);
  CHECK_FALSE(site.becomes_ready(2));
  CHECK(site.findings(0).contains("no other replica"));
  CHECK(site.findings(2).contains("unmounted"));
  SUBCASE("mounted") {
    host.kill();
    host.disk().restore(unmounted);
    host.start();
    REQUIRE(site.all_well(30s));
    site.check_keys();
  }
  SUBCASE("lost") {
    CHECK(site.asked(0, Kind::remove, {2}).contains("--force"));
    CHECK(site.refusal_of({.kind = Kind::remove, .nodes = {{"n2", {}}}, .force = true}) == "");
    CHECK(site.becomes_ready(2));
  }
}

TEST_CASE("init = true: a silent seed is not an empty one, and several such nodes found one cluster") {
  Site site(3);
  for (const HostIndex host : {1, 2}) site.world.host(host).kill();
  site.start_empty(0, node::InitMode::always);
  site.start_empty(1, node::InitMode::always);
  CHECK_FALSE(site.becomes_ready(0));
  CHECK(site.findings(0).contains("10.0.0.3"));
  site.start_empty(2, node::InitMode::always);
  site.await_lists(3, 3);
}

TEST_CASE("settings: each difference from the cluster is reported at the other nodes") {
  Site site(3);
  CHECK(site.findings(0) == "");
  node::Config& config = site.world.host(2).config();
  config.replicas = 5;
  config.partitions = 64;
  config.expected_nodes = 100;
  config.read = config.write = {QuorumLevel::Kind::one};
  config.durable = false;
  config.gossip.probe_period = 2s;
  site.restart(2);
  site.world.run_for(5s);
  const std::string found = site.findings(0);
  for (const char* key : {"cluster.replicas = 5", "cluster.partitions = 64", "cluster.expected_nodes = 100",
                          "quorum.read", "quorum.write", "storage.engine", "gossip.probe_period"})
    CHECK_MESSAGE(found.contains(key + std::string(" on node 'n2'")), found);
  CHECK(site.world.host(2).noticed(port::NoticeKind::setting_overridden) == 3);
}

TEST_CASE("changes: requests wait for a joiner that they need") {
  Site site(1, Scene::small_node(), 1);
  Host& host = site.world.host(0);
  int served = 0;
  const auto count = [&](std::optional<port::ClientReply> reply) {
    served += !std::holds_alternative<port::Failure>(reply.value());
  };
  const auto send = [&] {
    host.ask(port::PutRequest{.key = *ring::Key::make("", "k"), .value = "v"}, count);
    host.ask(port::AtomicRequest{*ring::Key::make_atomic("", "k"), {.kind = wire::AtomicOperation::Kind::add}}, count);
  };
  host.on_ring_adopted = [&] { site.world.agenda().after(0s, send); };
  site.start_empty(1);
  site.await_lists(2, 2);
  CHECK(served == 2 * 3);  // a change has three rings
}

TEST_CASE("replicas: the count grows and shrinks") {
  Site site(5, with_replicas(1));
  for (const std::uint32_t count : {3, 5, 2, 1}) {
    REQUIRE(site.set_replicas(count) == "");
    site.await_lists(count, 5);
    site.check_keys();
  }
}

TEST_CASE("replicas: an abort returns to the former count, in any step and stage") {
  for (std::uint64_t epochs = 1; epochs <= 5; ++epochs) {
    CAPTURE(epochs);
    Site site(4, with_replicas(1, 500));
    REQUIRE(site.set_replicas(4) == "");
    while (site.moves.ring_of(0)->epoch().value <= epochs) site.world.run_for(100us);
    REQUIRE(site.asked(0, Kind::abort, {}) == "");
    site.await_lists(1, 4);
    CHECK(site.status(0).replicas == 1);
    site.check_keys();
  }
}

TEST_CASE("replicas: levels given by name must overlap with the new count too") {
  node::Config node = with_replicas(2);
  node.read = {QuorumLevel::Kind::one};
  CHECK(Site(3, node).set_replicas(3).contains("miss writes"));
}

TEST_CASE("an emptied node with cluster.init = false takes over its place, with or without seeds") {
  for (const bool has_seeds : {true, false}) {
    CAPTURE(has_seeds);
    Site site(3);
    Host& emptied = site.world.host(2);
    emptied.kill();
    emptied.disk().wipe();
    emptied.config().init = node::InitMode::never;
    emptied.config().seeds.assign(has_seeds ? 1 : 0, World::address_of(0));
    emptied.start();
    REQUIRE(site.world.run_until([&] { return emptied.ready(); }, 120s));
    site.await_lists(3, 3);
    CHECK(ring_at(site.world, 0)->find(emptied.id()));
    site.check_keys();
  }
}

TEST_CASE("a node that has left runs until a majority of the members knows that") {
  node::Config node;
  node.partitions = 1;  // the leaver has no data, whose handover would wait for the others too
  Site site(4, node);
  std::vector<HostIndex> members{0, 1, 2, 3};
  const auto has_no_data = [&](HostIndex host) {
    return !ring_at(site.world, 0)->owns(site.world.host(host).id(), {0});
  };
  Host& leaver = site.world.host(*std::ranges::find_if(members, has_no_data));
  std::erase(members, leaver.index());
  bool is_news_lost = true;
  for (const HostIndex host : members)  // the one that decides the ring knows it anyway
    site.world.host(host).misses = [&](const wire::Message& message) {
      const auto* told = std::get_if<wire::RingIs>(&message);
      return is_news_lost && told != nullptr && ring::decode_ring(told->ring)->members().size() == 3;
    };
  site.order(members[0], Kind::leave, {leaver.index()});
  const auto has_learnt = [&](HostIndex host) { return !ring_at(site.world, host)->find(leaver.id()); };
  const auto have_learnt = [&] { return std::ranges::count_if(members, has_learnt); };
  REQUIRE(site.world.run_until([&] { return has_learnt(leaver.index()); }, 60s));
  site.world.run_until([&] { return !leaver.up(); }, 1min);
  REQUIRE(have_learnt() < 2);
  CHECK(leaver.up());
  is_news_lost = false;
  CHECK(site.world.run_until([&] { return !leaver.up(); }, 10s));
  CHECK(have_learnt() >= 2);
}

TEST_CASE("a repeated leave says that the node is no member, and does not advise removing it") {
  Site site(4);
  const port::ChangeRequest leave{.kind = Kind::leave, .nodes = {{to_string(site.world.host(3).id()), {}}}};
  site.order(0, Kind::leave, {3});
  REQUIRE(site.world.run_until([&] { return !site.world.host(3).up(); }, 10min));
  site.world.run_for(10s);
  CHECK(site.refusal_of(leave).contains("not a member"));
}

TEST_CASE("a former member that is stopping does not adopt a ring that adds it again") {
  Site site(4);
  Host& leaver = site.world.host(3);
  site.order(0, Kind::leave, {3});
  REQUIRE(site.world.run_until([&] { return leaver.noticed(port::NoticeKind::leaving) > 0; }, 10min));
  REQUIRE(leaver.up());
  const ring::Member joiner{.id = leaver.id(), .weight = 1, .standing = ring::Standing::joining};
  const ring::Ring next = topology::begin(ring_at(site.world, 0).value(), {.come = {joiner}}, {}).value();
  const std::uint64_t adopted = leaver.noticed(port::NoticeKind::ring_adopted);
  leaver.receive(port::MessageArrived{site.world.host(0).id(), wire::RingIs{encode(next)}});
  site.world.run_for(10s);
  CHECK(leaver.noticed(port::NoticeKind::ring_adopted) == adopted);
}

TEST_CASE("replicas: members, levels, health and the upgrade must allow the count") {
  node::Config node = Scene::small_node();
  node.read = node.write = {QuorumLevel::Kind::number, 2};
  Site site(4, node);
  CHECK(site.set_replicas(5).contains("add nodes"));
  CHECK(site.set_replicas(4).contains("miss writes"));
  CHECK(site.set_replicas(1).contains("more replicas than 1"));
  site.world.host(3).kill();
  CHECK(site.set_replicas(2).contains("'n3' is unreachable"));
  node.speaks = ring::Feature::policy.since.protocol;
  CHECK(Site(3, node).set_replicas(2).contains("upgrade finish"));
}

}  // namespace
}  // namespace starling::sim
