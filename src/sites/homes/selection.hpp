#pragma once

#include <cstdint>

#include "ring/homes.hpp"
#include "wire/changes.hpp"

namespace starling::sites::homes {

/// The buckets whose home is one site, with their terms.
class Selection {
 public:
  Selection() = default;
  Selection(const ring::Homes& homes, ClusterId site);

  bool empty() const { return homes_ == ring::Homes(); }
  bool contains(BytesView bucket) const { return homes_.of(bucket) != ring::Home(); }
  /// Returns ring::Home::stamp() of a selected bucket.
  std::uint64_t stamp_of(BytesView bucket) const { return homes_.of(bucket).stamp(); }
  /// Returns whether `other` has all these buckets in the same terms, so that its positions hold for them.
  bool is_within(const Selection& other) const;

  wire::ChangeFilter filter() const;
  std::uint64_t hash() const;
  friend bool operator==(const Selection&, const Selection&) = default;

 private:
  ring::Homes homes_;  ///< those at other sites are zero, and none is moving
};

}  // namespace starling::sites::homes
