#include <fmt/format.h>

#include "changing.hpp"
#include "sim/world/connection.hpp"
#include "sim/world/rings.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

using PolicyKind = ring::PolicyChange::Kind;

/// A cluster whose operator manages users.
struct WithUsers : Changing {
  WithUsers(std::size_t hosts, std::size_t spare = 0, node::Config node = small_node())
      : Changing(1, hosts, many_keys, EngineKind::memory, std::move(node), spare) {
    world.run_for(2s);
  }

  static port::PolicyRequest request(PolicyKind kind, const std::string& user) {
    return {{.kind = kind, .user = {.name = user, .token = hash_token(user)}}};
  }
  port::PolicyReply change(HostIndex at, PolicyKind kind, const std::string& user = {}) {
    const auto reply = world.ask(at, request(kind, user)).value();
    if (const auto* failure = std::get_if<port::Failure>(&reply)) FAIL(failure->error.message);
    return std::get<port::PolicyReply>(reply);
  }
  Error refusal(HostIndex at, PolicyKind kind, const std::string& user = {}) {
    return std::get<port::Failure>(world.ask(at, request(kind, user)).value()).error;
  }
  const ring::Policy& policy(HostIndex host) { return *world.host(host).policy(); }
  bool knows(HostIndex host, const std::string& user) { return policy(host).find(user) != nullptr; }
  port::StatusReply status(HostIndex at) { return std::get<port::StatusReply>(*world.ask(at, port::StatusRequest{})); }

  void add_admin(const std::string& user) {
    port::PolicyRequest adding = request(PolicyKind::add, user);
    adding.change.user.grants.admin = true;
    REQUIRE(std::holds_alternative<port::PolicyReply>(*world.ask(0, adding)));
  }
  bool serves(HostIndex at, const std::string& user) {
    return admits(world.host(at), hash_token(user),
                  {&gateway::method_named("kv.get"), {}, gateway::op::Get{*ring::Key::make("", "k")}});
  }
  /// Sends a request as ann, thaws the node, and returns the name of the error, or "OK".
  std::string as_ann(HostIndex at, std::string_view method, port::ClientRequest asked) {
    std::string verdict;
    const auto done = [&](const std::optional<Results>& reply) {
      const auto* failure = std::get_if<port::Failure>(&reply.value().outcome);
      verdict = failure ? name_of(failure->error.code) : "OK";
    };
    administer(world.host(at), method, std::move(asked), done, hash_token("ann"));
    world.host(at).thaw();
    REQUIRE(world.run_until([&] { return !verdict.empty(); }, 60s));
    return verdict;
  }

  void isolate(HostIndex host) {
    for (HostIndex other = 0; other < world.hosts(); ++other)
      if (other != host) world.cut(host, other);
  }
  void restart_with(HostIndex host, wire::Version release) {
    world.host(host).kill();
    world.host(host).install(release);
    world.host(host).start();
    world.run_for(10s);
  }
  Bytes context(HostIndex at) {
    return std::get<port::GetReply>(*world.ask(at, port::GetRequest{.key = *ring::Key::make("", "k")})).context;
  }
  std::optional<ErrorCode> put_error(HostIndex at, const Bytes& with) {
    const auto reply = world.ask(at, port::PutRequest{.key = *ring::Key::make("", "k"), .value = "v", .context = with});
    const auto* failure = std::get_if<port::Failure>(&reply.value());
    return failure ? std::optional(failure->error.code) : std::nullopt;
  }
};

}  // namespace

TEST_CASE("a founder that was replaced within a second finds its successor after a restart") {
  WithUsers scene(2, 1);
  scene.world.put_to_use(1);
  scene.world.run_for(100ms);
  const Address successor = scene.world.host(1).peer();
  scene.world.ask(0, port::ChangeRequest{.kind = port::ChangeRequest::Kind::replace,
                                         .nodes = {{"n0", {}}, {to_string(successor), successor}}});
  REQUIRE(scene.world.run_until([&] { return !scene.world.host(0).up(); }, 10s));
  scene.world.host(0).start();
  scene.world.run_for(10s);
  CHECK(scene.status(1).waiting.size() == 1);
}

