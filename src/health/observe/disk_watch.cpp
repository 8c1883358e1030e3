#include "health/observe/disk_watch.hpp"

namespace starling::health {

namespace {
constexpr Duration disk_check_period = 1s;
}  // namespace

void DiskWatch::start(bool full, port::Tickets& tickets, Instant now, port::Outbox& out) {
  if (!full) return;
  full_ = true;
  out.notice(port::NoticeKind::disk_full, port::Severity::warning, {},
             "the disk of this node is full: it refuses writes until space is freed; reads and deletes still work");
  schedule_check(tickets, now, out);
}

void DiskWatch::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Tickets& tickets,
                          Instant now, port::Outbox& out) {
  const bool refused =
      !answer && answer.error().code == ErrorCode::disk_full && answer.error().message != storage::index_full_message;
  if (!full_) return start(refused, tickets, now, out);
  if (ticket != check_) return;
  if (refused) return schedule_check(tickets, now, out);
  full_ = false;
  out.notice(port::NoticeKind::disk_has_room, port::Severity::info, {},
             "the disk of this node has free space again: it accepts writes");
}

void DiskWatch::on_timer(port::Ticket ticket, port::Tickets& tickets, port::Outbox& out) {
  if (!full_ || ticket != timer_) return;
  check_ = tickets.next();
  out.store(check_, storage::LookForRoom{});
}

std::optional<wire::Usage> DiskWatch::usage() const {
  auto current = usage_;
  if (current) current->disk_full = full_;
  return current;
}

bool DiskWatch::is_short_of_space() const {
  if (full_ || !usage_) return full_;
  return is_index_nearly_full(*usage_) ||
         (usage_->disk_free_bytes && *usage_->disk_free_bytes < usage_->data_bytes / 4);
}

bool DiskWatch::is_pressed_by_garbage() const {
  constexpr std::uint64_t rows_min = 1000, rows_max = 1'000'000;
  if (!usage_) return false;
  const std::uint64_t rows = usage_->tombstones + usage_->expired + usage_->hints;
  // A single expired atomic key can hold megabytes.
  if (is_short_of_space() && (rows >= rows_min || usage_->expired > 0)) return true;
  return rows >= rows_max || (usage_->index_capacity != 0 && rows > usage_->index_capacity / 10);
}

void DiskWatch::schedule_check(port::Tickets& tickets, Instant now, port::Outbox& out) {
  timer_ = tickets.next();
  out.arm(timer_, now + disk_check_period);
}

bool is_index_nearly_full(const wire::Usage& usage) {
  return usage.index_capacity != 0 && usage.index_entries >= usage.index_capacity / 5 * 4;
}

}  // namespace starling::health
