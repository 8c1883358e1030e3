#include "base/error_table.hpp"
#include "format/reserved_bucket.hpp"
#include "port/complete_read.hpp"
#include "world.hpp"

using namespace starling;
using namespace starling::coordinator;
using namespace starling::coordinator::test;

namespace {

PartitionId partition_of(const World& world, const ring::Key& key) { return world.ring.partition_of(key.token); }

port::BackupScanRequest copy_of(PartitionId partition, Bytes cursor = {}) {
  return {.partition = partition, .cursor = std::move(cursor), .r = level(1)};
}

port::RestoreRequest restored(const ring::Key& key, const causal::Object& state, port::QuorumLevel w = {}) {
  return {.key = key, .state = causal::encode(state), .w = w};
}

/// Begins a restore, and answers its read with `current`.
void restore(World& world, const port::RestoreRequest& request, const causal::Object& current = {}) {
  world.messages.clear();
  world.ask(request);
  const auto reads = world.sent<wire::ReadRequest>();
  if (!world.stored.empty()) world.storage_answers(got(current));
  for (const auto& [node, read] : reads) world.reply(node, read.full ? full(read, current) : digest(read, current));
}

}  // namespace

TEST_CASE("a copy has all rows of its partition as they are stored, the deleted and the cluster's own too") {
  World world({us});
  const auto deleted = object({}, seen({a2}));
  const auto live = object({sibling(a1, "one"), sibling(b1, "two")});
  const auto chunk = *ring::Key::make(ring::reserved_bucket, "chunk");
  const PartitionId partition = partition_of(world, chunk);
  world.ask(copy_of(partition));
  const auto scan = world.stored_first<storage::Scan>();
  CHECK(scan.partition == partition);
  CHECK(scan.prefix.empty());
  std::vector<storage::ScannedRow> rows{{chunk, live}};
  for (int i = 0; rows.size() < 2; ++i)
    if (const auto key = key_of(std::to_string(i)); partition_of(world, key) == partition)
      rows.push_back({key, deleted});
  std::ranges::sort(rows, {}, &storage::ScannedRow::key);
  world.storage_answers(storage::ScanAnswer{rows, {}});
  const auto reply = world.answer<port::BackupReply>();
  CHECK(reply.cursor.empty());  // though other partitions follow
  REQUIRE(reply.items.size() == 2);
  for (std::size_t i = 0; i < 2; ++i) {
    CHECK(reply.items[i].key == rows[i].key.bytes);
    CHECK(reply.items[i].states == std::vector{causal::encode(rows[i].object)});
    CHECK(reply.items[i].live == rows[i].object.siblings.size());
  }
}

TEST_CASE("a copy names atomic keys, without their ballots") {
  World world({us});
  const auto key = *ring::Key::make_atomic("", "lock");
  world.ask(copy_of(partition_of(world, key)));
  world.storage_answers(storage::ScanAnswer{{{key, object({sibling(a1, "register")})}}, {}});
  const auto reply = world.answer<port::BackupReply>();
  REQUIRE(reply.items.size() == 1);
  CHECK((reply.items[0].key == key.bytes && reply.items[0].states.empty()));
}

TEST_CASE("a copy of siblings that are large together comes in parts that can be restored one after the other") {
  World world({us});
  const Bytes large(5'000'000, 'x');
  const auto key = key_of("films");
  world.ask(copy_of(partition_of(world, key)));
  world.storage_answers(storage::ScanAnswer{{{key, object({sibling(a1, large), sibling(b1, large)})}}, {}});
  const auto reply = world.answer<port::BackupReply>();
  REQUIRE(reply.items.size() == 1);
  REQUIRE(reply.items[0].states.size() == 2);
  causal::Object joined;
  for (const Bytes& part : reply.items[0].states)
    joined = causal::join(std::move(joined), causal::decode_filled_object(part).value());
  CHECK(joined.siblings.size() == 2);
  for (const auto& one : joined.siblings) CHECK(one.value == large);
}

TEST_CASE("copies of partitions that are not there, and cursors of others, are refused") {
  World world({us});
  world.ask(copy_of({partitions}));
  CHECK(world.failure() == ErrorCode::invalid);
  world.answers.clear();
  world.ask(copy_of({1}, Bytes("\1\0\2", 3)));
  CHECK(world.failure() == ErrorCode::invalid);
}

TEST_CASE("a kept state is joined at the replicas as it is, and done when a quorum has it") {
  World world;
  const auto state = object({sibling(a1, "then")});
  restore(world, restored(key_of("k"), state));
  CHECK(world.stored_first<storage::Merge>().object == causal::encode(state));
  CHECK(world.sent<wire::MergeRequest>().size() == 2);
  const auto merge = world.sent_to<wire::MergeRequest>(third);
  CHECK(merge.object == causal::encode(state));
  world.reply(third, wire::MergeReply{merge.request, {}});
  CHECK(world.answers.empty());
  world.storage_answers(storage::MergeAnswer{});
  world.answer<port::PutReply>();
  CHECK(world.coordinator.in_flight() == 0);
}

TEST_CASE("a restore sends no value that has been replaced, since an empty replica would keep it") {
  const auto saved = object({sibling(a1, "replaced"), sibling(b1, "lost")});
  World world;
  restore(world, restored(key_of("k"), saved), object({sibling(a2, "replacement")}));
  CHECK(world.sent_to<wire::MergeRequest>(third).object ==
        causal::encode(object({sibling(a2, "replacement"), sibling(b1, "lost")})));

  World deleted;
  restore(deleted, restored(key_of("k"), saved), object({}, seen({a2, b1})));
  deleted.answer<port::PutReply>();
  CHECK(deleted.sent<wire::MergeRequest>().empty());
}

