#pragma once

#include <deque>
#include <map>
#include <vector>

#include "sim/check/site_rules.hpp"
#include "sim/workloads/atomic_clients.hpp"
#include "sim/world/linked_worlds.hpp"

namespace starling::sim {

/// Clients at every site that read and try to write the atomic keys of one bucket, and an operator who moves its home.
class HomeClients {
 public:
  static constexpr BytesView bucket = "moving";
  static constexpr std::size_t keys = 4;
  static constexpr std::size_t spare_key = keys;  ///< neither start() nor compare() uses it

  /// All sites must be attached.
  HomeClients(LinkedWorlds& worlds, std::uint64_t seed);

  /// Until then, clients work at all sites. Only the first `writing_sites` of these try to write.
  void start(Instant until, std::size_t writing_sites);
  /// Runs one operation to its end. A put gets a value of its own.
  AtomicOp run(SiteIndex site, AtomicOp op);
  void promote(SiteIndex site, bool force, const LinkedWorlds::Done& done, std::optional<Duration> timeout = 20s);
  const std::vector<Promotion>& promotions() const { return promotions_; }
  /// Fails unless both sites return the same state of every key.
  Result<> compare(Route route);

  /// Returns the operations of all sites.
  AtomicHistory history() const;

 private:
  void act(SiteIndex site, Instant until, bool writes);
  OpId attempt(SiteIndex site, AtomicOp op, std::function<void()> then);

  LinkedWorlds& worlds_;
  Random random_;
  std::deque<AtomicClients> clients_;  ///< by site
  std::vector<Promotion> promotions_;
  std::size_t values_{};
};

}  // namespace starling::sim
