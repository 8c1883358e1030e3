#include "sim/workloads/archivist.hpp"

#include <algorithm>

#include "causal/parts.hpp"
#include "sim/workloads/clients.hpp"
#include "sim/world/keys.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

constexpr std::size_t backups_max = 32;
constexpr int backup_attempts = 3;

/// Returns whether the operation may write a manifest to a key of FileClients.
bool writes_file(const gateway::Operation& operation) {
  const auto* direct = std::get_if<gateway::op::Direct>(&operation.action);
  if (direct == nullptr) return false;
  if (const auto* put = std::get_if<port::PutRequest>(&direct->request))
    return put->key.bucket() == FileClients::bucket;
  const auto* join = std::get_if<port::RestoreRequest>(&direct->request);
  return join != nullptr && join->key.bucket() == FileClients::bucket;
}

}  // namespace

Archivist::Archivist(World& world, FileClients& files, History& history, std::uint64_t seed)
    : world_(world),
      files_(files),
      history_(history),
      random_(~seed * 3),
      cluster_([this](const auto& operation, const auto& then) { submit(operation, then, backup_attempts); },
               [this] { return files_.sweep_clock(); }) {}

void Archivist::start(Instant until) {
  until_ = until;
  act();
}

void Archivist::act() {
  world_.agenda().after(1ms * (1 + random_.below(300)), [this] {
    if (world_.now() >= until_) return;
    if (backups_.empty() || random_.chance(1, 3)) {
      start_backup();
    } else {
      const Saved saved = backups_[random_.below(backups_.size())];
      restore(saved, saved->keys[random_.below(saved->keys.size())]);
    }
    act();
  });
}

void Archivist::start_backup() {
  const auto ring = ring_of(world_);
  if (!ring) return;
  const std::set<std::size_t> keys = history_.keys();
  const Token token = keys.empty() || random_.chance(1, 2)
                          ? FileClients::any_key(random_).token
                          : plain_key(history_.ops[random_.below(history_.ops.size())].key).token;
  const PartitionId partition = ring->partition_of(token);
  std::vector<Op> reads;
  for (const std::size_t key : keys)
    if (ring->partition_of(plain_key(key).token) == partition)
      reads.push_back({.client = Clients::no_habits,
                       .key = key,
                       .strength = Op::Strength::majority,
                       .began = world_.now(),
                       .reader = Op::Reader::backup,
                       .site = world_.config().site});
  const Saved base = random_.chance(3, 4) ? newest_[partition] : nullptr;
  const auto index = base ? std::optional(base->index) : std::nullopt;
  const bool single_pass = allows(world_, ring::Feature::receipts);
  continue_backup(partition,
                  std::make_shared<backup::PartitionBackup>(cluster_, partition.value, index,
                                                            backup::UncompressedBuckets(), single_pass),
                  std::make_shared<MemoryBackup>(base), reads);
}

void Archivist::record(const MemoryBackup& saved, std::vector<Op> reads) {
  for (const Bytes& key : saved.unreadable)
    files_.report_unreadable(ring::Key::from_bytes(key).value(), {}, "a backup lacks chunks of it");
  for (Op& read : reads) {
    read.ended = world_.now();
    read.outcome = Outcome::done;
    read.attempts = {{any_host, read.began, read.ended, read.outcome}};
    const auto found = std::ranges::find(saved.keys, plain_key(read.key).bytes, &backup::SavedKey::key);
    if (found != saved.keys.end()) history_.record_values(read, found->state);
    history_.ops.push_back(std::move(read));
  }
}

