#pragma once

#include <memory>
#include <type_traits>
#include <utility>

namespace starling {

/// Move-assigns by destroying `target` and constructing it again, and returns it. `source` must not be a part of it.
/// A variant of many alternatives compiles much faster this way than with its own assignment operators.
template <class T>
requires std::is_nothrow_move_constructible_v<T> T& reconstruct(T& target, T&& source) noexcept {
  if (&target == &source) return target;
  std::destroy_at(&target);
  return *std::construct_at(&target, std::forward<T>(source));
}

}  // namespace starling
