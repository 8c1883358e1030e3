#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.hpp"
#include "base/time.hpp"
#include "port/client.hpp"

/// The value types of the configuration. Each parses and validates a value (read), formats it (write), and gives its
/// placeholder (word) and bounds for the help.
namespace starling::runtime {

/// The TOML type of a value. In a flag every value is text, and a list is separated by commas.
enum class KeyKind : std::uint8_t { text, number, flag, list };

struct TextForm {
  static constexpr KeyKind kind = KeyKind::text;
  std::string word;
  std::size_t bytes_max = 4096;
  bool may_be_empty = true;

  Result<> read(std::string& into, const std::string& value) const;
  Result<> read(std::filesystem::path& into, const std::string& value) const;
  std::string write(const std::string& value) const { return value; }
  std::string write(const std::filesystem::path& value) const { return value.string(); }
  std::string bounds() const { return {}; }
};

/// The path or the content of a key or certificate. Content is never formatted.
struct SecretForm {
  static constexpr KeyKind kind = KeyKind::text;
  std::string word = "FILE";

  Result<> read(std::filesystem::path& into, const std::string& value) const;
  std::string write(const std::filesystem::path& value) const;
  std::string bounds() const { return {}; }
};

struct NumberForm {
  static constexpr KeyKind kind = KeyKind::number;
  std::uint32_t min{};
  std::uint32_t max{};
  std::string word = "NUMBER";

  Result<> read(std::uint32_t& into, const std::string& value) const;
  Result<> read(std::optional<std::uint32_t>& into, const std::string& value) const;
  std::string write(std::optional<std::uint32_t> value) const { return value ? std::to_string(*value) : std::string(); }
  std::string bounds() const;
};

/// A number, or "auto".
struct NumberOrAutoForm {
  static constexpr KeyKind kind = KeyKind::text;
  NumberForm number;
  std::string word = "auto|NUMBER";

  Result<> read(std::optional<std::uint32_t>& into, const std::string& value) const;
  std::string write(std::optional<std::uint32_t> value) const { return value ? number.write(value) : "auto"; }
  std::string bounds() const { return number.bounds(); }
};

struct DurationForm {
  static constexpr KeyKind kind = KeyKind::text;
  Duration min{};
  Duration max{};
  std::string word = "DURATION";

  Result<> read(Duration& into, const std::string& value) const;
  Result<> read(std::optional<Duration>& into, const std::string& value) const;
  std::string write(Duration value) const;
  std::string write(std::optional<Duration> value) const { return value ? write(*value) : std::string(); }
  std::string bounds() const;
};

struct SizeForm {
  static constexpr KeyKind kind = KeyKind::text;
  std::uint64_t min{};
  std::string word = "SIZE";

  Result<> read(std::uint64_t& into, const std::string& value) const;
  std::string write(std::uint64_t value) const;
  std::string bounds() const;
};

/// A size, or "auto".
struct SizeOrAutoForm {
  static constexpr KeyKind kind = KeyKind::text;
  SizeForm size;
  std::string word = "auto|SIZE";

  Result<> read(std::optional<std::uint64_t>& into, const std::string& value) const;
  std::string write(std::optional<std::uint64_t> value) const { return value ? size.write(*value) : "auto"; }
  std::string bounds() const { return size.bounds(); }
};

/// A consistency level: the number of replicas that must answer.
struct LevelForm {
  static constexpr KeyKind kind = KeyKind::text;
  std::string word = "one|quorum|all|NUMBER";

  Result<> read(port::QuorumLevel& into, const std::string& value) const;
  std::string write(const port::QuorumLevel& value) const;
  std::string bounds() const { return {}; }
};

struct ListForm {
  static constexpr KeyKind kind = KeyKind::list;
  std::string word;

  Result<> read(std::vector<std::string>& into, const std::string& value) const;
  std::string write(const std::vector<std::string>& value) const;
  std::string bounds() const { return {}; }
};

/// HOST:PORT, or a host with the standard port. check() validates it.
struct AddressForm : TextForm {
  explicit AddressForm(std::uint16_t standard_port) : TextForm{.word = "HOST:PORT"}, port(standard_port) {}
  Result<> read(std::string& into, const std::string& value) const;

  std::uint16_t port;
};

struct AddressListForm : ListForm {
  explicit AddressListForm(std::uint16_t standard_port) : ListForm{"HOST:PORT,..."}, port(standard_port) {}
  Result<> read(std::vector<std::string>& into, const std::string& value) const;

  std::uint16_t port;
};

Error invalid_choice(std::string_view value, const std::vector<std::string_view>& names);
std::string join_choices(const std::vector<std::string_view>& names);

/// An enumeration, written by name.
template <class T, KeyKind as_kind = KeyKind::text>
struct ChoiceForm {
  static constexpr KeyKind kind = as_kind;
  std::vector<std::pair<std::string_view, T>> choices;
  std::string word = join_choices(names());

  ChoiceForm(std::initializer_list<std::pair<std::string_view, T>> entries) : choices(entries) {}

  std::vector<std::string_view> names() const {
    std::vector<std::string_view> all;
    for (const auto& choice : choices) all.push_back(choice.first);
    return all;
  }
  Result<> read(T& into, const std::string& value) const {
    for (const auto& [name, meaning] : choices) {
      if (name != value) continue;
      into = meaning;
      return {};
    }
    return std::unexpected(invalid_choice(value, names()));
  }
  std::string write(const T& value) const {
    for (const auto& [name, meaning] : choices)
      if (meaning == value) return std::string(name);
    return {};
  }
  std::string bounds() const { return {}; }
};

}  // namespace starling::runtime