void Archivist::continue_backup(PartitionId partition, const std::shared_ptr<backup::PartitionBackup>& source,
                                const Saved& saved, const std::vector<Op>& reads) {
  if (source->done()) {
    record(*saved, reads);
    newest_[partition] = saved;
    if (saved->keys.empty()) return;
    (backups_.size() < backups_max ? backups_.emplace_back() : backups_[random_.below(backups_max)]) = saved;
    return;
  }
  source->next([=, this](const api::Result<backup::PartitionBackup::Block>& block) {
    if (block) saved->add(*block);
    // Some pauses are long enough for a value to be replaced and swept.
    const Duration pause = 1ms * random_.below(!block || random_.chance(1, 4) ? 5000 : 10);
    if (world_.now() + pause < until_)
      world_.agenda().after(pause, [=, this] { continue_backup(partition, source, saved, reads); });
  });
}

void Archivist::restore(const Saved& saved, const backup::SavedKey& key) {
  const bool file = key.key.starts_with(FileClients::bucket);
  if (!file && random_.chance(1, 2)) {
    // Earlier releases of kvcli join without reading the key first.
    cluster_.join(key.key, causal::encode_in_parts(key.state).front(),
                  [this](const auto& joined) { restored_ += joined.has_value(); });
    return;
  }
  if (random_.chance(1, 3) && (file || is_deleted_in_newer_backup(key))) return restore_deletion(key);
  using enum backup::RestoreMode;
  constexpr backup::RestoreMode modes[]{join, join, missing, replace, exact};
  const backup::RestoreRule rule{file ? modes[random_.below(std::size(modes))] : join};
  const std::size_t large_values = key.large_values.size();
  if (file) files_.hold_clock();
  backup::restore_key(cluster_, saved->source, key, rule, [this, saved, file, large_values](const auto& result) {
    if (file) files_.release_clock();
    restored_ += result ? 1 : 0;
    restored_large_ += result ? large_values : 0;
  });
}

/// Returns whether the newest backup shows that all of the key's saved values were deleted or replaced. A replacement
/// must be at a majority here, or reads would find neither value.
bool Archivist::is_deleted_in_newer_backup(const backup::SavedKey& older) const {
  return std::ranges::any_of(newest_, [&](const auto& entry) {
    if (!entry.second) return false;
    const auto newer = std::ranges::find(entry.second->keys, older.key, &backup::SavedKey::key);
    if (newer == entry.second->keys.end()) return false;
    Op read{.key = number_of(ring::Key::from_bytes(older.key).value()).value_or(0)};
    history_.record_values(read, newer->state);
    const auto is_at_majority = [&](OpId id) {
      const Op& put = history_.ops[id];
      return put.outcome == Outcome::done && put.strength >= Op::Strength::majority && put.site == world_.config().site;
    };
    return std::ranges::all_of(read.values, is_at_majority) &&
           std::ranges::all_of(older.state.siblings, [&](const auto& value) {
             return newer->state.context.covers(value.dot) && newer->state.find(value.dot) == nullptr;
           });
  });
}

void Archivist::restore_deletion(const backup::SavedKey& older) {
  const bool file = older.key.starts_with(FileClients::bucket);
  if (file) files_.hold_clock();
  backup::restore_deletion(cluster_, older, {}, [this, file](const auto&) {
    if (file) files_.release_clock();
  });
}

/// Sends an operation to a random host, and retries at others.
void Archivist::submit(const gateway::Operation& operation, const std::function<void(gateway::Outcome)>& then,
                       int attempts) {
  std::vector<HostIndex> hosts;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.in_service(host) && world_.host(host).up()) hosts.push_back(host);
  const port::Failure lost{{ErrorCode::connection_lost, "interrupted"}};
  if (hosts.empty() || world_.now() >= until_ || random_.chance(1, 200)) {
    world_.agenda().after(1ms, [then, lost] { then(lost); });
    return;
  }
  call(world_.host(hosts[random_.below(hosts.size())]), operation, [=, this](std::optional<Results> results) {
    if (!results) results = Results{lost};
    const bool failed = std::holds_alternative<port::Failure>(results->outcome);
    if (failed && writes_file(operation)) files_.on_write_in_doubt();
    if (failed && attempts > 1) return submit(operation, then, attempts - 1);
    then(std::move(results->outcome));
  });
}

}  // namespace starling::sim
