#include "storage/boot.hpp"

#include <fmt/format.h>

#include <map>
#include <optional>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "causal/fork_mark.hpp"
#include "storage/baseline_records.hpp"
#include "storage/fork_records.hpp"
#include "storage/identity.hpp"
#include "storage/kept_state.hpp"
#include "storage/records.hpp"
#include "storage/salvage.hpp"
#include "storage/transient_records.hpp"
#include "storage/verification.hpp"

namespace starling::storage {

namespace {

constexpr const char* place_record = "storage.disk";
constexpr const char* former_place_record = "storage.place";  ///< for release 0.1
/// There during a life whose dots may leave the node before they are on its disk. It says how many of each actor:
/// any number, or one, followed by Place::machine.
constexpr const char* unsynced_record = "storage.unsynced_dots";
const Bytes encoded_one = "one";
const Bytes encoded_any = "any";
const Bytes encoded_whole = "whole";
const Bytes encoded_torn = "torn";

using Records = std::map<std::string, Bytes>;

std::optional<Identity> take_identity(Records& records, const char* name) {
  const auto record = records.extract(name);
  return record ? decode_identity(record.mapped()) : std::nullopt;
}

/// One transaction, on a full disk too.
template <class Write>
Result<> write_at_any_rate(Engine& engine, const Write& write) {
  const auto run = [&](Result<> done) {
    if (done) done = write();
    if (done) done = engine.commit();
    if (!done) engine.rollback();
    return done;
  };
  auto done = run(engine.begin());
  if (done || done.error().code != ErrorCode::disk_full || planted(Bug::full_disk_not_started)) return done;
  return run(engine.begin_on_reserve());
}

/// One boot under way: what was found, and whether it can be trusted.
class Booting {
 public:
  Booting(Engine& engine, Random& random, Durability durability, Place place, Sending sending)
      : engine_(engine), random_(random), durability_(durability), place_(place), sending_(sending) {}

  Result<BootRecord> run() {
    Result<> done = read_records();
    if (done) done = read_states();
    if (done) done = write_at_any_rate(engine_, [this] { return write(); });
    // A sync that failed in an earlier life may have left a hole in the log that only the disk knows of:
    // the system reads it from its memory. What is appended behind it would go with the next loss of power.
    if (done) done = engine_.maintain(Engine::Pace::idle);
    if (!done) return std::unexpected(std::move(done.error()));
    const auto room = engine_.look_for_room();
    if (!room && room.error().code != ErrorCode::disk_full) return std::unexpected(room.error());
    boot_.disk_full = !room;
    return std::move(boot_);
  }

 private:
  Result<> read_records() {
    auto loaded = engine_.load_records();
    if (!loaded) return std::unexpected(std::move(loaded.error()));
    boot_.fresh = loaded->empty();
    for (auto& [name, sealed] : *loaded) {
      if (const auto bytes = unseal_record(name, sealed)) {
        boot_.records.emplace(name, *bytes);
        continue;
      }
      boot_.damage.push_back(fmt::format("the record \"{}\" was damaged", name));
      if (name == unsynced_record) boot_.records.emplace(name, encoded_any);
    }
    boot_.records.erase(Verification::record_name);
    boot_.records.erase(reaped_record);
    std::erase_if(boot_.records, [](const auto& record) {
      return record.first.starts_with(seen_record_prefix) || record.first.starts_with(reaped_dots_prefix);
    });
    find_identity();
    find_unsynced_dots();
    find_place();
    find_losses();
    marks_fork_ = is_unmarked_fork(boot_.records);
    if (!boot_.lost.empty()) boot_.trees.clear();
    return {};
  }

  void find_identity() {
    auto first = take_identity(boot_.records, identity_record);
    auto second = take_identity(boot_.records, identity_copy_record);
    const auto stop = boot_.records.extract(clean_stop_record);
    doubt_all_ = !first || !second;
    if (!first && !second) {
      if (!boot_.fresh) boot_.damage.push_back("the node's identity could not be read: it is a new node now");
      first = Identity{NodeId{random_.nonzero()}, Generation{}};
    } else if (doubt_all_) {
      boot_.damage.push_back("one copy of the node's identity was lost, and replaced from the other");
    }
    const Identity& identity = first ? *first : *second;
    boot_.node = identity.node;
    boot_.generation = Generation{identity.generation.value + 1};
    boot_.nonce = random_.nonzero();
    boot_.unclean_stop = !boot_.fresh && !stop;
    if (stop) boot_.trees = decode_trees(stop.mapped());
  }

  /// Earlier releases kept no record: their durability is taken to be the present one.
  void find_unsynced_dots() {
    const auto record = boot_.records.extract(unsynced_record);
    if (!boot_.unclean_stop) return;
    doubt_all_ |= durability_ == Durability::normal;
    if (!record || planted(Bug::unsynced_dot_forgotten)) return;
    const bool only_killed = place_.machine != 0 && record.mapped() == encoded_one + encoded(place_.machine);
    doubt_all_ |= !only_killed;
    lacks_one_dot_at_most_ = record.mapped().starts_with(encoded_one);
  }

  Bytes unsynced_dots() const {
    if (durability_ == Durability::normal) return encoded_any;
    return sending_ == Sending::before_sync ? encoded_one + encoded(place_.machine) : Bytes();
  }

