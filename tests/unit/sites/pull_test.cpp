#include <doctest/doctest.h>

#include <deque>

#include "base/random.hpp"
#include "causal/abbreviation.hpp"
#include "causal/alias.hpp"
#include "sites/pull/partition.hpp"
#include "sites/pull/window.hpp"
#include "sites/runner/request_delta.hpp"

namespace starling::sites {
namespace {

constexpr ClusterId site{9};

causal::Seen dots(std::initializer_list<std::uint64_t> counters) {
  causal::Seen seen;
  for (const std::uint64_t n : counters) seen.add({ActorId{7}, n});
  return seen;
}

causal::Seen every_nth(std::uint64_t step) {
  causal::Seen seen;
  for (std::uint64_t n = step; n < 4000; n += step) seen.add({ActorId{7}, n});
  return seen;
}

FinishedPass last_page(Position& position, const wire::PartitionPage& page, const causal::Seen& rows) {
  position.next_read({});
  return position.on_page(page, rows).value().value();
}

TEST_CASE("an offer requires every dot that its pass has brought or skipped") {
  Position position(site);
  position.set_own(dots({1}));
  CHECK(last_page(position, {.seen = dots({1, 2, 3, 4}), .assumed = dots({4})}, dots({3})).offer.required ==
        dots({1, 3, 4}));
  CHECK(position.next_read({}).since == dots({1, 2, 3, 4}));

  SUBCASE("also one that is only coming") {}
  SUBCASE("also if it is doubted during the read") { position.doubt(); }
  SUBCASE("also if the replica loses it during the read") { position.set_own({}); }
  const auto pass = position.on_page({.seen = dots({1, 2, 3, 4, 5, 6})}, dots({6}));
  CHECK(pass.value().value().offer.required == dots({1, 2, 3, 4, 6}));
}

TEST_CASE("a pass of several pages") {
  Position position(site);
  position.set_own(dots({9}));
  const wire::ReplicaBoot replica{NodeId{1}, 1};
  CHECK_FALSE(position.on_page({.replica = replica, .seen = dots({1, 2, 3}), .complete_to = "k"}, dots({1})).value());
  CHECK(position.next_read({}).after == "k");

  SUBCASE("offers the seen of its first, and requires the later writes that may have replaced some") {
    const FinishedPass pass = last_page(position, {.replica = replica, .seen = dots({1, 2, 3, 4, 5, 9})}, dots({5}));
    CHECK(pass.offer.seen == dots({1, 2, 3}));
    CHECK(pass.offer.required == dots({1, 5, 9}));
  }
  SUBCASE("ends if its replica restarts") { CHECK_FALSE(position.on_page({.replica = {NodeId{1}, 2}}, {})); }
  SUBCASE("begins again as a resync if deletes are reaped meanwhile") {
    CHECK_FALSE(position.on_page({.replica = replica, .resync_held = dots({})}, {}));
    position.restart();
    position.set_own(dots({1, 9}));
    CHECK(position.next_read({}).resync);
  }
}

TEST_CASE("gaps are listed only until the source can resolve their abbreviation") {
  const causal::Seen of_source = every_nth(4);
  Position position(site);
  position.set_own(every_nth(2));
  CHECK(position.next_read({}).since.covers(every_nth(2)));
  last_page(position, {.seen = of_source}, {});
  CHECK(position.gap_bytes() == 0);
  const causal::Seen since = position.next_read({}).since;
  CHECK_FALSE(since.covers(of_source));
  CHECK(causal::resolve(since, of_source).covers(of_source));
}

TEST_CASE("dots that do not arrive are asked for again, but not while their work goes on") {
  Partition partition({}, {}, site);
  partition.on_surveyed({}, {});
  last_page(partition.position, {.seen = dots({1})}, dots({1}));
  const std::uint64_t copy = partition.jobs.begin();
  for (const Duration at : {1s, 2s, 60s}) partition.on_surveyed({}, {at});
  CHECK(partition.position.next_read({}).since == dots({1}));

  partition.jobs.end(copy);
  partition.jobs.begin();  // later work does not count
  partition.on_surveyed({}, {63s});
  CHECK(partition.position.next_read({}).since.empty());
}

TEST_CASE("relayed dots that are overdue leave the offers, which then require the rows of their pass") {
  Position position(site);
  position.set_own({});
  const wire::PartitionPage page{.seen = dots({1, 2, 3}), .relayed = dots({1, 3})};
  CHECK(last_page(position, page, dots({3})).offer.relayed == dots({1, 3}));
  position.doubt();
  CHECK(last_page(position, page, dots({3})).offer.seen == dots({2, 3}));
  CHECK_FALSE(position.makes_up_for_deferred(dots({2})));
  CHECK(position.makes_up_for_deferred(dots({3})));

  const causal::Offer later = last_page(position, {.seen = dots({1, 4})}, {}).offer;
  CHECK((later.seen == dots({4}) && later.required == dots({3})));
  position.doubt_deferred();
  CHECK(last_page(position, page, dots({3})).offer.relayed == dots({1, 3}));
}

TEST_CASE("the site's own dots count as relayed, and a resync offers their aliases if it must defer them") {
  causal::Seen own_write;
  own_write.add({causal::actor_of_site(site, 1ULL << 40), 1});
  wire::PartitionPage page{.seen = dots({1}), .resync_held = dots({})};
  page.seen.join(own_write);
  Position position(site);
  position.set_own({});
  CHECK(last_page(position, page, {}).offer.relayed == own_write);
  position.doubt();
  const causal::Offer offer = last_page(position, page, {}).offer;
  CHECK(offer.seen.without(dots({1})) == causal::aliases_of(own_write));
  CHECK(offer.relayed.empty());

  Position later(site);
  later.set_own(offer.seen);
  CHECK(last_page(later, {.seen = page.seen}, {}).offer.relayed == own_write);
}

TEST_CASE("a resync is repeated if withheld dots leave a gap in its aliases") {
  Position position(site);
  position.set_own({});
  const wire::PartitionPage page{
      .seen = dots({1, 2}), .relayed = dots({2}), .resync_held = dots({1}), .withheld = dots({1})};
  last_page(position, page, {});
  CHECK_FALSE(position.next_read({}).resync);
  position.doubt();
  last_page(position, page, {});
  CHECK(position.next_read({}).resync);
}

TEST_CASE("a further site learns from the aliases which deferred dots are deleted") {
  const wire::PartitionPage page{.seen = dots({1, 2, 3}), .relayed = dots({1, 2, 3}), .resync_held = dots({2})};
  Position middle(site);
  middle.set_own({});
  last_page(middle, page, dots({2}));
  middle.doubt();
  const causal::Offer partial = last_page(middle, page, dots({2})).offer;
  REQUIRE(partial.seen.intersection(page.seen) == dots({2}));
  CHECK_FALSE(page.seen.covers(partial.seen, partial.reaped));

  Position further(ClusterId{10});
  further.set_own(dots({1}));
  const causal::Seen aliases = causal::aliases_of(page.seen);
  wire::PartitionPage relayed{.seen = partial.seen, .reaped = partial.reaped, .resync_held = dots({2})};
  SUBCASE("and a replica with a value that the comparison has missed refuses them") {
    FinishedPass pass = last_page(further, relayed, dots({2}));
    CHECK(pass.absent.value().intersection(aliases) == causal::aliases_of(dots({1, 3})));
    pass.offer.compared = true;
    pass.offer.required = dots({1, 2});
    CHECK_FALSE(causal::is_outdated(pass.offer, dots({1, 2})));
    CHECK(causal::is_outdated(pass.offer, dots({1, 2, 3})));
  }
  SUBCASE("but does not adopt the alias of a lost row") {
    relayed.withheld = dots({2});
    CHECK(last_page(further, relayed, {}).offer.seen.intersection(aliases) == causal::aliases_of(dots({1, 3})));
  }
}

TEST_CASE("a sink reaches a target however far it is behind, and may skip one") {
  Targets targets;
  for (std::uint64_t n = 1; n <= 100; ++n) targets.add({dots({n}), {.time_ms = n}});
  CHECK_FALSE(targets.reach({}));
  CHECK(targets.reach(dots({1})).value().time_ms == 1);
  CHECK(targets.reach(dots({100})).value().time_ms == 100);
  CHECK(targets.received_by({1h}) == nullptr);
}

TEST_CASE("a window fills a link, and keeps its queue short") {
  for (const std::int64_t bytes_per_ms : {125, 1'250, 25'000}) {
    CAPTURE(bytes_per_ms);
    Window window;
    std::deque<std::pair<Window::Transfer, Instant>> under_way;
    Instant now;
    Instant free_at;
    Duration latency{};
    std::int64_t delivered = 0;
    for (; now < Instant{20s}; under_way.pop_front()) {
      while (window.has_space()) {
        const auto bytes = static_cast<std::int64_t>(window.size() / 8);
        free_at = std::max(free_at, now + 160ms) + Duration(1ms) * bytes / bytes_per_ms;
        under_way.emplace_back(window.begin(bytes, now), free_at);
      }
      const auto& [transfer, arrival] = under_way.front();
      now = arrival;
      latency = now - transfer.began;
      delivered += static_cast<std::int64_t>(transfer.reserved);
      window.end(transfer, transfer.reserved, now);
    }
    CHECK(delivered > 18'000 * bytes_per_ms);
    CHECK(latency < 1s);
  }
}

TEST_CASE("a request travels as a delta only to the node that has its base") {
  Random random(1);
  Bytes request = "\x93";
  while (request.size() < 8000) request += static_cast<char>(random.nonzero());
  DeltaSender sender;
  DeltaReceiver receiver;
  CHECK(receiver.expand(sender.shorten({}, request)).value() == request);
  sender.on_answered({}, request);

  request.insert(3000, "news");
  const Bytes delta = sender.shorten({}, request);
  CHECK(delta.size() < 100);
  CHECK(sender.shorten({}, request) == request);
  CHECK(DeltaReceiver().expand(delta).error().code == unknown_base);
  for (std::size_t size = 1; size < delta.size(); ++size)
    CHECK_FALSE(DeltaReceiver(receiver).expand(delta.substr(0, size)));
  CHECK(receiver.expand(delta).value() == request);
}

}  // namespace
}  // namespace starling::sites
