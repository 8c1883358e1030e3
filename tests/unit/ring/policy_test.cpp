#include "ring/policy.hpp"

#include <doctest/doctest.h>

#include <array>
#include <string>

#include "members.hpp"
#include "ring/change.hpp"
#include "ring/lineage.hpp"
#include "ring/next_assignment.hpp"
#include "ring/plan.hpp"

using namespace starling;
using namespace starling::ring;

namespace {

using PolicyKind = PolicyChange::Kind;

User user_named(const std::string& name, Grants grants = {}) {
  return {.name = name, .token = hash_token(name), .grants = std::move(grants)};
}

Policy two_users() {
  return {.upgrade = Upgrade::to_0_4,
          .secret = Secret{7},
          .users = {user_named("ann", {.read = {"a", "b"}, .monitor = true}), user_named("bob", {.write = {"c"}})}};
}

Ring three_members(Policy policy) {
  RingParts parts{.cluster = {1}, .epoch = {1}, .replicas = 2, .members = members_in_zones(3, 1)};
  parts.present = plan(parts.members, 8, 2).value();
  parts.policy = std::move(policy);
  return Ring::make(std::move(parts)).value();
}

ErrorCode refusal_of(const Policy& policy, const PolicyChange& change) {
  const auto changed = ring::apply(policy, change);
  REQUIRE_FALSE(changed);
  return changed.error().code;
}

}  // namespace

TEST_CASE("users wait for the end of the upgrade") {
  const auto refused = ring::apply({}, {PolicyKind::add, user_named("ann")});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("kvcli cluster upgrade finish"));
  const Policy finished = ring::apply({}, {PolicyKind::finish_upgrade}).value();
  CHECK(ring::apply(finished, {PolicyKind::add, user_named("ann")})->find("ann") != nullptr);
}

TEST_CASE("each change of a policy takes effect, and repeating it changes nothing") {
  const User rotated{.name = "ann", .token = hash_token("new")};
  for (const PolicyChange& change : std::vector<PolicyChange>{{PolicyKind::add, user_named("amy")},
                                                              {PolicyKind::grant, user_named("ann", {.admin = true})},
                                                              {PolicyKind::revoke, user_named("ann", {.read = {"a"}})},
                                                              {PolicyKind::rotate, rotated, true},
                                                              {PolicyKind::rotate, rotated, false},
                                                              {PolicyKind::remove, user_named("bob")}}) {
    const Policy once = ring::apply(two_users(), change).value();
    CHECK(once != two_users());
    CHECK(ring::apply(once, change).value() == once);
  }
}

TEST_CASE("grant and revoke touch only the named permissions") {
  Policy policy = ring::apply(two_users(), {PolicyKind::grant, user_named("ann", {.write = {"w"}})}).value();
  policy = ring::apply(policy, {PolicyKind::revoke, user_named("ann", {.read = {"a"}, .backup = true})}).value();
  CHECK(policy.find("ann")->grants == Grants{.read = {"b"}, .write = {"w"}, .monitor = true});
}

TEST_CASE("a rotation keeps the old token only on request") {
  const User rotated{.name = "ann", .token = hash_token("new")};
  const Policy both = ring::apply(two_users(), {PolicyKind::rotate, rotated, true}).value();
  CHECK(both.find("ann")->previous_token == hash_token("ann"));
  CHECK_FALSE(ring::apply(both, {PolicyKind::rotate, rotated, false})->find("ann")->previous_token);
}

TEST_CASE("bad names, taken names and tokens, and unknown users are refused") {
  for (const std::string& name : std::vector<std::string>{"", "-x", "a b", "a\n", "cluster-key", std::string(65, 'a')})
    CHECK(refusal_of(two_users(), {PolicyKind::add, user_named(name)}) == ErrorCode::invalid);
  CHECK(ring::apply(two_users(), {PolicyKind::grant, user_named("ann", {.read = {""}})}));  // the default bucket
  for (const Bytes& bucket : {Bytes(1, '\0'), Bytes(256, 'b')})
    CHECK(refusal_of(two_users(), {PolicyKind::grant, user_named("ann", {.read = {bucket}})}) == ErrorCode::invalid);
  CHECK(refusal_of(two_users(), {PolicyKind::add, user_named("ann")}) == ErrorCode::invalid);
  CHECK(refusal_of(two_users(), {PolicyKind::add, {.name = "eve", .token = hash_token("bob")}}) == ErrorCode::invalid);
  CHECK(refusal_of(two_users(), {PolicyKind::grant, user_named("eve")}) == ErrorCode::not_found);
}

