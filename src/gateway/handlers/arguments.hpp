#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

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
  Arguments(BytesView params, const Method& method);

  bool has(const Option& option) const { return find(option).option != nullptr; }
  // These return the default if the option was not given.
  bool flag(const Option& option) const { return find(option).number != 0; }
  std::uint64_t number(const Option& option) const { return optional<std::uint64_t>(option).value_or(option.fallback); }
  BytesView bytes(const Option& option) const { return find(option).bytes; }
  QuorumLevel level(const Option& option) const;
  /// Returns a number, a flag or Bytes, or nothing if the option was not given.
  template <class T>
  std::optional<T> optional(const Option& option) const {
    const Argument& given = find(option);
    if (given.option == nullptr) return std::nullopt;
    if constexpr (std::same_as<T, Bytes>)
      return Bytes(given.bytes);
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

  const Argument& find(const Option& option) const;
  void read_options(BytesView encoded);
  void check_unknown(BytesView name, BytesView encoded);
  void check_exclusions();
  void add(const Option& option, BytesView encoded);
  Argument read(const Option& option, BytesView encoded);
  Argument read_level(const Option& option, BytesView encoded);
  std::uint64_t read_number(const Option& option, BytesView encoded, std::uint64_t min, std::uint64_t max);

  const Method& method_;
  std::array<Argument, protocol::parameters_max + protocol::options_max + 1> given_;  ///< an empty one follows the last
  std::size_t count_{};
  std::optional<Error> error_;
};

}  // namespace starling::gateway
