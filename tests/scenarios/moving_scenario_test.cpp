#include "changing.hpp"
#include "sim/settling.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

void stop(Scene& scene, HostIndex host) {
  scene.world.host(host).ask_to_stop();
  REQUIRE(scene.world.run_until([&] { return !scene.world.host(host).up(); }, 10s));
}

Address elsewhere(HostIndex host) {
  Address address = World::address_of(host);
  address.port = static_cast<std::uint16_t>(5000 + host);
  return address;
}

}  // namespace

TEST_CASE("a node that wakes up at another address or on another disk is whole at once, though another one is dead") {
  for (const std::string how : {"stopped, other disk", "stopped, other address", "killed, other address"}) {
    CAPTURE(how);
    Scene scene(28, 3);
    const OpId put = scene.put(0, 0, Op::Strength::all);
    scene.world.host(2).kill();
    scene.world.run_for(10s);
    if (how.starts_with("killed"))
      scene.world.host(0).kill();
    else
      stop(scene, 0);
    if (how.ends_with("address"))
      scene.world.host(0).move_to(elsewhere(0));
    else
      scene.world.host(0).disk().move_to_another();
    scene.world.host(0).start();
    REQUIRE(scene.world.run_until([&] { return scene.world.host(0).ready(); }, 10s));
    scene.world.run_for(1s);
    CHECK(scene.get(1, 0).values.contains(put));
    CHECK(scene.get(0, 0).values.contains(put));
    CHECK(scene.world.host(0).noticed(port::NoticeKind::recovering) == 0);
    scene.check_promises();
  }
}

static void come_back_at_new_addresses(std::uint64_t seed) {
  Scene scene(seed, 3);
  const OpId put = scene.put(0, 0, Op::Strength::all);
  for (HostIndex host = 0; host < 3; ++host) stop(scene, host);
  for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).move_to(elsewhere(host));
  for (HostIndex host = 0; host < 3; ++host) {
    scene.world.host(host).start();
    scene.world.host(host).resolve_seeds({elsewhere(0), elsewhere(1), elsewhere(2)});
  }
  REQUIRE(scene.all_well(15s));
  for (HostIndex host = 0; host < 3; ++host) {
    const Op& read = scene.get(host, 0, Op::Strength::all);
    CHECK_MESSAGE(read.values.contains(put), read.words);
    CHECK(scene.world.host(host).noticed(port::NoticeKind::recovering) == 0);
  }
}

TEST_CASE("a whole cluster that comes back at new addresses serves as soon as its nodes find each other") {
  for (std::uint64_t seed = 20; seed < 40; ++seed) {
    CAPTURE(seed);
    come_back_at_new_addresses(seed);
  }
}

TEST_CASE("a node of a cluster that starts again says that it is ready once it reaches a majority") {
  Scene scene(39, 3);
  for (HostIndex host = 0; host < 3; ++host) {
    stop(scene, host);
    scene.world.run_for(15s);  // the others write down that it was stopped
  }
  for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).start();
  for (const HostIndex host : {2, 1, 0}) {  // the last one to stop knows the others as stopped
    while (!scene.world.host(host).ready()) scene.world.run_for(100us);
    const Op& got = scene.get(host, 0);
    CHECK_MESSAGE(got.outcome == Op::Outcome::done, got.words);
  }
}

TEST_CASE("copies of all directories, started beside their originals, end by themselves and disturb nobody") {
  for (const bool running : {false, true}) {
    CAPTURE(running);
    Scene scene(30, 3);
    for (HostIndex host = 0; host < 3 && !running; ++host) stop(scene, host);
    std::vector<DirectoryCopy> copies;
    for (HostIndex host = 0; host < 3; ++host) copies.push_back(scene.world.host(host).disk().copy());
    for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).start();
    REQUIRE(scene.all_well(20s));
    for (int start = 0; start < 3; ++start) {  // a service manager tries again and again
      for (HostIndex host = 3; host < 6; ++host) {
        if (start == 0) scene.world.add_host().disk().restore(copies[host - 3]);
        scene.world.host(host).start();
      }
      scene.world.run_for(5s);
      for (HostIndex host = 3; host < 6; ++host) {
        CHECK_FALSE(scene.world.host(host).up());
        REQUIRE(scene.world.host(host).halted());
        CHECK(scene.world.host(host).halted()->why.find("copy") != std::string::npos);
      }
    }
    for (HostIndex host = 0; host < 3; ++host) {
      REQUIRE(scene.world.host(host).up());
      CHECK(scene.world.host(host).ready());
      CHECK(scene.world.host(host).noticed(port::NoticeKind::identity_copied) == 0);
      CHECK(scene.world.host(host).noticed(port::NoticeKind::actor_doubted) == 0);
      scene.put(host, 0, Op::Strength::all);
    }
  }
}

