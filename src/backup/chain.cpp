#include "backup/chain.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/partition_file.hpp"

namespace starling::backup {
namespace {

/// Holds one part of the index of one file.
struct FileIndex {
  std::filesystem::path path;
  const Metadata& metadata;
  std::vector<RowIndex::Part> parts{};  ///< known once the last part has been read
  std::optional<IndexCursor::Window> loaded{};

  Outcome<> seek(Token token) {
    if (loaded && loaded->tokens.first <= token && token <= loaded->tokens.last) return {};
    const auto find = [&] { return std::ranges::lower_bound(parts, token.value, {}, &RowIndex::Part::last); };
    Outcome<RowIndex> index;
    if (find() == parts.end()) {
      index = read_index(path, metadata);
      if (index) parts = std::move(index->parts);
    }
    const auto part = find();
    if (part != parts.end()) index = read_index_part(path, metadata, *part);
    if (!index) return std::unexpected(index.error());
    const Token first{part == parts.begin() ? 0 : std::prev(part)->last + 1};
    loaded = {{first, {part == parts.end() ? UINT64_MAX : part->last}}, *std::move(index)};
    return {};
  }

  /// Returns the entries of a range within the loaded part. Keeps no copy of a whole part.
  RowIndex take(format::ScanRange tokens) {
    return tokens == loaded->tokens ? (*std::exchange(loaded, std::nullopt)).index : loaded->index.slice(tokens);
  }
};

/// Merges the files' indexes where their parts with this token overlap.
Outcome<IndexCursor::Window> load_window(std::vector<FileIndex>& files, Token token) {
  IndexCursor::Window window;
  for (FileIndex& file : files) {
    if (auto found = file.seek(token); !found) return std::unexpected(found.error());
    const auto [first, last] = file.loaded->tokens;
    window.tokens = {std::max(window.tokens.first, first), std::min(window.tokens.last, last)};
  }
  for (std::size_t depth = 0; depth < files.size(); ++depth)
    window.index.inherit(files[depth].take(window.tokens), depth);
  return window;
}

}  // namespace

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
  return with_keys(std::move(chain), keys);
}

Outcome<Chain> with_keys(Chain chain, const FileKeys& keys) {
  for (auto& [path, metadata] : chain) {
    metadata.keys = keys;
    if (metadata.recipients != chain.front().metadata.recipients)
      return local_error(fmt::format("{} is {}, unlike {}: a backup.json is damaged", path.string(),
                                     security::describe_encryption(metadata.recipients),
                                     chain.front().directory.string()));
    if (metadata.encrypted() && keys.decrypts() && !keys.match(metadata.recipients))
      return usage_error(fmt::format("{} is {}, but the given private key is {}: name the right one", path.string(),
                                     security::describe_encryption(metadata.recipients),
                                     fmt::join(keys.fingerprints(), ", ")));
  }
  return chain;
}

IndexCursor open_index(const Chain& chain, std::uint32_t partition, std::function<void(const Failure&)> damaged) {
  std::vector<FileIndex> files;
  for (const auto& [directory, metadata] : chain) files.push_back({partition_path(directory, partition), metadata});
  return IndexCursor([files = std::move(files), damaged = std::move(damaged)](Token token) mutable {
    auto window = load_window(files, token);
    if (!window) damaged(window.error());
    return std::move(window).value_or(IndexCursor::Window());
  });
}

}  // namespace starling::backup
