#include "backup/chain.hpp"

#include <fmt/format.h>

#include "backup/partition_file.hpp"

namespace starling::backup {

Outcome<Chain> load_chain(const std::filesystem::path& directory) {
  auto newest = load_metadata(directory);
  if (!newest) return std::unexpected(newest.error());
  Chain chain{{directory, *std::move(newest)}};
  // An id covers that of the base, so a chain has no cycle.
  while (const auto base = chain.back().metadata.base) {
    std::error_code ignored;
    const auto path = (std::filesystem::canonical(chain.back().directory, ignored) / base->path).lexically_normal();
    auto found = load_metadata(path);
    if (!found || found->id() != base->id)
      return local_error(
          fmt::format("{} is incremental and needs the backup of {}, but {}. Put that backup there, or use a full one",
                      chain.back().directory.string(), base->begun,
                      found ? path.string() + " holds another backup" : found.error().error.message));
    chain.push_back({path, *std::move(found)});
  }
  return chain;
}

Outcome<RowIndex> load_index(const Chain& chain, std::uint32_t partition) {
  RowIndex index;
  for (std::size_t depth = 0; depth < chain.size(); ++depth) {
    const auto path = partition_path(chain[depth].directory, partition);
    const auto& checksums = chain[depth].metadata.checksums;
    const auto expected = checksums.find(path.filename());
    auto older = read_index(path, expected == checksums.end() ? "" : expected->second);
    if (!older) return older;
    index.inherit(*std::move(older), depth);
  }
  return index;
}

}  // namespace starling::backup
