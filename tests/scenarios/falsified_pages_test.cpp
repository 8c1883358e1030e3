// Tests the checker of queries and watches: it must pass a healthy cluster's pages, and reject each change to them.
#include "histories/collection_scene.hpp"

namespace starling::sim {
namespace {

/// Items 0 to 9, of which 0, 4 and 9 are deleted, and 2 is replaced.
struct PagesScene : CollectionScene {
  PagesScene() {
    write(0, {0, 1, 2, 3, 4, 5, 6, 7, 8, 9});
    list({}, 0);
    originals = collections.queries().back().pages.at(0).items;
    erase(1, {0, 4, 9});
    done(clients.put(0, 2, keys[2], Op::Strength::majority, false));
  }

  bool rejects(Query query, const std::function<void(Query&)>& falsify) const {
    Queries queries = collections.queries();
    falsify(queries.emplace_back(std::move(query)));
    return !judge(queries).empty();
  }

  std::vector<Query::Item> originals;
};

/// Adds an item at its place in the order, and lifts the limit.
void insert_item(Query& query, Query::Item item) {
  query.limit = 0;
  if (query.names_only) item.values.clear();
  for (Query::Page& page : query.pages) {
    const auto next = std::ranges::find_if(page.items, [&](auto& one) { return query.precedes(item.name, one.name); });
    if (next == page.items.end() && &page != &query.pages.back()) continue;
    page.items.insert(next, item);
    return;
  }
}

TEST_CASE("collections: the checker rejects pages with an item missing, deleted, repeated or out of order") {
  PagesScene scene;
  for (int variant = 0; variant < 4; ++variant) {
    CAPTURE(variant);
    REQUIRE(scene.list({.reverse = variant % 2 == 1, .limit = 3, .names_only = variant >= 2}, 1).size() == 7);
    const Query right = scene.collections.queries().back();
    const auto rejects = [&](const std::function<void(Query&)>& falsify) { return scene.rejects(right, falsify); };
    const auto item_at = [](Query & query, std::size_t i) -> auto& { return query.pages.at(i / 3).items.at(i % 3); };
    REQUIRE_FALSE(rejects([](Query& query) { query.limit = 0; }));
    for (std::size_t i = 0; i < 7; ++i) {
      CAPTURE(i);
      CHECK(rejects([&](Query& query) { std::erase(query.pages[i / 3].items, Query::Item(item_at(query, i))); }));
      CHECK(rejects([&](Query& query) { insert_item(query, item_at(query, i)); }));
      CHECK(rejects([&](Query& query) { std::swap(item_at(query, i), item_at(query, (i + 1) % 7)); }));
      CHECK(rejects([&](Query& query) { item_at(query, i).values = scene.originals[2].values; }));
    }
    for (const std::size_t deleted : {0U, 4U, 9U})
      CHECK(rejects([&](Query& query) { insert_item(query, scene.originals[deleted]); }));
    CHECK(rejects([](Query& query) { insert_item(query, {"foreign", {"value"}, "context"}); }));
    CHECK(rejects([](Query& query) { query.limit = 2; }));
    CHECK(rejects([&](Query& query) { query.start = scene.originals[2].name; }));
    CHECK(rejects([&](Query& query) { query.end = scene.originals[8].name; }));
    CHECK(rejects([](Query& query) {
      query.pages.resize(2);
      query.pages.back().cursor.clear();
    }));
  }
}

TEST_CASE("collections: the checker rejects a wrong count, and a range delete that spares or exceeds its range") {
  PagesScene scene;
  for (const Op::Ranged kind : {Op::Ranged::count, Op::Ranged::remove}) {
    scene.list({.kind = kind, .end = scene.originals[6].name}, 0);
    const Query right = scene.collections.queries().back();
    CHECK(right.pages.at(0).count == 4);
    CHECK_FALSE(scene.rejects(right, [](Query&) {}));
    CHECK(scene.rejects(right, [](Query& query) { ++query.pages[0].count; }));
    CHECK(scene.rejects(right, [](Query& query) { --query.pages[0].count; }));
    for (const std::size_t end : {5U, 7U})
      CHECK(scene.rejects(right, [&](Query& query) { query.end = scene.originals[end].name; }));
  }
  CHECK(scene.list({}, 1) == CollectionScene::Items{6, 7, 8});
  CHECK(
      scene.rejects(scene.collections.queries().back(), [&](Query& query) { insert_item(query, scene.originals[1]); }));
}

TEST_CASE("collections: the checker rejects a watch that misses a change") {
  for (int variant = 0; variant < 4; ++variant) {
    CAPTURE(variant);
    PagesScene scene;
    Query& watch =
        scene.collections.open({.kind = Op::Ranged::watch, .names_only = variant >= 2, .from_now = variant % 2 == 1});
    scene.page(watch, 0);
    scene.write(1, {3});
    REQUIRE(scene.page(watch, 2) == CollectionScene::Items{3});
    REQUIRE(scene.conclude().empty());
    CHECK(scene.rejects(watch, [](Query& query) { query.pages[1].items.clear(); }));
    CHECK(scene.rejects(watch, [&](Query& query) { query.pages[1].items = {scene.originals[3]}; }));
    CHECK(scene.rejects(
        watch, [&](Query& query) { query.pages[2].items = {{.name = scene.originals[3].name, .deleted = true}}; }));
  }
}

}  // namespace
}  // namespace starling::sim
