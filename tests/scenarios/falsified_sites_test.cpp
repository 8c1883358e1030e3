// The rules for linked sites accept what the guarantees allow, and reject each history with one wrong answer.
#include <doctest/doctest.h>

#include "sim/check/checker.hpp"
#include "sim/check/site_rules.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

/// A history of one plain and one atomic key at three sites, of which the first two are linked. A step takes a second.
struct SitesHistory {
  SitesHistory() {
    ending.sites.assign(3, Promises(3, {}, {}));
    ending.linkage.links = {{0, 1}, {1, 0}};
    ending.linkage.awaited = ending.linkage.pulled = {{{0, 1}, {}}, {{1, 0}, {}}};
  }

  Attempt step() {
    now = now + 1s;
    return {.began = now - 900ms, .ended = now - 800ms, .outcome = Outcome::done};
  }
  OpId add(SiteIndex site, Op op) {
    op.attempts = {step()};
    op.began = op.attempts[0].began;
    op.ended = op.attempts[0].ended;
    op.outcome = Outcome::done;
    op.strength = Op::Strength::majority;
    op.site = site;
    history.ops.push_back(op);
    return history.ops.size() - 1;
  }
  OpId put(SiteIndex site) { return add(site, {.kind = Op::Kind::put}); }
  OpId overwrite(SiteIndex site) { return add(site, {.kind = Op::Kind::put, .replace = true}); }
  void remove(SiteIndex site) { add(site, {.kind = Op::Kind::remove, .unread = true}); }
  void wait(Route route) {
    const Attempt time = step();
    ending.linkage.waits.push_back({route, time.began, time.ended});
  }
  void exchange() {
    wait({0, 1});
    wait({1, 0});
  }
  void cut(Duration length) {
    for (const Route route : ending.linkage.links) ending.linkage.cuts.push_back({route, now, now + length});
  }
  void unlink() {
    for (Linkage::Period& period : ending.linkage.awaited) period.until = now;
    ending.linkage.pulled = ending.linkage.awaited;
  }

  static std::string first_rule(const std::vector<Violation>& found) { return found.empty() ? "" : found[0].rule; }

  /// These return the rule that such an answer would break now, or nothing.
  std::string read(SiteIndex site, std::set<OpId> values) const {
    SitesHistory copy = *this;
    copy.add(site, {.values = std::move(values)});
    return first_rule(check(copy.history, ending));
  }
  std::string end_with(const std::vector<std::set<OpId>>& by_site) const {
    Ending end = ending;
    for (SiteIndex site = 0; site < by_site.size(); ++site) {
      Holding& held = end.holdings.emplace_back(Holding{.site = site});
      for (const OpId id : by_site[site])
        held.object.siblings.push_back({.dot = {ActorId{1}, id + 1}, .value = history.value_of(id)});
    }
    return first_rule(check(history, end));
  }
  std::string atomic(SiteIndex site, AtomicOp op) const {
    SitesHistory copy = *this;
    copy.record(site, std::move(op));
    Verdict verdict;
    check_homes(copy.atomics, promotions, ending.linkage, {}, verdict);
    return first_rule(verdict.take());
  }

  void record(SiteIndex site, AtomicOp op) {
    op.attempts = {step()};
    op.site = site;
    atomics.push_back(std::move(op));
  }
  static AtomicOp writes(std::uint64_t version, std::optional<std::uint64_t> over = {}) {
    return {.kind = AtomicOp::Kind::put,
            .value = "v" + std::to_string(version),
            .if_version = over,
            .answer = {.applied = true, .found = true, .version = version}};
  }
  static AtomicOp finds(std::uint64_t version) {
    return {.answer = {.found = true, .value = "v" + std::to_string(version), .version = version}};
  }

  Instant now;
  History history;
  Ending ending;
  AtomicHistory atomics;
  std::vector<Promotion> promotions;
};

}  // namespace

TEST_CASE_FIXTURE(SitesHistory, "a write is due at its own site at once, and at another after a wait") {
  const OpId value = put(0);
  CHECK(read(0, {}) == "reads");
  CHECK(read(1, {}) == "");
  CHECK(read(1, {value}) == "");
  CHECK(end_with({{value}, {}}) == "no loss");
  wait({1, 0});
  CHECK(read(1, {}) == "");
  wait({0, 1});
  CHECK(read(1, {}) == "crossing");
}

TEST_CASE_FIXTURE(SitesHistory, "writes pass along a chain of sites, and never against a link") {
  ending.linkage.links.insert({1, 2});
  const OpId value = put(0);
  wait({1, 2});
  wait({0, 1});
  CHECK(read(2, {}) == "");
  wait({1, 2});
  CHECK(read(2, {}) == "crossing");
  const OpId at_standby = overwrite(2);
  CHECK(end_with({{value}, {value}, {at_standby}}) == "");
  CHECK(read(0, {at_standby}) == "crossing");
  remove(2);
  CHECK(read(0, {}) == "reads");
}

TEST_CASE_FIXTURE(SitesHistory, "a write replaces only what its site can have received") {
  cut(3s);
  const OpId value = put(0);
  remove(1);
  const OpId other = overwrite(1);
  exchange();
  CHECK(read(0, {value, other}) == "");
  CHECK(read(0, {other}) == "reads");
  CHECK(read(1, {other}) == "crossing");
  const OpId last = overwrite(1);
  CHECK(read(1, {last}) == "");
  CHECK(read(1, {value, last}) == "overwrite");
}