TEST_CASE("a policy is bounded in users and in bytes") {
  Policy full{.upgrade = Upgrade::to_0_4};
  for (std::size_t i = 0; i < users_max; ++i) full.users.push_back(user_named("u" + std::to_string(10'000 + i)));
  CHECK(check_policy(full));
  CHECK(refusal_of(full, {PolicyKind::add, user_named("more")}) == ErrorCode::invalid);
  Grants many;
  for (std::size_t i = 0; i < policy_bytes_max / 200; ++i) many.read.insert(Bytes(200, 'b') + std::to_string(i));
  CHECK(refusal_of(two_users(), {PolicyKind::grant, user_named("ann", many)}) == ErrorCode::invalid);
}

TEST_CASE("only a ring with a policy has the new format, and its bytes are canonical") {
  CHECK(encode(three_members({})).front() == 2);
  const Bytes bytes = encode(three_members(two_users()));
  CHECK(bytes.front() == 3);
  CHECK(decode_ring(bytes).value() == three_members(two_users()));
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    CHECK_FALSE(decode_ring(bytes.substr(0, at)));
    for (const int bit : {0x01, 0x40, 0x80}) {
      Bytes flipped = bytes;
      flipped[at] = static_cast<char>(flipped[at] ^ bit);
      if (const auto ring = decode_ring(flipped)) CHECK(encode(*ring) == flipped);
    }
  }
}

TEST_CASE("a new incarnation follows in every stage, ends its partitions' rounds, and stays") {
  const Ring settled = three_members({.upgrade = Upgrade::to_0_5});
  std::vector<Member> members(settled.members().begin(), settled.members().end());
  members.front().standing = Standing::leaving;
  const NodeId node = members.back().id;
  const Assignment assignment = next_assignment(settled, members, {}).value();
  const Ring begun = begin_change(settled, members, assignment).value();
  for (const Ring& ring : {settled, begun, read_from_new(begun)}) {
    const Ring next = with_incarnation(ring, node, 7);
    CHECK(may_follow(ring, next));
    CHECK(next.ancestors().front() == hash_of(ring));
    CHECK(next.has_moved() == ring.has_moved());
    for (const PartitionId partition : ring.partitions_of(node)) CHECK(next.version(partition) == next.epoch());
    RingParts unfenced = next.parts();
    unfenced.versions = ring.parts().versions;
    CHECK_FALSE(may_follow(ring, Ring::make(unfenced).value()));
    CHECK_FALSE(may_follow(next, with_policy(next, {.upgrade = Upgrade::to_0_4})));
  }
  CHECK(begin_change(with_incarnation(settled, node, 7), members, assignment)->find(node)->incarnation == 7);
}

TEST_CASE("no ring undoes a finished upgrade") {
  for (const Release& finished : releases) {
    const Ring ring = three_members({.upgrade = finished.upgrade});
    for (const Release& other : releases)
      if (other.upgrade < finished.upgrade)
        CHECK_FALSE(may_follow(ring, with_policy(ring, {.upgrade = other.upgrade})));
  }
}

TEST_CASE("every derived ring keeps the policy, and a new policy follows in every stage") {
  const Ring settled = three_members(two_users());
  std::vector<Member> members(settled.members().begin(), settled.members().end());
  members.front().standing = Standing::leaving;
  const Ring begun = begin_change(settled, members, next_assignment(settled, members, {}).value()).value();
  const Ring forced = begin_lineage(begun, std::array{members.front().id}, LineageId{5}).value();
  CHECK_FALSE(same_placement(settled, abort_change(begun)));
  const Policy fewer = ring::apply(two_users(), {PolicyKind::remove, user_named("bob")}).value();
  for (const Ring& ring : {begun, read_from_new(begun), settle(read_from_new(begun)), abort_change(begun), forced}) {
    CHECK(ring.policy() == two_users());
    const Ring next = with_policy(ring, fewer);
    CHECK(may_follow(ring, next));
    CHECK(next.parts().versions == ring.parts().versions);
    CHECK_FALSE(may_follow(ring, with_policy(ring, {})));
    CHECK_FALSE(may_follow(ring, with_policy(ring, {.upgrade = Upgrade::to_0_4, .secret = Secret{8}})));
  }
}

TEST_CASE("bucket defaults change one by one, survive the encoding, and vanish when all are reset") {
  Policy policy{.upgrade = Upgrade::to_0_4};
  const auto set = [&](BucketChange change) {
    policy = ring::apply(policy, {.kind = PolicyKind::set_bucket, .bucket = std::move(change)}).value();
    CHECK(decode_policy(encode(policy)) == policy);
  };
  const QuorumLevel two{QuorumLevel::Kind::number, 2};
  set({.bucket = "", .replace = true, .ttl_ms = ttl_ms_max});
  set({.bucket = "", .w = two});
  CHECK(policy.defaults_of("") == BucketDefaults{.replace = true, .ttl_ms = ttl_ms_max, .w = two});
  CHECK(policy.defaults_of("other") == BucketDefaults{});
  set({.bucket = "", .replace = false, .ttl_ms = 0, .w = QuorumLevel{}});
  CHECK(policy.buckets.empty());
}

TEST_CASE("bucket defaults beyond their limits are refused") {
  Policy policy{.upgrade = Upgrade::to_0_4};
  const auto refusal = [&](BucketChange change) {
    return refusal_of(policy, {.kind = PolicyKind::set_bucket, .bucket = std::move(change)});
  };
  CHECK(refusal({.bucket = Bytes(256, 'b'), .replace = true}) == ErrorCode::invalid);
  CHECK(refusal({.ttl_ms = ttl_ms_max + 1}) == ErrorCode::invalid);
  CHECK(refusal({.r = QuorumLevel{QuorumLevel::Kind::number, 0}}) == ErrorCode::invalid);
  for (std::size_t i = 0; i < buckets_with_defaults_max; ++i) policy.buckets[std::to_string(i)].replace = true;
  CHECK(check_policy(policy));
  CHECK(refusal({.bucket = "one more", .replace = true}) == ErrorCode::invalid);
}

TEST_CASE("no rotation drops a token that its caller has not seen, and each token keeps its expiry") {
  const auto rotation = [](const char* token, std::uint64_t expires_ms) {
    return PolicyChange{
        PolicyKind::rotate, {.name = "ann", .token = hash_token(token), .expires_ms = expires_ms}, true};
  };
  Policy policy = two_users();
  CHECK(ring::apply(policy, rotation("second", 20)).error().message.contains("upgrade finish"));
  policy.upgrade = Upgrade::to_0_5;
  policy.users[0].expires_ms = 10;
  policy = ring::apply(policy, rotation("second", 20)).value();
  CHECK((policy.users[0].previous_expires_ms == 10 && policy.users[0].expires_ms == 20));
  CHECK(decode_policy(encode(policy)).value() == policy);
  CHECK(refusal_of(policy, rotation("third", 0)) == ErrorCode::invalid);

  PolicyChange drop{.kind = PolicyKind::rotate, .user = user_named("ann"), .if_current = true};
  CHECK(refusal_of(policy, drop) == ErrorCode::invalid);
  drop.user.token = hash_token("second");
  policy = ring::apply(policy, drop).value();
  CHECK((!policy.users[0].previous_token && policy.users[0].expires_ms == 20));
}

TEST_CASE("a requester needs its token and the role admin") {
  Policy policy = two_users();
  policy.users[0].grants.admin = true;
  CHECK(check_administrator(policy, Requester{"ann", hash_token("ann")}));
  CHECK(check_administrator(policy, Requester{"ann"}));
  CHECK(check_administrator(policy, Requester{"ann", hash_token("old")}).error().code == ErrorCode::unauthenticated);
  CHECK(check_administrator(policy, Requester{"amy"}).error().code == ErrorCode::unauthenticated);
  CHECK(check_administrator(policy, Requester{"bob"}).error().code == ErrorCode::denied);
}
