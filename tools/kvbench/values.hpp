#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace starling::bench {

/// Returns values of exactly this size, to be written in turn: random bytes, which do not compress, or JSON documents
/// like a shop's orders. A document begins with 8 spaces for the ledger's version, and is cut off if it does not fit.
std::vector<std::string> make_values(bool json, std::size_t bytes, std::uint64_t seed);

}  // namespace starling::bench
