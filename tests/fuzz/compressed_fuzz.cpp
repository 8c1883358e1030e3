#include "causal/codec.hpp"
#include "causal/compressed.hpp"
#include "fuzz.hpp"

/// Tries an input as a compressed value, as an original, and as a saved state with compressed values.
namespace starling::fuzz::compressed_fuzzer {

void try_input(BytesView input) {
  constexpr std::size_t bytes_max = 256 * 1024;
  if (const auto original = decompress(input, bytes_max))
    ensure(original->size() <= bytes_max && original->size() == original_size(input) &&
               hash64(*original) == original_hash(input),
           "a value differs from its header, or exceeds the limit");
  if (const auto compressed = compress(input))
    ensure(compressed->size() < input.size() && decompress(*compressed) == input, "compression changes a value");
  if (auto state = causal::decode_object(input); state && causal::decompress_values(*state, bytes_max))
    ensure(causal::encode(*state).size() <= 2 * input.size() + bytes_max &&
               std::ranges::none_of(state->siblings, causal::is_compressed),
           "a state exceeds the limit, or stays compressed");
}

const Fuzzer fuzzer("compressed", try_input);

}  // namespace starling::fuzz::compressed_fuzzer
