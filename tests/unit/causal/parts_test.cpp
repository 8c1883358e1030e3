#include "causal/parts.hpp"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include "causal/alias.hpp"
#include "model.hpp"

using namespace starling;
using namespace starling::causal;

namespace {

constexpr std::size_t value_bytes = 1000;

/// Returns a key's states after a random history, with sizeable values.
std::vector<Object> states_with_values() {
  const Model model = arbitrary_model();
  const Model::Key key = *rc::gen::inRange<std::size_t>(0, model.keys());
  std::vector<Object> states;
  for (std::size_t replica = 0; replica < model.replicas(); ++replica) {
    states.push_back(model.object(replica, key));
    for (Sibling& sibling : states.back().siblings)
      if (!sibling.tombstone) sibling.value = Bytes(value_bytes, static_cast<char>(sibling.dot.n));
  }
  return states;
}

std::size_t arbitrary_bytes() { return *rc::gen::inRange<std::size_t>(0, 5 * value_bytes); }

}  // namespace

TEST_CASE("the first part of an object is an earlier state of it, of one sibling at least") {
  CHECK(rc::check([] {
    const Object whole = states_with_values().front();
    const std::size_t bytes_max = arbitrary_bytes();
    const Object part = first_part(whole, bytes_max);
    RC_ASSERT(part.filled());
    RC_ASSERT(join(part, whole) == whole);
    RC_ASSERT(part.siblings.empty() == whole.siblings.empty());
    std::size_t bytes = 0;
    for (const Sibling& sibling : part.siblings) bytes += sibling.value.size();
    RC_ASSERT(bytes <= bytes_max || part.siblings.size() == 1);
  }));
}

TEST_CASE("a write over what was read of the first part leaves all the other siblings") {
  CHECK(rc::check([] {
    const Object whole = states_with_values().front();
    const Object part = first_part(whole, arbitrary_bytes());
    const Object after = put(whole, part.context, {.dot = {ActorId{1}, 1}, .value = "settled"});
    for (const Sibling& sibling : whole.siblings)
      RC_ASSERT((after.find(sibling.dot) == nullptr) == (part.find(sibling.dot) != nullptr));
  }));
}

TEST_CASE("a part has no alias of a sibling that is still to come") {
  constexpr ActorId actor{7};
  Object whole;
  for (const std::uint64_t n : {1, 2}) whole = put(whole, {}, {.dot = {actor, n}, .value = "value"});
  whole.context.advance({alias_of(actor), 2});
  Object part = first_part(whole, 1);
  cover_aliased(part, whole);
  CHECK(join(part, whole) == whole);
}

TEST_CASE("a replica that joins all parts has joined the whole, whatever it had before") {
  CHECK(rc::check([] {
    const auto states = states_with_values();
    const Object before = *rc::gen::elementOf(states);
    const Object whole = *rc::gen::elementOf(states);
    Object after = before;
    for (Parts parts(whole, arbitrary_bytes()); !parts.done();) {
      const Object part = parts.next();
      RC_ASSERT(part.filled());
      RC_ASSERT(can_follow(part, after, {}));
      after = join(std::move(after), part);
    }
    if (!whole.siblings.empty()) RC_ASSERT(after == join(before, whole));
  }));
}

TEST_CASE("a part cannot follow where one before it was lost") {
  VersionVector context;
  context.advance({ActorId{7}, 2});
  const Object whole{.siblings = {{.dot = {ActorId{7}, 1}, .value = "one"}, {.dot = {ActorId{7}, 2}, .value = "two"}},
                     .context = context};
  Parts parts(whole, 1);
  const Object first = parts.next();
  const Object second = parts.next();
  CHECK(parts.done());
  CHECK(can_follow(first, {}, {}));
  CHECK_FALSE(can_follow(second, {}, {}));
  CHECK(can_follow(second, first, {}));
  CHECK(join(first, second) == whole);
  Seen seen;  // it has been replaced there
  seen.add({ActorId{7}, 1});
  CHECK(can_follow(second, {}, seen));
}
