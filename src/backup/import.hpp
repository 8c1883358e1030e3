#pragma once

#include "backup/keys.hpp"

namespace starling::backup {

/// What an import does with a key that already has other values.
enum class Existing : std::uint8_t {
  skip,
  replace,
  merge,  ///< adds the imported values as siblings
};

struct ImportOptions {
  std::string file;  ///< "-" or empty: standard input
  Buckets buckets;
  Existing existing{};
  std::size_t from_line{1};
  FileKeys keys;  ///< private keys, for an encrypted export
};

struct ImportCounts {
  struct Lines {
    std::uint64_t count{};
    std::size_t first{};    ///< line number
    std::uint64_t items{};  ///< the part of `count` that belongs to collections

    void add(std::size_t line, bool is_item) {
      first = count++ == 0 ? line : std::min(first, line);
      items += is_item ? 1 : 0;
    }
    std::string in_words() const { return count_keys_and_items(count, items); }
  };
  Lines written;
  Lines unchanged;
  Lines skipped;
  Lines incomplete;  ///< skipped keys that have some of the imported siblings and nothing else
  Lines expired;
  Lines failed;
  std::string_view unit;  ///< what `first` counts: "line", or "element" of an array
};

/// Writes the keys of an export, except values that are already there. Reports failed lines to the observer, and
/// also an input of which no key was written or already there. Fails only if the first record is invalid.
Outcome<ImportCounts> import_keys(const Environment& environment, const ImportOptions& options);

}  // namespace starling::backup
