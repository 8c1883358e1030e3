#include "causal/retry_record.hpp"

#include <doctest/doctest.h>

#include "base/request_name.hpp"
#include "causal/attempts.hpp"
#include "causal/partition_state.hpp"
#include "causal/retry.hpp"
#include "causal/visibility.hpp"

namespace starling::causal {
namespace {

constexpr std::uint64_t retried_id = single_write | 7;

Object with_value(Object object, Dot dot, std::uint64_t request, const VersionVector& seen = {}) {
  return put(std::move(object), seen, {.dot = dot, .request = request, .value = "v"});
}

/// Returns the state of the replica that ran the retry.
Object after_retry() {
  Object object = with_value({}, {ActorId{2}, 1}, retried_id);
  add_retry_record(object, {ActorId{2}, 2}, retried_id, 0);
  return object;
}

Sibling replacing(Sibling write, std::uint64_t request) {
  write.replaces.add(request);
  return write;
}

std::vector<Dot> shown_dots(const Object& object) {
  std::vector<Dot> dots;
  for (const Visible& one : visible(object, 0, false)) dots.push_back(object.siblings[one.index].dot);
  return dots;
}

TEST_CASE("a stranded attempt is hidden in any order of joins, even if the replacing replica lacked the record") {
  const Object stranded = with_value({}, {ActorId{1}, 1}, retried_id);
  const Object newer = put({}, after_retry().context, replacing({.dot = {ActorId{3}, 1}, .value = "w"}, retried_id));
  Object joined = join(join(after_retry(), newer), stranded);
  CHECK(shown_dots(joined) == std::vector<Dot>{{ActorId{3}, 1}});
  CHECK(has_retry_record(joined, retried_id));
  CHECK(join(join(stranded, after_retry()), newer) == joined);
  CHECK(join(after_retry(), join(newer, stranded)) == joined);
  CHECK(retire_attempts(joined, {retried_id}).changed);
  CHECK(live_dots(joined) == std::vector<Dot>{{ActorId{3}, 1}});
}

TEST_CASE("both attempts of a write stay until one is replaced") {
  const Object both = join(with_value({}, {ActorId{1}, 1}, retried_id), after_retry());
  CHECK(live_dots(both).size() == 2);
  CHECK(hidden_attempts(both).empty());
}

TEST_CASE("a write with an id of the client's own replaces both attempts of an overwrite, whatever that id's hash") {
  Object both = join(with_value({}, {ActorId{1}, 1}, retried_id), after_retry());
  both.siblings.front().flags = overwrite_flag;
  for (std::uint64_t id = 1; id <= 32; ++id) {
    Sibling write{.dot = {ActorId{3}, 1}, .tombstone = id % 2 == 0, .request = id};
    bind_request(write, "a context");
    Object written = put(both, after_retry().context, write);
    retire_attempts(written, {retried_id});
    CHECK(shown_dots(written) == (write.tombstone ? std::vector<Dot>() : std::vector{write.dot}));
  }
}

TEST_CASE("an attempt of an overwrite that has replaced everything else is neither dropped nor hidden") {
  const Sibling attempt{.dot = {ActorId{1}, 1}, .flags = overwrite_flag, .request = retried_id, .value = "v"};
  Object joined = join(after_retry(), put({}, after_retry().context, attempt));
  retire_attempts(joined, {retried_id});
  CHECK(shown_dots(joined) == std::vector{attempt.dot});
}

/// Two overwrites were retried, and each retry has replaced the first attempt of the other.
struct CrossedRetries {
  static constexpr std::uint64_t other_id = single_write | 8;

  static Object overwrite(ActorId actor, std::uint64_t request, const Object& replaced = {}) {
    return put({}, replaced.context,
               {.dot = {actor, 1}, .flags = overwrite_flag, .request = request, .replaces = value_ids(replaced)});
  }
  static Object retry(ActorId actor, std::uint64_t request, const Object& replaced) {
    Object object = overwrite(actor, request, replaced);
    add_retry_record(object, {actor, 2}, request, 0);
    return object;
  }
  static Object retired(Object object, std::uint64_t request) {
    retire_attempts(object, {request});
    return object;
  }

  const Object a_first = overwrite({1}, retried_id);
  const Object b_first = overwrite({2}, other_id);
  const Object a_retry = retry({3}, retried_id, b_first);
  const Object b_retry = retry({4}, other_id, a_first);
  const Object both_of_a = join(a_first, a_retry);
  const Object both_of_b = join(b_first, b_retry);
};

TEST_CASE_FIXTURE(CrossedRetries, "of two writes that have replaced each other, one stays") {
  CHECK(shown_dots(retired(retired(join(both_of_a, both_of_b), retried_id), other_id)).size() == 1);
}

TEST_CASE_FIXTURE(CrossedRetries, "also if each of two replicas has met only one of the replacements") {
  const Object one = retired(join(both_of_a, b_retry), retried_id);
  const Object other = retired(join(both_of_b, a_retry), other_id);
  CHECK(shown_dots(join(one, other)).size() == 1);
}

TEST_CASE("a touch keeps its deadline when its other attempt goes with a replaced value") {
  const auto touched = [](Object object, Dot dot) {
    Sibling touch{
        .dot = dot, .flags = touch_flag, .request = retried_id, .value = touch_targets(object, 0), .expires = 5000};
    object = put(std::move(object), {}, std::move(touch));
    add_retry_record(object, {dot.actor, dot.n + 1}, retried_id, 0);
    return object;
  };
  const Object old = with_value({}, {ActorId{3}, 1}, 0);
  const Object first = touched(old, {ActorId{1}, 1});
  Object both = join(first, touched(with_value(old, {ActorId{3}, 2}, 0, old.context), {ActorId{2}, 1}));
  remove_obsolete_touches(both);
  const auto shown = visible(join(first, both), 0, false);
  REQUIRE(shown.size() == 1);
  CHECK(shown[0].deadline == 5000);
}

TEST_CASE("a replica takes a retry record that a context has covered, but not one that it has reaped") {
  PartitionState state;
  const Object covering = with_value({}, {ActorId{3}, 1}, 0, after_retry().context);
  const MergeOutcome first = apply_merge(state, covering, after_retry());
  CHECK(first.changed);
  CHECK(has_retry_record(first.filled, retried_id));
  CHECK_FALSE(apply_merge(state, covering, first.filled).changed);
}

TEST_CASE("an older release cannot take a retry record for an attempt") {
  CHECK_FALSE(names_single_write(after_retry().siblings.back().request));
}

}  // namespace
}  // namespace starling::causal
