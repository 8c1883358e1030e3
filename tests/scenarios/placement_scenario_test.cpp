#include <algorithm>
#include <set>

#include "changing.hpp"
#include "ring/balance.hpp"
#include "sim/settling.hpp"
#include "sim/world/rings.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

using Kind = port::ChangeRequest::Kind;

struct Placed : Changing {
  explicit Placed(const WorldConfig& config) : Changing(config, many_keys) {
    REQUIRE(all_well(60s));
    for (std::size_t key = 0; key < key_count; ++key) put(0, key);
  }

  void settle() {
    const auto violation = Settling(world, 60s).run();
    REQUIRE_MESSAGE(!violation, violation->what);
  }
  ring::Ring ring() { return newest_ring(world).value(); }
  std::size_t load(HostIndex host) { return ring().partitions_of(world.host(host).id()).size(); }

  /// Returns the problems and warnings of a node's status.
  std::string status(HostIndex at = 0) {
    const auto reply = std::get<port::StatusReply>(world.ask(at, port::StatusRequest{}).value());
    std::string text;
    for (const auto& problem : reply.problems) text += "problem: " + problem.what + "; " + problem.advice + "\n";
    for (const auto& warning : reply.warnings) text += "warning: " + warning + "\n";
    return text;
  }

  Host& start_joiner(const std::string& zone, const std::string& machine = "") {
    Host& host = world.add_host({world.host(0).peer()});
    watch(host);
    host.label(zone, machine);
    host.start();
    world.run_for(20s);
    return host;
  }
  /// Starts one of the `count` nodes of machine "new".
  void start_one_of(std::uint32_t count, const std::string& node_name, bool at_once = true,
                    const std::string& machine = "new") {
    Host& host = world.add_host({world.host(0).peer()});
    watch(host);
    host.label("", machine);
    host.config().name = node_name;
    host.config().node_count = count;
    host.config().join_at_once = at_once;
    host.start();
    world.run_for(3s);
  }

  /// Returns the refusal, message or warnings with which the first node answers.
  std::string say(auto request, const std::vector<std::string>& words) {
    for (const std::string& word : words) request.nodes.push_back({word, {}});
    const auto reply = world.ask(0, std::move(request)).value();
    if (const auto* failure = std::get_if<port::Failure>(&reply)) return "refused: " + failure->error.message;
    if (const auto* step = std::get_if<port::ReconcileReply>(&reply)) return step->message;
    if (const auto* verdict = std::get_if<port::CanStopReply>(&reply)) return verdict->reason;
    std::string warnings;
    for (const auto& warning : std::get<port::ChangeReply>(reply).warnings)
      if (!warning.contains("limit the balance")) warnings += warning;
    return warnings;
  }
  std::string say(Kind kind, const std::vector<std::string>& words) {
    return say(port::ChangeRequest{.kind = kind}, words);
  }
  std::string why_not_stop(const std::vector<std::string>& words) { return say(port::CanStopRequest{}, words); }
  std::uint32_t partners() { return ring::most_partners(ring().parts().present); }

  void restart(HostIndex host) {
    world.host(host).kill();
    world.host(host).start();
    world.run_for(20s);
  }

  /// Returns the fewest machines that a present or next preference list spans.
  std::size_t machines_spanned() {
    const ring::Ring now = ring();
    std::size_t fewest = now.replicas();
    for (std::uint32_t p = 0; p < now.partitions(); ++p)
      for (const auto list : now.write_lists({static_cast<std::uint16_t>(p)})) {
        std::set<std::size_t> machines;
        for (HostIndex host = 0; host < world.hosts(); ++host)
          if (std::ranges::count(list, world.host(host).id()) != 0) machines.insert(host % world.config().machines);
        fewest = std::min(fewest, machines.size());
      }
    return fewest;
  }
};

}  // namespace

