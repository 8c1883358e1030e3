#pragma once

#include <chrono>
#include <concepts>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>
#include <version>
#ifdef __cpp_lib_expected
#include <expected>
#endif

#include "starling/bindings.hpp"

/// How a call ends. There are three outcomes and they are never blurred:
///
/// - **done**: the Result holds a value;
/// - **refused**: it holds an Error with `outcome == Outcome::refused`. Nothing happened, and it is
///   safe to try again later;
/// - **in doubt**: it holds an Error with `outcome == Outcome::in_doubt`. Only a write ends so: some
///   replicas may have it, and a later read may or may not show it. Repeat it only with the
///   same request id, as docs/develop/errors-and-retries.md explains.
///
/// No call throws (short of memory running out).
namespace starling::api {

enum class Outcome { refused, in_doubt };

/// Why a call was not done. The names are those of the client protocol (docs/reference/errors.md).
enum class ErrorCode {
  invalid,            ///< an argument is out of bounds; the message names the bound
  malformed,          ///< the node answered with something that is not the protocol
  unsupported,        ///< the node does not know this method
  not_found,          ///< no such member or partition (a missing key is no error)
  not_ready,          ///< the node is starting, or its cluster has not been founded yet
  overloaded,         ///< a queue is full, here or at the node
  unavailable,        ///< too few replicas of the key can be reached
  timed_out,          ///< the deadline passed
  in_doubt,           ///< a write that some replicas may have
  bad_context,        ///< the context is another key's, another cluster's, or damaged
  too_many_siblings,  ///< the key has too many unresolved values; read, merge, put with that context
  denied,             ///< not allowed
  disk_full,          ///< the node refuses writes until there is room; reads go on
  storage_failed,     ///< the node's disk failed it
  connection_lost,    ///< no node could be reached, or the client was closed
  unauthenticated,    ///< the login is missing or not valid, or the node is not trusted
  position_expired,   ///< a watch must start again, with an empty copy and without a position
  not_home,           ///< another site writes the bucket's atomic keys
};

/// The protocol's word for a code: "NOT_FOUND".
std::string_view name_of(ErrorCode code);

struct Error {
  ErrorCode code{};
  Outcome outcome{Outcome::refused};
  std::string message{};             ///< a sentence for people that says what to do
  std::vector<std::string> acked{};  ///< for in_doubt: the ids of the nodes known to have the write
  std::chrono::milliseconds retry_after{};  ///< for overloaded: how long to wait, if the node has said so

  using Bindings = BoundMembers<&Error::code, &Error::outcome, &Error::message, &Error::acked>;
};

/// A value, or the Error that came instead. It is what std::expected<T, Error> is to C++23, and each converts to the
/// other; but C++20 has it too, and it is the same type in both, so a program chooses its standard freely.
template <class T>
class Result {
 public:
  using value_type = T;
  using error_type = Error;

  Result() = default;
  template <class Value = T>
  requires(!std::same_as<std::remove_cvref_t<Value>, Result> && std::convertible_to<Value, T>) Result(Value&& value)
      : state_(std::in_place_index<0>, std::forward<Value>(value)) {}
  Result(Error error) : state_(std::in_place_index<1>, std::move(error)) {}
  template <class Other>
  requires(!std::same_as<Other, T> && !std::is_void_v<Other> && std::convertible_to<Other, T>)
      Result(Result<Other> other)
      : state_(std::in_place_index<1>) {
    other ? void(emplace(*std::move(other))) : void(error() = std::move(other).error());
  }

  template <class... From>
  T& emplace(From&&... from) {
    return state_.template emplace<0>(std::forward<From>(from)...);
  }

  bool has_value() const { return state_.index() == 0; }
  explicit operator bool() const { return has_value(); }

  /// Only where there is a value.
  T& operator*() & { return *std::get_if<0>(&state_); }
  const T& operator*() const& { return *std::get_if<0>(&state_); }
  T&& operator*() && { return std::move(**this); }
  const T&& operator*() const&& { return std::move(**this); }
  T* operator->() { return std::get_if<0>(&state_); }
  const T* operator->() const { return std::get_if<0>(&state_); }

  /// Throws where there is none.
  T& value() & { return has_value() ? **this : throw_error(); }
  const T& value() const& { return has_value() ? **this : throw_error(); }
  T&& value() && { return std::move(value()); }
  const T&& value() const&& { return std::move(value()); }
  template <class Other>
  T value_or(Other&& other) const& {
    return has_value() ? **this : static_cast<T>(std::forward<Other>(other));
  }
  template <class Other>
  T value_or(Other&& other) && {
    return has_value() ? std::move(**this) : static_cast<T>(std::forward<Other>(other));
  }

  /// Only where there is no value.
  Error& error() & { return *std::get_if<1>(&state_); }
  const Error& error() const& { return *std::get_if<1>(&state_); }
  Error&& error() && { return std::move(error()); }
  const Error&& error() const&& { return std::move(error()); }