TEST_CASE("users: an isolated node that restarts has them, and cannot change them") {
  WithUsers scene(3);
  const auto added = scene.change(0, PolicyKind::add, "ann");
  CHECK(added.changed);
  CHECK(added.unaware.empty());
  CHECK_FALSE(scene.change(1, PolicyKind::add, "ann").changed);
  CHECK(ring_at(scene.world, 0)->policy() == ring::Policy{});
  scene.isolate(2);
  scene.world.host(2).kill();
  scene.world.host(2).start();
  CHECK(scene.knows(2, "ann"));
  scene.world.run_for(40s);
  const Error refused = scene.refusal(2, PolicyKind::remove, "ann");
  CHECK(refused.code == ErrorCode::unavailable);
  CHECK(refused.message.contains("majority"));
  CHECK(scene.change(0, PolicyKind::remove, "ann").unaware.size() == 1);
  scene.world.heal();
  CHECK(scene.world.run_until([&] { return !scene.knows(2, "ann"); }, 60s));
}

TEST_CASE("users: a node with a stale policy does not call a removal done") {
  WithUsers scene(3);
  scene.isolate(2);
  scene.change(0, PolicyKind::add, "ann");
  scene.world.heal();
  const auto reply = scene.world.ask(2, WithUsers::request(PolicyKind::remove, "ann")).value();
  if (std::holds_alternative<port::PolicyReply>(reply)) CHECK_FALSE(scene.knows(0, "ann"));
}

TEST_CASE("users: concurrent changes at all nodes are all kept") {
  WithUsers scene(3);
  std::size_t added = 0;
  for (std::size_t i = 0; i < 12; ++i)
    scene.world.host(i % 3).ask(WithUsers::request(PolicyKind::add, fmt::format("u{}", i)), [&](const auto& reply) {
      added += std::holds_alternative<port::PolicyReply>(reply.value()) ? 1U : 0U;
    });
  scene.world.run_for(15s);
  CHECK(added == 12);
  for (HostIndex host = 0; host < 3; ++host) CHECK(scene.policy(host).users.size() == 12);
  scene.check_promises();
}

TEST_CASE("users: a joiner gets them, and frequent changes neither wait for its transfer nor restart it") {
  node::Config slow = Scene::small_node();
  slow.transfer.rate = 200;
  WithUsers scene(4, 1, slow);
  for (std::size_t key = 0; key < key_count; ++key) scene.put(0, key);
  scene.change(0, PolicyKind::add, "ann");
  scene.join(0, 3);
  REQUIRE(scene.world.run_until([&] { return scene.world.host(3).ready(); }, 10s));
  CHECK(scene.knows(3, "ann"));
  const auto versions = ring_at(scene.world, 0)->parts().versions;
  scene.change(3, PolicyKind::remove, "ann");
  REQUIRE(ring_at(scene.world, 0)->stage() == ring::Stage::read_old);
  CHECK(ring_at(scene.world, 0)->parts().versions == versions);
  CHECK_FALSE(scene.knows(0, "ann"));
  for (std::size_t i = 0; i < 200 && !ring_at(scene.world, 0)->settled(); ++i) {
    scene.change(i % 4, i % 2 == 0 ? PolicyKind::add : PolicyKind::remove, "bob");
    scene.world.run_for(300ms);
  }
  CHECK(ring_at(scene.world, 0)->settled());
  scene.check_promises();
}

