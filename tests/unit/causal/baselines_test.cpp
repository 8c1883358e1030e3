#include "causal/baselines.hpp"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <array>
#include <set>

#include "causal/codec.hpp"

using namespace starling;
using namespace starling::causal;

namespace {

constexpr ClusterId baselines_cluster{7};
constexpr std::uint64_t former_actors = 48;

VersionVector of_former_actors() {
  VersionVector vector;
  for (std::uint64_t actor = 1; actor <= former_actors; ++actor) vector.advance({{actor}, 3});
  return vector;
}

Bytes update_of(std::uint64_t generation, std::uint64_t parent, VersionVector raised) {
  return encode(BaselineUpdate{baselines_cluster, {{{}, generation, parent, std::move(raised)}}});
}

/// Two generations of one partition.
struct TwoBaselines {
  TwoBaselines() {
    first = add(update_of(1, 0, of_former_actors()));
    second = add(update_of(2, first->name, VersionVector({{{2}, 5}, {{former_actors + 1}, 2}})));
  }
  BaselinePtr add(Bytes update) {
    REQUIRE(all.add(update));
    updates.push_back(std::move(update));
    return all.find(all.latest(baselines_cluster, {}).name);
  }

  /// Returns a plain vector that is anything from close to the baselines to far from them, and the same with one.
  std::pair<VersionVector, VersionVector> arbitrary() const {
    const auto below = [](std::uint64_t end) { return *rc::gen::resize(100, rc::gen::inRange<std::uint64_t>(0, end)); };
    std::vector<Dot> entries;
    const std::uint64_t usual = below(4) == 0 ? 0 : 3, one_in = below(3) == 0 ? 1 : 12;
    for (std::uint64_t actor = 1; actor <= former_actors + 3; ++actor)
      if (const std::uint64_t n = below(one_in) == 0 ? below(6) : usual) entries.push_back({{actor}, n});
    VersionVector rebased(entries);
    for (int times = 0; times < 2; ++times) rebased.rebase(std::array{BaselinePtr(), first, second}.at(below(3)));
    return {VersionVector(entries), rebased};
  }

  Baselines all;
  std::vector<Bytes> updates;
  BaselinePtr first, second;
};

}  // namespace

TEST_CASE("a baseline changes the result of no operation") {
  const TwoBaselines baselines;
  CHECK(rc::check([&] {
    auto [plain, rebased] = baselines.arbitrary();
    const auto [other_plain, other] = baselines.arbitrary();
    RC_ASSERT(rebased.entries() == plain.entries() && rebased.size() == plain.size() && rebased == plain);
    RC_ASSERT((rebased == other) == (plain == other_plain));
    RC_ASSERT(rebased.covers(other) == plain.covers(other_plain));

    VersionVector rest = rebased;
    rest.drop_covered_by(other);
    RC_ASSERT(plain.covers(rest));
    rest.join(other);
    const VersionVector before = rebased;
    rebased.join(other);
    plain.join(other_plain);
    RC_ASSERT(rebased.entries() == plain.entries() && rest == rebased);
    RC_ASSERT(rebased.covers(other) && rebased.covers(before));

    for (const Dot dot : baselines.arbitrary().first.entries()) {
      rebased.advance(dot);
      plain.advance(dot);
      RC_ASSERT(rebased[dot.actor] == plain[dot.actor]);
    }
    plain.rebase(rebased.baseline());
    RC_ASSERT(rebased == plain);
  }));
}

TEST_CASE("a compact encoding decodes to the same value, and the plain one ignores the baseline") {
  const TwoBaselines baselines;
  CHECK(rc::check([&] {
    const auto [plain, rebased] = baselines.arbitrary();
    RC_ASSERT(encode(rebased) == encode(plain));
    RC_ASSERT(encode_compact(rebased).size() <= encode(plain).size());
    RC_ASSERT(decode_version_vector(encode_compact(rebased), &baselines.all).value().entries() == plain.entries());

    const Object object{.siblings = {{.dot = {{1}, 9}, .value = "v"}}, .context = rebased};
    RC_ASSERT(encode(decode_object(encode_compact(object), &baselines.all).value()) == encode(object));

    Seen seen;
    for (const Dot entry : plain.entries())
      for (std::uint64_t n = 1; n <= entry.n; ++n) seen.add({entry.actor, n});
    for (const Dot dot : baselines.arbitrary().first.entries())
      if (dot.n == 5) seen.add(dot);
    const Bytes canonical = encode(seen);
    seen.rebase(rebased.baseline());
    RC_ASSERT(encode(decode_seen(encode_compact(seen), &baselines.all).value()) == canonical);
  }));
}

