#include "sites/pull/position.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/abbreviation.hpp"
#include "causal/alias.hpp"

namespace starling::sites {
namespace {

/// An actor with more gaps is *fragmented*, as after a restore or an interrupted pass.
constexpr std::size_t brief_gaps_max = 128;
/// Keeps a read within one message.
constexpr std::size_t listed_gaps_max = 250'000;
constexpr std::uint64_t bytes_per_gap = 2;

bool is_fragmented(const causal::DotSet* dots) { return dots != nullptr && dots->gaps().count > brief_gaps_max; }

}  // namespace

void Position::set_own(causal::Seen own) {
  if (!own.covers(own_)) {  // the replica has lost rows, which the present pass may have skipped
    coming_.join(own_);
    doubt();
  }
  if (own != own_) own_ = std::move(own);  // an unchanged set has its gaps counted already
  relayed_ = relayed_.without(own_);
  has_own_ = true;
}

causal::Seen Position::expected() const {
  causal::Seen both = own_;
  both.join(coming_);
  return both;
}

bool Position::expects(const causal::Seen& dots) const { return expected().covers(dots); }

std::uint64_t Position::gap_bytes() const {
  if (!lists_gaps_) return 0;
  const causal::Seen listed = pass_ ? pass_->since : expected();
  std::uint64_t gaps = 0;
  for (const auto& [actor, dots] : listed.with_gaps())
    if (is_fragmented(&dots)) gaps += dots.gaps().count;
  return gaps * bytes_per_gap;
}

causal::Seen Position::since() const {
  causal::Seen dots = causal::abbreviate(own_, brief_gaps_max);
  // The coming sets are those of the source, so it can resolve them even if this site has more.
  dots.join(causal::abbreviate(coming_, brief_gaps_max));
  if (lists_gaps_) dots.join(causal::abbreviate(expected(), listed_gaps_max));
  return dots;
}

wire::PartitionRead Position::next_read(PartitionId partition) {
  ensure(can_read(), "a read starts from the replica's seen");
  if (!pass_) {
    if (std::exchange(is_doubted_, false)) {
      defers_next_pass_ = !relayed_.empty();
      forget_coming();
    }
    return {.partition = partition, .since = since(), .resync = wants_resync_};
  }
  // Otherwise a long pass would bring back the writes that this site has sent meanwhile.
  pass_->since.join(causal::Seen(own_.base()));
  return {.partition = partition,
          .since = pass_->since,
          .after = pass_->after,
          .replica = pass_->replica,
          .resync = is_resyncing()};
}

bool Position::has_fragmented_actor(const causal::Seen& dots) const {
  return std::ranges::any_of(dots.actors_above({}), [this](ActorId actor) {
    return is_fragmented(own_.find_with_gaps(actor)) || is_fragmented(coming_.find_with_gaps(actor));
  });
}

Result<std::optional<FinishedPass>> Position::on_page(const wire::PartitionPage& page, const causal::Seen& row_dots) {
  const bool is_last = page.complete_to.empty();
  if (!pass_) {
    lists_gaps_ = has_fragmented_actor(row_dots) || (lists_gaps_ && !is_last);
    // A later `seen` could include writes to rows that the pass has already left behind.
    pass_ = Pass{page.replica,
                 is_last ? causal::Seen() : since(),
                 {.seen = page.seen, .relayed = page.relayed},
                 page.resync_held};
  }
  if (page.replica != pass_->replica || (!is_last && page.complete_to == pass_->after) ||
      (is_resyncing() && !page.resync_held))
    return fail(ErrorCode::malformed, "the other site has sent a page that does not continue its pass");
  if (page.resync_held && !pass_->held) {
    wants_resync_ = true;
    return fail(ErrorCode::unavailable, "the other site has reaped deletes during a pass");
  }

  if (!is_last) pass_->after = page.complete_to;
  pass_->row_dots.join(row_dots);
  pass_->offer.required.join(page.assumed);
  pass_->offer.reaped.join(page.reaped);
  if (page.resync_held) pass_->held->join(*page.resync_held);
  pass_->withheld.join(page.unconfirmed ? pass_->offer.seen : page.withheld);
  if (!is_last) return std::nullopt;
  return finish_pass();
}

FinishedPass Position::finish_pass() {
  Pass pass = *std::exchange(pass_, std::nullopt);
  causal::Offer& offer = pass.offer;
  offer.required.join(pass.row_dots);
  std::optional<causal::Seen> absent;
  if (pass.held) {
    pass.held->join(offer.required);
    absent = offer.seen.without(causal::with_aliases(*pass.held));
  }
  // A silent replica may be the only one that has such a write, and a watch may have delivered it.
  offer.relayed.join(causal::dots_of_site(offer.seen.without(own_), sink_));
  // These two sets cover the `since` of each read. A later page can also skip a row for a dot outside the offer, and
  // that write may have replaced an offered one.
  const bool is_one_page = pass.after.empty();
  for (const causal::Seen* skipped : {&own_, &coming_})
    offer.required.join(is_one_page ? offer.seen.intersection(*skipped) : *skipped);

  const causal::Seen withheld = offer.seen.intersection(causal::with_aliases(pass.withheld)).without(offer.required);
  const bool withholds = !withheld.empty() && !planted(Bug::lost_row_offered);
  if (withholds) {
    for (causal::Seen* dots : {&offer.seen, &offer.relayed}) *dots = dots->without(withheld);
    lists_gaps_ = true;
  }
  coming_.join(offer.seen);
  coming_.join(pass.row_dots);
  leave_out_deferred(offer, absent.has_value());
  // Aliases behind a gap are in no context, and only a resync can close it.
  wants_resync_ = absent && withholds && !withheld.up_to(deferred().maxima()).empty();
  relayed_.join(offer.relayed.without(offer.required));
  return {std::move(offer), std::move(absent), withholds};
}

void Position::leave_out_deferred(causal::Offer& offer, bool is_resync) {
  const bool defers = std::exchange(defers_next_pass_, false);
  if (defers) deferred_.dots.join(offer.relayed.without(offer.required));
  if (deferred_.dots.empty()) return;
  if (is_resync && !planted(Bug::aliases_not_offered)) offer_aliases(offer);
  for (causal::Seen* dots : {&offer.seen, &offer.required, &offer.relayed}) *dots = dots->without(deferred_.dots);
  offer.required.join(deferred_.required);
  if (defers || is_resync) deferred_.required = offer.required;
}

void Position::offer_aliases(causal::Offer& offer) {
  // The dots in between get aliases too, or `seen` would keep their gaps for ever.
  const causal::Seen aliases = causal::aliases_of(offer.seen.up_to(deferred().without(own_).maxima()));
  for (causal::Seen* dots : {&offer.seen, &coming_}) dots->join(aliases);
  offer.reaped.join(aliases.maxima());  // makes further sites resync
}

void Position::forget_coming() {
  coming_ = relayed_ = {};
  deferred_ = {};
  lists_gaps_ = true;
}

void Position::restart() {
  pass_.reset();
  forget_coming();
  has_own_ = false;
}

void Position::force_resync() {
  restart();
  wants_resync_ = true;
}

}  // namespace starling::sites
