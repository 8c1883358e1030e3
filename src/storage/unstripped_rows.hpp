#pragma once

#include <cstdint>

#include "causal/object.hpp"
#include "format/key.hpp"

namespace starling::storage {

/// Tells when the rows of a partition are worth stripping again.
///
/// A row keeps the part of its context that `seen` does not cover when it is written. During a transfer, a recovery or
/// a restore that is all of it, with an entry for each actor that the partition has ever had. `seen` catches up later,
/// but the rows that nobody writes again would stay that large.
///
/// This is only an estimate, kept in memory. The scrub counts the rows that it has missed.
class UnstrippedRows {
 public:
  /// Notes a row that was written or scrubbed.
  void add(const causal::Object& stored);
  /// Returns whether a pass over the partition is under way, or would shrink a good part of its `rows`.
  bool is_due(const causal::Seen& seen, std::uint64_t rows) const;
  /// Returns the join of the rows' contexts.
  const causal::VersionVector& contexts() const { return contexts_; }

  /// Returns the last key that the pass has looked at, or an empty key.
  const ring::Key& position() const { return position_; }
  /// An empty key ends the pass.
  void advance(ring::Key position);

 private:
  std::uint64_t rows_{};
  causal::VersionVector contexts_;  ///< of these rows
  ring::Key position_;
};

}  // namespace starling::storage