TEST_CASE("a directory that was copied after a crash answers reads as soon as the others have looked through it") {
  Scene scene(36, 3);
  const OpId put = scene.put(0, 0, Op::Strength::all);
  scene.world.host(0).kill();
  scene.world.host(0).disk().move_to_another();
  scene.world.host(0).start();
  REQUIRE(scene.all_well(10s));
  CHECK(scene.world.host(0).noticed(port::NoticeKind::recovering) == 1);
  REQUIRE(scene.world.run_until([&] { return scene.world.host(0).noticed(port::NoticeKind::recovered) == 1; }, 10s));
  CHECK(scene.get(0, 0, Op::Strength::all).values.contains(put));
}

TEST_CASE("it does so too if the others start after it") {
  Scene scene(37, 3);
  const OpId put = scene.put(0, 0, Op::Strength::all);
  for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).kill();
  for (HostIndex host = 0; host < 3; ++host) {
    scene.world.host(host).disk().move_to_another();
    scene.world.host(host).start();
    scene.world.run_for(70s);
  }
  REQUIRE(scene.all_well(10s));
  scene.world.run_for(10s);
  for (HostIndex host = 0; host < 3; ++host) CHECK(scene.get(host, 0, Op::Strength::all).values.contains(put));
}

TEST_CASE("one that is dead can be removed though another one is in doubt, and ends the doubt") {
  for (const std::size_t hosts : {3, 4}) {
    CAPTURE(hosts);
    Changing scene(38, hosts);
    const OpId put = scene.put(0, 0, Op::Strength::all);
    scene.world.host(2).kill();
    scene.world.retire(2);
    scene.world.host(0).kill();
    scene.world.host(0).disk().move_to_another();
    scene.world.host(0).start();
    scene.world.run_for(20s);
    const bool force = hosts == 3;  // the one intact member cannot readmit the other
    if (force) CHECK(scene.asked(1, Changing::Kind::remove, {2}).contains("'kvcli cluster remove n2 --force'"));
    if (!force) CHECK(scene.asked(1, Changing::Kind::remove, {2}).contains("would lose the acknowledged writes"));
    port::ChangeRequest removal{.kind = Changing::Kind::remove, .nodes = {scene.name(2)}, .force = force};
    removal.skip_checks = !force;
    REQUIRE(std::holds_alternative<port::ChangeReply>(scene.world.ask(1, removal).value()));
    const auto violation = Settling(scene.world, 60s).run();
    REQUIRE_MESSAGE(!violation, violation->what);
    for (const HostIndex host : {0, 1}) CHECK(scene.get_of_all(host, 0).values.contains(put));
  }
}

TEST_CASE("nodes whose addresses change while they run are found there, also after the others restart") {
  for (const HostIndex moving : {HostIndex{1}, HostIndex{3}}) {
    CAPTURE(moving);
    Scene scene(31, 3);
    const OpId put = scene.put(0, 0, Op::Strength::all);
    for (HostIndex host = 0; host < moving; ++host) scene.world.host(host).renumber(elsewhere(host));
    for (HostIndex host = 1; host < moving; ++host) scene.world.host(host).resolve_seeds({elsewhere(0)});
    scene.world.run_for(15s);
    CHECK(scene.world.host(2).noticed(port::NoticeKind::member_moved) > 0);
    stop(scene, 2);
    scene.world.host(2).start();
    REQUIRE(scene.all_well(15s));
    for (HostIndex host = 0; host < 3; ++host) CHECK(scene.get(host, 0, Op::Strength::all).values.contains(put));
    scene.check_promises();
  }
}
