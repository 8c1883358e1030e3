#include <doctest/doctest.h>

#include "causal/codec.hpp"
#include "contract/store.hpp"
#include "format/reserved_bucket.hpp"

/// What a shard does on a full disk, where its engine holds a reserve.
namespace starling::test {
namespace {

using namespace storage;

/// What another replica says of the key after it was written there, or written and deleted.
Merge from_elsewhere(BytesView name, bool deleted) {
  static Random random(99);
  causal::PartitionState state;
  causal::Sibling value;
  value.value = "v";
  auto put = causal::apply_put(state, {}, {}, std::move(value), random);
  if (deleted) {
    const causal::VersionVector read = put.filled.context;
    put = causal::apply_put(state, std::move(put.filled), read, {.tombstone = true}, random);
  }
  return {here, named(name), causal::encode(put.filled)};
}

bool is_refused(const Result<Answer>& answer) { return !answer && answer.error().code == ErrorCode::disk_full; }

struct FullStore : Store<MemoryDisk> {
  void fill(bool full) { static_cast<MemoryEngine&>(disk().engine()).fill(full); }
  Put erase_command(BytesView name) {
    Put put = put_command(name, "", get(name).context);
    put.sibling.tombstone = true;
    return put;
  }
};

TEST_CASE_FIXTURE(FullStore,
                  "deletes are done, whether a client asks for them or a replica, and other writes are not") {
  REQUIRE(put("mine", "v"));
  fill(true);
  std::vector<Command> batch = {put_command("new", "refused"),   erase_command("mine"),
                                from_elsewhere("theirs", false), from_elsewhere("gone", true),
                                Get{here, named("mine")},        SaveRecord{"ring", "r"}};
  const auto answers = shard().run(batch);
  REQUIRE(answers.size() == batch.size());
  CHECK(is_refused(answers[0]));
  CHECK(answers[1]);
  CHECK(is_refused(answers[2]));
  CHECK(answers[3]);
  CHECK(answers[4]);
  CHECK(answers[5]);
  CHECK_FALSE(get("mine").live());
  CHECK_FALSE(get("new").live());
  CHECK_FALSE(get("theirs").live());
  CHECK_FALSE(shard().poisoned());
}

TEST_CASE_FIXTURE(FullStore, "an upload is marked as unused, without which its chunks would never go") {
  const auto reserved = [](BytesView prefix, auto command) {
    command.key = *ring::Key::make(ring::reserved_bucket, prefix);
    return command;
  };
  const Put mark = reserved(ring::entry_prefix, put_command("k", "unused"));
  fill(true);
  REQUIRE(run(mark));
  CHECK(std::get<GetAnswer>(*run(Get{here, mark.key})).object.siblings.at(0).value == "unused");
  CHECK(run(reserved(ring::entry_prefix, from_elsewhere("k", false))));
  CHECK(is_refused(run(reserved(ring::chunk_prefix, put_command("k", "bytes")))));
}

TEST_CASE_FIXTURE(FullStore, "whoever looks for room is told whether there is any") {
  CHECK(run(LookForRoom{}));
  fill(true);
  CHECK(is_refused(run(LookForRoom{})));
  CHECK(is_refused(run(put_command("k", "refused"))));
  fill(false);
  CHECK(run(LookForRoom{}));
  CHECK(put("k", "v"));
}

TEST_CASE_FIXTURE(FullStore, "a start and a clean stop are possible") {
  REQUIRE(put("k", "v"));
  fill(true);
  crash();
  CHECK(boot().disk_full);
  stop_and_start();
  CHECK(boot().disk_full);
  CHECK_FALSE(boot().unclean_stop);
  CHECK(values("k") == std::vector<std::string>{"v"});
}

}  // namespace
}  // namespace starling::test
