#include <doctest/doctest.h>

#include "backup/core/partition_backup.hpp"
#include "format/large/chunks.hpp"
#include "gateway/operation/methods.hpp"
#include "stepped_store.hpp"

namespace starling::backup::test {
namespace {

namespace op = gateway::op;
using Values = std::vector<Bytes>;

const ring::Key film = *ring::Key::make("", "film");
const Bytes first_cut = "first cut";
const Bytes final_cut = "the final cut";

void start(Actor& actor, std::string_view method, gateway::Action action) {
  actor.submit({&gateway::method_named(method), {}, std::move(action)}, [](const auto&) {});
}

gateway::Outcome call(Store& store, std::string_view method, gateway::Action action) {
  Actor actor(store);
  gateway::Outcome result;
  actor.submit({&gateway::method_named(method), {}, std::move(action)}, [&](auto got) { result = std::move(got); });
  actor.run();
  return result;
}

void set(Store& store, const Bytes& value, bool replace = true) {
  REQUIRE(std::holds_alternative<port::PutReply>(
      call(store, "kv.put", op::Put{.key = film, .value = value, .read_first = replace})));
}

/// Returns the key's values, and fails the test if one is unreadable.
Values values(Store& store) {
  Values found = visible_values(store.state(film.bytes));
  for (Bytes& value : found) {
    const auto manifest = large::manifest_in(value);
    if (!manifest) continue;
    const auto read = call(store, "kv.read", op::Read{*manifest, 0, manifest->bytes});
    REQUIRE(std::holds_alternative<gateway::Data>(read));
    value = std::get<gateway::Data>(read).bytes;
  }
  std::ranges::sort(found);
  return found;
}

void sweep(Store& store, int times, Duration pause = 2h) {
  for (int i = 0; i < times; ++i) {
    call(store, "uploads.sweep", op::Sweep{store.now});
    store.now.unix_ms += pause / 1ms;
  }
}

/// Calls `between` after each request, with its number.
void save(
    Store& store, sim::MemoryBackup& saved, const std::function<void(int)>& between = [](int) {}) {
  Actor actor(store);
  PartitionBackup source(actor.cluster, 0);
  for (int step = 0; !source.done(); between(step++)) {
    source.next([&](const api::Result<PartitionBackup::Block>& block) { saved.add(block.value()); });
    actor.run();
  }
}

struct Restore {
  Restore(Store& store, const sim::MemoryBackup& saved, RestoreMode mode) : Restore(store, saved, RestoreRule{mode}) {}
  Restore(Store& store, const sim::MemoryBackup& saved, RestoreRule rule) : actor(store) {
    restore_key(actor.cluster, saved.source, saved.keys.at(0), rule, [this](const auto& result) {
      succeeded = result.has_value();
      fate = result.value_or(Fate::none);
    });
  }
  bool finish() { return actor.run() && succeeded; }

