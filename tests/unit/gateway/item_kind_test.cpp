#include <doctest/doctest.h>

#include "channel_client.hpp"
#include "gateway/operation/methods.hpp"

namespace starling::gateway {
namespace {

/// Clients that declare the default bucket's items atomic, one core request at a time.
struct Declarations {
  Declarations() { gateway.access.set_policy(policy); }

  static void declare(ChannelClient& client) {
    const ring::PolicyChange change{.kind = ring::PolicyChange::Kind::set_bucket, .bucket = {.atomic_items = true}};
    client.channel.submit({&method_named("bucket.set"), {}, op::Direct{port::PolicyRequest{change}}});
  }
  port::ClientReply answer(const port::ClientRequest& request) {
    const auto* change = std::get_if<port::PolicyRequest>(&request);
    if (change == nullptr && has_items) return port::ScanReply{.items = {{.key = "c"}}};
    if (change == nullptr) return port::ScanReply{};
    const auto next = ring::apply(policy, change->change);
    if (!next) return port::Failure{next.error()};
    gateway.access.set_policy(policy = *next);
    return port::PolicyReply{.unaware = unaware};
  }
  void advance(ChannelClient& client, int requests = 10) {
    while (requests-- > 0)
      for (const Asked& asked : client.poll()) client.channel.reply(asked.id, answer(asked.request));
  }
  static bool has_failed(const ChannelClient& client) {
    return std::holds_alternative<port::Failure>(client.outcome.value());
  }

  ring::Policy policy{.upgrade = ring::Upgrade::to_0_6};
  Gateway gateway{.random = [ids = Random(1)]() mutable { return ids.next(); }};
  StoreNode node;
  ChannelClient first{gateway, node}, second{gateway, node};
  bool has_items{};
  std::vector<std::string> unaware;
};

TEST_CASE("item kinds: two equal declarations leave the bucket atomic and open, in any order of their steps") {
  for (unsigned order = 0; order < 256; ++order) {
    Declarations both;
    Declarations::declare(both.first);
    Declarations::declare(both.second);
    for (unsigned turn = 0; turn < 24; ++turn) {
      both.advance(((turn < 8 ? order >> turn : turn) & 1) != 0 ? both.first : both.second, 1);
      both.has_items |= both.policy.has_atomic_items();  // the winner begins to write
    }
    REQUIRE_MESSAGE(both.policy.defaults_of("") == ring::BucketDefaults{.atomic_items = true}, order);
  }
}

TEST_CASE_FIXTURE(Declarations, "item kinds: a refusal after the bucket was closed opens it unchanged") {
  declare(first);
  advance(first, 1);
  SUBCASE("an item was written") { has_items = true; }
  SUBCASE("a member does not confirm") { unaware = {"n2"}; }
  advance(first);
  CHECK(has_failed(first));
  CHECK(policy.buckets.empty());
}

TEST_CASE_FIXTURE(Declarations, "item kinds: a write is not acknowledged once its bucket is closed") {
  second.channel.submit({&method_named("item.put"), {}, op::Put{.key = ring::Key::make_item("", "c", "k").value()}});
  const auto writes = second.poll();
  declare(first);
  advance(first, 2);
  second.channel.reply(writes.at(0).id, port::PutReply{});
  CHECK((std::get<port::Failure>(second.outcome.value()).error.code == ErrorCode::in_doubt));
}

TEST_CASE_FIXTURE(Declarations, "item kinds: repeating an interrupted command opens the bucket, also if it has items") {
  declare(first);
  advance(first, 2);
  REQUIRE(policy.defaults_of("").kind_change != 0);
  has_items = true;
  declare(second);
  advance(second);
  CHECK(has_failed(second));
  CHECK(policy.buckets.empty());
}

}  // namespace
}  // namespace starling::gateway
