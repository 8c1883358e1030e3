#pragma once

#include <vector>

#include "backup/core/row_index.hpp"
#include "backup/metadata.hpp"

namespace starling::backup {

struct ChainLink {
  std::filesystem::path directory;
  Metadata metadata;
};
/// A backup and those that it needs, the newest first. The last is a full backup.
using Chain = std::vector<ChainLink>;

/// Returns the chain of a backup, or an error that names the backup which is missing from it.
/// Fails if `keys` has private keys, and none that opens it.
Outcome<Chain> load_chain(const std::filesystem::path& directory, const FileKeys& keys);
/// Gives each backup of a chain the keys. Fails like load_chain() if they are the wrong ones.
Outcome<Chain> with_keys(Chain chain, const FileKeys& keys);
/// Returns the index of a partition over the whole chain, which must outlive it. If a part is damaged, the cursor calls
/// `damaged` once, and is empty from then on.
IndexCursor open_index(const Chain& chain, std::uint32_t partition, std::function<void(const Failure&)> damaged);

}  // namespace starling::backup
