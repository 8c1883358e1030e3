#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"

namespace starling::gateway {

/// Returns the entity tag of a key's stored values, whatever their order; empty if there are none.
std::string etag_of(const std::vector<Bytes>& stored);

/// A condition on the current values of a key. Each list holds entity tags, or "*" for any value.
struct Precondition {
  std::optional<std::vector<std::string>> match{};
  std::vector<std::string> none_match{};

  bool match_holds(std::string_view etag) const;
  bool none_match_holds(std::string_view etag) const;
  /// Returns the version that a write to a register expects: 0 for an absent one.
  Result<std::uint64_t> expected_version() const;
};

}  // namespace starling::gateway
