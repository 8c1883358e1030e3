#include "backup/core/catalog.hpp"

#include <algorithm>
#include <utility>

#include "format/large/chunks.hpp"

namespace starling::backup {

void Catalog::add(const Record& record, Location location) {
  if (ring::classify(record.key) != ring::KeyKind::chunk) return;
  if (const auto chunk = chunk_in(record.states)) chunks_[record.key] = {location, chunk->size()};
}

std::optional<SavedKey> Catalog::resolve(const Record& record) const {
  auto state = decode_state(record.states);
  if (!state) return std::nullopt;
  SavedKey saved{record.key, *std::move(state), {}};
  for (const large::Manifest& manifest : manifests_of(saved.state)) {
    std::vector<Location> locations;
    for (std::uint64_t number = 0; number < chunk_count(manifest); ++number) {
      const auto chunk = chunks_.find(large::key_of_chunk(manifest.upload, number).bytes);
      const std::uint64_t expected = std::min(manifest.chunk_bytes, manifest.bytes - number * manifest.chunk_bytes);
      if (chunk == chunks_.end() || chunk->second.bytes != expected) return std::nullopt;
      locations.push_back(chunk->second.location);
    }
    saved.large_values.push_back({manifest, std::move(locations)});
  }
  return saved;
}

}  // namespace starling::backup
