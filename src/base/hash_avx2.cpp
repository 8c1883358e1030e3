#include "base/hash_avx2.hpp"

// Compiled with -mavx2. Include nothing else: the linker could choose this file's copy of a shared inline function.
#define XXH_INLINE_ALL
#include <xxhash.h>

namespace starling {

std::uint64_t hash64_avx2(const char* data, std::size_t size) { return XXH3_64bits(data, size); }

}  // namespace starling
