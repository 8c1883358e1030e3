#include "storage/shard.hpp"

#include <algorithm>
#include <concepts>
#include <optional>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "base/prefetch.hpp"
#include "causal/retry_record.hpp"
#include "ring/ring.hpp"
#include "storage/access.hpp"
#include "storage/baseline_records.hpp"
#include "storage/boot_record.hpp"
#include "storage/kept_state.hpp"
#include "storage/records.hpp"
#include "storage/row.hpp"

namespace starling::storage {

namespace {

template <class Visit>
void for_each_access(std::span<const Command> commands, const Visit& visit) {
  for (const Command& command : commands)
    if (const auto access = access_of(command)) visit(*access);
}

/// Another thread has written them. Beyond the first ones the processor fetches ahead by itself.
void expect_bytes(BytesView bytes) { prefetch(bytes.data(), std::min<std::size_t>(bytes.size(), 256)); }

Attempt* attempt_at(std::span<Attempt> attempts, std::size_t index) {
  return attempts.empty() ? nullptr : &attempts[index];
}

/// Returns whether the command has no effect before it calls stop_deferring().
bool reads_first(const Command& command) {
  if (is_read(command)) return !is_any_of<LookForRoom>(command);
  return is_any_of<Put, Merge, Reap, KeepHint, KeepPayload, DropPartition, DeleteAbsent>(command);
}

}  // namespace

Result<Shard> Shard::open(Engine& engine, Random random, const ShardOptions& options, KeptTrees trees) {
  Shard shard(engine, random, options);
  if (auto loaded = shard.load_states(); !loaded) return std::unexpected(std::move(loaded.error()));
  if (auto counted = shard.count_hints(); !counted) return std::unexpected(std::move(counted.error()));
  if (auto loaded = shard.load_payload_dots(); !loaded) return std::unexpected(std::move(loaded.error()));
  for (auto& [partition, tree] : trees) shard.slot(partition).index.emplace(std::move(tree));
  return shard;
}

// --- Parking ----------------------------------------------------------------------------------

Shard::Outcome<Answer> Shard::run_or_park(const Command& command, Attempt* attempt, const auto& execute) {
  const bool may_park = attempt != nullptr;
  const bool waits = may_park && order_.blocks(attempt->number, command);
  if (may_park && !waits && ++attempt->count < Attempt::count_max) awaited_ = &attempt->reads;
  if (may_park && reads_first(command)) engine_->defer_reads(awaited_);
  Outcome<Answer> outcome = waits ? deferred() : execute();
  if (awaited_ != nullptr) stop_deferring();
  if (may_park && is_deferred(outcome)) {
    park(command, *attempt);
    outcome = Answer(Done{});
  }
  return outcome;
}

void Shard::park(const Command& command, Attempt& attempt) {
  order_.add(attempt.number, command);
  attempt.parked = true;
}

Result<> Shard::prefetch(std::span<const Token> tokens) {
  engine_->defer_reads(awaited_);
  auto fetched = engine_->prefetch(tokens);
  stop_deferring();
  return fetched;
}

// --- Batches ----------------------------------------------------------------------------------

std::vector<Result<Answer>> Shard::run(std::span<Command> commands) {
  auto answers = write(commands);
  sync(answers);
  return answers;
}

std::vector<Result<Answer>> Shard::write(std::span<Command> commands, std::span<Attempt> attempts) {
  ensure(!is_unsynced_, "a batch is synced before the next one is written");
  std::vector<Result<Answer>> answers;
  answers.reserve(commands.size());
  for (const Command& command : commands)
    if (const auto* erase = std::get_if<EraseFiles>(&command)) erase_files(*erase);
  if (poison_ || std::ranges::all_of(commands, is_read)) {
    expect(commands);
    for (std::size_t i = 0; i < commands.size(); ++i)
      answers.push_back(poison_ ? std::unexpected(*poison_) : read(commands[i], attempt_at(attempts, i)));
    return answers;
  }
  auto done = engine_->begin();
  const bool refused = !done && done.error().code == ErrorCode::disk_full;
  if (done) done = transact(commands, answers, attempts);
  if (done) done = engine_->commit_unsynced();
  is_unsynced_ = done.has_value();
  if (done) return answers;
  if (!refused) undo(done.error());
  return answer_failed(done.error(), commands, attempts);
}

/// Other replicas may know of the batch by now, so it cannot be undone like one that found no room.
void Shard::sync(std::span<Result<Answer>> answers) {
  const auto synced = std::exchange(is_unsynced_, false) ? engine_->sync() : Result<>{};
  pending_.clear();
  if (synced) return;
  poison(synced.error());
  std::ranges::fill(answers, Result<Answer>(std::unexpected(*poison_)));
}

Result<Answer> Shard::read(const Command& command, Attempt* attempt) {
  ensure(is_read(command), "a write needs a batch");
  if (poison_) return std::unexpected(*poison_);
  const auto run = [this](const auto& read) -> Outcome<Answer> {
    if constexpr (std::same_as<decltype(read), const Get&>)
      return execute(read,
                     pending_.hides(read.partition, read.key.token) ? nullptr : pending_.base_before(read.partition));
    else if constexpr (requires { execute(read); })
      return execute(read);
    else
      std::unreachable();
  };
  auto outcome = run_or_park(command, attempt, [&] { return std::visit(run, command); });
  if (outcome) return *std::move(outcome);
  poison(outcome.error());
  return std::unexpected(*poison_);
}

bool Shard::may_read(const Command& command) const {
  if (const auto* scan = std::get_if<Scan>(&command)) return !pending_.hides_any(scan->partition);
  const auto access = access_of(command);
  ensure(access && !access->writes(), "only reads of single keys pass a batch");
  return !pending_.hides(access->partition, access->key.token);
}

/// Each pass asks memory for what the next one reads, so that the commands wait together.
void Shard::expect(std::span<const Command> commands) {
  using enum Access::Kind;
  constexpr std::size_t read_bytes = sizeof(Slot::state) + sizeof(Slot::touched) + sizeof(Slot::going);
  if (poison_) return;
  for_each_access(commands, [&](const Access& access) {
    if (access.partition.value < slots_.size())
      starling::prefetch(&slots_[access.partition.value], access.kind == write ? sizeof(Slot) : read_bytes);
    if (access.kind != row) digests_.expect(access.key.token);
    if (access.kind != digest) expected_.push_back(access.key.token);
  });
  expect_rows();
  for_each_access(commands, [&](const Access& access) {
    if (access.kind == digest && digests_.find(access.key.token) == 0) expected_.push_back(access.key.token);
    if (access.kind == digest || access.partition.value >= slots_.size()) return;
    const Slot& slot = slots_[access.partition.value];
    const auto seen = slot.state.seen().base().differences();
    starling::prefetch(seen.data(), seen.size_bytes());
    expect_bytes(access.key.bytes);
    if (access.kind == write) expect_write(access);
  });
  expect_rows();
}

void Shard::expect_write(const Access& write) const {
  const Slot& slot = slots_[write.partition.value];
  if (slot.index) slot.index->tree().expect(write.key.token);
  slot.recent.expect(write.key.token);
  expect_bytes(write.written);
}

void Shard::expect_rows() {
  if (!expected_.empty()) engine_->expect(expected_);
  expected_.clear();
}

Result<> Shard::transact(std::span<Command> commands, std::vector<Result<Answer>>& answers,
                         std::span<Attempt> attempts) {
  constexpr std::size_t expected_at_once = 32;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (i % expected_at_once == 0) expect(commands.subspan(i, std::min(expected_at_once, commands.size() - i)));
    Command& command = commands[i];
    if (may_look_for_new_rows(command))
      if (auto written = write_new_rows(); !written) return written;
    auto outcome = run_or_park(command, attempt_at(attempts, i), [&] {
      if (const auto access = access_of(command); access && access->writes())
        pending_.add_write(*access, slot(access->partition).state.seen().base());
      else
        pending_.add(command);
      return std::visit([this](auto& any) { return execute(any); }, command);
    });
    if (!outcome) return std::unexpected(std::move(outcome.error()));
    answers.push_back(*std::move(outcome));
    if (changes_.has_written() && answers.back() && (attempts.empty() || !attempts[i].parked))
      answers.back()->written = Boxed(changes_.take_written());
  }
  if (auto written = write_new_rows(); !written) return written;
  // Any write may have brought the last dot that an offer was waiting for. This touches no further partition.
  for (const PartitionId partition : touched_)
    if (!slots_[partition.value].offers.empty()) adopt_met_offers(partition);
  if (auto saved = verification_.save(*engine_); !saved) return saved;
  if (auto saved = replaced_.spilled().save(*engine_); !saved) return saved;
  if (auto saved = save_reaped(); !saved) return saved;
  return save_touched_states();
}

