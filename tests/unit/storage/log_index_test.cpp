#include "storage/log/index.hpp"

#include <doctest/doctest.h>

#include <iterator>
#include <map>
#include <set>

#include "base/random.hpp"
#include "storage/log/name_index.hpp"

using namespace starling;
using storage::log::Index;
using storage::log::Place;
using storage::log::SlotId;

namespace {

using Model = std::map<SlotId, Place>;

Model all_of(const Index& index, SlotId first = {}) {
  Model found;
  index.visit_from(first, [&](const Index::Slot& slot) {
    CHECK((found.empty() || found.rbegin()->first < slot.id));
    found.emplace(slot.id, slot.place);
    return true;
  });
  return found;
}

/// Few tokens, so that keys share them and are met again.
SlotId drawn(Random& random) { return {Token{random.below(2000)}, static_cast<std::uint32_t>(random.below(3))}; }

TEST_CASE("an index holds what a map would, in its order, after any history") {
  Random random(1);
  Index index;
  Model model;
  for (std::uint32_t step = 1; step <= 60'000; ++step) {
    const SlotId id = drawn(random);
    const bool shrinks = step / 10'000 % 2 != 0;
    const Place place = random.chance(shrinks ? 3 : 1, 4) ? Place{} : Place{1, step, 1};
    const auto before = model.find(id);
    CHECK(index.set(id, place) == (before == model.end() ? Place{} : before->second));
    if (place)
      model[id] = place;
    else
      model.erase(id);
    CHECK(index.find(id) == place);
    if (step % 5'000 != 0) continue;
    CHECK(index.size() == model.size());
    CHECK(all_of(index) == model);
    const SlotId first = drawn(random);
    CHECK(all_of(index, first) == Model(model.lower_bound(first), model.end()));
  }
}

TEST_CASE("an index that is filled in order holds everything, and goes on taking what comes between") {
  Index index;
  for (std::uint64_t i = 0; i < 10'000; ++i) index.set({Token{2 * i}}, {1, static_cast<std::uint32_t>(i), 1});
  for (std::uint64_t i = 0; i < 10'000; ++i) index.set({Token{2 * i + 1}}, {2, static_cast<std::uint32_t>(i), 1});
  CHECK(index.size() == 20'000);
  const Model all = all_of(index);
  REQUIRE(all.size() == 20'000);
  CHECK(std::next(all.begin(), 777)->first == SlotId{Token{777}});
}

TEST_CASE("many ids are found together as they are one by one, however their tokens are spread") {
  Random random(2);
  for (const std::uint64_t shifts : {1U, 64U}) {
    Index index;
    Model model;
    std::vector<SlotId> ids{SlotId{}, {Token{~std::uint64_t{0}}}};
    for (std::uint32_t i = 1; i <= 120'000; ++i) {  // more than one branch holds
      const std::uint64_t hash = random.next();
      const SlotId id = ids.emplace_back(Token{hash >> random.below(shifts)});
      if (i % 4 != 0) index.set(id, model[id] = {1, i, 1});
    }
    std::vector<Place> places(ids.size());
    index.find_all(ids, places);
    std::size_t wrong = 0;
    for (std::size_t i = 0; i < ids.size(); ++i) wrong += places[i] != model[ids[i]] || places[i] != index.find(ids[i]);
    CHECK(wrong == 0);
  }
}

TEST_CASE("a name index holds what a set would, in both directions, and frees its memory") {
  Random random(3);
  const auto draw = [&] {
    Bytes name;
    for (auto parts = random.below(7); parts > 0; --parts)
      name.append(random.chance(1, 20) ? 300 : 1, "a\xff"[random.below(3)]);
    return name;
  };
  storage::log::NameIndex index;
  std::set<Bytes> model;
  for (int step = 0; step < 30'000 || !model.empty(); ++step) {
    const Bytes name = draw();
    if (const auto next = model.lower_bound(name); step < 30'000 && random.chance(step / 5000 % 2 == 0 ? 9 : 3, 10)) {
      index.insert(*model.insert(name).first);
    } else {
      index.erase(next == model.end() ? name : model.extract(next).value());
    }
    REQUIRE(index.size() == model.size());
    if (step % 50 != 0) continue;
    const Bytes high = draw();
    std::vector<Bytes> expected, found;
    for (auto at = model.lower_bound(name); at != model.end() && (high.empty() || *at < high); ++at)
      expected.push_back(*at);
    if (step % 100 == 0) std::ranges::reverse(expected);
    index.visit(name, high, step % 100 == 0, [&](std::span<const BytesView> names) {
      for (const BytesView one : names) found.emplace_back(one);
      return true;
    });
    REQUIRE(found == expected);
  }
  CHECK(index.memory_bytes() == 0);
}

}  // namespace