  /// What `next`, which returns a Result too, makes of the value. An Error stays what it is.
  template <class Next>
  auto and_then(Next&& next) const& {
    return Result(*this).and_then(std::forward<Next>(next));
  }
  template <class Next>
  auto and_then(Next&& next) && -> std::remove_cvref_t<std::invoke_result_t<Next, T>> {
    if (has_value()) return std::invoke(std::forward<Next>(next), std::move(**this));
    return std::move(error());
  }
  /// The same with a function that returns a plain value, or nothing.
  template <class Make>
  auto transform(Make&& make) const& {
    return Result(*this).transform(std::forward<Make>(make));
  }
  template <class Make>
  auto transform(Make&& make) && -> Result<std::remove_cvref_t<std::invoke_result_t<Make, T>>> {
    if (!has_value()) return std::move(error());
    if constexpr (std::is_void_v<std::invoke_result_t<Make, T>>) {
      std::invoke(std::forward<Make>(make), std::move(**this));
      return {};
    } else {
      return std::invoke(std::forward<Make>(make), std::move(**this));
    }
  }
  /// What `next` makes of the Error. A value stays what it is.
  template <class Next>
  Result or_else(Next&& next) const& {
    return Result(*this).or_else(std::forward<Next>(next));
  }
  template <class Next>
  Result or_else(Next&& next) && {
    if (has_value()) return std::move(*this);
    return std::invoke(std::forward<Next>(next), std::move(error()));
  }

  friend bool operator==(const Result& result, const T& value) requires std::equality_comparable<T> {
    return result && *result == value;
  }

#ifdef __cpp_lib_expected
  using unexpected_type = std::unexpected<Error>;
  Result(std::unexpected<Error> error) : Result(std::move(error).error()) {}
  Result(std::expected<T, Error> result) : Result(result ? Result(*std::move(result)) : std::move(result).error()) {}
  operator std::expected<T, Error>() const& { return Result(*this); }
  operator std::expected<T, Error>() && {
    if (has_value()) return std::move(**this);
    return std::unexpected(std::move(error()));
  }
#endif

 private:
  [[noreturn]] T& throw_error() const {
#ifdef __cpp_lib_expected
    throw std::bad_expected_access(error());
#else
    throw std::bad_variant_access();
#endif
  }

  std::variant<T, Error> state_;
};

/// Done, or the Error: for a program's own functions.
template <>
class Result<void> {
 public:
  using value_type = void;
  using error_type = Error;

  Result() = default;
  Result(Error error) : error_(std::move(error)) {}

  bool has_value() const { return !error_.has_value(); }
  explicit operator bool() const { return has_value(); }
  void operator*() const {}

  /// Only where there is one.
  Error& error() & { return *error_; }
  const Error& error() const& { return *error_; }
  Error&& error() && { return *std::move(error_); }

  template <class Next>
  auto and_then(Next&& next) const -> std::remove_cvref_t<std::invoke_result_t<Next>> {
    if (has_value()) return std::invoke(std::forward<Next>(next));
    return error();
  }

#ifdef __cpp_lib_expected
  using unexpected_type = std::unexpected<Error>;
  Result(std::unexpected<Error> error) : Result(std::move(error).error()) {}
  Result(std::expected<void, Error> result) {
    if (!result) error_ = std::move(result).error();
  }
  operator std::expected<void, Error>() const {
    if (has_value()) return {};
    return std::unexpected(error());
  }
  void value() const {
    if (!has_value()) throw std::bad_expected_access(error());
  }
#endif

 private:
  std::optional<Error> error_;
};

/// Takes the result of an asynchronous call, exactly once, on the client's own thread. It must not
/// block, and must not make a synchronous call of the same client; asynchronous ones are welcome.
/// Any function that takes a Result<T> becomes one, also one that cannot be copied.
template <class T>
class Callback {
 public:
  Callback() = default;
  template <class Then>
  requires(!std::same_as<std::remove_cvref_t<Then>, Callback> && std::invocable<std::decay_t<Then>&, Result<T>>)
      Callback(Then&& then)
      : call_(std::make_unique<Held<std::decay_t<Then>>>(std::forward<Then>(then))) {}

  explicit operator bool() const { return call_ != nullptr; }
  void operator()(Result<T> result) { (*call_)(std::move(result)); }

 private:
  struct Call {
    virtual ~Call() = default;
    virtual void operator()(Result<T> result) = 0;
  };
  template <class Then>
  struct Held final : Call {
    explicit Held(auto&& from) : then(std::forward<decltype(from)>(from)) {}
    void operator()(Result<T> result) override { std::invoke(then, std::move(result)); }
    Then then;
  };

  std::unique_ptr<Call> call_;
};

}  // namespace starling::api