bool Shard::may_look_for_new_rows(const Command& command) const {
  const auto* page = std::get_if<MergePage>(&command);
  return page != nullptr ? new_rows_.contains(page->partition) : !std::holds_alternative<Survey>(command);
}

Result<> Shard::write_new_rows() {
  if (new_rows_.empty()) return {};
  for (const auto& [partition, rows] : std::exchange(new_rows_, {}))
    if (auto inserted = engine_->insert_all(rows); !inserted) return inserted;
  return {};
}

/// What is in memory must not run ahead of the disk: it is read again, or not used any more.
void Shard::undo(const Error& failure) {
  engine_->rollback();
  pending_.clear();
  new_rows_.clear();
  digests_.clear();
  replaced_.clear();
  const bool full = failure.code == ErrorCode::disk_full;
  if (!full || (!planted(Bug::batch_not_undone) && !load_states()) || !count_hints()) poison(failure);
}

Result<> Shard::check_files() {
  if (poison_) return {};  // its cause has been reported
  auto checked = engine_->check_files();
  if (!checked) poison(checked.error());
  return checked;
}

void Shard::poison(const Error& failure) { poison_ = Error{ErrorCode::storage_failed, failure.message}; }

// --- Partition states -------------------------------------------------------------------------

Result<> Shard::load_states() {
  auto states = engine_->load_states();  // Where they are not complete, boot() has drawn the conclusions.
  if (!states) return std::unexpected(std::move(states.error()));
  auto baselines = load_baselines(*engine_);
  if (!baselines) return std::unexpected(std::move(baselines.error()));
  baselines_ = *std::move(baselines);
  if (auto loaded = snapshots_.load(*engine_); !loaded) return loaded;
  slots_.clear();
  touched_.clear();
  for (const auto& [partition, sealed] : states->rows) {
    auto kept = decode_kept(partition, sealed, &baselines_);
    if (!kept) return fail(ErrorCode::storage_failed, std::move(kept.error().message));
    slot(partition).state = snapshots_.resolve(partition, std::move(kept->state));
    slot(partition).going = kept->going;
  }
  const auto ring = load_sealed_record(*engine_, ring_record);
  if (!ring) return std::unexpected(ring.error());
  learn_site(*ring);
  if (auto loaded = load_reaped(); !loaded) return loaded;
  if (auto loaded = replaced_.spilled().load(*engine_); !loaded) return loaded;
  return verification_.load(*engine_);
}

