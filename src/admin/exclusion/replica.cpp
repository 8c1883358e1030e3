#include "admin/exclusion/replica.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"

namespace starling::admin {

std::set<PartitionId> barrier_partitions(const ring::Ring& ring) {
  std::set<PartitionId> partitions;
  for (const ring::Member& member : ring.members())
    if (ring.settled() && member.fenced_at && !member.excluded())
      for (const PartitionId partition : ring.partitions_of(member.id)) partitions.insert(partition);
  return partitions;
}

void ExclusionReplica::resume(BytesView saved, const ring::Ring& ring) {
  ByteReader record(saved);
  resyncing_ = resynced_ = {record.varint()};
  while (!record.failed() && !record.finished()) {
    const PartitionId partition{static_cast<std::uint16_t>(record.varint())};
    gained_[partition] = {record.varint()};
  }
  owned_ = ring.partitions_of(self_);
}

/// Release 0.5.0 reads only the first number.
void ExclusionReplica::save(port::Outbox& out) const {
  Bytes record = encode_varint(resynced_.value);
  for (const auto& [partition, epoch] : gained_) record += encode_varint(partition.value) + encode_varint(epoch.value);
  out.store(tickets_.next(), storage::SaveRecord{record_name, std::move(record)});
}

void ExclusionReplica::note_gains(const ring::Ring& ring, const ring::Member& self, port::Outbox& out) {
  const auto before = std::exchange(owned_, ring.partitions_of(self.id));
  const Epoch fence = std::max(self.fenced_at, self.stale_before);
  if (!fence) return;
  bool changed = false;
  for (const PartitionId partition : owned_) {
    const bool is_new = ring.newcomer(partition) == self.id || !std::ranges::binary_search(before, partition);
    if (!is_new || gained_[partition] >= fence) continue;
    gained_[partition] = ring.epoch();
    changed = true;
  }
  if (changed) save(out);
}

void ExclusionReplica::on_ring(const port::View& view, port::Outbox& out) {
  const ring::Ring& ring = view.ring;
  std::set<PartitionId> stale;
  if (const ring::Member* self = ring.find(self_)) {
    note_gains(ring, *self, out);
    if (planted(Bug::returned_without_resync)) resynced_ = self->stale_before;
    const bool resumes = !self->fenced_at && std::exchange(resyncing_, self->stale_before) == self->stale_before;
    // The others may have reaped deletes that this node has not seen, so its rows must not be served or copied.
    if (self->fenced_at || self->stale_before > resynced_)
      for (const PartitionId partition : ring.partitions_of(self->id))
        if (!resumes || recovering_.stale().contains(partition)) stale.insert(partition);
  }
  const bool returned = stale.empty() && !recovering_.stale().empty();
  recovering_.set_stale(std::move(stale), tickets_, out);
  begin_pulls(view, out);
  if (returned) repair_.repair_now({}, view, out);  // it gets no hints for that time
}

void ExclusionReplica::begin_pulls(const port::View& view, port::Outbox& out) {
  using Purpose = repair::Resync::Purpose;
  const ring::Ring& ring = view.ring;
  const auto& stale = recovering_.stale();
  std::set<PartitionId> partitions = stale;
  if (stale.empty() && !planted(Bug::excluded_before_barrier)) partitions = barrier_partitions(ring);
  // A resync must follow the fence, because the others reclaim rows until it is lifted.
  std::erase_if(partitions, [&](PartitionId one) { return ring.is_fenced(self_) || !ring.owns(self_, one); });
  repair_.begin_resync(stale.empty() ? Purpose::barrier : Purpose::resync, std::move(partitions), view, out);
}

bool ExclusionReplica::after_step(const port::View& view, port::Outbox& out) {
  const auto done = repair_.resync().take_done();
  if (done.empty()) return false;
  std::set<PartitionId> stale = recovering_.stale();
  if (stale.empty()) return true;
  ensure(!view.ring.is_fenced(self_), "a fenced member does not resync");
  for (const PartitionId partition : done) stale.erase(partition);
  recovering_.set_stale(std::move(stale), tickets_, out);
  if (!recovering_.stale().empty()) return false;
  // Only now is the resync recorded, so a crash in between repeats all of it.
  resynced_ = resyncing_;
  save(out);
  out.notice(port::NoticeKind::resynced, port::Severity::info, {}, "has resynced after its exclusion");
  begin_pulls(view, out);
  repair_.repair_now({}, view, out);  // the others fetch the writes that only this node has
  return false;
}

bool ExclusionReplica::admit(NodeId from, wire::PullRequest& pull, const port::View& view, port::Outbox& out) const {
  const ring::Ring& ring = view.ring;
  const auto refuse = [&](Error error, bool stale) {
    out.send(from, wire::PullReply{.request = pull.request, .error = std::move(error), .stale = stale});
    return false;
  };
  if (recovering_.stale().contains(pull.partition))
    return refuse({ErrorCode::not_ready, "this replica was excluded, and has to resync first"}, !ring.is_fenced(self_));
  if (!pull.stale_before || pull.partition.value >= ring.partitions()) return true;
  if (recovering_.partitions().contains(pull.partition) ||
      std::ranges::count(ring.preference_list(pull.partition), self_) == 0)
    pull.stale_before = {};
  else if (auto intact = atomic_.may_vote(pull.partition, view); !intact)
    return refuse(std::move(intact.error()), false);  // it is starting, and may yet find a rollback
  return true;
}

bool ExclusionReplica::has_passed_barrier(const port::View& view) const {
  if (!repair_.resync().idle()) return false;
  const ring::Ring& ring = view.ring;
  const auto partitions = barrier_partitions(ring);
  // A replica that has lost votes does not count toward the majority.
  const auto is_intact = [&](PartitionId one) { return !ring.owns(self_, one) || atomic_.may_vote(one, view); };
  return !partitions.empty() && std::ranges::all_of(partitions, is_intact);
}

}  // namespace starling::admin
