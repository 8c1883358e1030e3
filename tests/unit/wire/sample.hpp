#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "wire/site_fields.hpp"

/// Deterministic messages with every field set from a counter. tests/golden uses them.
namespace starling::wire {

class Sampler {
 public:
  template <class T>
  T sample() {
    T value{};
    fill(value);
    return value;
  }

 private:
  void fill(bool& value) { value = true; }
  template <std::integral Uint>
  requires(!std::same_as<Uint, bool>) void fill(Uint& value) { value = static_cast<Uint>(++last_); }
  template <class Tag, class Rep>
  void fill(Id<Tag, Rep>& id) {
    fill(id.value);
  }
  void fill(Duration& value) { value = std::chrono::milliseconds(++last_); }
  template <class Enum>
  requires std::is_enum_v<Enum>
  void fill(Enum& value) { value = static_cast<Enum>(1); }
  void fill(Bytes& bytes) { bytes = "b" + std::to_string(++last_); }
  void fill(Slice& slice) { slice = "b" + std::to_string(++last_); }
  void fill(Secret& secret) { secret.fill(static_cast<std::uint8_t>(++last_)); }
  void fill(causal::Seen& seen) {
    const ActorId actor{++last_};
    for (const std::uint64_t n : {1U, 2U, 5U}) seen.add({actor, n});
  }
  void fill(causal::VersionVector& vector) { vector.advance({ActorId{++last_}, 3}); }
  void fill(Address& address) {
    address.ip = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, 0, static_cast<std::uint8_t>(++last_)};
    address.port = 4702;
  }
  template <class T>
  void fill(std::optional<T>& value) {
    fill(value.emplace());
  }
  template <class T>
  void fill(std::vector<T>& items) {
    items.resize(2);
    for (T& item : items) fill(item);
  }
  template <class First, class... Others>
  void fill(std::variant<First, Others...>& one) {
    fill(one.template emplace<First>());
  }
  /// Uses a separate counter, so that a new field does not change the others.
  template <class T>
  void fill(const Since<T>& field) {
    const std::uint64_t last = std::exchange(last_, 1000);
    fill(field.field);
    last_ = last;
  }
  template <Struct T>
  void fill(T& value) {
    std::apply([this](auto&&... field) { (this->fill(field), ...); }, fields(value));
  }

  std::uint64_t last_{};
};

/// Returns the name and the bytes of a site message of each kind.
inline std::vector<std::pair<std::string, Bytes>> sample_site_messages(Version version = site_version) {
  std::vector<std::pair<std::string, Bytes>> all;
  const auto add = [&]<class One>(Type<One> type) {
    if (version >= kind(type).since)
      all.emplace_back(kind(type).name, encode_site_message({{1}, {2}}, Sampler().sample<One>(), version));
  };
  [&]<class... T>(Type<std::variant<T...>>) { (add(Type<T>{}), ...); }(Type<SiteMessage::variant>{});
  return all;
}

}  // namespace starling::wire
