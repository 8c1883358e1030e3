#include "transfer/pull.hpp"

#include <doctest/doctest.h>

#include "causal/codec.hpp"

namespace starling::transfer_tests {

TEST_CASE("an idle pending replica pauses between pages only if its source serves clients") {
  struct AllUp : port::Peers {
    bool reachable(NodeId) const override { return true; }
  } peers;
  const ring::Ring ring =
      *ring::Ring::make({9}, {5}, 2, {{.id = {1}}, {.id = {2}}}, std::vector(4, std::vector<NodeId>{{1}, {2}}));
  const port::View view{ring, peers, Instant{1h}};
  for (const bool busy : {false, true}) {
    port::Tickets tickets(port::Room::transfer);
    std::uint64_t request = 0;
    port::Outbox out;
    port::Step step{view, {1}, tickets, request, out};
    transfer::Pace pace(UINT64_MAX);
    transfer::Pull pull({transfer::Pull::Purpose::transfer, 1024, 1024, 1s});
    const ring::Key key = *ring::Key::make("", "key");
    pull.begin({{2}, ring.partition_of(key.token)}, {}, step);
    Result<storage::Answer> survey = storage::SurveyAnswer{{storage::PartitionSurvey{}}};
    pull.on_storage(std::get<port::Store>(out.effects().back()).ticket, survey, pace, step);
    wire::PullReply page{
        .request = {request}, .seen = causal::encode(causal::Seen()), .complete_to = key.bytes, .busy = busy};
    REQUIRE(pull.on_reply({2}, page, pace, step) == transfer::Pull::Progress::under_way);
    CHECK((pace.free_at() > view.now) == busy);
  }
}

TEST_CASE("a pull ends when its partition has moved, because the rows that it began with may be gone") {
  struct AllUp : port::Peers {
    bool reachable(NodeId) const override { return true; }
  } peers;
  const auto ring_at = [](Epoch epoch) {
    return *ring::Ring::make({9}, epoch, 2, {{.id = {1}}, {.id = {2}}}, std::vector(4, std::vector<NodeId>{{1}, {2}}));
  };
  const ring::Ring before = ring_at({5}), after = ring_at({8});
  const port::View old_view{before, peers, Instant{1h}}, new_view{after, peers, Instant{1h}};
  port::Tickets tickets(port::Room::repair);
  std::uint64_t request = 0;
  port::Outbox out;
  port::Step begun{old_view, {1}, tickets, request, out}, later{new_view, {1}, tickets, request, out};
  transfer::Pace pace(UINT64_MAX);
  transfer::Pull pull({transfer::Pull::Purpose::gap, 1024, 1024, 1s});
  pull.begin({{2}, {0}}, {}, begun);
  Result<storage::Answer> survey = storage::SurveyAnswer{{storage::PartitionSurvey{}}};
  pull.on_storage(std::get<port::Store>(out.effects().back()).ticket, survey, pace, later);
  wire::PullReply last_page{.request = {request}, .seen = causal::encode(causal::Seen())};
  CHECK(pull.on_reply({2}, last_page, pace, later) == transfer::Pull::Progress::failed);
}

}  // namespace starling::transfer_tests
