#pragma once

#include <cstdint>
#include <vector>

#include "backup/file.hpp"
#include "base/bytes.hpp"

namespace starling::backup {

/// A set of stored keys, of which it keeps 16 bytes each. Adds and lookups take constant time while their tokens come
/// in a few ascending runs, as those of a chain and of a listing do. All adds come before the first lookup.
///
/// Keys beyond `in_memory_max` go to a temporary file, for as long as that can be written.
class NameSet {
 public:
  explicit NameSet(std::size_t in_memory_max = 1'000'000) : in_memory_max_(in_memory_max) {}

  void add(BytesView key);
  /// Fails if the temporary file cannot be read.
  Outcome<bool> contains(BytesView key);

 private:
  struct Name {
    std::uint64_t token{};
    std::uint64_t hash{};  ///< tells keys with one token apart
  };
  /// Names with ascending tokens.
  struct Page {
    std::uint64_t first{}, last{};
    std::vector<Name> names{};        ///< of a page in the file, empty unless it is open
    std::uint64_t offset{}, bytes{};  ///< in the file, or 0
  };

  static Name name_of(BytesView key);
  void spill(Page& page);
  /// Opens exactly the pages whose ranges have the token.
  Outcome<> seek(std::uint64_t token);

  std::size_t in_memory_max_;
  std::size_t size_{};
  std::vector<Page> pages_;  ///< ordered by `first` from the first lookup on
  std::vector<Page*> open_;
  std::size_t next_{};                  ///< the first page that begins after `token_`
  std::optional<std::uint64_t> token_;  ///< of the last lookup
  std::optional<Outcome<File>> file_;
};

}  // namespace starling::backup
