#pragma once

#include <cstddef>
#include <cstdint>

namespace starling {

/// Returns the same as hash64(), several times as fast for long inputs. The processor must have AVX2.
std::uint64_t hash64_avx2(const char* data, std::size_t size);

}  // namespace starling
