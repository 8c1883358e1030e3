#include "repair/reaper.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "port/site_progress.hpp"

namespace starling::repair {

namespace {

/// So many partitions share a commit, which costs more than the rows of one.
constexpr std::size_t partitions_reaped_together = 8;

/// Another number whenever a further attempt may find more.
std::uint64_t knowledge(const storage::PartitionSurvey& survey, const std::vector<causal::Seen>& witnesses,
                        const causal::Seen& aged) {
  Bytes known = causal::encode(survey.seen) + causal::encode(aged);
  for (const auto& witness : witnesses) known += causal::encode(witness);
  return hash64(known) + survey.tombstones;
}

std::vector<storage::Reap::Confirmed> confirmations_of(PartitionId partition, const View& view) {
  if (view.sites == nullptr || planted(Bug::reaped_before_confirmed)) return {};
  return view.sites->witnesses(view.ring, partition);
}

bool has_suspended_site(const ring::Ring& ring) {
  return std::ranges::any_of(ring.policy().sites.consumers, [](const ring::Consumer& consumer) {
    return consumer.is_site() && (consumer.suspended || consumer.paused);
  });
}

bool is_cluster_whole(const View& view) {
  return view.ring.settled() && std::ranges::all_of(view.ring.members(), [&](const auto& member) {
           return view.peers.reachable(member.id) && !view.peers.suspected(member.id);
         });
}

}  // namespace

const causal::Seen& Reaper::age(const storage::PartitionSurvey& survey, const Step& step) {
  Ageing& ageing = ageing_[survey.partition];
  if (!is_cluster_whole(step.view) && !planted(Bug::retry_record_reaped_early)) {
    ageing.surveyed.reset();
    return ageing.aged;
  }
  const auto last = std::exchange(ageing.surveyed, step.view.now);
  if (last) {
    // Surveys are more frequent than this, unless this node was frozen and has not watched the others.
    ageing.waited += std::min(step.view.now - *last, step.config.interval);
    if (ageing.waited < step.config.retry_record_life) return ageing.aged;
    ageing.aged = std::move(ageing.waiting);
  }
  ageing.waiting = survey.seen;
  ageing.waited = {};
  return ageing.aged;
}

void Reaper::consider(const storage::PartitionSurvey& survey, const PeerViews& views, Step& step) {
  if (!survey.tree_built) return;  // so they have not been counted
  if (survey.tombstones == 0) {
    tombstones_.erase(survey.partition);
    ageing_.erase(survey.partition);
    return;
  }
  tombstones_[survey.partition] = survey.tombstones;
  const causal::Seen& aged = age(survey, step);
  auto witnesses = views.witnesses(step.view.ring, step.self, survey.partition);
  if (!witnesses) return;
  for (auto& [dots, bucket] : confirmations_of(survey.partition, step.view)) witnesses->push_back(std::move(dots));
  const std::uint64_t known = knowledge(survey, *witnesses, aged);
  const auto vain = in_vain_.find(survey.partition);
  if (vain == in_vain_.end() || vain->second != known) queue_[survey.partition].known = known;
}

void Reaper::go_on(const PeerViews& views, Step& step) {
  if (!under_way_.empty()) return;
  for (auto next = queue_.begin(); next != queue_.end() && under_way_.size() < partitions_reaped_together;) {
    const PartitionId partition = (next++)->first;
    auto witnesses = views.witnesses(step.view.ring, step.self, partition);
    if (!witnesses) {  // a replica was lost meanwhile
      queue_.erase(partition);
      continue;
    }
    ensure(!step.view.ring.moving(partition), "no tombstone is reaped while a pending replica may lack it");
    ensure(views.silent(step.view.ring, step.self, partition).empty(),
           "reaping needs the watermark of every replica that is not excluded");
    const bool excludes =
        witnesses->size() + 1 < step.view.ring.preference_list(partition).size() || has_suspended_site(step.view.ring);
    const auto ticket = step.store(storage::Reap{partition, *std::move(witnesses), ageing_[partition].aged, excludes,
                                                 confirmations_of(partition, step.view)});
    under_way_.emplace(ticket.number, partition);
  }
}

bool Reaper::on_storage(port::Ticket ticket, Result<storage::Answer>& answer, const PeerViews& views, Step& step) {
  const auto asked = under_way_.extract(ticket.number);
  if (!asked) return false;
  const PartitionId partition = asked.mapped();
  if (!answer) {
    queue_.erase(partition);
  } else {
    const auto& done = expect<storage::ReapAnswer>(*answer);
    Pass& pass = queue_.at(partition);
    reaped_ += done.reaped;
    pass.found_some |= done.reaped + done.rows_gone > 0;
    step.out.count(port::NoticeKind::tombstone_reaped, done.reaped);
    if (!done.more && !pass.found_some) in_vain_[partition] = pass.known;
    if (!done.more) queue_.erase(partition);
  }
  go_on(views, step);
  return true;
}

}  // namespace starling::repair
