#pragma once

#include <map>
#include <vector>

#include "sim/atomic_clients.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// Clients that count, rate-limit, lock, race for names, swap, delete and list atomic keys, and retry what fails.
class AtomicWorkload {
 public:
  AtomicWorkload(World& world, std::uint64_t seed) : world_(world), random_(~seed * 29), clients_(world) {}

  void start(Instant until);
  /// Lets the last retries end.
  void drain();
  /// Call it once the cluster has recovered: every key must be served and listed, and leave no row once deleted.
  void verify(Duration within);
  /// Returns the violations of "linearizability", or else those of "listing" and verify().
  std::vector<Violation> check(const AtomicTolerance& tolerance);

  const AtomicHistory& history() const { return clients_.history(); }

  /// Called when an attempt is over, unless its client hung up early.
  std::function<void(OpId)> on_attempt_over;

 private:
  struct Listed {
    Instant began;
    Instant ended;
    AtomicClients::Listing items;
  };

  void schedule(std::size_t client);
  void pursue(OpId id, std::size_t attempts_left);
  void list(HostIndex host, bool keys_only);
  HostIndex draw_host(std::size_t client);
  AtomicOp draw(std::size_t client);
  AtomicOp draw_lock(std::size_t client);
  AtomicOp draw_register(std::size_t client, std::size_t key);
  Duration draw_ttl() { return 1ms * (1 + random_.below(3000)); }
  Bytes fresh_value() const;

  /// Retries until the operation is done. Returns false, and reports it, if that takes too long.
  bool insist(AtomicOp op, Duration within);
  bool verify_listing(Duration within);
  void verify_removal(Duration within);

  World& world_;
  Random random_;
  AtomicClients clients_;
  Instant until_;
  Duration period_{};             ///< of the clients' bursts
  std::uint64_t favourite_{};     ///< the use that most operations of this seed make
  std::vector<HostIndex> homes_;  ///< of the clients that stay with one node
  std::size_t active_{};          ///< clients
  std::map<std::pair<std::size_t, std::size_t>, AtomicAnswer> known_;  ///< the last answers, by client and key
  std::vector<Listed> listings_;
  Verdict verdict_;
};

}  // namespace starling::sim
