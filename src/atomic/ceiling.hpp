#pragma once

#include <cstdint>
#include <map>

#include "atomic/step.hpp"

namespace starling::atomic {

/// A node's Lamport clock of rounds, with a durable upper bound that is raised in large steps. Promises below the bound
/// need no disk write: after a restart, the acceptor acts as if it had promised the bound for every key.
class Ceiling {
 public:
  static constexpr const char* record_name = "atomic_ceiling";

  /// `record` is empty if there is none.
  explicit Ceiling(BytesView record);

  std::uint64_t highest_round() const { return highest_; }
  std::uint64_t durable() const { return durable_; }

  /// Advances the clock, and raises the bound well before the clock reaches it.
  void observe(std::uint64_t round, Step& step);
  std::uint64_t next_round(Step& step);
  /// Returns false for the answer to another command.
  bool on_storage(wire::RequestId request, bool saved);

 private:
  std::uint64_t durable_;
  std::uint64_t highest_{durable_};
  std::map<wire::RequestId, std::uint64_t> saving_;
};

}  // namespace starling::atomic
