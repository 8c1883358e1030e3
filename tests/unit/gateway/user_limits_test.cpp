#include <list>

#include <doctest/doctest.h>

#include "visit.hpp"

using namespace starling;
using namespace starling::gateway;

namespace {

/// The user "writer" and further connections, whose requests stay in flight.
struct Crowd : Visit {
  Crowd() : Visit(Caller::Via::msgpack) { log_in("stl_writer"); }

  /// Continues on a new connection.
  void become(std::string_view token) {
    earlier.push_back(std::exchange(session, connect(Caller::Via::msgpack)));
    asked.clear();
    log_in(token);
  }
  Bytes send_puts(std::size_t count) {
    Bytes puts;
    while (count-- > 0) puts += small_put();
    return send(puts);
  }

  UserLimits& limits = gateway.users.limits;
  std::vector<std::unique_ptr<Conversation>> earlier;
};

}  // namespace

TEST_CASE("users who leak connections leave some to the next user, and a reserve to administrators and probes") {
  UserLoads loads;
  loads.limits.node_connections = 192;
  std::list<UserShare> open;
  const auto leak = [&](const Account& account) {
    std::size_t count = 0;
    while (open.emplace_back(loads).join(account)) ++count;
    return count;
  };
  CHECK(leak({.name = "first"}) == 135);
  CHECK(leak({.name = "second"}) == 27);
  CHECK(leak({.name = "third"}) + leak({.name = "fourth"}) + leak({.name = "fifth"}) == 6);
  CHECK(leak({.name = "ops", .admin = true}) == 15);
  CHECK(open.emplace_back(loads).join({.name = "cluster-key", .key_holder = true}));
  CHECK(loads.warnings().front().contains("limits.user_connections"));
  open.clear();
  loads.tick(Instant{} + 2min);
  CHECK(loads.by_user().empty());
}

TEST_CASE("a user's requests are paced at half of the limit and refused at the limit, and nobody else's") {
  Crowd crowd;
  crowd.limits.requests = 4;
  CHECK(crowd.send_puts(10).empty());
  CHECK(crowd.asked.size() == 2);
  for (const bool refused : {false, false, true}) {
    crowd.become("stl_writer");
    CHECK(crowd.send_puts(1).contains("OVERLOADED") == refused);
    CHECK(crowd.asked.empty() == refused);
  }
  CHECK(crowd.send(request(1, "ping", array())).contains("pong"));
  crowd.become("stl_write_all");
  CHECK(crowd.serve(small_put()).contains("siblings"));
  crowd.become("stl_writer");
  crowd.earlier.clear();
  CHECK(crowd.serve(small_put()).contains("siblings"));
}

TEST_CASE("the core learns which requests are of one user") {
  Crowd crowd;
  const auto user_of = [&](const char* token) {
    crowd.become(token);
    crowd.send_puts(1);
    return crowd.asked.back().priority.user;
  };
  const std::uint64_t writer = user_of("stl_writer");
  CHECK(writer != 0);
  CHECK(user_of("stl_write_all") != writer);
  CHECK(user_of("stl_writer") == writer);
}

TEST_CASE("pipelines and batches give way only while another user is active") {
  Crowd crowd;
  crowd.send_puts(64);
  crowd.become("stl_writer");
  crowd.send_puts(64);
  CHECK(crowd.asked.size() == 64);
  crowd.become("stl_write_all");
  crowd.serve(small_put());
  crowd.become("stl_writer");
  SUBCASE("pipeline") { crowd.send_puts(2); }
  SUBCASE("batch") { crowd.send(request(1, "kv.mput", array(array(array("a", "1"), array("b", "2"))))); }
  CHECK(crowd.asked.size() == 1);
  const std::size_t before = crowd.writes;
  crowd.serve({});
  CHECK(crowd.serve({}).contains("siblings"));
  CHECK(crowd.writes == before + 2);
}

TEST_CASE("the rate counts a batch's items, and a client that ignores refusals is paused") {
  Crowd crowd;
  crowd.limits.rate = 2;
  CHECK(crowd.serve(request(1, "kv.mput", array(array(array("a", "1"), array("b", "2"))))).contains("siblings"));
  CHECK(crowd.send_puts(100).contains("limits.user_rate"));
  CHECK((crowd.asked.empty() && crowd.gateway.users.refusals() == 64 && !crowd.session->wants_input()));
  crowd.gateway.users.tick(Instant{} + 1s);
  crowd.send({});
  CHECK(crowd.asked.size() == 2);
}

TEST_CASE("a user's bytes are limited over all its connections, except for one large value and small requests") {
  Crowd crowd;
  crowd.limits.bytes = 100'000;
  const Bytes large = request(1, "kv.put", array("k", Bytes(300'000, 'v')));
  CHECK(crowd.send(large.substr(0, 200'000)).empty());
  crowd.become("stl_writer");
  CHECK(crowd.serve(small_put()).contains("siblings"));
  CHECK(crowd.send(large.substr(0, 200'000)).contains("limits.user_bytes"));
  crowd.become("stl_write_all");
  CHECK(crowd.send(large.substr(0, 200'000)).empty());
}

TEST_CASE_FIXTURE(Crowd, "the login of a certificate is audited and limited, even on an idle connection") {
  limits.connections = 2;
  remote.certified_user = "writer";
  audited.clear();
  const auto idle = connect(Caller::Via::msgpack);
  CHECK(audited == std::vector<std::string>{"logged_in writer  []"});
  earlier.push_back(std::exchange(session, connect(Caller::Via::msgpack)));
  CHECK(send_puts(1).contains("limits.user_connections"));

  remote.certified_user = "removed";
  session = connect(Caller::Via::msgpack);
  CHECK(send_puts(1).contains("who is no user"));
  CHECK(audited.back() == "login_failed  kv.put [removed]");
}