  void find_place() {
    const auto record = boot_.records.extract(place_record);
    const auto former = boot_.records.extract(former_place_record);
    if (place_.now == 0 || boot_.fresh) return;
    const auto moved = boot_.records.extract(moved_record);
    const bool here = record   ? record.mapped() == encoded(place_.now)
                      : former ? former.mapped() == encoded(place_.formerly)
                               : false;
    boot_.elsewhere = moved || !here || place_.restored;
    if (!boot_.elsewhere) return;
    // Until another node has confirmed it, nothing is written.
    boot_.whole = !place_.restored && (moved ? moved.mapped() == encoded_whole : !boot_.unclean_stop);
    doubt_all_ |= !boot_.whole;
  }

  void find_losses() {
    if (const auto record = boot_.records.extract(lost_ranges_record))
      boot_.lost = decode_ranges(record.mapped()).value_or(std::vector{TokenRange{Token{}, Token{~0ULL}}});
    LastWrite last = engine_.last_write();
    boot_.restored_last_write = last.restored;
    boot_.uncertain = std::move(last.uncertain);
    if (const auto record = boot_.records.extract(uncertain_ranges_record))
      for (const TokenRange& range : decode_ranges(record.mapped()).value_or(std::vector<TokenRange>()))
        boot_.uncertain.push_back(range);
  }

  static Bytes encoded(std::uint64_t place) {
    ByteWriter out(8);
    out.fixed64(place);
    return std::move(out).take();
  }

  Result<> write() {
    auto done = write_identity();
    if (done && boot_.fresh) done = save_sealed_record(engine_, reaped_record, encode_reaped_record(0));
    // This commit overwrites the traces of the last write.
    if (done && !boot_.uncertain.empty())
      done = save_sealed_record(engine_, uncertain_ranges_record, encode_ranges(boot_.uncertain));
    if (done && marks_fork_) done = save_sealed_record(engine_, own_actors_record, "1");
    return done && !changed_.empty() ? engine_.save_states(changed_) : done;
  }

  Result<> write_identity() {
    const Generation reached = planted(Bug::generation_not_saved) ? Generation{} : boot_.generation;
    const Bytes bytes = encode(Identity{boot_.node, reached});
    Result<> done = save_sealed_record(engine_, identity_record, bytes);
    if (done) done = save_sealed_record(engine_, identity_copy_record, bytes);
    if (done && place_.now != 0) done = save_sealed_record(engine_, place_record, encoded(place_.now));
    if (done && place_.formerly != 0) done = save_sealed_record(engine_, former_place_record, encoded(place_.formerly));
    if (done && boot_.elsewhere)
      done = save_sealed_record(engine_, moved_record, boot_.whole ? encoded_whole : encoded_torn);
    if (done) done = save_sealed_record(engine_, unsynced_record, unsynced_dots());
    if (done) done = engine_.save_record(clean_stop_record, {});
    return done;
  }

  Result<> read_states() {
    auto states = engine_.load_states();
    if (!states) return std::unexpected(std::move(states.error()));
    const auto baselines = load_baselines(engine_);
    if (!baselines) return std::unexpected(baselines.error());
    if (!states->complete) {
      boot_.damage.push_back("the newest states of some partitions were damaged");
      doubt_all_ = true;
    }
    for (auto& [partition, sealed] : states->rows) {
      auto kept = decode_kept(partition, sealed, &*baselines);
      if (kept && !(doubt_all_ && kept->state.actor()) && !(marks_fork_ && !kept->going)) continue;
      if (!kept)
        boot_.damage.push_back(
            fmt::format("the causal state of partition {} was damaged and is reset", partition.value));
      causal::PartitionState next = std::move(kept).value_or(KeptState{}).state;
      if (lacks_one_dot_at_most_ && next.actor())
        boot_.retired.push_back({partition, *next.actor(), next.counter() + 1});
      next.doubt_actor();
      if (marks_fork_) next.observe({.siblings = {{.dot = causal::fork_mark}}});
      changed_.emplace_back(partition, encode_kept(partition, next));
    }
    return {};
  }

  Engine& engine_;
  Random& random_;
  Durability durability_;
  Place place_;
  Sending sending_;
  BootRecord boot_;
  std::vector<Engine::StateRow> changed_;
  bool doubt_all_{};
  bool marks_fork_{};
  bool lacks_one_dot_at_most_{};  ///< of each actor, unless the directory was rolled back
};

}  // namespace

Result<BootRecord> boot(Engine& engine, Random& random, Durability durability, Place place, Sending sending) {
  return Booting(engine, random, durability, place, sending).run();
}

Result<> mark_clean_stop(Engine& engine, const KeptTrees& trees) {
  const auto mark = [&](const KeptTrees& kept) {
    return write_at_any_rate(engine, [&] { return save_sealed_record(engine, clean_stop_record, encode(kept)); });
  };
  auto marked = mark(trees);
  // A full disk may have no room for the trees: then they are built anew.
  if (!marked && marked.error().code == ErrorCode::disk_full) marked = mark({});
  // This takes the reserve back. The next start needs it if other programs keep the disk full meanwhile.
  if (marked) (void)engine.look_for_room();
  return marked;
}

}  // namespace starling::storage