TEST_CASE("replicas stay on different machines through every change, and survive the loss of one") {
  Placed scene({.hosts = 10, .spare = 2, .machines = 4, .node = Scene::small_node()});
  const auto change = [&](Kind kind, const std::vector<HostIndex>& hosts) {
    scene.order(0, kind, hosts);
    CHECK(scene.machines_spanned() == 3);
    scene.settle();
    CHECK(scene.machines_spanned() == 3);
  };
  scene.world.put_to_use(8);
  change(Kind::join, {8});
  scene.world.put_to_use(9);
  change(Kind::replace, {2, 9});
  change(Kind::leave, {4, 5});
  scene.world.retire(3);
  scene.world.retire(7);
  scene.world.run_for(30s);
  for (std::size_t key = 0; key < key_count; ++key) CHECK(scene.get(0, key).outcome == Outcome::done);
  change(Kind::remove, {3, 7});
  scene.check_promises();
}

TEST_CASE("an upgrade reports shared machines, and moves nothing until the operator says so") {
  node::Config older = Scene::small_node();
  older.speaks = ring::Feature::policy.since.protocol - 1;
  Placed scene({.hosts = 6, .machines = 3, .node = older});
  const auto before = scene.ring().parts().present;
  for (HostIndex host = 0; host < 6; ++host) {
    scene.world.host(host).pin_newest_release();
    scene.restart(host);
  }
  CHECK(scene.status().starts_with("warning: several nodes run on machine"));
  scene.world.ask(0, port::PolicyRequest{.change = {.kind = ring::PolicyChange::Kind::finish_upgrade}, .timeout = {}});
  scene.settle();
  CHECK(scene.ring().parts().present == before);
  CHECK(scene.status().contains("several replicas on one machine"));

  SUBCASE("by relabelling") { scene.order(0, Kind::relabel, {}); }
  SUBCASE("by a change of members") { scene.order(0, Kind::leave, {5}); }
  scene.settle();
  CHECK(scene.machines_spanned() == 3);
  CHECK_FALSE(scene.status().contains("on one machine"));
  for (std::size_t key = 0; key < key_count; ++key) CHECK(scene.get(0, key).outcome == Outcome::done);
  scene.check_promises();
}

TEST_CASE("a join that would put a machine into two zones is held") {
  Placed scene({.hosts = 3, .zones = 3, .machines = 3, .node = Scene::small_node()});
  scene.start_joiner("z1", "m0");
  scene.start_joiner("z0", "m0");
  CHECK(scene.status().contains("is held: the nodes of machine 'm0' differ in node.zone"));
  CHECK(scene.load(3) == 0);
  CHECK(scene.load(4) == 8);
}

TEST_CASE("an automatic join into a zone of its own is held") {
  Placed scene({.hosts = 6, .zones = 2, .node = Scene::small_node()});
  Host& lone = scene.start_joiner("z2");
  CHECK(scene.load(6) == 0);
  CHECK(lone.noticed(port::NoticeKind::join_refused) == 1);
  CHECK(scene.status().contains("problem: the join of node 'n6' (zone 'z2') is held: it would get 16 of 16"));
  CHECK(scene.asked(0, Kind::join, {6}).contains("--allow-skew"));
  CHECK(scene.asked(0, Kind::replace, {5, 6}).contains("--allow-skew"));

  SUBCASE("while other nodes join") {
    scene.start_joiner("z0");
    CHECK(scene.load(6) == 0);
    CHECK(scene.load(7) > 0);
  }
  SUBCASE("until its zone is corrected") {
    lone.label("z1", "");
    scene.restart(6);
    CHECK(scene.load(6) > 0);
  }
  SUBCASE("until its zone has more nodes; a leave that skews the load is reported") {
    scene.start_joiner("z2");
    CHECK(scene.load(6) == 8);
    scene.order(0, Kind::leave, {7});
    CHECK(scene.status().contains("problem: the load is skewed: node 'n6'"));
  }
}

