#include "causal/compressed.hpp"

#include <utility>

#include "base/ensure.hpp"

namespace starling::causal {

void compress_value(Sibling& sibling) {
  ensure(!is_compressed(sibling), "a value is compressed once");
  auto compressed = compress(sibling.value);
  if (!compressed) return;
  sibling.value = *std::move(compressed);
  sibling.flags |= compressed_flag;
}

Result<> decompress_value(Sibling& sibling, std::size_t bytes_max) {
  if (is_compressed(sibling) && !sibling.value.empty()) {
    auto original = decompress(sibling.value, bytes_max);
    if (!original) return std::unexpected(std::move(original.error()));
    sibling.value = *std::move(original);
  }
  sibling.flags &= ~compressed_flag;
  return {};
}

Result<> decompress_values(Object& object, std::size_t bytes_max) {
  for (Sibling& sibling : object.siblings) {
    if (!is_compressed(sibling)) continue;
    if (auto done = decompress_value(sibling, bytes_max); !done) return done;
    bytes_max -= sibling.value.size();
  }
  return {};
}

}  // namespace starling::causal
