#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "base/ensure.hpp"
#include "base/slice.hpp"

namespace starling {

/// Large values that belong at positions of an output buffer, and are sent from their own memory.
class Splices {
 public:
  /// `at` is a position in the buffer, and not before that of the last call.
  void add(std::size_t at, Slice value) {
    ensure(empty() || all_.back().at <= at, "splices are added in the order of their positions");
    bytes_ += value.size();
    all_.push_back({at, std::move(value)});
  }
  void clear() { *this = {}; }
  bool empty() const { return all_.empty(); }
  std::size_t bytes() const { return bytes_; }

  /// Calls `visit` with the pieces of the whole output in their order. None of them is empty.
  void for_each_piece(BytesView buffer, const auto& visit) const {
    std::size_t from = 0;
    for (const auto& [at, value] : all_) {
      if (at > from) visit(buffer.substr(from, at - from));
      if (!value.empty()) visit(BytesView(value));
      from = at;
    }
    if (from < buffer.size()) visit(buffer.substr(from));
  }

 private:
  struct Splice {
    std::size_t at{};
    Slice value;
  };
  std::vector<Splice> all_;
  std::size_t bytes_{};
};

}  // namespace starling
