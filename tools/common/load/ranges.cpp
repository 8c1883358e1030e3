#include "common/load/ranges.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/ensure.hpp"
#include "common/load/keys.hpp"

namespace starling::bench {
namespace {

constexpr char tag_separator = '+';

bool precedes(const RangeQuery& query, std::string_view a, std::string_view b) { return query.reverse ? b < a : a < b; }

/// Returns whether the reply extends to this sort key. A reply below the limit extends to the end of the collection.
bool reaches(const RangeQuery& query, SortKeys found, std::string_view sort_key) {
  return found.size() < query.limit || !precedes(query, found.back(), sort_key);
}

}  // namespace

std::string collection_name(std::uint64_t collection) { return fmt::format("collection-{}", collection); }

std::string inserted_name(std::uint64_t key, std::uint64_t tag) {
  return fmt::format("{}{}{:016x}", key_name(key), tag_separator, tag);
}

bool RangeQuery::allows(SortKeys found) const {
  for (std::size_t i = 0; i < found.size(); ++i) {
    const std::string_view name = found[i];
    const std::uint64_t number = key_number(name.substr(0, name.find(tag_separator)));
    if (number == no_key || number % collections != collection() || (!reverse && number < key)) return false;
    if (i > 0 && !precedes(*this, found[i - 1], name)) return false;
  }
  return found.size() <= limit;
}

bool RangeQuery::has_loaded(SortKeys found) const {
  ensure(key < loaded && limit > 0, "a query starts at a loaded key and asks for items");
  std::uint64_t next = reverse ? loaded - 1 - (loaded - 1 - key) % collections : key;
  for (const std::string& name : found) {
    // Past the first key, `next` wraps around to a number that is not loaded.
    if (next < loaded && key_number(name) == next) next = reverse ? next - collections : next + collections;
  }
  return next >= loaded || !reaches(*this, found, key_name(next));
}

void Inserts::add(std::uint64_t collection, std::string sort_key) {
  order_.emplace(std::pair{collection, std::move(sort_key)}, count());
}

bool Inserts::shown(const RangeQuery& query, SortKeys found, std::size_t acknowledged) const {
  ensure(!query.reverse || order_.empty(), "workloads with inserts query forwards");
  for (auto at = order_.lower_bound({query.collection(), key_name(query.key)}); at != order_.end(); ++at) {
    const auto& [collection, sort_key] = at->first;
    if (collection != query.collection() || !reaches(query, found, sort_key)) break;
    if (at->second < acknowledged && !std::ranges::binary_search(found, sort_key)) return false;
  }
  return true;
}

}  // namespace starling::bench
