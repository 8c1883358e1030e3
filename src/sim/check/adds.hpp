#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

namespace starling::sim {

/// The increments in a counter value, identified by their puts. Compact, because each request copies thousands.
class Adds {
 public:
  Adds() = default;
  explicit Adds(std::size_t put) : puts_{put} {}

  void join(const Adds& other) {
    std::vector<std::size_t> both;
    both.reserve(std::max(puts_.size(), other.puts_.size()) + 1);
    std::ranges::set_union(puts_, other.puts_, std::back_inserter(both));
    puts_ = std::move(both);
  }

  bool contains(std::size_t put) const { return std::ranges::binary_search(puts_, put); }
  bool empty() const { return puts_.empty(); }
  std::size_t size() const { return puts_.size(); }
  auto begin() const { return puts_.begin(); }
  auto end() const { return puts_.end(); }

 private:
  std::vector<std::size_t> puts_;  ///< sorted
};

}  // namespace starling::sim
