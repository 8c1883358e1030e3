#include <algorithm>
#include <utility>

#include "causal/attempts.hpp"
#include "causal/retry_record.hpp"
#include "causal/site_actor.hpp"
#include "storage/shard.hpp"

/// The commands of a shard that look something up.
namespace starling::storage {

namespace {

bool any_outline(const causal::Object&) { return true; }

/// Returns the digest of the token's only row if that is a single value, or 0. It may be another key's, which is as
/// harmless as in the DigestCache.
std::uint64_t digest_from_summary(const Engine& engine, Token token) {
  std::optional<causal::Dot> dot;
  int rows = 0;
  engine.scan_summaries(token, token, [&](Token, BytesView, const RowSummary& row) {
    dot = ++rows == 1 && !row.spent ? row.only_dot() : std::nullopt;
    return Engine::Visit::go_on;
  });
  if (!dot) return 0;
  return causal::digest({.siblings = {{.dot = *dot}}});
}

}  // namespace

WriteMemory Shard::memory_of(PartitionId partition, const ring::Key& key, std::uint64_t write_id,
                             const causal::Object& stored) {
  if (write_id == 0) return {};
  const Slot& slot = this->slot(partition);
  const std::uint64_t since = std::max(slot.gained_ms, replaced_.complete_since_ms(slot.life, key, write_id));
  WriteMemory memory{.replaced = replaced_.contains(slot.life, key, write_id) ||
                                 causal::has_retry_record(stored, write_id) ||
                                 causal::is_named_as_replaced(stored, write_id),
                     .remembered_ms = replaced_.now_ms() - since,
                     .reaped_ms = changes_.reaped_ms(),
                     .received_ms = replaced_.now_ms() - since,
                     .unreceived = slot.unreceived.covered_by(stored.context, slot.state.seen(), replaced_.now_ms()),
                     .found_nothing = replaced_.spilled().has_found_nothing(key, write_id)};
  // A link brings only the last of a key's writes. The others were made at another site, and are no attempts of ours.
  std::erase_if(memory.unreceived, [&](const UnreceivedActor& one) {
    const auto has_issued = [&](ClusterId site) { return causal::is_of_site(one.actor, site); };
    return changes_.reaped(partition).is_imported(one.actor) || std::ranges::any_of(other_sites_, has_issued);
  });
  for (const UnreceivedActor& one : memory.unreceived) memory.received_ms = std::min(memory.received_ms, one.age_ms);
  return memory;
}

Shard::Outcome<Answer> Shard::execute(const Get& get, const causal::VersionVector* base) {
  if (auto may = may_be_read(get.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  auto stored = get.outline ? load(get.partition, get.key, any_outline) : load(get.partition, get.key);
  if (!stored) return std::unexpected(std::move(stored.error()));
  if (!*stored) return Result<Answer>(std::unexpected(std::move(stored->error())));
  if (!(*stored)->exists && digests_.find(get.key.token) != 0) digests_.keep(get.key.token, 0);  // the row is lost
  causal::Object& object = (*stored)->object;
  object.context.join(base != nullptr ? *base : slot(get.partition).state.seen().base());
  const WriteMemory write = memory_of(get.partition, get.key, get.write_id, object);
  return GetAnswer{std::move(object), verification_.stamp(get.partition) == 0, write, (*stored)->is_outline};
}

Shard::Outcome<Answer> Shard::execute(const GetDigest& get) {
  if (auto may = may_be_read(get.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  std::uint64_t known = digests_.find(get.key.token);
  if (known == 0) known = digest_from_summary(*engine_, get.key.token);
  // Beside a damaged row, only the row itself can tell that it is intact.
  if (known != 0 && !slot(get.partition).damaged)
    return DigestAnswer{known, memory_of(get.partition, get.key, get.write_id, {})};
  auto stored = load(get.partition, get.key, any_outline);
  if (!stored) return std::unexpected(std::move(stored.error()));
  if (!*stored) return Result<Answer>(std::unexpected(std::move(stored->error())));
  const causal::Object& object = (*stored)->object;
  keep_digest(get.key.token, object);
  return DigestAnswer{causal::digest(object), memory_of(get.partition, get.key, get.write_id, object)};
}

Shard::Outcome<Answer> Shard::execute(const CheckActors& check) {
  CheckActorsAnswer answer{.ahead = {}, .has_had_readers = has_had_readers_};
  for (const auto& [partition, actor, counter] : check.claims) {
    const auto payloads = payload_dots_.find(partition);
    const bool in_payload = payloads != payload_dots_.end() && payloads->second[actor] > counter;
    if (in_payload || slot(partition).state.seen().max(actor) > counter) answer.ahead.push_back(partition);
  }
  return answer;
}

Shard::Outcome<Answer> Shard::execute(const ListActors&) {
  ListActorsAnswer answer;
  for (std::uint16_t i = 0; i < slots_.size(); ++i) {
    const causal::PartitionState& state = slots_[i].state;
    if (const auto actor = state.actor()) answer.claims.push_back({PartitionId{i}, *actor, state.counter()});
  }
  return answer;
}

}  // namespace starling::storage
