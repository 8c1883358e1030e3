#include "expiry/batch.hpp"

#include <algorithm>

#include "atomic/sweeper.hpp"
#include "base/planted.hpp"
#include "causal/visibility.hpp"
#include "coordinator/hybrid_clock.hpp"
#include "expiry/delivery_bound.hpp"

namespace starling::expiry {
namespace {

constexpr Duration batch_stage_timeout = 2s;
constexpr std::size_t rewritten_row_bytes_max = 2048;

/// Returns the tombstone for a plain key, unless some sibling stays alive.
std::optional<causal::Sibling> tombstone_for(storage::ExpiredRow& row, const port::View& view) {
  remove_due(view, row.key, row.object);
  if (row.object.live()) return std::nullopt;
  return causal::Sibling{
      .tombstone = true, .flags = causal::expiry_flag, .hlc = coordinator::HybridClock::bounded(0, view.time)};
}

/// Calls `visit` with each replica of the key that takes part in a batch. Returns whether these are a majority.
bool for_each_participant(const ring::Key& key, const port::Step& step, const auto& visit) {
  const ring::Ring& ring = step.view.ring;
  const auto replicas = ring.preference_list(ring.partition_of(key.token));
  std::size_t count = 0;
  for (const NodeId node : replicas) {
    if (node != step.self && !step.view.peers.reachable(node)) continue;
    visit(node);
    count += ring.is_fenced(node) ? 0 : 1;
  }
  return 2 * count > replicas.size();
}

}  // namespace

void Batch::begin(std::vector<storage::ExpiredRow> rows, port::Step& step) {
  ensure(idle(), "a node runs one batch at a time");
  epoch_ = step.view.ring.epoch();
  atomic_.with_sweeper(step.view, step.out, [&](atomic::Sweeper& sweeper) { plan(rows, sweeper, step.view); });
  if (removals_.empty()) return;
  enter(Stage::checking, step);
  for (std::size_t i = 0; i < removals_.size(); ++i) {
    Removal& removal = removals_[i];
    const bool has_majority = for_each_participant(removal.key, step, [&](NodeId node) {
      asked_[node].push_back(i);
      ++removal.unconfirmed;
    });
    // A confirmed touch is on a majority, so only a majority can rule it out. No reply makes up for this count.
    if (!has_majority || !step.view.ring.owns(step.self, step.view.ring.partition_of(removal.key.token)))
      ++removal.unconfirmed;
  }
  for (const auto& [node, indexes] : asked_) {
    wire::ExpiryCheck check{request_, epoch_, round_};
    check.keys.reserve(indexes.size());
    for (const std::size_t index : indexes) check.keys.push_back(removals_[index].key.bytes);
    if (node == step.self)
      replica_.on_message(node, std::move(check), step);
    else
      step.out.send(node, std::move(check));
  }
  deliver_own_replies(step);
}

/// Decides by the time before the replicas are read, so that they show every touch that was confirmed.
void Batch::plan(std::vector<storage::ExpiredRow>& rows, atomic::Sweeper& sweeper, const port::View& view) {
  removals_.reserve(rows.size());
  std::vector<std::pair<storage::ExpiredRow*, atomic::Register>> registers;
  std::uint64_t to_exceed = 0;
  for (storage::ExpiredRow& row : rows) {
    const PartitionId partition = view.ring.partition_of(row.key.token);
    if (!view.ring.policy().allows(ring::Feature::expiry_batches) || view.ring.moving(partition)) {
      rejected_.push_back(std::move(row.key));
    } else if (!ring::is_register(row.key.kind)) {
      const std::uint64_t digest = causal::digest(row.object);
      add(row, digest, tombstone_for(row, view));
    } else if (sweeper.can_sweep(partition)) {
      auto state = atomic::top_of(row.object);
      if (!state) continue;
      to_exceed = std::max(to_exceed, atomic::Sweeper::round_to_exceed(*state));
      registers.emplace_back(&row, *std::move(state));
    } else if (sweeper.expires_by_majority(row.key)) {
      if (const auto state = atomic::top_of(row.object); state && state->value) rejected_.push_back(std::move(row.key));
    }
  }
  round_ = registers.empty() ? 0 : sweeper.next_round(to_exceed);
  for (auto& [row, state] : registers)
    add(*row, causal::digest(row->object), sweeper.successor(row->key, std::move(state), round_));
}

void Batch::add(storage::ExpiredRow& row, std::uint64_t digest, std::optional<causal::Sibling> successor) {
  ensure(digest != 0, "an expired row has a live sibling, so a refusal never matches its digest");
  if (!successor) return rejected_.push_back(std::move(row.key));
  const bool erases = successor->tombstone;
  removals_.push_back({std::move(row.key), std::move(row.object.context), *std::move(successor), digest, 0, erases});
}

void Batch::enter(Stage stage, port::Step& step) {
  stage_ = stage;
  asked_.clear();
  request_ = step.next_request();
  awaited_ = step.tickets.next();
  if (stage == Stage::checking || stage == Stage::merging) step.out.arm(awaited_, step.view.now + batch_stage_timeout);
}

void Batch::end_stage(port::Step& step) {
  if (stage_ == Stage::checking) return write(step);
  enter(Stage::idle, step);
}

/// Writes the removals that all asked replicas have confirmed. Under another ring these may be no majority, and a
/// higher promise since the check would void the prepare phase of an atomic key.
void Batch::write(port::Step& step) {
  ensure(stage_ == Stage::checking, "only checked keys are removed");
  storage::RemoveExpired writes;
  writes.puts.reserve(removals_.size());
  atomic_.with_sweeper(step.view, step.out, [&](atomic::Sweeper& sweeper) {
    std::erase_if(removals_, [&](const Removal& removal) {
      const bool goes = removal.unconfirmed == 0 && step.view.ring.epoch() == epoch_ &&
                        (!ring::is_register(removal.key.kind) || sweeper.may_write(removal.key, round_));
      if (!goes) rejected_.push_back(removal.key);
      return !goes;
    });
  });
  for (Removal& removal : removals_)
    writes.puts.push_back({.partition = step.view.ring.partition_of(removal.key.token),
                           .key = removal.key,
                           .context = std::move(removal.context),
                           .sibling = std::move(removal.successor),
                           .may_use_reserve = true});
  enter(removals_.empty() ? Stage::idle : Stage::writing, step);
  if (!idle()) awaited_ = replica_.write(step.self, request_, round_, std::move(writes), step);
}

void Batch::replicate(const Result<storage::Answer>& answer, port::Step& step) {
  using enum port::NoticeKind;
  const auto* written = answer ? &std::get<storage::RemoveExpiredAnswer>(*answer) : nullptr;
  std::map<NodeId, std::vector<wire::Row>> rows;
  std::map<port::NoticeKind, std::uint64_t> counts;
  for (std::size_t i = 0; i < removals_.size(); ++i) {
    const ring::Key& key = removals_[i].key;
    if (written == nullptr || !written->succeeded(i)) {
      rejected_.push_back(key);
      continue;
    }
    ++done_;
    ++counts[!ring::is_register(key.kind) ? key_expired : removals_[i].erases ? atomic_swept : atomic_proposed];
    // A value that was written meanwhile may be large. Such a row is left to anti-entropy.
    const storage::PutAnswer& put = *written->puts[i];
    if (put.siblings > (removals_[i].erases ? 0 : 1) && put.object.size() > rewritten_row_bytes_max) continue;
    for_each_participant(key, step, [&](NodeId node) {
      if (node != step.self) rows[node].push_back({key.bytes, Bytes(put.object)});
    });
  }
  removals_.clear();
  for (const auto& [kind, count] : counts) step.out.count(kind, count);
  enter(rows.empty() ? Stage::idle : Stage::merging, step);
  for (auto& [node, its_rows] : rows) {
    asked_.try_emplace(node);
    step.out.send(node, wire::ExpiryMerge{request_, epoch_, round_, std::move(its_rows)});
  }
}

void Batch::on_message(NodeId from, wire::ExpiryCheck check, port::Step& step) {
  replica_.on_message(from, std::move(check), step);
}

void Batch::on_message(NodeId from, wire::ExpiryMerge merge, port::Step& step) {
  replica_.on_message(from, std::move(merge), step);
}

void Batch::on_message(NodeId from, const wire::ExpiryReply& reply, port::Step& step) {
  if (reply.request != request_ || !asked_.contains(from)) return;
  const std::vector<std::size_t> indexes = std::move(asked_.extract(from).mapped());
  for (std::size_t i = 0; i < indexes.size() && indexes.size() == reply.digests.size(); ++i) {
    Removal& removal = removals_[indexes[i]];
    ensure(removal.unconfirmed > 0, "each replica confirms a key once");
    if (reply.digests[i] == removal.digest || planted(Bug::batch_ignores_digests)) --removal.unconfirmed;
  }
  if (asked_.empty()) end_stage(step);
}

void Batch::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Step& step) {
  replica_.on_stored(ticket, answer, step);
  if (stage_ == Stage::writing && ticket == awaited_) replicate(answer, step);
  deliver_own_replies(step);
}

void Batch::on_timer(port::Ticket ticket, port::Step& step) {
  replica_.on_timer(ticket, step);
  if (!idle() && ticket == awaited_) end_stage(step);
  deliver_own_replies(step);
}

void Batch::deliver_own_replies(port::Step& step) {
  for (const wire::ExpiryReply& reply : replica_.take_own_replies()) on_message(step.self, reply, step);
}

}  // namespace starling::expiry
