#include "ring/sites.hpp"

#include <doctest/doctest.h>

#include "ring/change.hpp"

namespace starling::ring {
namespace {

struct LinkedPolicy {
  using Edit = SitesChange::Kind;
  using Scope = SitesChange::Scope;
  static constexpr ClusterId self{1}, west{2}, north{0xabcd'0000'0000'0003};

  /// Makes a change, and checks that it can be repeated and stored. Returns the error's message, if any.
  std::string edit(const SitesChange& change) {
    const auto changed = ring::apply(policy, policy_change(change), self);
    if (!changed) return changed.error().message;
    policy = *changed;
    CHECK((ring::apply(policy, policy_change(change), self) == policy));
    CHECK((decode_policy(encode(policy)) == policy));
    return {};
  }
  std::string link(const std::string& name, ClusterId cluster, const std::string& address = "host:1") {
    return edit({.kind = Edit::add_link,
                 .name = name,
                 .cluster = cluster,
                 .addresses = {address},
                 .login = "login",
                 .members = {"member:1"},
                 .homes = {Homes{{.term = 1, .site = west}}}});
  }
  std::string consumer(const std::string& name, ClusterId cluster = {}) {
    return edit({.kind = Edit::add_consumer, .name = name, .cluster = cluster});
  }

  Policy policy{.upgrade = Upgrade::to_0_6};
  const Sites& sites = policy.sites;
};

}  // namespace

TEST_CASE_FIXTURE(LinkedPolicy, "a site has one name in both directions") {
  REQUIRE(consumer("user", west) == "");
  REQUIRE(consumer("user", north) == "");
  CHECK(sites.name_of(north) == "site-abcd");
  REQUIRE(link("west", west) == "");
  REQUIRE(consumer("other", west) == "");
  CHECK(sites.find_consumer(west)->name == "west");

  CHECK(link("again", west).contains("linked already"));
  CHECK(link("west", north).contains("belongs to another"));
  CHECK(consumer("west").contains("belongs to another"));
  REQUIRE(consumer("search") == "");
  CHECK(link("search", north).contains("belongs to another"));
}

TEST_CASE_FIXTURE(LinkedPolicy, "a link that could not work is refused") {
  CHECK(link("here", west).contains("is not 'here'"));
  CHECK(link("west", self).contains("itself"));
  CHECK(link("west", west, "no port").contains("client addresses"));
  CHECK(edit({.kind = Edit::add_consumer, .name = "search", .user = "nobody"}).contains("does not exist"));
  for (std::uint64_t i = 0; i < links_max; ++i) REQUIRE(link(std::to_string(i), {10 + i}) == "");
  CHECK(link("west", west).contains("at most 16"));
}

TEST_CASE_FIXTURE(LinkedPolicy, "the buckets of a consumer wait for the upgrade") {
  CHECK(edit({.kind = Edit::add_consumer, .name = "search", .buckets = {"shop"}}).contains("upgrade finish"));
  CHECK(sites.consumers.empty());
}

TEST_CASE_FIXTURE(LinkedPolicy, "links and their role wait for the upgrade") {
  const PolicyChange add{.kind = PolicyChange::Kind::add, .user = {.name = "east", .grants = {.link = true}}};
  CHECK(decode_policy(encode(ring::apply(policy, add).value())).value().users.at(0).grants.link);
  policy.upgrade = Upgrade::to_0_5;
  CHECK_FALSE(ring::apply(policy, add).has_value());
  CHECK(link("west", west).contains("upgrade finish"));
}

TEST_CASE_FIXTURE(LinkedPolicy, "only an operator ends a pause") {
  REQUIRE(link("west", west) == "");
  REQUIRE(consumer("", west) == "");
  REQUIRE(edit({Edit::pause, "west", Scope::link}) == "");
  REQUIRE(edit({Edit::suspend, "west"}) == "");
  REQUIRE(edit({Edit::lift, "west"}) == "");
  CHECK(sites.links[0].suspended);
  CHECK_FALSE(sites.consumers[0].suspended);
  REQUIRE(edit({Edit::resume, "west"}) == "");
  CHECK_FALSE(sites.links[0].suspended);
  CHECK(edit({Edit::pause, "east"}).contains("no such link"));
}

TEST_CASE_FIXTURE(LinkedPolicy, "a deferred resume is concluded only by its own comparison") {
  REQUIRE(link("west", west) == "");
  REQUIRE(edit({Edit::pause, "west"}) == "");
  const auto change = [&](Edit kind, DeferredResume resume) {
    return edit({.kind = kind, .name = "west", .resume = std::move(resume)});
  };
  CHECK(change(Edit::defer, {1}).contains("until the upgrade is finished"));
  policy.upgrade = Upgrade::to_0_7;
  REQUIRE(change(Edit::defer, {1}) == "");
  REQUIRE(change(Edit::conclude, {1, "a loss"}) == "");
  CHECK((sites.links[0].paused && sites.links[0].resume.objection == "a loss"));

  REQUIRE(change(Edit::defer, {2}) == "");
  REQUIRE(change(Edit::conclude, {1}) == "");
  REQUIRE(edit({Edit::lift, "west"}) == "");
  CHECK((sites.links[0].paused && sites.links[0].resume == DeferredResume{2}));
  REQUIRE(change(Edit::conclude, {2}) == "");
  CHECK_FALSE(sites.links[0].suspended);
}

TEST_CASE_FIXTURE(LinkedPolicy, "a cluster writes all atomic keys once its last other site is removed") {
  REQUIRE(link("west", west) == "");
  REQUIRE(consumer("", west) == "");
  REQUIRE(edit({Edit::remove, "west", Scope::link}) == "");
  REQUIRE(edit({Edit::remove, "west", Scope::reader}) == "");
  CHECK_FALSE(sites.homes.of("").is_open_at(self));
  REQUIRE(edit({Edit::remove, "west"}) == "");
  CHECK(sites.homes.of("").is_open_at(self));
}

TEST_CASE_FIXTURE(LinkedPolicy, "only other homes give the partitions a new version") {
  const NodeId node{7};
  const Ring first =
      with_policy(Ring::make(self, {1}, 1, {Member{.id = node}}, {PreferenceList{node}}).value(), policy);
  REQUIRE(link("west", west) == "");
  const Ring linked = with_policy(first, policy);
  CHECK((linked.version({0}) == linked.epoch()));
  CHECK(may_follow(first, linked));

  RingParts unfenced = linked.parts();
  unfenced.versions = first.parts().versions;
  CHECK_FALSE(may_follow(first, Ring::make(unfenced).value()));
  REQUIRE(edit({Edit::suspend, "west"}) == "");
  CHECK(same_placement(linked, with_policy(linked, policy)));
}

}  // namespace starling::ring
