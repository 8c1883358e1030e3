#pragma once

#include <array>
#include <map>
#include <span>
#include <vector>

#include "sim/check/checker.hpp"

namespace starling::sim {

/// All operations on one key, and what can be known of their order. A retried write is one write: it takes effect
/// between the start of its first attempt and its acknowledgement.
///
/// Another site can know of a write once the network lets it through. It must know of it after a `link wait` that began
/// when the write was done. From then on the write counts there as one that was done at a majority.
class KeyHistory {
 public:
  KeyHistory(const History& history, std::vector<OpId> ids, const Ending& ending);
  KeyHistory(const KeyHistory&) = delete;
  KeyHistory& operator=(const KeyHistory&) = delete;

  std::size_t key() const { return op(ids_.front()).key; }
  const Op& op(OpId id) const { return history_.ops[id]; }
  const History& history() const { return history_; }
  std::size_t sites() const { return sites_.size(); }
  const Linkage& linkage() const { return ending_.linkage; }
  const Clocks& clocks(SiteIndex site) const {
    return ending_.site_clocks.empty() ? ending_.clocks : ending_.site_clocks.at(site);
  }
  const Calm& calm(SiteIndex site) const { return sites_[site].calm(); }

  // Each by its start. Refused operations are left out.
  const std::vector<OpId>& reads() const { return reads_; }
  const std::vector<OpId>& writes() const { return writes_; }  ///< puts and deletes
  const std::vector<OpId>& touches() const { return touches_; }
  /// Returns the overwrites, and the deletes without a context.
  const std::vector<OpId>& replacing_all() const { return replacing_all_; }
  /// Returns the writes whose context covers the put.
  const std::vector<OpId>& covering(OpId put) const { return known_.at(put).covering; }

  /// Returns whether the write was acknowledged before the read began, and the read must know of it.
  bool is_shown_to(const Op& read, OpId write, Exemptions allowed) const;
  /// Returns the first moment at which the site can know of the write, or `unbounded`.
  Instant may_arrive(OpId write, SiteIndex site) const {
    return op(write).site == site ? op(write).began : known_.at(write).earliest_arrivals.at(site);
  }
  /// Returns the time by which the write has read what it replaces and has its deadline, or `unbounded`.
  Instant lands_by(OpId write, Exemptions allowed) const;
  /// Sets the time after which a write in doubt has no further effect.
  void bound(OpId write, Instant by) { known_.at(write).bound = by; }
  /// Returns whether another attempt of the write may take effect as if it were a new write.
  bool may_repeat(OpId write, Exemptions allowed) const;
  /// Returns whether a majority read in this interval must know of the write.
  bool majority_knows(OpId write, SiteIndex site, Instant from, Instant to, Exemptions allowed) const;
  /// Returns whether the read that precedes an overwrite, a touch or a delete without a context must know of `earlier`.
  bool has_read(OpId write, OpId earlier, Exemptions allowed) const;

 private:
  struct Known {
    std::vector<OpId> covering;
    Instant first_read = unbounded;
    Instant bound = unbounded;
    std::array<Instant, sites_max> earliest_arrivals{};
  };

  /// Returns whether the read must know of a write, or of its copy, at its own site.
  bool is_shown_locally(const Op& read, const Op& write, Exemptions allowed) const;
  /// Returns a write for each time that a link is known to have brought this one to a site.
  const std::vector<Op>& copies_of(OpId write, Exemptions allowed) const;

  const History& history_;
  std::vector<OpId> ids_;
  Promises only_site_;
  std::span<const Promises> sites_;
  const Ending& ending_;
  std::vector<OpId> reads_;
  std::vector<OpId> writes_;
  std::vector<OpId> touches_;
  std::vector<OpId> replacing_all_;
  std::map<OpId, Known> known_;
  mutable std::map<std::pair<OpId, Exemptions>, std::vector<Op>> copies_;
};

}  // namespace starling::sim