TEST_CASE("a node that is no replica restores too") {
  World world({second, third, stranger});
  restore(world, restored(key_of("k"), object({sibling(a1, "then")}), level(1)));
  CHECK(world.stored.empty());
  CHECK(world.sent<wire::MergeRequest>().size() == 3);
  world.reply(second, wire::MergeReply{world.sent_to<wire::MergeRequest>(second).request, {}});
  world.answer<port::PutReply>();
}

TEST_CASE("what is restored goes by the ring as it is, and a replica that goes by another one is asked again") {
  World world;
  restore(world, restored(key_of("k"), object({sibling(a1, "then")}), level(3)));
  const auto merge = world.sent_to<wire::MergeRequest>(second);
  world.reply(second, wire::MergeReply{merge.request, Error{ErrorCode::stale_ring, ""}});
  world.messages.clear();
  world.stored.clear();
  world.pass(50ms);
  CHECK(world.sent<wire::MergeRequest>().size() == 2);
  world.messages.clear();
  world.ring = ring_of({us, second, stranger}, {6});
  world.on_ring();
  CHECK(world.sent_to<wire::MergeRequest>(stranger).epoch == Epoch{6});
}

TEST_CASE("no state, too few replicas, a full disk: a restored key says so") {
  World world;
  auto request = restored(key_of("k"), {});
  request.state = "no state";
  world.ask(request);
  CHECK(world.failure() == ErrorCode::malformed);

  world.answers.clear();
  world.down = {second, third};
  restore(world, restored(key_of("k"), object({sibling(a1, "then")})));
  CHECK(world.failure() == ErrorCode::unavailable);

  world.answers.clear();
  world.down = {third};
  restore(world, restored(key_of("k"), object({sibling(a1, "then")})));
  world.storage_answers(fail(ErrorCode::disk_full, "no room"));
  CHECK(world.failure() == ErrorCode::disk_full);

  world.answers.clear();
  world.stored.clear();
  restore(world, restored(key_of("k"), object({sibling(a1, "then")})));
  world.pass(3s);
  CHECK(world.failure() == ErrorCode::timed_out);
}

TEST_CASE(
    "a key gets back the values that a backup has, in place of what was written since, and nothing where they live") {
  const auto kept = object({sibling(a1, "one"), tombstone(a2), sibling(b1, "two")});
  const auto rewound = [&](std::uint32_t value, bool beside, const causal::Object& there) {
    World world({us});
    world.ask(port::RewindRequest{key_of("k"), causal::encode(kept), value - 1, beside});
    world.storage_answers(storage::GetAnswer{there});
    if (world.stored.empty()) world.answer<port::PutReply>();
    return world.stored.empty() ? std::nullopt : std::optional(world.stored_first<storage::Put>());
  };
  const causal::Dot later{{102}, 2};
  const auto other = object({sibling(later, "later")}, kept.context);
  const auto first = rewound(1, false, other);
  REQUIRE(first);
  CHECK(first->sibling.value == "one");
  CHECK(first->context.covers(later));
  const auto second = rewound(2, true, other);
  REQUIRE(second);
  CHECK(second->sibling.value == "two");
  CHECK_FALSE(second->context.covers(later));

  CHECK(rewound(1, false, {}).value().context.covers(b1));  // or a later join would add "two" again
  CHECK_FALSE(rewound(1, false, kept));
  CHECK_FALSE(rewound(2, true, kept));
  CHECK(rewound(1, false, object({sibling(a1, "one")}, kept.context)));

  World world({us});
  world.ask(port::RewindRequest{key_of("k"), causal::encode(kept), 2});
  CHECK(world.failure() == ErrorCode::invalid);
}

TEST_CASE("a backup get returns the state of a key with its tombstones, and a context") {
  World world({us});
  const auto state = object({sibling(a1, "one"), tombstone(b1)});
  world.ask(port::BackupGetRequest{key_of("k")});
  world.storage_answers(storage::GetAnswer{state});
  const auto reply = world.answer<port::BackupReply>();
  CHECK(reply.items.at(0).states == std::vector{causal::encode(state)});
  CHECK(reply.items.at(0).live == 1);
  CHECK_FALSE(reply.context.empty());
}

TEST_CASE("a backup reads enough replicas for every default write level, whatever the default for reads") {
  const auto asked = [](port::QuorumLevel w, auto request) {
    World world({us, second, third}, {.read = level(1), .write = w});
    world.ask(std::move(request));
    const std::size_t own = world.stored.size();
    if (std::holds_alternative<storage::Scan>(world.stored.at(0).command))
      world.storage_answers(world.stored[0].ticket.number, storage::ScanAnswer{});  // the others confirm this page
    return own + world.messages.size();
  };
  for (const auto& [w, replicas] : {std::pair{3U, 2U}, {2U, 2U}, {1U, 3U}}) {
    CHECK(asked(level(w), port::BackupScanRequest{}) == replicas);
    CHECK(asked(level(w), port::BackupGetRequest{key_of("k")}) == replicas);
    CHECK(asked(level(w), port::RewindRequest{key_of("k"), causal::encode(object({sibling(a1, "one")}))}) == replicas);
    CHECK(asked(level(w), port::ScanRequest{.bucket = "b", .r = port::complete_read}) == replicas);
  }
  CHECK(asked(level(1), copy_of({0})) == 1);
}

TEST_CASE("with writes at one replica and a node down, a backup fails and a restore reads the others") {
  World world({us, second, third}, {.write = level(1)});
  world.down.insert(third);
  world.ask(port::BackupScanRequest{});
  CHECK(world.failure() == ErrorCode::unavailable);
  world.ask(port::BackupGetRequest{key_of("k")});
  CHECK(world.stored.size() + world.messages.size() == 2);
}
