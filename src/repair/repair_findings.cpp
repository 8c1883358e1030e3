// What Repair does with the results of comparisons, pulls and surveys.
#include <algorithm>
#include <utility>

#include "repair/repair.hpp"

namespace starling::repair {

using transfer::Pull;

void Repair::heed(NodeId peer, Comparison comparison, Step& step) {
  heed(Responder::Agreed{peer, std::move(comparison.equal)}, step);
  for (auto& difference : comparison.differing) heed(peer, std::move(difference), step);
}

void Repair::heed(Responder::Agreed agreed, Step& step) {
  for (auto& survey : agreed.equal) {
    views_.catch_up(agreed.peer, survey.partition, step.view.ring);
    if (survey.tree_built) views_.verify(agreed.peer, survey.partition, step.view.now, step.view.ring);
    if (survey.tree_built && survey.unverified != 0 &&
        views_.match(agreed.peer, survey.partition, survey.unverified, step.view.ring, self_))
      step.store(storage::MarkVerified{survey.partition, survey.unverified});
    views_.learn(agreed.peer, survey.partition, std::move(survey.seen));
  }
}

void Repair::heed(NodeId peer, Comparison::Difference difference, Step& step) {
  auto& [ours, theirs] = difference;
  const Share share{peer, ours.partition};
  PeerView& view = views_.of(peer, ours.partition);
  const bool differed = std::exchange(view.differs, true);
  const bool may_lack = !ours.seen.covers(theirs.seen);
  // The peer says nothing when a write arrives that was on its way there. If it has to pull, it looks before we do.
  if (!differed && !may_lack && !theirs.seen.covers(ours.seen))
    looks_.at_latest(peer, step.view.now + 4 * config_.settle);
  if (!may_lack) views_.catch_up(peer, ours.partition, step.view.ring);
  if (may_lack && !transfer_.arrivals().misses(ours.partition))
    note_gap(share, theirs.seen, step.view.now + config_.settle);
  // Both have seen the same, and hold not the same: one of them has lost something, or came back with what is old.
  const bool roots_differ =
      !may_lack && theirs.seen.covers(ours.seen) && ours.tree_built && theirs.tree_built && ours.root != theirs.root;
  if (roots_differ && view.roots_differed) to_descend_.insert(share);
  if (roots_differ && !view.roots_differed) looks_.again(peer, step);
  view.roots_differed = roots_differ;
  views_.learn(peer, ours.partition, std::move(theirs.seen));
}

/// Of the look of another replica. What we lack of it we find out at the second look, which is our own.
void Repair::take_views(NodeId from, const wire::RepairViews& views, Step& step) {
  if (views.epoch != step.view.ring.epoch()) return looks_.again(from, step);
  auto theirs = transfer::from_wire(views.views, shared_partitions(step.view.ring, self_, from), step.view.baselines);
  if (!theirs) {
    step.out.notice_undecodable(from, theirs.error());
    return;
  }
  for (auto& view : *theirs) {
    if (!transfer_.arrivals().misses(view.partition))
      note_gap({from, view.partition}, view.seen, step.view.now + config_.settle);
    views_.of(from, view.partition).differs = true;
    views_.learn(from, view.partition, std::move(view.seen));
  }
}

void Repair::note_gap(Share share, causal::Seen theirs, Instant second_look) {
  gaps_.note(share, std::move(theirs), std::max(second_look, backoff_.not_before(share)));
}

void Repair::heed(Gaps::Result gaps, Step& step) {
  // A closed gap says nothing about the trees. If it cleared their difference, two replicas could take turns at making
  // each other start over.
  for (const auto& [peer, partition] : gaps.closed)
    if (!views_.of(peer, partition).roots_differed) views_.verify(peer, partition, step.view.now, step.view.ring);
  for (auto& [share, theirs] : gaps.lacking) to_pull_.insert_or_assign(share, std::move(theirs));
}

void Repair::heed(const Share& share, Pull::Progress progress, Step& step) {
  if (progress == Pull::Progress::failed) looks_.at_latest(share.first, backoff_.fail(share, step.view.now));
  if (progress != Pull::Progress::done) return;
  backoff_.succeed(share);
  views_.verify(share.first, share.second, step.view.now, step.view.ring);
  looks_.again(share.first, step);
}

void Repair::heed_descent(Step& step) {
  auto found = descent_.take_found();
  if (!found) return;
  const auto [peer, partition] = descent_.share();
  looks_.again(peer, step);
  if (!found->empty()) return exchange_.begin(descent_.share(), *std::move(found), pace_, step);
  step.out.notice(port::NoticeKind::tree_wrong, port::Severity::warning, peer,
                  "a partition's Merkle trees differ although its keys match: rebuilding both");
  descent_.disown(step);
  step.store(storage::DropTree{partition});
  trees_.want(partition);
}

void Repair::keep_up(const storage::SurveyAnswer& ours, Step& step) {
  for (const auto& survey : ours.partitions) {
    trees_.heed(survey);
    if (survey.damaged) damaged_.push_back(survey.partition);
    reaper_.consider(survey, views_, step);
  }
}

}  // namespace starling::repair
