#pragma once

#include "history_scene.hpp"
#include "sim/check/query_rules.hpp"
#include "sim/workloads/collection_clients.hpp"

namespace starling::sim {

/// A cluster with one collection, whose items are numbered in the order of their sort keys.
struct CollectionScene : HistoryScene {
  using Items = std::vector<std::size_t>;

  explicit CollectionScene(std::size_t hosts = 3, node::Config node = unhealing_node())
      : HistoryScene(400, hosts, std::move(node)) {
    REQUIRE(all_well(20s));
    for (const auto& [name, key] : collections.open({}).keys) keys.push_back(key);
  }

  void write(HostIndex host, const Items& items) {
    for (const std::size_t item : items) put(host, keys[item]);
  }
  void erase(HostIndex host, const Items& items) {
    for (const std::size_t item : items)
      REQUIRE(done(clients.remove(0, host, keys[item], Op::Strength::majority)).outcome == Outcome::done);
  }
  /// Runs `act` while no message reaches this host.
  void without(HostIndex host, const std::function<void()>& act) {
    world.host(host).misses = [](const wire::Message&) { return true; };
    act();
    world.run_for(10ms);
    world.host(host).misses = nullptr;
  }

  /// Returns the items of the next page.
  Items page(Query& query, HostIndex host) {
    const Op& op = done(collections.advance(query, host));
    REQUIRE_MESSAGE(op.outcome == Outcome::done, op.words);
    Items items;
    for (const Query::Item& item : query.pages.back().items)
      items.push_back(static_cast<std::size_t>(std::distance(query.keys.begin(), query.keys.find(item.name))));
    return items;
  }
  /// Returns the items of all pages.
  Items list(const Query& wanted, HostIndex host) {
    Items items;
    for (Query& query = collections.open(wanted); !query.finished();) {
      REQUIRE(query.pages.size() <= keys.size());
      std::ranges::copy(page(query, host), std::back_inserter(items));
    }
    return items;
  }

  std::vector<Violation> judge(const Queries& queries, Verdict found = {}) const {
    History copy = history;
    check_with_queries(copy, queries, {}, found);
    return found.take();
  }
  /// Lets all watches catch up, and returns the violations of the whole run.
  std::vector<Violation> conclude() {
    Verdict found;
    collections.verify(10s, {}, found);
    return judge(collections.queries(), std::move(found));
  }

  CollectionClients collections{world, clients, history, 1};
  std::vector<std::size_t> keys;  ///< the number of each item in the history
};

}  // namespace starling::sim
