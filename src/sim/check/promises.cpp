#include "sim/check/promises.hpp"

#include <algorithm>
#include <set>

namespace starling::sim {

/// What a stand-in acknowledged may have been on its target, and nowhere else, at any time since.
template <class Counts>
std::size_t Promises::lost(const Op& write, Counts counts) const {
  std::set<HostIndex> hosts;
  for (const Loss& loss : losses_) {
    const bool had_it = write.stood_in || write.ended >= loss.since;
    if (counts(loss) && had_it && write.began <= loss.until) hosts.insert(loss.host);
  }
  return hosts.size();
}

bool Promises::survives(const Op& write, Exemptions allowed) const {
  if (!write.is_write() || write.outcome != Outcome::done) return false;
  if (write.reissued && allowed.has(Exemption::reissued_dot)) return false;
  return !allowed.has(Exemption::lost_disk) || asked(write.strength) > lost(write, [](const Loss&) { return true; });
}

/// Majorities of a list and of the next one meet (ring/change.hpp). One replica of the one may be none of the other.
bool Promises::go_by_lists_that_meet(const Op& read, const Op& write) const {
  return std::ranges::none_of(moves_, [&](const Move& move) {
    if (move.key != read.key) return false;
    const bool during_both = move.since <= read.ended && move.until >= write.began;
    const bool read_by_older = move.since <= write.ended && move.until >= read.began;
    return (during_both && (!is_majority(write.strength) || write.stood_in)) ||
           (read_by_older && !is_majority(read.strength));
  });
}

bool Promises::is_delivered(const Op& write, Instant by) const {
  constexpr Duration hints_delivered_within = 1min;
  return !write.stood_in || (write.delivered && *write.delivered < by) ||
         calm_.latest_start(hints_delivered_within, by) >= write.ended;
}

bool Promises::is_shown_to(const Op& read, const Op& write, Exemptions allowed) const {
  if (write.ended >= read.began || !survives(write, allowed)) return false;
  if (read.reader == Op::Reader::replica) return true;
  if (allowed.has(Exemption::undelivered_sloppy_write) && !is_delivered(write, read.began)) return false;
  if (allowed.has(Exemption::moving_replicas) && !go_by_lists_that_meet(read, write)) return false;
  // Who never answers again takes no vote from the others: a read that was answered met those that remember.
  const auto answers = [&](const Loss& loss) { return loss.may_go_unnoticed() && loss.shows <= read.ended; };
  const std::size_t forgetful = allowed.has(Exemption::unnoticed_rollback) ? lost(write, answers) : 0;
  return asked(write.strength) + asked(read.strength) > replicas_ + forgetful;
}

}  // namespace starling::sim
