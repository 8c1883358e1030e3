#include "recovery/recovering.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"

namespace starling::recovery {

namespace {

/// Adding partitions_max tells releases up to 0.4.0, too, to catch up with all other replicas.
Bytes encode(const std::set<PartitionId>& partitions) {
  ByteWriter out(varint_bytes_max * (partitions.size() + 1));
  out.varint(partitions.size());
  for (const PartitionId partition : partitions) out.varint(partition.value + ring::partitions_max);
  return std::move(out).take();
}

void decode(BytesView bytes, std::set<PartitionId>& partitions) {
  ByteReader in(bytes);
  for (std::size_t left = in.count(1); left > 0; --left)
    partitions.insert({static_cast<std::uint16_t>(in.varint() % ring::partitions_max)});
}

bool overlaps(const storage::TokenRange& range, const ring::Ring& ring, PartitionId partition) {
  return range.first <= ring.last_token(partition) && ring.first_token(partition) <= range.last;
}

}  // namespace

Recovering::Recovering(const storage::BootRecord& boot) : lost_(boot.lost), uncertain_(boot.uncertain) {
  decode(boot.record(record_name), lacking_);
  partitions_ = lacking_;
}

void Recovering::start(bool in_doubt, const ring::Ring& ring, NodeId self, port::Tickets& tickets, port::Outbox& out) {
  std::erase_if(lacking_, [&](PartitionId partition) { return partition.value >= ring.partitions(); });
  for (std::uint32_t number = 0; number < ring.partitions(); ++number) {
    const PartitionId partition{static_cast<std::uint16_t>(number)};  // former owners still hand their rows over
    const auto is_hit = [&](const storage::TokenRange& range) { return overlaps(range, ring, partition); };
    if (ring.owns(self, partition) && std::ranges::any_of(uncertain_, is_hit) && !planted(Bug::uncertain_replica_votes))
      lacking_.insert(partition);
    if (std::ranges::none_of(lost_, is_hit)) continue;
    const port::Ticket ticket = *telling_.insert(tickets.next()).first;
    out.store(ticket, storage::Recover{partition, ring.first_token(partition), ring.last_token(partition)});
    if (ring.owns(self, partition)) lacking_.insert(partition);
  }
  if (in_doubt) {
    const auto ours = ring.partitions_of(self);
    lacking_.insert(ours.begin(), ours.end());
  }
  if (!telling_.empty() || in_doubt || !uncertain_.empty()) save(tickets, out);
  if (!uncertain_.empty()) out.store(tickets.next(), storage::SaveRecord{storage::uncertain_ranges_record, {}});
  if (lacking_.empty() && partitions_.empty()) return;
  refuse_reads(tickets, out);
  if (ring.preference_list({0}).size() == 1)
    return out.notice(port::NoticeKind::recovering, port::Severity::warning, {},
                      "this node may lack writes that it once had, and there is no other replica: it serves what it "
                      "has. 'kvcli restore' brings back what a backup holds");
  out.notice(port::NoticeKind::recovering, port::Severity::warning, {},
             fmt::format("{} partitions{} may lack writes that this node once had; they are fetched from the "
                         "other replicas, and until then this node answers no read of them",
                         lacking_.size(), in_doubt ? " of a directory that was copied or restored" : ""));
}

void Recovering::on_ring(const ring::Ring& ring, NodeId self, port::Tickets& tickets, port::Outbox& out) {
  const auto is_gone = [&](PartitionId partition) { return !ring.owns(self, partition); };
  if (std::erase_if(lacking_, is_gone) == 0) return;
  refuse_reads(tickets, out);
  save(tickets, out);
}

void Recovering::add(std::span<const PartitionId> partitions, std::string_view why, port::Tickets& tickets,
                     port::Outbox& out) {
  const std::size_t before = lacking_.size();
  lacking_.insert(partitions.begin(), partitions.end());
  if (lacking_.size() == before) return;
  refuse_reads(tickets, out);
  save(tickets, out);
  out.notice(
      port::NoticeKind::recovering, port::Severity::warning, {},
      fmt::format("this node {}: {} partitions may lack writes that it once had; they are fetched from the other "
                  "replicas, and until then this node answers no read of them",
                  why, lacking_.size() - before));
}

void Recovering::add_all_of(const ring::Ring& ring, NodeId self, port::Tickets& tickets, port::Outbox& out) {
  std::vector<PartitionId> shared = ring.partitions_of(self);
  std::erase_if(shared, [&](PartitionId partition) { return ring.preference_list(partition).size() < 2; });
  add(shared, "continues after the loss of a majority", tickets, out);
}

void Recovering::recover(std::span<const PartitionId> damaged, const ring::Ring& ring, port::Tickets& tickets,
                         port::Outbox& out) {
  for (const PartitionId partition : damaged)
    out.store(tickets.next(), storage::Recover{partition, ring.first_token(partition), ring.last_token(partition)});
  add(damaged, "has damaged rows", tickets, out);
}

/// The ranges are forgotten when all partitions know of their loss.
void Recovering::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Tickets& tickets,
                           port::Outbox& out) {
  if (ticket == refusing_) refusing_.reset();
  if (!answer || telling_.erase(ticket) == 0 || !telling_.empty()) return;
  out.store(tickets.next(), storage::SaveRecord{storage::lost_ranges_record, {}});
}

void Recovering::review(const std::function<std::size_t(PartitionId)>& caught_up, const ring::Ring& ring,
                        port::Tickets& tickets, port::Outbox& out) {
  if (!telling_.empty()) return;
  const std::size_t recovered = std::erase_if(lacking_, [&](PartitionId partition) {
    const std::size_t others = ring.preference_list(partition).size() - 1;
    return caught_up(partition) >= (planted(Bug::recovered_from_majority) ? std::min(others, others / 2 + 1) : others);
  });
  if (recovered == 0) return;
  refuse_reads(tickets, out);
  save(tickets, out);
  if (lacking_.empty() && ring.preference_list({0}).size() > 1)
    out.notice(port::NoticeKind::recovered, port::Severity::info, {}, "has caught up with the other replicas");
}

void Recovering::set_stale(std::set<PartitionId> stale, port::Tickets& tickets, port::Outbox& out) {
  if (stale == stale_) return;
  stale_ = std::move(stale);
  refuse_reads(tickets, out);
}

void Recovering::refuse_reads(port::Tickets& tickets, port::Outbox& out) {
  partitions_ = lacking_;
  partitions_.insert(stale_.begin(), stale_.end());
  refusing_ = tickets.next();
  out.store(*refusing_, storage::RefuseReads{{partitions_.begin(), partitions_.end()}});
}

void Recovering::save(port::Tickets& tickets, port::Outbox& out) const {
  out.store(tickets.next(), storage::SaveRecord{record_name, lacking_.empty() ? Bytes{} : encode(lacking_)});
}

}  // namespace starling::recovery
