#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>

/// With N collections, key k is the item key_name(k) of collection k mod N.
namespace starling::bench {

std::string collection_name(std::uint64_t collection);

/// Returns a sort key between this key's and the next one's. A tag that no run has used makes it a new item.
std::string inserted_name(std::uint64_t key, std::uint64_t tag);

/// The sort keys of a reply, from all its pages.
using SortKeys = std::span<const std::string>;

/// A query of one collection, which can check its reply.
struct RangeQuery {
  std::uint64_t key{};  ///< the start; in reverse it only selects the collection, which is read from its end
  std::uint32_t limit{};
  bool reverse{};
  std::uint64_t loaded{};  ///< all keys below this number exist
  std::uint64_t collections = 1;

  std::uint64_t collection() const { return key % collections; }
  /// Returns whether the items are distinct, in order, and within the collection, the range and the limit.
  bool allows(SortKeys found) const;
  /// Returns whether an allowed reply has all the loaded items that it must have.
  bool has_loaded(SortKeys found) const;
};

/// The acknowledged inserts of one run, which later queries must return.
class Inserts {
 public:
  void add(std::uint64_t collection, std::string sort_key);
  std::size_t count() const { return order_.size(); }
  /// Returns whether an allowed reply skips none of the first `acknowledged` inserts.
  bool shown(const RangeQuery& query, SortKeys found, std::size_t acknowledged) const;

 private:
  std::map<std::pair<std::uint64_t, std::string>, std::size_t> order_;  ///< by collection and sort key
};

}  // namespace starling::bench
