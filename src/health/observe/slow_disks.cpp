#include "health/observe/slow_disks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace starling::health {

namespace {

constexpr Duration outlier_floor = 20ms;  ///< a faster disk is never slow
constexpr int outlier_factor = 4;         ///< times the median of the other members
constexpr int strikes_until_slow = 3;
constexpr Duration latency_report_lifetime = 5s;
constexpr std::size_t compared_members_max = 8;

}  // namespace

void SlowDisks::on_submitted(const port::Store& store, Instant now) {
  if (pending_) return;
  if (std::holds_alternative<storage::Put>(store.command) || std::holds_alternative<storage::Merge>(store.command) ||
      std::holds_alternative<storage::SaveRecord>(store.command))
    pending_ = Sample{store.ticket, now};
}

void SlowDisks::on_stored(const port::StorageAnswered& stored, Instant now) {
  if (!pending_ || pending_->ticket != stored.ticket) return;
  if (stored.answer && std::holds_alternative<storage::UnsyncedPut>(*stored.answer)) return;
  total_ += now - pending_->submitted;
  ++samples_;
  pending_.reset();
}

void SlowDisks::on_message(NodeId from, const wire::CommitLatency& report, Instant now, port::Outbox& out) {
  reports_[from] = {report.mean, now};
  if (report.slow)
    slow_[from] = report.mean;
  else
    slow_.erase(from);
  if (report.reply_wanted) out.send(from, wire::CommitLatency{.mean = latency_, .slow = slow_.contains(self_)});
}

void SlowDisks::tick(const port::View& view, const membership::Membership& gossip, port::Tickets& tickets,
                     port::Outbox& out) {
  std::erase_if(reports_,
                [&](const auto& entry) { return view.now - entry.second.received > latency_report_lifetime; });
  std::erase_if(slow_, [&](const auto& entry) { return entry.first != self_ && !reports_.contains(entry.first); });
  if (!measure(view.now) || (strikes_ == 0 && latency_ < outlier_floor)) return;

  const bool was_slow = slow_.contains(self_);
  const bool outlier = latency_ >= std::max(outlier_floor, outlier_factor * peer_median());
  strikes_ = std::clamp(strikes_ + (outlier ? 1 : -1), 0, strikes_until_slow);
  if (strikes_ == strikes_until_slow && reports_.empty()) strikes_ = 0;  // no peer to compare with
  if (strikes_ == strikes_until_slow) slow_[self_] = latency_;
  if (strikes_ == 0) slow_.erase(self_);

  const bool slow = slow_.contains(self_);
  const wire::CommitLatency report{.mean = slow ? slow_[self_] : latency_, .slow = slow, .reply_wanted = true};
  std::vector<NodeId> recipients;
  for (const wire::MemberUpdate& other : gossip.members())  // a hung disk cannot store the ring that names a new member
    if (other.node != self_ && gossip.reachable(other.node) && (slow || view.ring.find(other.node) != nullptr))
      recipients.push_back(other.node);
  std::ranges::sort(recipients);
  if (!slow && !was_slow && recipients.size() > compared_members_max) {
    std::ranges::rotate(recipients, std::ranges::upper_bound(recipients, self_));
    recipients.resize(compared_members_max);
  }
  for (const NodeId node : recipients) out.send(node, report);

  // Without a probe an idle node would neither confirm the suspicion nor notice a recovery.
  if (strikes_ == 0 || pending_) return;
  const port::Ticket probe = tickets.next();
  out.store(probe, storage::SaveRecord{"disk_probe", std::to_string(probe.number)});
}

bool SlowDisks::measure(Instant now) {
  if (samples_ > 0) {
    latency_ = std::exchange(total_, {}) / std::exchange(samples_, 0);
    return true;
  }
  if (pending_) latency_ = std::max(latency_, now - pending_->submitted);
  return pending_.has_value();
}

Duration SlowDisks::peer_median() const {
  std::vector<Duration> latencies;
  latencies.reserve(reports_.size());
  for (const auto& [node, report] : reports_) latencies.push_back(std::min<Duration>(report.latency, 1h));
  if (latencies.empty()) return {};
  std::ranges::sort(latencies);
  return latencies[(latencies.size() - 1) / 2];
}

port::Problem slow_disk_problem(std::string_view node_name, Duration latency) {
  return {fmt::format("the disk of {} is slow: a commit takes {} ms. Other replicas coordinate its writes; requests "
                      "that need this replica wait for it",
                      node_name, latency / 1ms),
          "check the disk that holds its data directory ('iostat -x 1', 'dmesg'), and replace it or stop the programs "
          "that load it"};
}

}  // namespace starling::health
