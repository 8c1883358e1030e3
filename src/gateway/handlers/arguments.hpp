#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "format/msgpack_reader.hpp"
#include "gateway/operation/names.hpp"
#include "gateway/operation/operation.hpp"

namespace starling::gateway {

/// The parameters of one request: so many by position, then one options map that may be absent. Checks each against its
/// row of the method table. Like wire::Reader, the first error sticks and every later answer is a harmless default:
/// look at error() at the end.
///
/// Wrong types are `malformed`, broken bounds `invalid` with the bound in the text. Nil for an
/// option is the same as none, an empty array the same as an empty map.
class Arguments {
 public:
  /// Reads the parameters in one pass. Further bytes may follow them.
  Arguments(BytesView params, const Method& method);

  const Method& method() const { return method_; }
  /// Returns the size of the parameters if all their bytes were checked: they are whole and valid, and no value was
  /// skipped that has others inside. Returns 0 otherwise.
  std::size_t checked_bytes() const { return error_ || has_nested_ ? 0 : size_; }

  [[gnu::always_inline]] bool has(const Option& option) const { return find(option).option != nullptr; }
  // These return the default if the option was not given.
  [[gnu::always_inline]] bool flag(const Option& option) const { return find(option).number != 0; }
  [[gnu::always_inline]] std::uint64_t number(const Option& option) const {
    return optional<std::uint64_t>(option).value_or(option.fallback);
  }
  [[gnu::always_inline]] BytesView bytes(const Option& option) const { return find(option).bytes; }
  QuorumLevel level(const Option& option) const;
  /// Returns a number, a flag or Bytes, or nothing if the option was not given.
  template <class T>
  [[gnu::always_inline]] std::optional<T> optional(const Option& option) const {
    const Argument& given = find(option);
    if (given.option == nullptr) return std::nullopt;
    if constexpr (std::same_as<T, Bytes>)
      return std::optional<Bytes>(std::in_place, given.bytes);
    else
      return static_cast<T>(given.number);
  }
  /// Returns the encoded items of a list.
  std::vector<BytesView> items(const Option& option);
  /// Returns the key in the bucket that the options name: an item's if there is a collection.
  ring::Key key(BytesView name, Result<ring::Key> (*make)(BytesView, BytesView) = ring::Key::make);
  ring::Key key() { return key(bytes(protocol::key)); }

  // These decode an item of a list.
  BytesView read_bytes(BytesView encoded, const Option& option);
  std::vector<BytesView> read_items(BytesView encoded, const Option& option);

  template <class T>
  T value_or_fail(Result<T> result) {
    if (result) return *std::move(result);
    fail(result.error().code, std::move(result.error().message));
    return {};
  }
  void fail(ErrorCode code, std::string message);
  const std::optional<Error>& error() const { return error_; }

 private:
  struct Argument {
    const Option* option{};
    std::uint64_t number{};
    BytesView bytes{};  ///< of a str or bin; a list stays encoded
  };

  /// Hashes an option to a bit of `given_bits_`. A decoder asks for about twenty options, of which few are given. With
  /// the accessors inlined the bit is a constant, so most absent options cost one test and no search.
  [[gnu::always_inline]] static std::uint64_t bit_of(const Option& option) {
    return std::uint64_t{1} << (option.name.size() * 7 + static_cast<std::size_t>(option.name.front())) % 64;
  }
  [[gnu::always_inline]] const Argument& find(const Option& option) const {
    static constexpr Argument absent{};
    return (given_bits_ & bit_of(option)) == 0 ? absent : search(option);
  }
  const Argument& search(const Option& option) const;
  void read_options(wire::Reader& reader);
  void check_unknown(BytesView name, BytesView encoded);
  void check_exclusions();
  void add(const Option& option, wire::Reader& reader);
  Argument read(const Option& option, wire::Reader& reader);
  Argument read_level(const Option& option, wire::Reader& reader);
  std::uint64_t read_number(const Option& option, wire::Reader& reader, std::uint64_t min, std::uint64_t max);
  BytesView read_bytes(wire::Reader& reader, const Option& option);
  BytesView skip(wire::Reader& reader);

  const Method& method_;
  std::array<Argument, protocol::parameters_max + protocol::options_max + 1> given_;  ///< an empty one follows the last
  std::size_t count_{};
  std::uint64_t given_bits_{};
  std::size_t size_{};
  bool has_nested_{};
  std::optional<Error> error_;
};

}  // namespace starling::gateway
