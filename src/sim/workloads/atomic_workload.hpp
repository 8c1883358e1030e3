#pragma once

#include <map>
#include <vector>

#include "sim/check/violation.hpp"
#include "sim/workloads/atomic_clients.hpp"

namespace starling::sim {

/// Clients that count, rate-limit, lock, race for names, swap, delete and list atomic keys, and retry what fails.
class AtomicWorkload {
 public:
  static constexpr std::size_t keys = 12;

  /// In half of the seeds, two of the clients send Redis commands.
  AtomicWorkload(World& world, std::uint64_t seed, Verdict& verdict);

  /// Makes the keys atomic items, which one more client watches. Call it first, in a seed without Redis commands.
  void use_items() { clients_.use_items(); }
  void start(Instant until);
  /// Lets the last retries end.
  void drain();
  /// Call it once the cluster has recovered: every key must be served and listed, and leave no row once deleted.
  void verify(Duration within);
  /// Applies the rule "linearizability", to the listings too. Call it once.
  void check(const AtomicTolerance& tolerance);

  const AtomicHistory& history() const { return clients_.history(); }
  Token token_of(std::size_t key) const { return clients_.key_numbered(key).token; }

  /// Called when an attempt is over.
  std::function<void(OpId)> on_attempt_over;

 private:
  /// What a client last learned of a key.
  struct Known {
    AtomicAnswer answer;
    std::optional<Bytes> value;
  };

  void schedule(std::size_t client);
  void pursue(OpId id, std::size_t attempts_left);
  HostIndex draw_host(std::size_t client);
  AtomicOp draw(std::size_t client);
  /// Makes a write conditional on what its client knows: on the version, or for Redis on the value.
  void expect_known(AtomicOp& op, std::size_t client);
  AtomicOp draw_lock(std::size_t client);
  AtomicOp draw_register(std::size_t client, std::size_t key);
  Duration draw_ttl() { return 1ms * (1 + random_.below(3000)); }
  Bytes fresh_value() const;

  /// Retries until the operation is done. Returns false, and reports it, if that takes too long.
  bool insist(AtomicOp op, Duration within);
  /// Returns a host and a key of which it stores a row, ignoring keys with a replica that is out of service.
  std::optional<std::pair<HostIndex, std::size_t>> find_row(Coverage& coverage);
  bool verify_listing(Duration within);
  void follow_items();
  void verify_copy(Duration within);
  void verify_removal(Duration within);

  World& world_;
  Random random_;
  AtomicClients clients_;
  Instant until_;
  Duration period_{};                                           ///< of the clients' bursts
  std::uint64_t favourite_{};                                   ///< the use that most operations of this seed make
  std::vector<HostIndex> homes_;                                ///< of the clients that stay with one node
  std::size_t active_{};                                        ///< clients
  std::map<std::pair<std::size_t, std::size_t>, Known> known_;  ///< by client and key
  Verdict& verdict_;
};

}  // namespace starling::sim
