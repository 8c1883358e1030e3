#pragma once

#include <compare>
#include <cstdint>

#include "base/ids.hpp"

namespace starling::storage {

/// Says where a command has written, so that only the readers of the feed whom that concerns have to search.
struct Written {
  enum class Kind : std::uint8_t {
    plain,      ///< a plain key or item of `bucket`
    registers,  ///< an atomic key or item of `bucket`
    internal,   ///< a row that the feed does not deliver
    unknown,    ///< any key may have changed without a row
  };

  PartitionId partition;
  Kind kind{};
  std::uint64_t bucket{};  ///< hash64() of its name

  friend auto operator<=>(const Written&, const Written&) = default;
};

}  // namespace starling::storage