TEST_CASE("users: a forced removal keeps the survivors' newest policy") {
  WithUsers scene(5);
  scene.change(0, PolicyKind::add, "ann");
  scene.world.host(0).kill();
  scene.change(1, PolicyKind::remove, "ann");
  scene.change(1, PolicyKind::add, "bob");
  for (HostIndex host = 2; host < 5; ++host) scene.world.retire(host);
  scene.world.host(0).start();
  scene.world.run_for(40s);
  const port::ChangeRequest force{.kind = port::ChangeRequest::Kind::remove,
                                  .nodes = {Changing::name(2), Changing::name(3), Changing::name(4)},
                                  .force = true};
  REQUIRE(std::holds_alternative<port::ChangeReply>(scene.world.ask(0, force).value()));
  CHECK(scene.change(0, PolicyKind::add, "eve").unaware.empty());
  CHECK_FALSE(scene.knows(0, "ann"));
  CHECK(scene.knows(0, "bob"));
}

TEST_CASE("users: the first one replaces the context secret without a failed request") {
  node::Config node = Scene::small_node();
  node.secret_grace = 60s;
  WithUsers scene(3, 0, node);
  const Bytes old = scene.context(0);
  scene.isolate(2);
  scene.change(0, PolicyKind::add, "ann");
  scene.world.run_for(20s);
  CHECK(scene.policy(0).secret_stage == ring::SecretStage::announced);  // node 2 could not verify a new context
  scene.world.heal();
  REQUIRE(scene.all_well(30s));
  scene.world.run_for(10s);
  CHECK(scene.policy(0).secret_stage == ring::SecretStage::signing);
  const Bytes fresh = scene.context(0);
  CHECK(fresh != old);
  CHECK_FALSE(scene.put_error(2, old));
  CHECK_FALSE(scene.put_error(2, fresh));
  scene.world.run_for(70s);
  CHECK(scene.put_error(1, old) == ErrorCode::bad_context);
  CHECK_FALSE(scene.put_error(1, fresh));
}

TEST_CASE("users: a node that is rolled back while it is cut off does not call the cluster's contexts bad") {
  WithUsers scene(3);
  const DirectoryCopy before = scene.world.host(2).disk().copy();
  scene.change(0, PolicyKind::add, "ann");
  scene.world.run_for(10s);
  const Bytes context = scene.context(0);
  scene.isolate(2);
  scene.world.host(2).kill();
  scene.world.host(2).disk().restore(before);
  scene.restart_with(2, wire::newest_version);
  const port::PutRequest put{.key = *ring::Key::make("", "k"), .context = context, .w = {QuorumLevel::Kind::one}};
  const Error refusal = std::get<port::Failure>(scene.world.ask(2, put).value()).error;
  CHECK(refusal.code == ErrorCode::unavailable);
  CHECK(refusal.message.contains("new secret"));
}

TEST_CASE("users: the upgrade is finished only when all members are upgraded, and then no older node joins") {
  node::Config older = Scene::small_node();
  older.speaks = ring::Feature::policy.since.protocol - 1;
  WithUsers scene(4, 1, older);
  scene.restart_with(0, wire::newest_version);
  scene.restart_with(1, wire::newest_version);
  CHECK_FALSE(scene.status(0).upgrade_finished);
  CHECK(scene.refusal(0, PolicyKind::add, "ann").message.contains("kvcli cluster upgrade finish"));
  scene.world.host(2).kill();
  CHECK(scene.refusal(0, PolicyKind::finish_upgrade).message.contains("node 'n2'"));
  scene.restart_with(2, wire::newest_version);
  CHECK(scene.change(0, PolicyKind::finish_upgrade).changed);
  CHECK_FALSE(scene.change(1, PolicyKind::finish_upgrade).changed);
  CHECK(scene.status(2).upgrade_finished);

  scene.world.put_to_use(3);
  CHECK(scene.asked(0, Changing::Kind::join, {3}).contains("Upgrade that node"));
  scene.world.run_for(5s);
  CHECK(scene.status(0).problems.at(0).what.contains("'n3' cannot join"));
  scene.restart_with(3, wire::newest_version);
  CHECK(scene.world.host(3).ready());
}

