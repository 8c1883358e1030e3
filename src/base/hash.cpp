#include "base/hash.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/hash_avx2.hpp"

namespace starling {

std::uint64_t hash64(BytesView bytes) {
#ifdef STARLING_HASH_AVX2
  constexpr std::size_t scalar_bytes_max = 240;  // XXH3 uses vectors only for longer inputs
  if (bytes.size() > scalar_bytes_max && __builtin_cpu_supports("avx2")) return hash64_avx2(bytes.data(), bytes.size());
#endif
  return XXH3_64bits(bytes.data(), bytes.size());
}

}  // namespace starling
