#include "health/observe/load_report.hpp"

#include <array>
#include <utility>

#include "membership/node_names.hpp"
#include "transfer/report.hpp"

namespace starling::health {
namespace {

/// A summary visits every replica of every partition, so it is reused for this long.
constexpr Duration repair_summary_period = 5s;

wire::RepairSummary summarize_repair(const repair::Status& status, Duration interval, Instant now) {
  wire::RepairSummary summary{.pairs = status.pairs.size(), .fetched_bytes = status.bytes_pulled};
  for (const repair::Status::Pair& pair : status.pairs) {
    if (pair.verified && now - *pair.verified <= interval) ++summary.verified;
    if (pair.differs) ++summary.differing;
  }
  return summary;
}

std::string limit_in_words(const flow::Control::Overload& overload, const membership::Membership& membership) {
  const auto peer = [&] { return names_of(membership, std::array{overload.peer}); };
  switch (overload.resource) {
    case flow::Resource::cpu: return "its CPU";
    case flow::Resource::disk: return "its disk";
    case flow::Resource::link: return "its link to " + peer();
    case flow::Resource::key: return "the write rate of one atomic key";
    case flow::Resource::replica: break;
  }
  return overload.peer ? "the disk of " + peer() : "its replicas";
}

std::uint64_t ms_of(Duration duration) { return static_cast<std::uint64_t>(duration / 1ms); }

}  // namespace

void LoadReport::add_to(wire::Usage& usage, Duration repair_interval, const port::View& view) {
  if (const auto overload = flow_.overload(view.now)) usage.overload = limit_in_words(*overload, membership_);
  for (const auto& [member, hints] : handoff_.owed())
    if (const auto since = handoff_.owed_since().find(member); since != handoff_.owed_since().end())
      usage.backlogs.push_back({member, hints, ms_of(view.now - since->second)});

  if (view.now >= next_summary_) {
    next_summary_ = view.now + repair_summary_period;
    repair_summary_ = summarize_repair(repair_.status(view), repair_interval, view.now);
  }
  usage.repair = repair_summary_;

  if (view.ring.settled()) return;
  const wire::ChangeReport own = report_change(transfer_, view);
  const std::tuple progress{own.epoch, own.arrived, own.bytes};
  // The status names a source that does not answer by itself.
  if (std::exchange(progress_, progress) != progress || own.arriving == 0 || !own.waits_for.empty())
    progressed_ = view.now;
  usage.transfer_stalled_ms = ms_of(view.now - progressed_);
}

}  // namespace starling::health