TEST_CASE_FIXTURE(SitesHistory, "sites must agree on the outcome of a race") {
  const OpId value = put(0);
  remove(1);
  CHECK(end_with({{value}, {value}}) == "");
  CHECK(end_with({{}, {}}) == "");
  CHECK(end_with({{value}, {}}) == "sites agree");
}

TEST_CASE_FIXTURE(SitesHistory, "the later of two sites' overwrites wins") {
  cut(2s);
  const OpId earlier = overwrite(0);
  const OpId later = overwrite(1);
  CHECK(read(0, {earlier}) == "");
  exchange();
  CHECK(read(0, {later}) == "");
  CHECK(read(0, {earlier}) == "later wins");
  CHECK(read(0, {earlier, later}) == "overwrite");
}

TEST_CASE_FIXTURE(SitesHistory, "a missing link does not excuse the return of a deleted value") {
  const OpId value = put(0);
  exchange();
  unlink();
  remove(1);
  CHECK(read(0, {value}) == "");
  CHECK(read(1, {value}) == "reads");
  exchange();
  CHECK(read(0, {value}) == "crossing");
  CHECK(end_with({{value}, {value}}) == "no resurrection");
}

TEST_CASE_FIXTURE(SitesHistory, "a late attempt is excused only until the sites have exchanged it") {
  const OpId value = put(0);
  std::vector<Attempt>& attempts = history.ops[value].attempts;
  attempts.push_back(attempts.front());
  attempts.front().outcome = Outcome::in_doubt;
  exchange();
  remove(1);
  exchange();
  add(0, {.values = {value}});
  now = now + 1min;
  CHECK(read(0, {value}) == "");
  exchange();
  exchange();
  CHECK(read(0, {value}) == "crossing");
}

TEST_CASE_FIXTURE(SitesHistory, "a touch at another site loses only without a link") {
  const OpId value = add(0, {.kind = Op::Kind::put, .ttl = 10s});
  exchange();
  add(0, {.kind = Op::Kind::touch, .ttl = 1h, .found = true});
  std::string absence = "expiry";
  SUBCASE("the link is only slow") {}
  SUBCASE("it is removed") {
    unlink();
    absence = "";
  }
  now = now + 1min;
  CHECK(read(1, {}) == "");
  exchange();
  CHECK(read(1, {value}) == "");
  CHECK(read(0, {}) == absence);
  CHECK(read(1, {}) == absence);
}

TEST_CASE_FIXTURE(SitesHistory, "a site that is rolled back loses only the writes that had not crossed") {
  const OpId old = put(0);
  const Instant snapshot = now;
  const OpId crossed = put(0);
  exchange();
  put(0);
  ending.linkage.rollbacks.push_back({0, snapshot, now});
  CHECK(read(0, {old}) == "");
  CHECK(read(0, {}) == "reads");
  CHECK(end_with({{old}, {old}}) == "no loss");
  exchange();
  CHECK(read(0, {old, crossed}) == "");
  CHECK(read(0, {old}) == "reads");
}

TEST_CASE_FIXTURE(SitesHistory, "a copy may be stale until a wait, but never goes back") {
  record(0, writes(10));
  record(0, writes(20));
  CHECK(atomic(0, finds(10)) == "homes");
  CHECK(atomic(1, finds(10)) == "");
  CHECK(atomic(1, finds(15)) == "homes");
  record(1, finds(20));
  CHECK(atomic(1, finds(10)) == "copies");
  exchange();
  CHECK(atomic(1, finds(10)) == "homes");
}

TEST_CASE_FIXTURE(SitesHistory, "the rollback of a copy excuses no loss at the home") {
  record(0, writes(10));
  const Instant snapshot = now;
  record(0, writes(20));
  ending.linkage.rollbacks = {{1, snapshot, now}};
  CHECK(atomic(0, finds(10)) == "homes");
  ending.linkage.rollbacks = {{0, snapshot, now}};
  CHECK(atomic(0, finds(10)) == "");
}

TEST_CASE_FIXTURE(SitesHistory, "a new home is never stale, and its former home only until a wait") {
  record(0, writes(10));
  record(0, writes(20));
  promotions.push_back({1, now});
  CHECK(atomic(1, finds(10)) == "");
  promotions.back().moved_by = now;
  CHECK(atomic(1, finds(10)) == "homes");
  record(1, writes(30, 20));
  CHECK(atomic(0, finds(20)) == "");
  wait({1, 0});
  CHECK(atomic(0, finds(20)) == "homes");
}

TEST_CASE_FIXTURE(SitesHistory, "wrong clocks excuse an early expiry only at their sites") {
  add(0, {.kind = Op::Kind::put, .ttl = 1min});
  const Clocks wrong{.faults = {{Exemption::wrong_clocks, {}, unbounded, 1h}}};
  ending.site_clocks = {{}, {}, wrong};
  CHECK(read(0, {}) != "");
  ending.site_clocks = {wrong, wrong, {}};
  CHECK(read(0, {}) == "");
}

TEST_CASE_FIXTURE(SitesHistory, "only a forced promotion may lose a write, and even then versions grow") {
  record(0, writes(10));
  record(0, writes(20));
  promotions.push_back({1, now});
  CHECK(atomic(1, writes(30, 20)) == "");
  CHECK(atomic(1, writes(30, 10)) == "homes");
  promotions.back().forced = true;
  CHECK(atomic(1, writes(30, 10)) == "");
  CHECK(atomic(1, writes(15, 10)) == "fencing");
}
