#include "sim/check/replacement.hpp"

#include <algorithm>
#include <ranges>
#include <set>

#include "sim/check/deadlines.hpp"

namespace starling::sim {

namespace {

/// The writes that have taken effect for all that a read can tell, and the values that these may have removed.
class Explanation {
 public:
  Explanation(const KeyHistory& key, SiteIndex site, Exemptions allowed)
      : key_(key), site_(site), allowed_(allowed), reached_(key.history().ops.size()), finished_(reached_) {}

  bool contains(OpId put) const {
    for (SiteIndex site = 0; site < key_.sites() && !reached_[put]; ++site)
      if (key_.may_arrive(put, site) <= replaced_until_.at(site)) return true;
    return reached_[put];
  }

  /// Adds a write that has taken effect by then. If it is an overwrite, it has won against the concurrent ones.
  void add(OpId write, Instant by) {
    add_winner(write, by);
    while (!unexplored_.empty()) {
      const Op& next = key_.op(unexplored_.back());
      unexplored_.pop_back();
      for (const OpId covered : next.covers)
        if (!finished_[covered]) add_winner(covered, next.began);
    }
  }

 private:
  void add_winner(OpId write, Instant by) {
    reach(write, by);
    if (!key_.op(write).replace) return;
    // An earlier rival that is still running can miss such a write, and yet read and replace the puts after it.
    const bool may_be_missed = key_.op(write).sloppy || key_.op(write).strength == Op::Strength::one;
    for (const OpId rival : key_.replacing_all() | std::views::reverse) {
      const Op& other = key_.op(rival);
      const std::optional<Instant> replaced_until = replaced_until_.at(other.site);
      if (other.began <= replaced_until && !may_be_missed && key_.sites() == 1) break;
      if (std::max(other.began, other.ended) <= replaced_until || key_.may_arrive(rival, site_) == unbounded) continue;
      if (other.replace && other.began <= by && !key_.has_read(rival, write, allowed_)) reach(rival, by);
    }
  }

  void reach(OpId write, Instant by) {
    std::optional<Instant>& replaced_until = replaced_until_.at(key_.op(write).site);
    if (key_.op(write).replaces_all())
      replaced_until = std::max(replaced_until, std::optional(std::min(by, key_.lands_by(write, allowed_))));
    else
      finished_[write] = true;
    if (!reached_[write]) unexplored_.push_back(write);
    reached_[write] = true;
  }

  const KeyHistory& key_;
  SiteIndex site_;  ///< of the read
  Exemptions allowed_;
  std::vector<bool> reached_;
  std::vector<bool> finished_;  ///< reaching these again explains no more
  std::vector<OpId> unexplored_;
  /// By site: every put that can have arrived there by then may be gone.
  std::array<std::optional<Instant>, sites_max> replaced_until_;
};

/// A read that misses a touch takes the value for expired, and returns a context that covers it.
bool may_be_covered_unseen(const KeyHistory& key, OpId put, Instant by, Exemptions allowed) {
  return std::ranges::any_of(key.reads(), [&](OpId id) {
    const Op& read = key.op(id);
    const auto uses_context = [&](OpId other) {
      const Op& write = key.op(other);
      return write.site == read.site && write.began >= read.ended && write.began <= by &&
             std::ranges::includes(write.covers, read.values);
    };
    return read.ended <= by && !read.values.contains(put) && may_have_expired(key, put, read, allowed) &&
           std::ranges::any_of(key.writes(), uses_context);
  });
}

}  // namespace

std::optional<OpId> find_replacement(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  std::set<OpId> reached;
  for (std::vector unexplored{put}; !unexplored.empty();) {
    const OpId value = unexplored.back();
    unexplored.pop_back();
    std::vector<OpId> successors = key.covering(value);
    for (const OpId write : key.replacing_all())
      if (key.op(write).began <= read.ended && key.has_read(write, value, allowed)) successors.push_back(write);
    for (const OpId write : successors) {
      if (read.values.contains(write) || key.is_shown_to(read, write, allowed)) return write;
      if (key.op(write).began <= read.ended && reached.insert(write).second) unexplored.push_back(write);
    }
  }
  return std::nullopt;
}

std::vector<OpId> find_missing(const KeyHistory& key, const Op& read, Exemptions allowed) {
  Explanation explained(key, read.site, allowed);
  for (const OpId value : read.values) explained.add(value, read.ended);
  for (const OpId id : key.writes() | std::views::reverse) {
    const Op& write = key.op(id);
    if (key.may_arrive(id, read.site) <= read.ended &&
        (write.kind == Op::Kind::remove || may_have_expired(key, id, read, allowed)))
      explained.add(id, read.ended);
  }
  std::vector<OpId> missing;
  for (const OpId id : key.writes() | std::views::reverse) {
    if (explained.contains(id) || !key.is_shown_to(read, id, allowed)) continue;
    if (!key.touches().empty() && may_be_covered_unseen(key, id, read.ended, allowed))
      explained.add(id, read.ended);
    else
      missing.push_back(id);
  }
  std::erase_if(missing, [&](OpId id) { return explained.contains(id); });
  std::ranges::reverse(missing);
  return missing;
}

}  // namespace starling::sim