TEST_CASE("users: a node that missed an administrator's removal makes none of her changes") {
  using Kind = port::ChangeRequest::Kind;
  for (const bool removed : {false, true})
    for (const std::string method : {"user.add", "cluster.leave", "cluster.join"}) {
      CAPTURE(method);
      WithUsers scene(5, 1);
      scene.world.host(4).config().seeds.clear();
      scene.world.host(4).config().init = node::InitMode::never;
      scene.world.host(4).start();
      scene.add_admin("ann");
      scene.world.run_for(5s);  // a further ring replaces the secret
      scene.world.host(2).freeze();
      if (removed) scene.change(0, PolicyKind::remove, "ann");
      const Epoch before = scene.status(0).epoch;

      const Address joiner = scene.world.host(4).peer();
      port::ClientRequest asked = WithUsers::request(PolicyKind::add, "bob");
      if (method == "cluster.leave") asked = port::ChangeRequest{.kind = Kind::leave, .nodes = {{"n3", {}}}};
      if (method == "cluster.join")
        asked = port::ChangeRequest{.kind = Kind::join, .nodes = {{to_string(joiner), joiner}}};
      CHECK(scene.as_ann(2, method, asked) == (removed ? "UNAUTHENTICATED" : "OK"));
      scene.world.run_for(20s);
      CHECK((scene.status(0).epoch == before) == removed);
    }
}

TEST_CASE("users: an isolated node serves them and reports the age of its list, but lets none force a change") {
  WithUsers scene(3);
  scene.add_admin("ann");
  scene.world.run_for(5s);
  CHECK(scene.status(2).users_age_ms.value() <= 2000);
  scene.isolate(2);
  scene.change(0, PolicyKind::remove, "ann");
  scene.world.run_for(60s);
  CHECK(scene.serves(2, "ann"));
  CHECK(scene.status(2).users_age_ms >= 60'000U);
  CHECK(std::ranges::any_of(scene.status(2).warnings, [](const auto& one) { return one.contains("list of users"); }));
  const port::ChangeRequest forced{
      .kind = port::ChangeRequest::Kind::remove, .nodes = {{"n0", {}}, {"n1", {}}}, .force = true};
  CHECK(scene.as_ann(2, "cluster.remove", forced) == "DENIED");
}

TEST_CASE("users: stale_after bounds a minority, also across a restart or a freeze, and spares the majority") {
  node::Config node = Scene::small_node();
  node.users_stale_after = 5s;
  WithUsers scene(5, 0, node);
  scene.add_admin("ann");
  for (const HostIndex majority : {0, 1, 2})
    for (const HostIndex minority : {3, 4}) scene.world.cut(majority, minority);
  SUBCASE("running") {}
  SUBCASE("frozen") { scene.world.host(4).freeze(); }
  SUBCASE("restarted") {
    scene.world.host(4).kill();
    scene.world.host(4).start();
    CHECK_FALSE(scene.serves(4, "ann"));
  }
  scene.world.run_for(5001ms);
  scene.world.host(4).thaw();
  CHECK_FALSE(scene.world.run_until([&] { return scene.serves(4, "ann") || !scene.serves(0, "ann"); }, 30s));
  CHECK(scene.serves(4, "operator"));
  CHECK_FALSE(scene.status(4).passes_probe());
  scene.world.heal();
  CHECK(scene.world.run_until([&] { return scene.serves(4, "ann"); }, 60s));
}

TEST_CASE("users: a node that cannot save a ring stops serving them, unless the ring has the same ones") {
  for (const bool same : {false, true}) {
    WithUsers scene(3);
    scene.add_admin("ann");
    scene.world.host(2).disk().stall(60s);
    scene.change(0, PolicyKind::remove, same ? "nobody" : "ann");
    scene.world.run_for(5s);
    REQUIRE(scene.knows(2, "ann"));
    CHECK(scene.serves(2, "ann") == same);
  }
}