Result<> Shard::save_touched_states() {
  saving_.clear();
  for (const PartitionId partition : touched_) {
    Slot& slot = slots_[partition.value];
    slot.touched = false;
    auto state = snapshots_.encode(*engine_, partition, slot.state);
    if (!state) return std::unexpected(std::move(state.error()));
    saving_.emplace_back(partition, slot.going ? encode_going(partition) : *std::move(state));
  }
  touched_.clear();
  return saving_.empty() ? Result<>{} : engine_->save_states(saving_);
}

Shard::Slot& Shard::add_slot(PartitionId partition) {
  ensure(partition.value < ring::partitions_max, "a partition of this ring");
  slots_.resize(partition.value + 1U);
  return slots_[partition.value];
}

void Shard::touch(PartitionId partition) {
  if (!std::exchange(slot(partition).touched, true)) touched_.push_back(partition);
}

void Shard::adopt(PartitionId partition, const causal::Seen& seen) {
  Slot& slot = this->slot(partition);
  slot.unreceived.on_adopted(slot.state.seen(), seen);
  slot.state.join_seen(seen);
  touch(partition);
}

// --- Rows -------------------------------------------------------------------------------------

Shard::Outcome<Shard::Stored> Shard::load(PartitionId partition, const ring::Key& key,
                                          const std::function<bool(const causal::Object&)>& suffices) {
  if (is_going(partition)) return Stored{};
  bool is_outline = false;
  const auto test = [&](BytesView outline) {
    const auto object = decode_row(key.token, outline, &baselines_);
    return is_outline = object && suffices(*object);
  };
  const auto row = suffices ? engine_->view_or_outline(key, row_, std::cref(test)) : engine_->view(key, row_);
  if (!row) return std::unexpected(row.error());
  if (!*row) return Stored{};
  auto object = decode_row(key.token, **row, &baselines_);
  if (!object) {
    slot(partition).damaged = true;
    return Result<Stored>(std::unexpected(std::move(object.error())));
  }
  return Stored{*std::move(object), true, is_outline};
}

