#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "ring/ring.hpp"

namespace starling::topology {

/// The hashes of a ring and of its ancestors, as far back in its lineage as they are known.
///
/// A ring names only its last ancestors, so that it stays small. Each node keeps the others beside it, at 8 bytes for
/// an epoch, and sends them to a node that is further behind.
class RingChain {
 public:
  RingChain() = default;
  /// `older`: the hashes that precede those which the ring names, newest first.
  RingChain(const ring::Ring& ring, std::uint64_t hash, std::span<const std::uint64_t> older = {});

  std::optional<std::uint64_t> at(Epoch epoch) const;
  /// Returns the hashes that the ring does not name.
  std::span<const std::uint64_t> older() const { return std::span(hashes_).subspan(named_); }
  /// Takes over what another chain knows of earlier epochs, if the two meet. Returns whether there was anything.
  bool extend(const RingChain& other);

  Bytes encode() const;
  /// Returns an empty chain for malformed bytes.
  static RingChain decode(BytesView bytes);

 private:
  Epoch newest_;
  std::vector<std::uint64_t> hashes_;  ///< newest first
  std::size_t named_{};
};

}  // namespace starling::topology
