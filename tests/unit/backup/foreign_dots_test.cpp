#include "backup/core/foreign_dots.hpp"

#include <doctest/doctest.h>

#include "backup/core/records.hpp"
#include "causal/fork_mark.hpp"
#include "causal/visibility.hpp"

namespace starling::backup::test {
namespace {

using Texts = std::vector<Bytes>;
constexpr ActorId shared_actor{7};

/// Returns a state with one value, on a replica that has seen `issued` dots of the shared actor.
causal::Object written(std::uint64_t n, Bytes value, std::uint64_t issued) {
  causal::Object state{{{.dot = {shared_actor, n}, .hlc = n, .value = std::move(value)}}, {}};
  state.context.advance({shared_actor, issued});
  return state;
}

causal::Object restored(const causal::Object& saved, const causal::Object& current, const Origin& origin) {
  const causal::Object sent = joinable(saved, current, origin);
  REQUIRE(sent.filled());
  return causal::join(sent, current);
}

TEST_CASE("where dots may collide, a restore loses neither the saved values nor the cluster's") {
  causal::Object saved = written(5, "saved", 9), current = written(6, "own", 9);
  Origin origin{.foreign_id = 11};
  SUBCASE("into a marked fork") { current.context.advance(causal::fork_mark); }
  SUBCASE("from a marked fork") { saved.context.advance(causal::fork_mark); }
  SUBCASE("after a collision was found") { origin.collides = true; }
  const causal::Object once = restored(saved, current, origin);
  CHECK(visible_values(once) == Texts{"own", "saved"});
  CHECK(once.context.covers(causal::fork_mark) == current.context.covers(causal::fork_mark));
  origin.collides = false;
  CHECK(restored(saved, once, origin) == once);
  CHECK(visible_values(restored(written(10, "later", 10), once, origin)) == Texts{"later", "own"});
}

TEST_CASE("a backup of the cluster itself, or of a fork with its own actors, keeps its dots") {
  causal::Object saved = written(5, "saved", 9);
  CHECK(joinable(saved, written(3, "older", 4), {.foreign_id = 11}) == saved);
  saved.context.advance(causal::fork_mark);
  CHECK(joinable(saved, saved, {}) == saved);
}

TEST_CASE("an inherited value is not doubled, and a touch follows its value") {
  causal::Object saved = written(5, "inherited", 9);
  saved.siblings.push_back({.dot = {shared_actor, 8},
                            .flags = causal::touch_flag,
                            .value = causal::touch_targets(saved, 0),
                            .expires = 5000});
  for (const causal::Object& current : {written(5, "inherited", 9), causal::Object()})
    CHECK(shown_values(restored(saved, current, {11, true}), {}, false) == std::vector{ShownValue{"inherited", 5000}});
}

TEST_CASE("a dot collides if it names another write") {
  SavedDots dots;
  dots.add("k", written(5, "v", 9));
  CHECK_FALSE(dots.collides("k", written(5, "v", 20)));
  CHECK_FALSE(dots.collides("other", written(6, "v", 20)));
  CHECK(dots.collides("other", written(5, "v", 20)));
  CHECK(dots.shares_actor(written(6, "v", 20)));
  CHECK_FALSE(dots.shares_actor({}));
}

}  // namespace
}  // namespace starling::backup::test
