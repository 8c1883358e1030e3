#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/check/checker.hpp"
#include "sim/check/violation.hpp"
#include "sim/ledger.hpp"
#include "sim/world.hpp"

namespace starling::sim {

/// Clients that overwrite, set TTLs, touch, delete and read keys of their own. They write each key for a few seconds
/// and then only read it, so that its deadlines pass and the sweep removes it while faults go on.
class ExpiryClients {
 public:
  ExpiryClients(World& world, std::uint64_t seed) : world_(world), random_(~seed * 29) {}

  static bool owns(const ring::Key& key);

  void start(Instant until);
  /// Call it once the cluster has recovered. Returns the violations of check/expiry_rules.hpp, and of "expired rows
  /// go".
  std::vector<Violation> verify(const Ledger& ledger, Duration within);
  const History& history() const { return history_; }

 private:
  void schedule(std::size_t client);
  void act(std::size_t client);
  Op draw_write(std::size_t client, std::size_t key);
  Op::Strength draw_strength();
  /// Runs an operation, and passes the context of a successful read to `then`.
  using Then = std::function<void(OpId, const Bytes& context)>;
  void run(Op op, const Bytes& context, const Then& then);
  void attempt(OpId id, const Bytes& context, const Then& then);
  port::ClientRequest request_of(OpId id, const Bytes& context, const Host& host) const;
  void record(OpId id, const std::optional<port::ClientReply>& reply);
  /// Returns a key that some replica still stores although it expired before `due`.
  std::optional<std::size_t> find_expired_row(const ring::Ring& ring, WallTime due);

  World& world_;
  Random random_;
  History history_;
  Instant began_;
  Instant until_;
  std::size_t keys_{};
  std::size_t attempts_max_{};
  std::uint32_t weak_percent_{};
};

/// Returns the losses of a run, and how far its clock faults may have moved deadlines.
Ending judge_clocks(World& world);

}  // namespace starling::sim
