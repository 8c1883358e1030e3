#include "world.hpp"

using namespace starling;
using namespace starling::coordinator;
using namespace starling::coordinator::test;

TEST_CASE("bucket sizes include atomic keys, and ignore refusals and repeated replies") {
  World world;
  world.ask(port::BucketsRequest{});
  const auto request = world.sent_to<wire::BucketSizesRequest>(second).request;
  for (int repeat = 0; repeat < 2; ++repeat)
    world.reply(second, wire::BucketSizesReply{.request = request, .buckets = {{"a", 5, 50}, {"new", 1, 9}}});
  world.reply(third, wire::BucketSizesReply{request, Error{ErrorCode::overloaded, "busy"}});
  world.lose(stranger);
  world.storage_answers(storage::MeasureBucketsAnswer{{{"a", false, 3, 30}, {"a", true, 2, 20}}});
  CHECK(world.answer<port::BucketsReply>().sizes == std::vector<wire::BucketSize>{{"a", 5, 50}, {"new", 1, 5}});
}

TEST_CASE("items count as keys of their bucket, and on their own") {
  World world;
  world.down = {second, third, stranger};
  world.ask(port::BucketsRequest{});
  world.storage_answers(storage::MeasureBucketsAnswer{{{"a", false, 3, 30}, {"a", false, 2, 20, true}}});
  CHECK(world.answer<port::BucketsReply>().sizes == std::vector<wire::BucketSize>{{"a", 5, 50, 2}});
}

TEST_CASE("older members are not asked for bucket sizes, and their partitions are reported as missing") {
  World world({second, third});
  world.peer_version = 3;
  world.ask(port::BucketsRequest{});
  CHECK(world.messages.empty());
  CHECK(world.stored_first<storage::MeasureBuckets>().excluded.size() == partitions);
  world.storage_answers(storage::MeasureBucketsAnswer{});
  CHECK(world.answer<port::BucketsReply>().partitions_missing == partitions);
}

TEST_CASE("of too many buckets the largest are listed") {
  World world;
  world.down = {second, third, stranger};
  world.ask(port::BucketsRequest{});
  storage::MeasureBucketsAnswer measured;
  for (std::size_t bytes = 0; bytes <= wire::listed_buckets_max; ++bytes)
    measured.buckets.push_back({std::to_string(bytes), false, 1, bytes});
  world.storage_answers(std::move(measured));
  const auto reply = world.answer<port::BucketsReply>();
  CHECK(reply.truncated);
  REQUIRE(reply.sizes.value().size() == wire::listed_buckets_max);
  CHECK(reply.sizes.value().front().name == "1");
}
