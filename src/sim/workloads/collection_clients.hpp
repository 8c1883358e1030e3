#pragma once

#include <functional>
#include <optional>

#include "sim/check/query.hpp"
#include "sim/workloads/expiry_clients.hpp"

namespace starling::sim {

/// Clients that query, count, clear and watch two collections, while ExpiryClients write their items. They ask a random
/// node for each page, and write with the contexts that they have listed.
class CollectionClients {
 public:
  static constexpr std::size_t items = ExpiryClients::key_sets * key_uses;

  CollectionClients(World& world, Clients& clients, History& history, std::uint64_t seed)
      : world_(world),
        clients_(clients),
        history_(history),
        random_(~seed * 79),
        writers_(world, clients, random_.next(), first_item_key) {}

  void start(Instant until, bool only_majorities = false);
  /// Call it once the cluster has recovered. Lets each watch catch up, and reads both collections.
  void verify(Duration within, const std::vector<World*>& other_sites, Verdict& verdict);

  /// Records a new query of the collection that has the items of this use.
  Query& open(Query query, KeyUse use = with_siblings);
  /// Requests the next page. A watch waits for at most `wait`.
  OpId advance(Query& query, HostIndex host, Duration wait = 2s);
  const Queries& queries() const { return queries_; }

  /// Returns why a watch that ends now may have woken late.
  std::function<std::optional<Exemption>(const Op&)> find_disturbance;

 private:
  Query& draw(Op::Ranged kind, std::size_t client);
  Bytes draw_name(std::size_t among);
  void after_pause(Duration longest, std::function<void()> next);
  void browse(std::size_t client);
  void follow(Query& query);
  void write_listed(const Query& query);
  OpId delete_range(Query& query, const Op& op, HostIndex host, const gateway::Operation& request);
  OpId record_delete(Op op);
  void record_page(Query& query, OpId request, const gateway::Outcome& outcome);
  std::vector<HostIndex> ready_hosts();
  /// Waits for the next page, and returns its request.
  const Op& await_page(Query& query, HostIndex host);
  /// Watches until no node has more. Returns the fault if that fails.
  std::optional<std::string> catch_up(Query& watch, Duration within);
  /// Likewise, and records the collection's items.
  std::optional<std::string> complete_copy(Query& watch, Duration within);

  World& world_;
  Clients& clients_;
  History& history_;
  Random random_;
  ExpiryClients writers_;
  Queries queries_;
  Instant until_;
  Duration pace_{};  ///< the longest pause between two queries
};

}  // namespace starling::sim
