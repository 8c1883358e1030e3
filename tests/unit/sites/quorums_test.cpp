#include <doctest/doctest.h>

#include "causal/abbreviation.hpp"
#include "members.hpp"
#include "sites/replicas/applier.hpp"
#include "sites/replicas/survey.hpp"

namespace starling::sites::testing {

TEST_CASE("a survey tells the dots of any replica from those of a majority") {
  Members members;
  members.serve<wire::ReplicaSurvey>([](NodeId node, const auto&) {
    const std::array seen{dots_of({1, 2, 4}), dots_of({1, 3}), dots_of({1, 2, 3, 5})};
    return wire::ReplicaSurveyReply{{{PartitionId{0}, seen.at(node.value - 1)}}};
  });
  const auto survey = [&] {
    std::optional<std::vector<Surveyed>> result;
    members.at({1}, [&](auto& member) {
      survey_replicas(member.runner, {{PartitionId{0}, Epoch{1}}}, [&](auto all) { result = all; });
    });
    members.pass(300ms);
    return result.value();
  };
  CHECK(survey().at(0).by_any == dots_of({1, 2, 3, 4, 5}));
  CHECK(survey().at(0).by_majority == dots_of({1, 2, 3}));
  members.hung = {NodeId{3}};
  CHECK(survey().at(0).by_majority == dots_of({1}));
  members.down = {NodeId{2}, NodeId{3}};
  CHECK(survey().empty());
}

TEST_CASE("a checkpoint never names too few dots, and permanent gaps do not stall it") {
  causal::Seen restored;
  for (std::uint64_t n = 2; n < 1000; n += 2) restored.add({ActorId{7}, n});
  CHECK(reported_dots(restored, causal::Seen()).covers(restored));
  CHECK(reported_dots(restored, causal::abbreviate(restored, surveyed_gaps_max)) == causal::Seen());
  CHECK(reported_dots(dots_of({1, 3}), dots_of({1})) == dots_of({1, 3}));
}

TEST_CASE("rows are applied once a majority and the puller have them") {
  Members members;
  std::set<NodeId> full;
  members.serve<wire::ReplicaApply>([&](NodeId node, const auto&) {
    const Error error{ErrorCode::disk_full, "full"};
    return wire::ReplicaApplyReply{
        {{PartitionId{0}}, {PartitionId{1}, full.contains(node) ? std::optional(error) : std::nullopt}}};
  });
  Applier applier(members.nodes.at({1}).runner);
  const auto failures = [&] {
    std::optional<std::size_t> count;
    members.at({1}, [&](auto&) {
      applier.apply({5}, {{PartitionId{0}}, {PartitionId{1}}}, [&](auto failed) { count = failed.size(); });
    });
    members.pass(3s);
    return count.value();
  };
  full = {NodeId{1}};
  CHECK(failures() == 1);
  full = {NodeId{2}};
  CHECK(failures() == 0);
  members.hung = {NodeId{3}};
  CHECK(failures() == 1);
  members.down = {NodeId{2}};
  CHECK(failures() == 2);
}

TEST_CASE("a relayed dot is waived only once every replica has said that it lacks it") {
  Members members;
  ring::RingParts parts = members.ring.parts();
  parts.policy.upgrade = ring::newest_release.upgrade;
  parts.policy.sites.consumers = {{.name = "east", .cluster = {5}}};
  members.ring = ring::Ring::make(parts).value();
  causal::Seen waived;
  members.serve<wire::ReplicaApply>([&](NodeId node, const wire::ReplicaApply& request) {
    const wire::PartitionRows& page = request.partitions.at(0).page;
    waived.join(page.unclaimed);
    const causal::Seen lacking = page.offer ? page.offer->relayed.without(dots_of({node.value})) : causal::Seen();
    return wire::ReplicaApplyReply{{{.lacking = lacking}}};
  });
  Applier applier(members.nodes.at({1}).runner);
  const auto offer = [&](auto&) {
    applier.apply({5}, {{.offer = causal::Offer{.relayed = dots_of({3, 4})}}}, [](auto) {});
  };
  members.down = {NodeId{3}};
  members.at({1}, offer);
  CHECK(waived.empty());
  members.down.clear();
  members.at({1}, offer);
  CHECK(waived == dots_of({4}));
}

}  // namespace starling::sites::testing