TEST_CASE("an upgraded cluster keeps its partners until it is regrouped") {
  node::Config older = Scene::small_node();
  older.speaks = ring::Feature::slices.since.protocol - 1;
  Placed scene({.hosts = 6, .machines = 3, .node = older});
  const auto before = scene.ring().parts().present;
  for (HostIndex host = 0; host < 6; ++host) {
    scene.world.host(host).pin_newest_release();
    scene.restart(host);
  }
  CHECK(scene.say(Kind::regroup, {}).contains("upgrade finish"));
  scene.world.ask(0, port::PolicyRequest{.change = {.kind = ring::PolicyChange::Kind::finish_upgrade}, .timeout = {}});
  const auto plan = scene.world.ask(0, port::ChangeRequest{.kind = Kind::regroup, .dry_run = true}).value();
  CHECK(std::get<port::ChangeReply>(plan).partners_before == 4U);
  CHECK(std::get<port::ChangeReply>(plan).partners_after == 2U);
  scene.settle();
  CHECK(scene.ring().parts().present == before);
  CHECK(scene.status().contains("cluster regroup"));

  scene.order(0, Kind::regroup, {});
  scene.settle();
  CHECK(scene.partners() == 2);
  CHECK_FALSE(scene.status().contains("cluster regroup"));
  const Epoch regrouped = scene.ring().epoch();
  scene.order(0, Kind::regroup, {});
  CHECK(scene.ring().epoch() == regrouped);
  for (std::size_t key = 0; key < key_count; ++key) CHECK(scene.get(0, key).outcome == Outcome::done);
  scene.check_promises();
}

TEST_CASE("the nodes of a machine join in one change, although they start seconds apart") {
  Placed scene({.hosts = 6, .machines = 3, .node = Scene::small_node()});
  CHECK(scene.partners() == 2);
  const Epoch before = scene.ring().epoch();
  const auto join_by = [&](Kind kind, const std::vector<std::string>& words) {
    scene.start_one_of(2, "new", false);
    CHECK(scene.say(kind, words).contains("still starting"));
    scene.start_one_of(2, "new.2", false);
    CHECK_FALSE(scene.say(kind, words).contains("refused"));
  };
  SUBCASE("automatically") {
    scene.start_one_of(2, "new");
    scene.start_one_of(2, "new.2");
  }
  SUBCASE("without one that never starts") {
    scene.start_one_of(3, "new");
    scene.start_one_of(3, "new.2");
    scene.world.run_for(10s);
  }
  SUBCASE("by a join") { join_by(Kind::join, {"new"}); }
  SUBCASE("by reconciling nodes") { join_by(Kind::reconcile, {"m0", "m1", "n2", "n5", "new", "new.2"}); }
  SUBCASE("by reconciling machines") { join_by(Kind::reconcile, {"m0", "m1", "m2", "machine:new"}); }
  scene.settle();
  CHECK(scene.ring().members().size() == 8);
  CHECK(scene.ring().epoch().value == before.value + 3);
  CHECK(scene.partners() == 3);
}

