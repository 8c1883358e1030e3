#pragma once

#include <cstdint>
#include <optional>

#include "wire/site_messages.hpp"

namespace starling::sites {

/// The result of a pass over one partition of the source.
struct FinishedPass {
  causal::Offer offer;
  std::optional<causal::Seen> absent;  ///< of a resync: the dots that the source has seen and no longer holds
  bool withholds{};                    ///< the offer leaves out dots whose rows another replica may have
};

/// How far a puller has read one partition of the source.
///
/// It asks for the rows outside its replica's *own* `seen` and the dots that are *coming*: those of finished passes,
/// whose rows may still be on their way to the disk. That guess cannot lose a write, because each offer requires every
/// dot that the pass has skipped. If the guess was wrong, the offer is not adopted, and the puller asks again.
///
/// An offer's relayed dots are adopted only once every replica has answered. If that is overdue, they are *deferred*:
/// they stay among the coming dots, but no offer names them, so that the link goes on without the silent replica.
///
/// That replica may hold a value with a deferred dot, which the source has deleted. A resync therefore offers the
/// aliases of the deferred dots (causal/alias.hpp), which delete such a value here and at further sites.
class Position {
 public:
  explicit Position(ClusterId sink) : sink_(sink) {}

  /// Takes the present `seen` of this node's replica.
  void set_own(causal::Seen own);
  const causal::Seen& own() const { return own_; }
  const causal::Seen& coming() const { return coming_; }
  const causal::Seen& deferred() const { return deferred_.dots; }
  /// Returns whether replicas with this `seen` have every row that has replaced a deferred dot.
  bool makes_up_for_deferred(const causal::Seen& seen) const { return !is_doubted_ && seen.covers(deferred_.required); }
  /// Returns whether all these dots are here or coming.
  bool expects(const causal::Seen& dots) const;

  /// Returns false until set_own(), also after restart().
  bool can_read() const { return has_own_; }
  bool is_in_pass() const { return pass_.has_value(); }
  bool is_resyncing() const { return wants_resync_ || (pass_ && pass_->held); }
  /// Returns about how many bytes the next read spends on listing gaps. It is 0 unless the sets are fragmented.
  std::uint64_t gap_bytes() const;

  /// Returns the next read. Only one may be under way, and it may be repeated.
  wire::PartitionRead next_read(PartitionId partition);
  /// Takes its page, whose rows have these dots. Returns the result after the last page. After an error, restart().
  Result<std::optional<FinishedPass>> on_page(const wire::PartitionPage& page, const causal::Seen& row_dots);
  void on_no_news() { lists_gaps_ = false; }

  /// Makes the next pass ask again for the coming dots that have not arrived.
  void doubt() { is_doubted_ = true; }
  bool is_doubted() const { return is_doubted_; }
  /// Does so if any dots are deferred.
  void doubt_deferred() { is_doubted_ |= !deferred().empty(); }
  /// Acts as doubt(), and abandons the present pass. The page of a read that is under way must be dropped.
  void restart();
  /// Restarts with a resync.
  void force_resync();

 private:
  struct Pass {
    wire::ReplicaBoot replica;
    causal::Seen since;
    causal::Offer offer;
    std::optional<causal::Seen> held;
    causal::Seen row_dots{};
    Bytes after{};
    causal::Seen withheld{};
  };
  struct Deferred {
    causal::Seen dots;
    causal::Seen required;  ///< by the offers that would have had them
  };

  causal::Seen expected() const;
  causal::Seen since() const;
  bool has_fragmented_actor(const causal::Seen& dots) const;
  FinishedPass finish_pass();
  void leave_out_deferred(causal::Offer& offer, bool is_resync);
  void offer_aliases(causal::Offer& offer);
  void forget_coming();

  ClusterId sink_;
  /// From the first read of a pass to its end, the union of these two only grows.
  causal::Seen own_;
  causal::Seen coming_;
  causal::Seen relayed_;  ///< the coming dots that wait for the answers of all replicas
  Deferred deferred_;
  bool defers_next_pass_{};
  bool has_own_{};
  bool is_doubted_{};
  bool wants_resync_{};
  /// The source resolves the abbreviation of a fragmented set only if it has the same set. Until that is likely, reads
  /// list the gaps, or the source would send those rows again.
  bool lists_gaps_ = true;
  std::optional<Pass> pass_;
};

}  // namespace starling::sites
