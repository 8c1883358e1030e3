#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

/// A structured binding names every member of a struct, so a new member would break programs. Each public struct
/// therefore lists the members that it binds, and that list never changes. Reach newer members by their names.
///
///     auto [value, version, ttl] = *atomic.add("hits", 1);
namespace starling::api {

struct AnyBoundMembers {};

template <auto... Members>
struct BoundMembers : AnyBoundMembers {
  static constexpr std::tuple pointers{Members...};
  static constexpr std::size_t size = sizeof...(Members);
};

template <class T>
concept HasBindings =
    std::is_same_v<T, std::remove_cv_t<T>> && std::is_base_of_v<AnyBoundMembers, typename T::Bindings>;

template <std::size_t Index, class T>
requires HasBindings<std::remove_cvref_t<T>>
constexpr auto&& get(T&& object) noexcept {
  return std::forward<T>(object).*std::get<Index>(std::remove_cvref_t<T>::Bindings::pointers);
}

namespace of_client {
using api::get;
}  // namespace of_client

}  // namespace starling::api

template <starling::api::HasBindings T>
struct std::tuple_size<T> : std::integral_constant<std::size_t, T::Bindings::size> {};

template <std::size_t Index, starling::api::HasBindings T>
struct std::tuple_element<Index, T> {
  using type = std::remove_reference_t<decltype(starling::api::get<Index>(std::declval<T&>()))>;
};