TEST_CASE("a higher node.count adds a node only if its machine has the memory for a second copy") {
  Placed scene({.hosts = 3, .machines = 3, .node = Scene::small_node()});
  Host& added = scene.world.add_host({scene.world.host(0).peer()});
  scene.watch(added);
  added.label("", "m0");
  added.config().node_count = 3;  // while the join waits for the third node, this node reports its usage
  added.start();
  // The machine's nodes pool 100,000 index entries, and the new node has a third of the free ones.
  const auto run_with = [&](std::uint64_t keys) {
    for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).set_usage({.keys = keys});
    added.set_usage({.index_capacity = (100'000 - keys) / 3});
    scene.world.run_for(20s);
  };

  run_with(45'000);
  CHECK(scene.load(3) == 0);
  CHECK(scene.status().contains("lacks the memory to take about 15000 keys"));
  CHECK(scene.asked(0, Kind::join, {3}).contains("memory"));

  run_with(44'000);
  CHECK(scene.load(3) == 8);
  CHECK_FALSE(scene.status().contains("lacks the memory"));
}

TEST_CASE("commands and the status know machines by name") {
  Placed scene({.hosts = 8, .machines = 4, .node = Scene::small_node()});
  CHECK(scene.why_not_stop({"m1"}) == "");
  CHECK(scene.why_not_stop({"m1", "machine:m2"}).contains("would lack a quorum"));
  CHECK(scene.why_not_stop({"machine:m9"}).starts_with("refused: no node has node.machine"));
  CHECK(scene.say(Kind::remove, {"m1"}).starts_with("refused: no member on machine 'm1' is down"));

  SUBCASE("one leaves") { CHECK(scene.say(Kind::leave, {"m1"}) == ""); }
  SUBCASE("one is lost") {
    scene.world.retire(1);
    scene.world.run_for(30s);
    CHECK(scene.why_not_stop({"m2"}).contains("node 'n1' is unreachable"));
    CHECK(scene.say(Kind::leave, {"m1"}).contains("without node 'n1'"));
    CHECK(scene.say(port::ChangeRequest{.kind = Kind::remove, .dry_run = true}, {"m1"}).contains("keeps node 'n5'"));
    CHECK_FALSE(scene.status().contains("machine 'm1'"));
    scene.world.retire(5);
    scene.world.run_for(30s);
    CHECK(scene.status().contains("machine 'm1' is down, with its nodes n1 and n5"));
    CHECK_FALSE(scene.status().contains("node 'n5'"));
    CHECK(scene.say(Kind::remove, {"m1"}) == "");
  }
  scene.settle();
  CHECK(scene.ring().members().size() == 6);
  CHECK(scene.partners() == 2);
  scene.check_promises();
}

TEST_CASE("a name that a node shares with its machine never makes a stop look safe, or removes more than the node") {
  Placed scene({.hosts = 4, .machines = 2, .node = Scene::small_node()});
  std::string first = "new";
  SUBCASE("its name") {}
  SUBCASE("a host name means the machine") { first = "new-4701"; }
  scene.start_one_of(2, first);
  scene.start_one_of(2, first + ".2");
  scene.settle();
  for (const char* other : {"n0", "n2"}) CHECK(scene.why_not_stop({"new", other}) != "");
  CHECK(scene.say(Kind::leave, {"new"}).contains("write 'machine:new'") == (first == "new"));
  scene.settle();
  CHECK(scene.ring().members().size() == (first == "new" ? 5 : 4));
}

TEST_CASE("stops, reconciling and replacing follow a service, whatever its machine is called") {
  Placed scene({.hosts = 4, .machines = 2, .node = Scene::small_node()});
  for (const char* name : {"db", "db.2"}) scene.start_one_of(2, name);
  scene.settle();
  const auto is_member = [&](HostIndex host) { return scene.ring().find(scene.world.host(host).id()) != nullptr; };
  const auto size = [&] { return scene.ring().members().size(); };

  SUBCASE("a stop") {
    for (const char* word : {"db", "db.2"})
      for (const char* other : {"n0", "n2"}) CHECK(scene.why_not_stop({word, other}) != "");
    const std::string id = to_string(scene.world.host(4).id());
    CHECK((scene.why_not_stop({id, "n0"}) == "" || scene.why_not_stop({id, "n2"}) == ""));
  }
  SUBCASE("a stop of one of its nodes by id") {
    const auto reply = scene.world.ask(0, port::CanStopRequest{{{to_string(scene.world.host(4).id()), {}}}}).value();
    CHECK(std::get<port::CanStopReply>(reply).warnings.at(0).contains("also runs db.2"));
  }
  SUBCASE("after its first node has left") {
    CHECK_FALSE(scene.say(Kind::leave, {"db"}).starts_with("refused"));
    scene.settle();
    REQUIRE_FALSE(is_member(4));
    CHECK(scene.why_not_stop({"db", "m0"}) == scene.why_not_stop({"db.2", "m0"}));
    CHECK(scene.why_not_stop({"db", "m0"}) != "");
    CHECK(scene.say(port::ChangeRequest{.kind = Kind::reconcile}, {"m0", "m1", "db"}).starts_with("the members are"));
  }
  SUBCASE("replacing by a member") {
    CHECK(scene.say(Kind::replace, {"n0", "n1"}).contains("cluster remove n0"));
    CHECK_FALSE(scene.say(Kind::replace, {"n0", "n0"}).contains("cluster remove"));
  }
  SUBCASE("reconciling") {
    const port::ChangeRequest request{.kind = Kind::reconcile};
    CHECK(scene.say(request, {"m0", "m1", "db"}).starts_with("the members are"));
  }
  SUBCASE("replacing") {
    for (const char* name : {"next", "next.2"}) scene.start_one_of(2, name, false, "other");
    CHECK_FALSE(scene.say(Kind::replace, {"db", "next"}).starts_with("refused"));
    scene.settle();
    CHECK((size() == 6 && is_member(6) && is_member(7) && !is_member(5)));
  }
  SUBCASE("replacing one node") {
    scene.start_one_of(1, "next", false, "other");
    CHECK_FALSE(scene.say(Kind::replace, {"db.2", "next"}).starts_with("refused"));
    scene.settle();
    CHECK((size() == 6 && is_member(4) && !is_member(5)));
  }
  scene.check_promises();
}

TEST_CASE("advice and reports fit the nodes of one kvnode, from their join to their removal") {
  Placed scene({.hosts = 4, .machines = 2, .node = Scene::small_node()});
  const auto change = [&](Kind kind, const std::string& word) {
    const port::ChangeRequest request{.kind = kind, .nodes = {{word, {}}}};
    return std::get<port::ChangeReply>(scene.world.ask(0, request).value());
  };
  for (const char* name : {"new", "new.2"}) scene.start_one_of(2, name, false);
  for (const HostIndex host : {4, 5})
    CHECK(scene.status(host).contains("'kvcli cluster join machine:new' on a member"));
  for (const auto& load : change(Kind::join, "machine:new").loads) CHECK(load.name != "");
  scene.settle();

  scene.world.retire(5);
  for (const Duration wait : {1s, 30s}) {
    scene.world.run_for(wait);
    CHECK_FALSE(scene.status().contains("start kvnode"));
  }
  for (const std::string& text :
       {scene.status(), scene.say(Kind::leave, {"machine:new"}), scene.say(Kind::leave, {"new.2"})})
    CHECK(text.contains("restarts its nodes"));

  scene.world.retire(4);
  for (std::size_t key = 0; key < key_count; ++key) scene.put(0, key);
  scene.world.run_for(30s);
  scene.world.host(0).set_usage({});
  CHECK(scene.status().contains("start kvnode there again"));
  CHECK(scene.status().contains("has lagged"));

  const std::string warnings = scene.say(port::ChangeRequest{.kind = Kind::remove, .dry_run = true}, {"new"});
  CHECK(warnings.contains("these figures hold until the return of new.2"));
  CHECK(warnings.contains("after that return, the load is skewed"));
  CHECK(warnings.contains("node.count"));

  change(Kind::remove, "machine:new");
  CHECK_FALSE(scene.status().contains("has lagged"));
  scene.settle();
  CHECK_FALSE(scene.status().contains("has lagged"));
}

TEST_CASE("the advice on overdue repair knows whether a launcher restarts the node") {
  node::Config config = Scene::small_node();
  config.repair.interval = 5s;
  Placed scene({.hosts = 2, .machines = 2, .node = config});
  for (const char* name : {"new", "new.2"}) scene.start_one_of(2, name);
  scene.settle();
  scene.world.retire(3);
  scene.world.run_for(30s);
  CHECK(scene.status().contains("restarts its nodes; anti-entropy resumes"));
  scene.world.retire(2);
  scene.world.run_for(30s);
  CHECK(scene.status().contains("start kvnode there again; anti-entropy resumes"));
}

TEST_CASE("the advice on a held join names the whole machine") {
  Placed scene({.hosts = 12, .machines = 2, .node = Scene::small_node()});
  for (const char* name : {"new", "new.2"}) scene.start_one_of(2, name);
  CHECK(scene.status().contains("node.count"));
  CHECK(scene.status().contains("'kvcli cluster join machine:new --allow-skew'"));
}

TEST_CASE("a cluster on one machine counts the failures of nodes") {
  Placed scene({.hosts = 3, .machines = 1, .node = Scene::small_node()});
  CHECK(std::get<port::StatusReply>(scene.world.ask(0, port::StatusRequest{}).value()).failures_tolerated == 1);
}
