#pragma once

#include <cstddef>
#include <string_view>

#include "protocol/results/field.hpp"

/// Decides which fields of a result are sent, for MessagePack and JSON alike.
namespace starling::protocol::results {

/// Returns what an optional or a pointer holds, and any other value as it is.
const auto& content_of(const auto& value) {
  if constexpr (requires { *value; })
    return *value;
  else
    return value;
}

/// Returns the source of a field that is present `if_set`. A temporary `value` lives until the end of its row.
const auto* only_if(bool present, const auto& value) { return present ? &value : nullptr; }

template <class T>
bool is_empty(const T& value) {
  if constexpr (requires { value.empty(); })
    return value.empty();
  else
    return value == T{};
}

/// Visits a list, and calls `Sender::send` with each field that is present.
template <class Sender>
struct PresentFields : Sender {
  [[gnu::always_inline]] void operator()(std::string_view name, auto type, Always, const auto& value) {
    this->send(name, type, value);
  }
  [[gnu::always_inline]] void operator()(std::string_view name, auto type, IfSet, const auto& value) {
    if (value) this->send(name, type, *value);
  }
  [[gnu::always_inline]] void operator()(std::string_view name, auto type, UnlessEmpty, const auto& value) {
    if (!is_empty(value)) this->send(name, type, value);
  }
};

/// A sender that only counts. `Protocol` is RpcSender or HttpSender.
template <class Protocol>
class FieldCounter : public Protocol {
 public:
  void send(std::string_view, auto, const auto&) { ++size_; }
  std::size_t size() const { return size_; }

 private:
  std::size_t size_ = 0;
};

/// Returns the word for an enumerator or a flag. A string is a word already.
template <std::derived_from<Word> Type, class T>
std::string_view word_of(Type, T value) {
  if constexpr (std::same_as<T, std::string_view>)
    return value;
  else
    return Type::words.at(static_cast<std::size_t>(value));
}

}  // namespace starling::protocol::results
