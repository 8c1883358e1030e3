#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

#include "causal/codec.hpp"
#include "contract/healing.hpp"

/// What is read of a shard between write() and sync().
namespace starling::test {
namespace {

using namespace storage;

std::uint64_t digest_at(Shard& shard, const std::string& name) {
  return std::get<DigestAnswer>(shard.read(GetDigest{here, named(name)}).value()).digest;
}

/// Whether a key of `here`, and a key of another partition, may be read before the sync of this command.
std::pair<bool, bool> may_read_beside(Shard& shard, Command command) {
  auto answers = shard.write({&command, 1});
  const std::pair may{shard.may_read(Get{here, named("other")}), shard.may_read(Get{PartitionId{9}, named("other")})};
  CHECK(shard.may_read_any() == may.second);
  shard.sync(answers);
  CHECK(answers.front());
  CHECK(shard.may_read(Get{here, named("other")}));
  return may;
}

FOR_EACH_DISK("before the sync of a batch, the keys that it has not written are read as they were before it") {
  Store<Disk> store;
  Store<MemoryDisk> peer(Durability::full, 8);
  Random random(1);
  constexpr std::size_t keys = 12;
  for (int round = 0; round < 30; ++round) {
    std::vector<causal::Object> before;
    for (std::size_t key = 0; key < keys; ++key) before.push_back(store.get(std::to_string(key)));
    std::vector<Command> batch;
    std::set<std::string> written;
    for (int i = 0; i < 4; ++i) {
      const std::string name = *written.insert(std::to_string(random.below(keys))).first;
      if (random.chance(1, 2))
        batch.emplace_back(store.put_command(name, "ours", store.get(name).context));
      else
        batch.emplace_back(Merge{here, named(name), peer.put(name, "theirs", peer.get(name).context).value().object});
    }
    auto answers = store.shard().write(batch);
    for (std::size_t key = 0; key < keys; ++key) {
      const std::string name = std::to_string(key);
      CHECK(store.shard().may_read(Get{here, named(name)}) == !written.contains(name));
      CHECK(store.shard().may_read(GetDigest{here, named(name)}) == !written.contains(name));
      if (written.contains(name)) continue;
      CHECK(causal::encode(store.get(name)) == causal::encode(before[key]));
      CHECK(digest_at(store.shard(), name) == causal::digest(before[key]));
    }
    store.shard().sync(answers);
  }
}

FOR_EACH_DISK("the context of another key covers the dot of a put only after its sync") {
  Store<Disk> store;
  REQUIRE(store.put("first", "v"));
  Command put = store.put_command("second", "v");
  auto answers = store.shard().write({&put, 1});
  const causal::Dot dot = std::get<PutAnswer>(answers.front().value()).dot;
  CHECK_FALSE(store.get("first").context.covers(dot));
  CHECK_FALSE(store.get("absent").context.covers(dot));
  store.shard().sync(answers);
  CHECK(store.get("first").context.covers(dot));
  CHECK(store.shard().may_read(Get{here, named("second")}));
}

FOR_EACH_DISK("before its sync a hint hides no key, a page those of its partition, and a record all keys") {
  Store<Disk> store;
  REQUIRE(store.put("k", "v"));
  Shard& shard = store.shard();
  CHECK(may_read_beside(shard, KeepHint{NodeId{2}, here, named("k")}) == std::pair{true, true});
  CHECK(may_read_beside(shard, MergePage{here, {{named("k"), store.get("k")}}}) == std::pair{false, true});
  CHECK(may_read_beside(shard, Reap{here, {}}) == std::pair{false, true});
  CHECK(may_read_beside(shard, DropPartition{here, everywhere.first, everywhere.last, 10}) == std::pair{false, true});
  CHECK(may_read_beside(shard, SaveRecord{.name = "name", .bytes = "bytes"}) == std::pair{false, false});
}

}  // namespace
}  // namespace starling::test
