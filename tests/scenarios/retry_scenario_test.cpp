#include "scene.hpp"

/// Retries by a client that gives every write the request id 1.
namespace starling::sim {
namespace {

struct ConstantIdClient : Scene {
  using Values = std::vector<Bytes>;

  ConstantIdClient() : Scene(1, 3) { REQUIRE(all_well(20s)); }

  port::PutRequest writing(Bytes value, Bytes context = {}) const {
    return {.key = session_key, .value = std::move(value), .context = std::move(context), .request_id = 1};
  }
  void write(HostIndex host, port::PutRequest request) {
    REQUIRE(std::holds_alternative<port::PutReply>(world.ask(host, std::move(request)).value()));
  }
  port::GetReply read(HostIndex host = 0) {
    return std::get<port::GetReply>(world.ask(host, port::GetRequest{.key = session_key}).value());
  }
  void erase() { write(0, {.key = session_key, .tombstone = true, .context = read().context, .request_id = 1}); }
  void check_everywhere(const Values& expected) {
    world.run_for(10s);
    for (HostIndex host = 0; host < 3; ++host) {
      Values values = read(host).values;
      std::ranges::sort(values);
      CHECK(values == expected);
    }
  }

  ring::Key session_key = *ring::Key::make("", "session");
};

TEST_CASE_FIXTURE(ConstantIdClient, "retries: the attempt at a frozen node does not bring a replaced value back") {
  const port::PutRequest login = writing("logged in", read().context);
  world.host(2).freeze();
  world.host(2).ask(login, [](const auto&) {});
  write(0, login);
  Values expected;
  SUBCASE("deleted") { erase(); }
  SUBCASE("overwritten") {
    write(0, writing("logged out", read().context));
    expected = {"logged out"};
  }
  world.run_for(3s);
  world.host(2).thaw();
  check_everywhere(expected);
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: a repeated delete without a context leaves a value written since") {
  const port::PutRequest deleting{.key = session_key, .tombstone = true, .request_id = 2};
  write(0, writing("old"));
  write(0, deleting);
  write(0, writing("new"));
  write(1, deleting);
  check_everywhere({"new"});
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: a reused id loses no write") {
  for (const char* value : {"on", "off", "on", "on"}) {
    write(0, writing(value, read().context));
    check_everywhere({value});
  }
  for (HostIndex host = 0; host < 2; ++host) {
    erase();
    check_everywhere({});
    write(host, writing("on"));
    check_everywhere({"on"});
  }
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: concurrent writers with the same id both keep their value") {
  Bytes context;
  SUBCASE("with the same context") { context = read().context; }
  SUBCASE("without a context") {}
  write(0, writing("a", context));
  write(0, writing("b", context));
  check_everywhere({"a", "b"});
}

TEST_CASE_FIXTURE(ConstantIdClient, "retries: attempts with different contexts read as one value") {
  const Bytes earlier = read().context;
  write(0, writing("old", earlier));
  write(0, writing("new", read().context));
  write(1, writing("new", earlier));
  check_everywhere({"new"});
}

}  // namespace
}  // namespace starling::sim