TEST_CASE("a set of dots behaves like the list of its dots, with any baselines") {
  const TwoBaselines baselines;
  using Dots = std::set<Dot>;
  const auto arbitrary = [&] {
    const VersionVector base = baselines.arbitrary().second;
    std::pair both{Seen(base), Dots()};
    for (const Dot last : base.entries())
      for (std::uint64_t n = 1; n <= last.n; ++n) both.second.insert({last.actor, n});
    for (const Dot dot : baselines.arbitrary().first.entries())
      if (dot.n != 3) RC_ASSERT(both.first.add(dot) == both.second.insert(dot).second);
    return both;
  };
  const auto matches = [](const Seen& seen, const auto& has) {
    Seen rebuilt;
    for (std::uint64_t actor = 1; actor <= former_actors + 3; ++actor)
      for (std::uint64_t n = 6; n > 0; --n) {
        if (seen.contains({{actor}, n}) != has(Dot{{actor}, n})) return false;
        if (has(Dot{{actor}, n})) rebuilt.add({{actor}, n});
      }
    return rebuilt == seen && encode(rebuilt) == encode(seen) && rebuilt.maxima() == seen.maxima() &&
           rebuilt.empty() == seen.empty();
  };
  CHECK(rc::check([&] {
    const auto [a, in_a] = arbitrary();
    const auto [b, in_b] = arbitrary();
    Seen joined = a;
    joined.join(b);
    RC_ASSERT(matches(joined, [&](Dot dot) { return in_a.contains(dot) || in_b.contains(dot); }));
    RC_ASSERT(matches(a.intersection(b), [&](Dot dot) { return in_a.contains(dot) && in_b.contains(dot); }));
    RC_ASSERT(matches(a.without(b), [&](Dot dot) { return in_a.contains(dot) && !in_b.contains(dot); }));
    RC_ASSERT(matches(a.up_to(b.base()), [&](Dot dot) { return in_a.contains(dot) && b.base().covers(dot); }));
    RC_ASSERT(a.covers(b) == std::ranges::includes(in_a, in_b));
    RC_ASSERT(joined.covers(a) && a.covers(a.intersection(b)));
    RC_ASSERT(decode_seen(encode_compact(joined), &baselines.all).value() == joined);

    std::set<ActorId> above;
    for (const Dot dot : in_a)
      if (!b.base().covers(dot)) above.insert(dot.actor);
    RC_ASSERT(std::ranges::equal(a.actors_above(b.base()), above));
  }));
}

TEST_CASE("a baseline that is missing is never guessed") {
  const TwoBaselines baselines;
  VersionVector vector = of_former_actors();
  vector.rebase(baselines.second);
  const Bytes bytes = encode_compact(vector);
  CHECK(bytes.size() < 20);
  CHECK(decode_version_vector(bytes).error().code == ErrorCode::malformed);

  Baselines late;
  REQUIRE(late.add(baselines.updates[1]));
  CHECK(decode_version_vector(bytes, &late).error().code == ErrorCode::not_ready);
  for (int times = 0; times < 2; ++times) REQUIRE(late.add(baselines.updates[0]));
  CHECK(decode_version_vector(bytes, &late).value() == vector);
  CHECK(late.digest() == baselines.all.digest());
  CHECK(late.latest(baselines_cluster, {}) == baselines.all.latest(baselines_cluster, {}));
}

TEST_CASE("a changed or shortened compact encoding is refused, or is a valid vector") {
  const TwoBaselines baselines;
  CHECK(rc::check([&] {
    Bytes bytes = encode_compact(baselines.arbitrary().second);
    const auto at = *rc::gen::resize(100, rc::gen::inRange<std::size_t>(0, bytes.size()));
    RC_ASSERT(!decode_version_vector(BytesView(bytes).substr(0, at), &baselines.all));
    bytes[at] = *rc::gen::arbitrary<char>();
    if (const auto vector = decode_version_vector(bytes, &baselines.all))
      RC_ASSERT(decode_version_vector(encode(*vector)).value() == *vector);
  }));
}

TEST_CASE("an update that is cut short is refused") {
  const Bytes update = update_of(1, 0, of_former_actors());
  Baselines baselines;
  CHECK(baselines.add(BytesView(update).substr(0, update.size() - 1)).error().code == ErrorCode::malformed);
  CHECK(baselines.updates().empty());
}
