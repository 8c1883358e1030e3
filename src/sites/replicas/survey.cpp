#include "sites/replicas/survey.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "causal/abbreviation.hpp"

namespace starling::sites {
namespace {

/// How long a survey waits for the other replicas once it has its majorities. The fastest ones may be behind.
constexpr Duration straggler_timeout = 200ms;

struct SurveyRound {
  struct Tally {
    std::size_t majority{};
    std::vector<causal::Seen> answers;
    std::vector<wire::Delivery> upstream;

    bool suffices() const { return answers.size() >= majority; }
  };
  std::map<PartitionId, Tally> tallies;
  std::size_t unanswered{};
  std::function<void(std::vector<Surveyed>)> then;

  void add(wire::ReplicaSurveyReply reply) {
    for (wire::PartitionDots& dots : reply.partitions) {
      const auto tally = tallies.find(dots.partition);
      if (tally == tallies.end()) continue;
      tally->second.answers.push_back(std::move(dots.seen));
      if (!dots.upstream.empty()) tally->second.upstream = std::move(dots.upstream);
    }
  }

  bool has_majorities() const {
    return std::ranges::all_of(tallies, [](const auto& entry) { return entry.second.suffices(); });
  }

  void finish() {
    if (!then) return;
    std::vector<Surveyed> results;
    for (const auto& [partition, tally] : std::exchange(tallies, {}))
      if (tally.suffices())
        results.push_back(
            {partition, common_dots(tally.answers, 1), common_dots(tally.answers, tally.majority), tally.upstream});
    std::exchange(then, nullptr)(std::move(results));
  }
};

}  // namespace

causal::Seen common_dots(std::span<const causal::Seen> sets, std::size_t count) {
  ensure(count > 0, "every dot is in no set at least");
  std::vector<causal::Seen> in_more_than(count);
  for (const causal::Seen& set : sets) {
    for (std::size_t n = count - 1; n > 0; --n) in_more_than[n].join(in_more_than[n - 1].intersection(set));
    in_more_than[0].join(set);
  }
  return std::move(in_more_than.back());
}

causal::Seen reported_dots(const causal::Seen& seen, const std::optional<causal::Seen>& known) {
  if (!known) return causal::abbreviate(seen, surveyed_gaps_max);
  const causal::Seen resolved = causal::resolve(*known, seen);
  causal::Seen reported;
  for (const ActorId actor : seen.actors_above(resolved.base())) {
    const causal::DotSet gapless(seen.base()[actor], {});
    const causal::DotSet *own = seen.find_with_gaps(actor), *theirs = resolved.find_with_gaps(actor);
    const causal::DotSet& dots = own != nullptr ? *own : gapless;
    if (theirs != nullptr && theirs->covers(dots)) continue;
    // Too many dots only delay a checkpoint until one is sent that covers the actor. Too few would pass it early.
    reported.join(actor, dots.gaps().count <= surveyed_gaps_max ? dots : causal::DotSet(dots.max(), {}));
  }
  return reported;
}

void survey_replicas(Runner& runner, const std::vector<wire::ReplicaSurvey::Partition>& partitions,
                     std::function<void(std::vector<Surveyed>)> then) {
  const auto round = std::make_shared<SurveyRound>();
  round->then = std::move(then);
  std::map<NodeId, wire::ReplicaSurvey> requests;
  for (const auto& asked : partitions) {
    const auto replicas = runner.ring().preference_list(asked.partition);
    const bool is_new = round->tallies.try_emplace(asked.partition, majority_of(replicas)).second;
    ensure(is_new, "a survey names each partition once");
    for (const NodeId replica : replicas) requests[replica].partitions.push_back(asked);
  }
  round->unanswered = requests.size();
  const auto finish = [round] { round->finish(); };
  if (requests.empty()) return runner.after({}, finish);

  for (auto& [replica, request] : requests)
    runner.ask(replica, std::move(request), [&runner, round, finish](Result<wire::ReplicaSurveyReply> reply) {
      if (reply) round->add(*std::move(reply));
      if (--round->unanswered == 0) return finish();
      if (round->has_majorities()) runner.after(straggler_timeout, finish);
    });
}

}  // namespace starling::sites
