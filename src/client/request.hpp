#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "base/bytes.hpp"
#include "client/options.hpp"
#include "format/msgpack_map.hpp"

namespace starling::client {

/// A set of protocol::features, with one bit for each.
using Features = std::uint64_t;
static_assert(std::size(protocol::features) <= 64);

/// Returns 0 for an unknown name.
constexpr Features feature_named(std::string_view name) {
  for (std::size_t i = 0; i < std::size(protocol::features); ++i)
    if (protocol::features[i] == name) return Features{1} << i;
  return 0;
}

constexpr Features collections_feature = feature_named("item.query");

/// What a request says of itself beyond its key and value.
struct RequestTerms {
  std::chrono::milliseconds timeout{};
  std::uint64_t request_id{};  ///< of a write
};

/// A parameter that is sent as str, not as bin.
struct Text {
  std::string_view text;
};
using Parameter = std::variant<std::string_view, Text, std::int64_t, std::uint64_t, std::span<const std::string>>;
using Parameters = std::initializer_list<Parameter>;

/// A method and its parameters, packed once and sent as often as it takes. They are one array; its last item is the
/// map of options, in which what was not said is left out.
class Request {
 public:
  Request() = default;
  /// Makes an empty request that will be packed into `memory`.
  explicit Request(Bytes memory) : params_(std::move(memory)) {}
  template <class Options = NoOptions>
  Request(const protocol::Method& method, Parameters parameters, const Options& options = {},
          const RequestTerms& terms = {}) {
    begin(method, parameters);
    add_all(options, terms);
  }

  /// Packs the positional parameters and an empty map.
  void begin(const protocol::Method& method, std::span<const Parameter> parameters);

  template <class Options>
  void add_all(const Options& options, const RequestTerms& terms) {
    const auto add_member = [this](const protocol::Option& option, const auto& member) { this->add(option, member); };
    for_each_option(options, add_member);
    add(protocol::timeout_ms, terms.timeout);
    add(protocol::request_id, terms.request_id);
    if constexpr (std::same_as<Options, api::WriteOptions>) {
      const bool stores_value = method_->has(protocol::expires_ms);
      if (stores_value) for_each_value_option(options, add_member);
    }
  }

  /// Adds an option, unless its value is empty, zero or false. A value out of bounds is sent, for the node to refuse.
  void add(const protocol::Option& option, const auto& value) {
    if (is_set(value)) add_entry(option, value);
  }
  /// Adds an option if it has a value, even an empty one.
  template <class T>
  void add(const protocol::Option& option, const std::optional<T>& value) {
    if (value) add_entry(option, *value);
  }

  const protocol::Method& method() const { return *method_; }
  const Bytes& params() const { return params_; }
  Bytes take_memory() { return std::move(params_); }
  /// Returns an option that makes the request invalid, or null.
  const protocol::Option* refused() const { return refused_; }
  /// Returns the features without which a node would ignore some of the options.
  Features needs() const { return needs_; }
  void require(Features features) { needs_ |= features; }

 private:
  static bool is_set(const api::Level& level) { return level.kind != api::Level::Kind::standard; }
  static bool is_set(std::chrono::milliseconds time) { return time.count() != 0; }
  static bool is_set(std::integral auto number) { return number != 0; }
  static bool is_set(const std::ranges::range auto& items) { return !items.empty(); }

  /// Returns whether the method has the option. If not, it is refused where a node would refuse it, and else left out.
  bool check(const protocol::Option& option);
  void add_entry(const protocol::Option& option, const auto& value) {
    if (!check(option)) return;
    if (!option.feature.empty() && is_set(value)) needs_ |= feature_named(option.feature);
    pack(option, value);
  }
  /// Of a choice, true stands for the first.
  void pack(const protocol::Option& option, bool flag);
  void pack(const protocol::Option& option, std::uint64_t number);
  void pack(const protocol::Option& option, std::uint32_t number) { pack(option, std::uint64_t{number}); }
  void pack(const protocol::Option& option, std::chrono::milliseconds time);
  void pack(const protocol::Option& option, std::string_view bytes);
  void pack(const protocol::Option& option, const api::Level& level);
  void pack(const protocol::Option& option, const std::set<std::string>& list);

  struct Entry;

  const protocol::Method* method_{};
  Bytes params_;
  wire::MapHeader options_;  ///< in `params_`
  const protocol::Option* refused_{};
  Features needs_{};
};

Request hello_request(std::string_view client_name, std::string_view token = {});

/// Appends the whole message.
void append_request(Bytes& out, std::uint32_t msgid, const Request& request);
/// Appends the notification that dates the requests after it.
void append_clock(Bytes& out, std::uint64_t connected_ms);

}  // namespace starling::client