Shard::Place Shard::place_of(PartitionId partition, const ring::Key& key, const causal::Object& object, bool exists) {
  Place place{.partition = partition, .key = key, .exists = exists, .share = {}};
  place.asked_for = exists || ring::holds_plain_values(key.kind);  // chunks are read from one replica
  if (slot(partition).index) place.share = exists ? share_of(key.token, object) : RowShare{};
  return place;
}

/// A cached digest also says that the row has no retry record.
void Shard::keep_digest(Token token, const causal::Object& object) {
  digests_.keep(token, causal::count_retry_records(object) == 0 ? causal::digest(object) : 0);
}

/// What fill() restores needs no row: nothing lives, and every write that ever did is in `seen`.
Result<> Shard::keep(const Place& place, const causal::Object& stripped) {
  const auto& [partition, key, exists, share, asked_for, can_wait] = place;
  Slot& slot = this->slot(partition);
  if (asked_for && !planted(Bug::digest_outdated)) keep_digest(key.token, stripped);
  if (!stripped.context.empty()) {
    slot.unreceived.on_stored(stripped.context, slot.state.seen(), replaced_.now_ms());
    slot.unstripped.add(stripped);
  }
  if (changes_.has_readers()) changes_.on_row_written(tracked(partition), key, stripped, origin_, replaced_.now_ms());
  const bool says_nothing = stripped.siblings.empty() && stripped.context.empty();
  const bool stays = !says_nothing && !(planted(Bug::tombstone_dropped) && !stripped.live());
  if (share) {
    const RowShare after = stays ? share_of(key.token, stripped) : RowShare{};
    slot.index->change(key, *share, after);
    if (after.sum != share->sum) slot.recent.add(key.token, after.sum, slot.index->tree().live());
  }
  if (!stays) return exists ? engine_->erase(key) : Result<>{};
  if (can_wait) {
    new_rows_[partition].push_back({&key, encode_row(key.token, stripped)});
    return {};
  }
  return engine_->write_row(key, stripped, exists);
}

Result<> Shard::strip_and_keep(const Place& place, causal::Object& filled) {
  const causal::Seen& seen = slot(place.partition).state.seen();
  if (planted(Bug::stripped_before_adopted)) {
    filled.context.drop_covered_by(seen.maxima());
    for (const causal::Sibling& sibling : filled.siblings) filled.context.advance(sibling.dot);
  }
  filled.context.drop_covered_by(seen.base());
  return keep(place, filled);
}

}  // namespace starling::storage
