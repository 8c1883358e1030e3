#include "runtime/sites/site_calls.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <optional>

#include "../client/fake_node.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

constexpr ClusterId source_cluster{7};

/// Returns a node that answers every call with its name, or else with this error.
std::unique_ptr<client::FakeNode> source_node(const std::string& name, const std::string& error = {},
                                              ClusterId cluster = source_cluster) {
  auto node = std::make_unique<client::FakeNode>(name, [=](std::string_view, wire::Reader) {
    if (!error.empty()) return client::FakeNode::error(error, "says " + name);
    return client::FakeNode::result([&](wire::Packer& packer) { wire::pack_bin(packer, name); });
  });
  node->set_cluster(to_string(cluster));
  return node;
}

/// Makes one call at a time.
class SiteCaller final : public EventSink {
 public:
  explicit SiteCaller(port::SiteEndpoint endpoint, Duration timeout = 2min)
      : endpoint_(std::move(endpoint)), calls_(loop_, *this, Random(1), timeout) {
    endpoint_.cluster = source_cluster;
    uv_timer_start(
        waking_.get(), [](uv_timer_t*) {}, 5, 5);
  }

  Result<Bytes> call(bool elsewhere = false, std::size_t answer_bytes_max = UINT32_MAX) {
    answer_.reset();
    calls_.start(
        {{}, {.endpoint = endpoint_, .elsewhere = elsewhere, .answer_bytes_max = answer_bytes_max}, "request"});
    while (!answer_) turn();
    return *answer_;
  }

  void idle(Duration time) {
    for (const Instant end = loop_.now() + time; loop_.now() < end;) turn();
  }

  /// Repeats the call until this node answers it. Returns false after a minute.
  bool reaches(const std::string& name) {
    for (const Instant end = loop_.now() + 1min; loop_.now() < end;)
      if (call().value_or("") == name) return true;
    return false;
  }

  void handle(port::Event&& event) override {
    CHECK(!answer_.has_value());
    answer_ = std::get<port::SiteAnswer>(event).payload;
  }

 private:
  void turn() {
    calls_.tick();
    calls_.flush();
    uv_run(loop_.get(), UV_RUN_ONCE);
  }

  port::SiteEndpoint endpoint_;
  runtime::Loop loop_;
  Handle<uv_timer_t> waking_{[this](uv_timer_t* timer) { return uv_timer_init(loop_.get(), timer); }};
  SiteCalls calls_;
  std::optional<Result<Bytes>> answer_;
};

}  // namespace

TEST_CASE("a site's members are dialled only once its given address has failed") {
  auto given = source_node("given");
  const auto member = source_node("member");
  SiteCaller caller({.addresses = {given->address()}, .members = {member->address()}});
  CHECK(caller.call().value_or("") == "given");
  CHECK(member->greetings() == 0);
  given.reset();
  CHECK(caller.reaches("member"));
}

TEST_CASE("a site is reached although its given address is silent from the start") {
  const auto given = source_node("given"), member = source_node("member");
  given->fall_silent();
  CHECK(SiteCaller({.addresses = {given->address()}, .members = {member->address()}}, 300ms).reaches("member"));
}

TEST_CASE("calls to a site leave a node that is cut off from its cluster") {
  const auto given = source_node("given", "UNAVAILABLE"), member = source_node("member");
  CHECK(SiteCaller({.addresses = {given->address()}, .members = {member->address()}}).reaches("member"));
}

TEST_CASE("a load balancer gets a new connection when the core asks for another node, but not each time") {
  const auto balancer = source_node("balancer");
  SiteCaller caller({.addresses = {balancer->address()}});
  for (const bool elsewhere : {false, true, true}) CHECK(caller.call(elsewhere).has_value());
  CHECK(balancer->greetings() == 2);
}

TEST_CASE("a site is dialled only for a call, so a wrong login is not tried again and again") {
  const auto node = source_node("node", "UNAUTHENTICATED");
  SiteCaller caller({.addresses = {node->address()}});
  CHECK(!caller.call().has_value());
  caller.idle(200ms);
  CHECK(node->greetings() == 1);
}

TEST_CASE("a node of another cluster gets no call of a link") {
  const auto other = source_node("other", "", ClusterId{8}), member = source_node("member");
  CHECK(SiteCaller({.addresses = {other->address()}, .members = {member->address()}}).reaches("member"));
  const Result<Bytes> refused = SiteCaller({.addresses = {other->address()}}).call();
  REQUIRE(!refused.has_value());
  CHECK(refused.error().code == ErrorCode::wrong_cluster);
  CHECK(other->requests() == 0);
}

TEST_CASE("a site's error keeps a code that the client library does not have") {
  const auto node = source_node("node", "STALE_RING");
  const Result<Bytes> answer = SiteCaller({.addresses = {node->address()}}).call();
  REQUIRE(!answer.has_value());
  CHECK(answer.error().code == ErrorCode::stale_ring);
  CHECK(answer.error().message == "says node");
}

TEST_CASE("an answer that is too long for its request fails the call") {
  client::FakeNode node("node", [](std::string_view, wire::Reader) {
    return client::FakeNode::result([](wire::Packer& packer) { wire::pack_bin(packer, Bytes(1 << 20, 'x')); });
  });
  node.set_cluster(to_string(source_cluster));
  CHECK(!SiteCaller({.addresses = {node.address()}}).call(false, 1000).has_value());
  CHECK(SiteCaller({.addresses = {node.address()}}).call(false, 1 << 20).has_value());
}

TEST_CASE("a link's login cannot make a node read files") {
  const auto node = source_node("node");
  const std::string login = "certificate = \"link.pem\"\nprivate_key = \"link.key\"\n";
  const Result<Bytes> answer = SiteCaller({.addresses = {node->address()}, .login = login}).call();
  REQUIRE(!answer.has_value());
  CHECK(answer.error().message.contains("use a login with a token"));
}
