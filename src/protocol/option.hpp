#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace starling::protocol {

/// Bounds every integer of the protocol, because JavaScript and Lua keep numbers as doubles.
inline constexpr std::uint64_t integer_max = (std::uint64_t{1} << 53) - 1;

enum class Type : std::uint8_t {
  flag,
  number,            ///< from `min` to `max`
  duration,          ///< a number of milliseconds; with a unit in a query or a flag
  ttl,               ///< a duration whose 0 is also written "never"
  checksum,          ///< a number; hexadecimal in a query
  integer,           ///< signed, of 64 bits
  bytes,             ///< str or bin of at most `max` bytes
  opaque,            ///< bytes that a node has issued; base64 in a query or a flag
  choice,            ///< one of `choices`
  request_id,        ///< a positive integer, or bytes
  level,             ///< a number of replicas, "one", "quorum" or "all"
  level_or_flag,     ///< a level, or true for the default one
  level_or_default,  ///< a level, or "default"
  list,              ///< an array of at most `max` items
  one_or_list,       ///< bytes, or a list
  any,
};

/// A positional parameter or an option of some methods.
struct Option {
  std::string_view name;
  Type type{};
  std::string_view since;  ///< the first release that has it
  std::string_view help;
  std::uint64_t min{};
  std::uint64_t max{integer_max};
  std::uint64_t fallback{};  ///< the default of a number
  std::array<std::string_view, 2> choices{};
  std::string_view http{};        ///< its name in a query, if it has one
  std::string_view flag{};        ///< its name in kvcli, likewise
  const Option* excludes{};       ///< only one of the two may be set to something other than false or 0
  const Option* flag_excludes{};  ///< kvcli also refuses it together with this one
  bool never_ignored{};           ///< a method that lacks it refuses it, even if that method is not strict
  std::string_view feature{};     ///< a node that does not list this in `hello` may ignore it
  std::string_view noun{};        ///< for messages, if its name is not enough
};

/// A list for constant expressions.
template <class T, std::size_t capacity>
class List {
 public:
  constexpr List() = default;
  constexpr List(std::initializer_list<T> items) : List({}, items) {}
  /// Makes a list of the `own` items, followed by the `shared` ones.
  constexpr List(std::initializer_list<T> own, const auto& shared) {
    for (const T& item : own) items_.at(size_++) = item;
    for (const T& item : shared) items_.at(size_++) = item;
  }

  constexpr const T* begin() const { return items_.data(); }
  constexpr const T* end() const { return begin() + size_; }
  constexpr std::size_t size() const { return size_; }
  constexpr const T& operator[](std::size_t index) const { return items_.at(index); }
  bool contains(const T& item) const { return std::find(begin(), end(), item) != end(); }

 private:
  std::array<T, capacity> items_{};
  std::size_t size_{};
};

inline constexpr std::size_t parameters_max = 3;
inline constexpr std::size_t options_max = 14;
using Options = List<const Option*, options_max>;

}  // namespace starling::protocol
