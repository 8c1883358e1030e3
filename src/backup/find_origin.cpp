#include "backup/find_origin.hpp"

#include "backup/archive_reader.hpp"
#include "backup/partition_file.hpp"
#include "base/hash.hpp"
#include "causal/parts.hpp"

namespace starling::backup {
namespace {

/// Damage is left to the restore, which reports it. Takes only a sample of the items: clusters with collections run
/// release 0.5.0 or later, in which a fork marks its data.
SavedDots saved_dots(const Chain& chain, std::uint32_t partition) {
  constexpr std::uint64_t items_max = 50'000;
  std::uint64_t items = 0;
  SavedDots dots;
  for (const auto& [directory, metadata] : chain) {
    (void)read_partition(directory, metadata, partition, [&](const Record& record, Location) {
      if (is_item(record) && ++items > items_max) return true;
      if (is_client_key(record)) dots.add(record.key, causal::join_parts(record.states).value_or(causal::Object()));
      return true;
    });
  }
  return dots;
}

}  // namespace

Outcome<bool> partition_collides(const Environment& environment, const Chain& chain, std::uint32_t partition) {
  api::Backup backup(environment.client, chain.front().metadata.partitions);
  const auto& archive = chain.front().metadata.input;
  Bytes cursor;
  // One replica suffices for a sample of the writes, and answers whenever the restore can write.
  Prefetcher<api::StoredPage> pages(environment.observer, [&](api::Callback<api::StoredPage> then) {
    backup.read(partition, cursor, {.r = api::Level::one(), .timeout = environment.timeout}, std::move(then));
  });
  std::optional<SavedDots> saved;
  bool related = false;
  do {
    pages.start();
    const auto page = pages.wait();
    if (!page) return std::unexpected(page.error());
    for (const Record& record : page->items) {
      const auto state = causal::join_parts(record.states);
      if (!state || state->siblings.empty()) continue;
      if (!saved && archive) archive->sample([&] { saved = saved_dots(chain, partition); });
      if (!saved) saved = saved_dots(chain, partition);
      if (saved->collides(record.key, *state)) return true;
      related = related || saved->shares_actor(*state);
    }
    cursor = page->cursor;
  } while (!cursor.empty() && (related || !saved));  // every context lists the actors of its partition
  return false;
}

Outcome<Origin> find_origin(const Environment& environment, const Chain& chain, const std::string& cluster_id) {
  const Metadata& metadata = chain.front().metadata;
  if (metadata.cluster == cluster_id) return Origin{};
  Origin origin{.foreign_id = hash64(metadata.cluster) | 1};
  if (metadata.input) return origin;
  const auto ring = environment.client.ring();
  if (!ring) return cluster_error(ring.error());
  if (ring->assignment.size() != metadata.partitions) return origin;  // a fork keeps the partitions
  for (std::uint32_t partition = 0; partition < metadata.partitions && !origin.collides; ++partition) {
    const auto collides = partition_collides(environment, chain, partition);
    if (!collides) return std::unexpected(collides.error());
    origin.collides = *collides;
  }
  return origin;
}

}  // namespace starling::backup