  Actor actor;
  bool succeeded{};
  Fate fate{};
};

/// Restores, after a dry run that must write nothing and find the same fate.
Fate fate_of(Store& store, const sim::MemoryBackup& saved, RestoreMode mode = RestoreMode::join,
             std::optional<std::uint64_t> deadline_min = {}) {
  const auto before = store.rows;
  Restore dry(store, saved, {mode, true, deadline_min});
  REQUIRE(dry.finish());
  CHECK(store.rows == before);
  Restore restore(store, saved, {mode, false, deadline_min});
  REQUIRE(restore.finish());
  CHECK(dry.fate == restore.fate);
  return restore.fate;
}

/// A store whose large value was saved and then replaced.
struct Replaced {
  Replaced() {
    set(store, first_cut);
    save(store, saved);
    set(store, "small");
  }
  Store store;
  sim::MemoryBackup saved;
};

TEST_CASE("a large value that is replaced and swept during a backup is saved in its new state") {
  for (const int moment : {0, 1}) {
    Store store;
    set(store, Bytes(40, 'x'));
    sim::MemoryBackup saved;
    save(store, saved, [&](int step) {
      if (step != moment) return;
      set(store, final_cut);
      sweep(store, 2);
    });
    CHECK(saved.unreadable.empty());
    Store other(2);
    REQUIRE(Restore(other, saved, RestoreMode::join).finish());
    CHECK(values(other) == Values{final_cut});
  }
}

TEST_CASE("the last announcement of a key is followed by all its chunks, in the order of a restore") {
  for (int moment = 0; moment < 9; ++moment) {
    Store store;
    set(store, Bytes(40, 'x'));
    set(store, first_cut, false);
    Actor actor(store);
    PartitionBackup source(actor.cluster, 0);
    source.announce_chunks();
    std::optional<Record> announced, saved;
    Values chunks;
    for (int step = 0; !source.done(); ++step) {
      source.next([&](const api::Result<PartitionBackup::Block>& block) {
        for (const Record& record : block.value()) {
          if (const auto key = announced_in(record)) {
            announced = key;
            chunks.clear();
          }
          if (ring::classify(record.key) == ring::KeyKind::chunk) chunks.push_back(record.key);
          if (is_client_key(record)) saved = record;
        }
      });
      actor.run();
      if (step != moment) continue;
      set(store, final_cut);
      sweep(store, 2);
    }
    Values expected;
    for (const large::Manifest& value : manifests_of(decode_state(saved.value().states).value()))
      for (std::uint64_t number = 0; number < chunk_count(value); ++number)
        expected.push_back(large::key_of_chunk(value.upload, number).bytes);
    CHECK(announced.value().key == saved->key);
    CHECK(announced->states == saved->states);
    CHECK(chunks == expected);
  }
}

TEST_CASE("a value that has lost a chunk is named by a backup and repaired by a restore") {
  Store store;
  set(store, first_cut);
  sim::MemoryBackup good, bad;
  save(store, good);
  store.rows.erase(good.chunks.at(1).key);
  save(store, bad);
  CHECK(bad.unreadable == Values{film.bytes});
  CHECK(fate_of(store, good) == Fate::changed);
  CHECK(values(store) == Values{first_cut});
}

TEST_CASE("a key counts as restored only if the restore changed it") {
  for (const Bytes& value : {Bytes("small"), first_cut}) {
    Store store, other(2);
    set(store, value);
    sim::MemoryBackup saved, deleted;
    save(store, saved);
    CHECK(fate_of(other, saved) == Fate::created);
    CHECK(fate_of(other, saved) == Fate::unchanged);
    CHECK(fate_of(other, saved, RestoreMode::replace) == Fate::unchanged);
    set(store, "newer");
    CHECK(fate_of(store, saved) == Fate::kept);
    call(store, "kv.delete", op::Put{.key = film, .tombstone = true});
    CHECK(fate_of(store, saved) == Fate::deleted);
    save(store, deleted);
    CHECK(fate_of(other, deleted) == Fate::removed);
    CHECK(fate_of(other, deleted) == Fate::none);
    CHECK(fate_of(store, saved, RestoreMode::replace) == Fate::created);
  }
}

TEST_CASE("a replace restores the deadline, and changes nothing once that has passed") {
  for (const Bytes& value : {Bytes("small"), first_cut}) {
    Store store;
    const std::uint64_t deadline = store.now.unix_ms + 1000;
    call(store, "kv.put", op::Put{.key = film, .value = value, .read_first = true, .expires = deadline});
    sim::MemoryBackup saved;
    save(store, saved);
    set(store, value);
    store.now.unix_ms = deadline - 1;
    REQUIRE(Restore(store, saved, RestoreMode::replace).finish());
    CHECK(values(store) == Values{value});
    CHECK(store.state(film.bytes).siblings.at(0).expires == deadline);
    set(store, "newer");
    store.now.unix_ms = deadline;
    REQUIRE(Restore(store, saved, RestoreMode::replace).finish());
    CHECK(values(store) == Values{"newer"});
  }
}

TEST_CASE("an exact restore deletes a key that has expired in the backup, unless it gets a new life") {
  using enum RestoreMode;
  for (const Bytes& value : {Bytes("small"), first_cut}) {
    Store store;
    call(store, "kv.put", op::Put{.key = film, .value = value, .read_first = true, .expires = store.now.unix_ms + 1});
    sim::MemoryBackup saved;
    save(store, saved);
    set(store, "newer");
    sweep(store, 2);
    CHECK(fate_of(store, saved, missing, 0) == Fate::kept);
    CHECK(fate_of(store, saved, exact) == Fate::removed);
    CHECK(values(store).empty());
    CHECK(fate_of(store, saved, exact) == Fate::expired);
    Store other(2);
    other.now = store.now;
    for (Store* target : {&store, &other}) {
      CHECK(fate_of(*target, saved, missing, store.now.unix_ms + 5) == Fate::created);
      CHECK(target->state(film.bytes).siblings.at(0).expires == store.now.unix_ms + 5);
      CHECK(fate_of(*target, saved, exact, 0) == Fate::changed);
      CHECK(fate_of(*target, saved, exact, 0) == Fate::unchanged);
      CHECK(values(*target) == Values{value});
    }
  }
}

TEST_CASE("a write survives a restore that has found its key missing, or about to be removed") {
  for (const RestoreMode mode : {RestoreMode::missing, RestoreMode::exact}) {
    for (std::size_t steps = 1; steps < 20; ++steps) {
      Replaced scene;
      if (mode == RestoreMode::missing) call(scene.store, "kv.delete", op::Put{.key = film, .tombstone = true});
      if (mode == RestoreMode::exact) scene.saved.keys.at(0) = {film.bytes, {}, {}};
      Restore restore(scene.store, scene.saved, mode);
      restore.actor.run(steps);
      set(scene.store, "mine");
      REQUIRE(restore.finish());
      CHECK(std::ranges::count(values(scene.store), "mine") == 1);
    }
  }
}

TEST_CASE("any restore completes an interrupted one, days later too, and a repeat changes nothing") {
  Store origin;
  set(origin, first_cut);
  set(origin, "small", false);
  sim::MemoryBackup saved;
  save(origin, saved);
  using enum RestoreMode;
  for (const auto& [one, other] : {std::pair{join, replace}, {replace, join}}) {
    for (const int days : {0, 3}) {
      bool finished = false;
      for (std::size_t steps = 0; !finished; ++steps) {
        Store store(2);
        finished = Restore(store, saved, one).actor.run(steps);
        sweep(store, days, 24h);
        CHECK(values(store).size() != 1);
        REQUIRE(Restore(store, saved, other).finish());
        const auto writes = store.partition.seen().base();
        REQUIRE(Restore(store, saved, one).finish());
        CHECK(store.partition.seen().base() == writes);
        CHECK(values(store) == Values{first_cut, "small"});
      }
    }
  }
}

TEST_CASE_FIXTURE(Replaced, "a swept value returns only with a replace, and only once") {
  sweep(store, 2);
  REQUIRE(Restore(store, saved, RestoreMode::join).finish());
  CHECK(values(store) == Values{"small"});
  CHECK(store.live(ring::KeyKind::chunk) == 0);
  REQUIRE(Restore(store, saved, RestoreMode::replace).finish());
  const auto writes = store.partition.seen().base();
  for (const auto mode : {RestoreMode::replace, RestoreMode::join}) REQUIRE(Restore(store, saved, mode).finish());
  CHECK(store.partition.seen().base() == writes);
  sweep(store, 3, 24h);
  CHECK(values(store) == Values{first_cut});
}

TEST_CASE("a sweep that stalls at any request deletes nothing of a restore, and leaks nothing") {
  bool finished = false;
  for (std::size_t steps = 0; !finished; ++steps) {
    CAPTURE(steps);
    Replaced scene;
    sweep(scene.store, 1);
    Actor sweeper(scene.store);
    start(sweeper, "uploads.sweep", op::Sweep{scene.store.now});
    finished = sweeper.run(steps);
    REQUIRE(Restore(scene.store, scene.saved, RestoreMode::replace).finish());
    sweeper.run();
    CHECK(values(scene.store) == Values{first_cut});
    set(scene.store, "small");
    sweep(scene.store, 2);
    CHECK(scene.store.live(ring::KeyKind::chunk) == 0);
  }
}

TEST_CASE("a restore that stalls within a value survives for hours, and fails cleanly after days") {
  for (const Duration pause : {2h, 24h}) {
    Replaced scene;
    Restore restore(scene.store, scene.saved, RestoreMode::replace);
    REQUIRE_FALSE(restore.actor.run(9));
    sweep(scene.store, 3, pause);
    CHECK(restore.finish() == (pause == 2h));
    CHECK(values(scene.store) == Values{pause == 2h ? first_cut : "small"});
  }
}

TEST_CASE("a sweep whose clock is days ahead never breaks the value of a running restore") {
  bool finished = false;
  for (std::size_t steps = 0; !finished; ++steps) {
    CAPTURE(steps);
    Replaced scene;
    Restore restore(scene.store, scene.saved, RestoreMode::replace);
    REQUIRE_FALSE(restore.actor.run(9));
    Actor sweeper(scene.store);
    start(sweeper, "uploads.sweep", op::Sweep{WallTime{scene.store.now.unix_ms + 72h / 1ms}});
    finished = sweeper.run(steps);
    const bool restored = restore.finish();
    sweeper.run();
    CHECK(values(scene.store) == Values{restored ? first_cut : "small"});
  }
}

TEST_CASE("concurrent restores leave the value readable") {
  bool finished = false;
  for (std::size_t steps = 0; !finished; ++steps) {
    Replaced scene;
    Store store(2);
    Restore slow(store, scene.saved, RestoreMode::join);
    finished = slow.actor.run(steps);
    REQUIRE(Restore(store, scene.saved, RestoreMode::replace).finish());
    REQUIRE(slow.finish());
    CHECK(values(store) == Values{first_cut});
  }
}

gateway::large::UploadToken upload(Store& store) {
  const auto begun = std::get<gateway::Progress>(call(store, "kv.upload_begin", op::UploadBegin{film}));
  return std::get<gateway::Progress>(call(store, "kv.upload_write", op::UploadWrite{begun.token, first_cut})).token;
}

TEST_CASE_FIXTURE(Replaced, "abandoned uploads and restores are listed, and an abort deletes their chunks at once") {
  const auto list = [this] {
    return std::get<gateway::UploadList>(call(store, "uploads.list", op::UploadsList{})).uploads;
  };
  CHECK(list().empty());
  REQUIRE_FALSE(Restore(store, saved, RestoreMode::replace).actor.run(9));
  upload(store);
  Values states;
  for (const auto& listed : list()) {
    states.emplace_back(listed.state);
    CHECK(listed.end.bytes == first_cut.size());
    call(store, "uploads.abort", op::UploadsAbort{listed.end.upload});
  }
  CHECK(states == Values{"restoring", "open"});
  CHECK(store.live(ring::KeyKind::chunk) == 0);
  CHECK(list().empty());
}

TEST_CASE("an abort stops a running upload, and the sweep deletes the chunks that came after it") {
  Store store;
  Actor writer(store);
  start(writer, "kv.put", op::Put{.key = film, .value = Bytes(4 * 600, 'x'), .read_first = true});
  writer.run(100);
  const auto listed = std::get<gateway::UploadList>(call(store, "uploads.list", op::UploadsList{}));
  call(store, "uploads.abort", op::UploadsAbort{listed.uploads.at(0).end.upload});
  writer.run();
  CHECK(values(store).empty());
  CHECK(store.live(ring::KeyKind::chunk) < 256);
  sweep(store, 2);
  CHECK(store.live(ring::KeyKind::chunk) == 0);
}

TEST_CASE("an abort that races with a commit never breaks the value") {
  std::size_t committed = 0;
  for (std::size_t commit_steps = 0; commit_steps < 5; ++commit_steps) {
    for (const std::size_t abort_steps : {0, 2, 9, 10, 11, 12, 100}) {
      for (std::size_t more = 0; more < 4; ++more) {
        Store store;
        const auto token = upload(store);
        Actor committer(store), aborter(store);
        start(committer, "kv.upload_commit", op::UploadCommit{token});
        start(aborter, "uploads.abort", op::UploadsAbort{token.upload});
        committer.run(commit_steps);
        aborter.run(abort_steps);
        committer.run(more);
        aborter.run();
        call(store, "uploads.abort", op::UploadsAbort{token.upload});
        committer.run();
        committed += values(store).size();
      }
    }
  }
  CHECK(committed > 0);
}

}  // namespace
}  // namespace starling::backup::test
