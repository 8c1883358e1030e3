#include "health/observe/last_backup.hpp"

#include <algorithm>

#include "base/byte_stream.hpp"

namespace starling::health {
namespace {

constexpr const char* last_backup_record = "last_backup";

/// Returns the cluster's time, or this machine's while that is unknown.
std::uint64_t best_time_ms(WallTime wall, const port::View& view) {
  return view.time.earliest.unix_ms != 0 ? view.time.earliest.unix_ms : wall.unix_ms;
}

}  // namespace

LastBackup::LastBackup(const storage::BootRecord& boot, port::Tickets& tickets) : self_(boot.node), tickets_(tickets) {
  ByteReader in(boot.record(last_backup_record));
  known_ = {in.varint(), in.varint()};
}

void LastBackup::on_finished(std::uint64_t age_ms, WallTime wall, const port::View& view, port::Outbox& out) {
  const std::uint64_t now = best_time_ms(wall, view);
  const std::uint64_t begun = now - std::min(now, age_ms);
  if (begun < known_.begun_ms && known_.begun_ms <= now) return;  // a later backup has overtaken this one
  // The time keeps the serial ahead even if this node has missed reports.
  adopt({std::max(known_.serial + 1, now), begun}, out);
  for (const ring::Member& member : view.ring.members()) tell(member.id, view, out);
}

void LastBackup::adopt(const wire::BackupReport& report, port::Outbox& out) {
  if (report <= known_) return;
  known_ = report;
  // If this fails, the other members repeat the report after the next start.
  out.store(tickets_.next(),
            storage::SaveRecord{last_backup_record, encode_varint(report.serial) + encode_varint(report.begun_ms)});
}

void LastBackup::poll(const port::View& view, port::Outbox& out) {
  const auto& members = view.ring.members();
  if (known_.serial != 0) tell(members[++turn_ % members.size()].id, view, out);
}

void LastBackup::tell(NodeId node, const port::View& view, port::Outbox& out) const {
  if (node != self_ && view.peers.reachable(node)) out.send(node, known_);
}

std::optional<std::uint64_t> LastBackup::age_ms(WallTime wall, const port::View& view) const {
  if (known_.serial == 0) return std::nullopt;
  return std::max(best_time_ms(wall, view), known_.begun_ms) - known_.begun_ms;
}

}  // namespace starling::health
