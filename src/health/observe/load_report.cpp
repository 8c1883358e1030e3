#include "health/observe/load_report.hpp"

#include <array>
#include <utility>

#include "membership/node_names.hpp"
#include "transfer/report.hpp"

namespace starling::health {
namespace {

std::string limit_in_words(const flow::Control::Overload& overload, const membership::Membership& membership) {
  const auto peer = [&] { return names_of(membership, std::array{overload.peer}); };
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

void LoadReport::add_to(wire::Usage& usage, const port::View& view) {
  if (const auto overload = flow_.overload(view.now)) usage.overload = limit_in_words(*overload, membership_);
  for (const auto& [member, hints] : handoff_.owed())
    if (const auto since = handoff_.owed_since().find(member); since != handoff_.owed_since().end())
      usage.backlogs.push_back({member, hints, ms_of(view.now - since->second)});

  if (view.ring.settled()) return;
  const wire::ChangeReport own = report_change(transfer_, view);
  const std::tuple progress{own.epoch, own.arrived, own.bytes};
  // The status names a source that does not answer by itself.
  if (std::exchange(progress_, progress) != progress || own.arriving == 0 || !own.waits_for.empty())
    progressed_ = view.now;
  usage.transfer_stalled_ms = ms_of(view.now - progressed_);
}

}  // namespace starling::health
