#include "causal/alias.hpp"
#include "world.hpp"

using namespace starling;
using namespace starling::coordinator;
using namespace starling::coordinator::test;

namespace {

const auto old_object = object({sibling(a1, "old")});
const auto new_object = object({sibling(a2, "new")});  // a2 covers a1
const auto other_object = object({sibling(b1, "other")});

/// A read of "k" at R = 2 that finds us with `ours` and the second replica with `theirs`.
void read_apart(World& world, const causal::Object& ours, const causal::Object& theirs) {
  world.get("k");
  world.storage_answers(got(ours));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), theirs));
  world.reply(second, full(world.sent_to<wire::ReadRequest>(second), theirs));
  REQUIRE(world.answers.size() == 1);
}

}  // namespace

TEST_CASE("a replica that a read found behind is sent the joined state, and nobody else is") {
  World world;
  read_apart(world, new_object, old_object);
  const auto repairs = world.sent<wire::MergeRequest>();
  REQUIRE(repairs.size() == 1);
  CHECK(repairs[0].first == second);
  CHECK(repairs[0].second.key == key_of("k").bytes);
  CHECK(repairs[0].second.epoch == world.ring.epoch());
  CHECK(causal::decode_object(repairs[0].second.object) == new_object);
  CHECK(world.stored.empty());
  CHECK(world.noticed(port::NoticeKind::read_repaired) == 1);
}

TEST_CASE("we ourselves are repaired by a merge into our own storage, whose answer nobody waits for") {
  World world;
  read_apart(world, old_object, new_object);
  CHECK(world.sent<wire::MergeRequest>().empty());
  CHECK(causal::decode_object(world.stored_first<storage::Merge>().object) == new_object);
  world.storage_answers(storage::MergeAnswer{true});
  CHECK(world.answers.size() == 1);
}

TEST_CASE("replicas that each lack the other's sibling are both repaired") {
  World world;
  read_apart(world, old_object, other_object);
  const auto joined = object({sibling(a1, "old"), sibling(b1, "other")});
  CHECK(causal::decode_object(world.sent_to<wire::MergeRequest>(second).object) == joined);
  CHECK(causal::decode_object(world.stored_first<storage::Merge>().object) == joined);
  CHECK(world.noticed(port::NoticeKind::read_repaired) == 2);
}

TEST_CASE("a replica that has not heard of a delete is sent it") {
  World world;
  const auto deleted = object({tombstone(a2)});
  read_apart(world, deleted, old_object);
  CHECK(causal::decode_object(world.sent_to<wire::MergeRequest>(second).object) == deleted);
}

TEST_CASE("a value is deleted if another replica has the alias of its dot") {
  World world;
  causal::Object deleted;
  deleted.context.advance({causal::alias_of(a1.actor), a1.n});
  read_apart(world, deleted, old_object);
  const auto repairs = world.sent<wire::MergeRequest>();
  REQUIRE(repairs.size() == 1);
  CHECK_FALSE(causal::join(*causal::decode_object(repairs[0].second.object), old_object).live());
  CHECK(world.stored.empty());
}

TEST_CASE("replicas that agree are left alone") {
  World world;
  world.get("k");
  world.storage_answers(got(old_object));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), old_object));
  REQUIRE(world.answers.size() == 1);
  CHECK(world.sent<wire::MergeRequest>().empty());
  CHECK(world.stored.empty());
}

TEST_CASE("a replica that only covers less than another lacks nothing") {
  World world;
  const auto covers_more = object({sibling(a2, "new")}, seen({b1}));
  world.get("k", level(3));
  const auto to_third = world.sent_to<wire::ReadRequest>(third);
  world.storage_answers(got(new_object));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), covers_more));
  world.reply(third, digest(to_third, old_object));
  world.reply(second, full(world.sent_to<wire::ReadRequest>(second), covers_more));
  world.reply(third, full(world.sent_to<wire::ReadRequest>(third), old_object));
  const auto repairs = world.sent<wire::MergeRequest>();
  REQUIRE(repairs.size() == 1);
  CHECK(repairs[0].first == third);
}

TEST_CASE("what is too large for a message is not sent to a replica that is behind, but merged where we are") {
  causal::Object large;
  for (std::uint64_t n = 1; n <= 9; ++n) large.siblings.push_back(sibling({{7}, n}, Bytes(8 * 1024 * 1024, 'x')));
  large = object(std::move(large.siblings));
  World world;
  read_apart(world, large, other_object);
  CHECK(world.sent<wire::MergeRequest>().empty());
  CHECK(std::holds_alternative<storage::Merge>(world.stored.front().command));
  CHECK(world.answer<port::GetReply>().values.size() == 10);
}
