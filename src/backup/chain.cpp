#include "backup/chain.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/partition_file.hpp"

namespace starling::backup {

Outcome<Chain> load_chain(const std::filesystem::path& directory, const FileKeys& keys) {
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
  for (auto& [path, metadata] : chain) {
    metadata.keys = keys;
    if (metadata.recipients != chain.front().metadata.recipients)
      return local_error(fmt::format("{} is {}, unlike {}: a backup.json is damaged", path.string(),
                                     security::describe_encryption(metadata.recipients), directory.string()));
    if (metadata.encrypted() && keys.decrypts() && !keys.match(metadata.recipients))
      return usage_error(fmt::format("{} is {}, but the given private key is {}: name the right one", path.string(),
                                     security::describe_encryption(metadata.recipients),
                                     fmt::join(keys.fingerprints(), ", ")));
  }
  return chain;
}

Outcome<RowIndex> load_index(const Chain& chain, std::uint32_t partition) {
  RowIndex index;
  for (std::size_t depth = 0; depth < chain.size(); ++depth) {
    auto older = read_index(partition_path(chain[depth].directory, partition), chain[depth].metadata);
    if (!older) return older;
    index.inherit(*std::move(older), depth);
  }
  return index;
}

}  // namespace starling::backup
