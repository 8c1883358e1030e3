#include "node/load_report.hpp"

#include <array>
#include <utility>

#include "node/report/node_names.hpp"
#include "node/ring_changes.hpp"

namespace starling::node {
namespace {

std::string limit_in_words(const flow::Control::Overload& overload, const Cluster& cluster) {
  const auto peer = [&] { return names_of(cluster.membership, std::array{overload.peer}); };
  switch (overload.resource) {
    case flow::Resource::cpu: return "its CPU";
    case flow::Resource::disk: return "its disk";
    case flow::Resource::link: return "its link to " + peer();
    case flow::Resource::key: return "the write rate of one atomic key";
    case flow::Resource::replica: break;
  }
  return "the disk of " + peer();
}

std::uint64_t ms_of(Duration duration) { return static_cast<std::uint64_t>(duration / 1ms); }

}  // namespace

void LoadReport::add_to(wire::Usage& usage, const Cluster& cluster, Instant now) {
  if (const auto overload = cluster.flow.overload(now)) usage.overload = limit_in_words(*overload, cluster);
  for (const auto& [member, hints] : cluster.handoff.owed())
    if (const auto since = cluster.handoff.owed_since().find(member); since != cluster.handoff.owed_since().end())
      usage.backlogs.push_back({member, hints, ms_of(now - since->second)});

  if (cluster.ring().settled()) return;
  const wire::ChangeReport own = report_change(cluster, cluster.view(now));
  const std::tuple progress{own.epoch, own.arrived, own.bytes};
  // The status names a source that does not answer by itself.
  if (std::exchange(progress_, progress) != progress || own.arriving == 0 || !own.waits_for.empty()) progressed_ = now;
  usage.transfer_stalled_ms = ms_of(now - progressed_);
}

}  // namespace starling::node
