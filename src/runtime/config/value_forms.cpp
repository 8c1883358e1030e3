#include "runtime/config/value_forms.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/crc32.hpp"
#include "base/host_port.hpp"
#include "ring/ring.hpp"
#include "runtime/config/units.hpp"
#include "security/secret.hpp"

namespace starling::runtime {

Result<> TextForm::read(std::string& into, const std::string& value) const {
  if (value.size() > bytes_max)
    return fail(ErrorCode::invalid, fmt::format("{} bytes are too many: at most {}", value.size(), bytes_max));
  if (value.empty() && !may_be_empty) return fail(ErrorCode::invalid, "it must not be empty");
  into = value;
  return {};
}

Result<> TextForm::read(std::filesystem::path& into, const std::string& value) const {
  std::string path;
  auto parsed = read(path, value);
  if (parsed) into = std::move(path);
  return parsed;
}

Result<> SecretForm::read(std::filesystem::path& into, const std::string& value) const {
  return TextForm{.word = word, .bytes_max = 1024 * 1024}.read(into, value);
}

std::string SecretForm::write(const std::filesystem::path& value) const {
  const std::string name = security::source_name(value);
  // A reload compares these texts, so two secrets must differ.
  return name == value.native() ? name : fmt::format("{} with checksum {:08x}", name, crc32(value.native()));
}

Result<> AddressForm::read(std::string& into, const std::string& value) const {
  constexpr std::array switches{"on", "off", "true", "false", "yes", "no", "none", "disabled"};
  if (std::ranges::count(switches, value) > 0)
    return fail(ErrorCode::invalid,
                fmt::format("'{}' is not HOST:PORT, like 127.0.0.1:{}; \"\" means none", value, port));
  into = with_port(value, port);
  return {};
}

Result<> AddressListForm::read(std::vector<std::string>& into, const std::string& value) const {
  into = split_addresses(value, port);
  return {};
}

Result<> NumberForm::read(std::uint32_t& into, const std::string& value) const {
  const auto number = parse_number(value);
  if (!number) return std::unexpected(number.error());
  if (*number < min || *number > max)
    return fail(ErrorCode::invalid, fmt::format("{} is out of bounds: {}", *number, bounds()));
  into = static_cast<std::uint32_t>(*number);
  return {};
}

Result<> NumberForm::read(std::optional<std::uint32_t>& into, const std::string& value) const {
  std::uint32_t number{};
  auto parsed = read(number, value);
  if (parsed) into = number;
  return parsed;
}

std::string NumberForm::bounds() const { return fmt::format("from {} to {}", min, max); }

Result<> NumberOrAutoForm::read(std::optional<std::uint32_t>& into, const std::string& value) const {
  if (value == "auto")
    into.reset();
  else if (!number.read(into, value))
    return fail(ErrorCode::invalid, fmt::format("\"{}\" is neither \"auto\" nor a number {}", value, bounds()));
  return {};
}

Result<> DurationForm::read(Duration& into, const std::string& value) const {
  const auto duration = parse_duration(value);
  if (!duration) return std::unexpected(duration.error());
  if (*duration < min || *duration > max)
    return fail(ErrorCode::invalid, fmt::format("{} is out of bounds: {}", value, bounds()));
  into = *duration;
  return {};
}

Result<> DurationForm::read(std::optional<Duration>& into, const std::string& value) const {
  Duration duration{};
  auto parsed = read(duration, value);
  if (parsed) into = duration;
  return parsed;
}

std::string DurationForm::write(Duration value) const { return duration_text(value); }

std::string DurationForm::bounds() const {
  return fmt::format("from {} to {}", duration_text(min), duration_text(max));
}

Result<> SizeForm::read(std::uint64_t& into, const std::string& value) const {
  const auto size = parse_size(value);
  if (!size) return std::unexpected(size.error());
  if (*size < min) return fail(ErrorCode::invalid, fmt::format("{} is too small: {}", value, bounds()));
  into = *size;
  return {};
}

std::string SizeForm::write(std::uint64_t value) const { return size_text(value); }

std::string SizeForm::bounds() const { return fmt::format("at least {}", size_text(min)); }

Result<> SizeOrAutoForm::read(std::optional<std::uint64_t>& into, const std::string& value) const {
  if (value == "auto") {
    into.reset();
    return {};
  }
  std::uint64_t bytes{};
  auto parsed = size.read(bytes, value);
  if (parsed) into = bytes;
  return parsed;
}

Result<> LevelForm::read(port::QuorumLevel& into, const std::string& value) const {
  using Kind = port::QuorumLevel::Kind;
  if (value == "one" || value == "quorum" || value == "all") {
    into = {value == "one" ? Kind::one : value == "all" ? Kind::all : Kind::quorum, 0};
    return {};
  }
  std::uint32_t number = 0;
  if (!NumberForm{.min = 1, .max = ring::members_max}.read(number, value))
    return fail(ErrorCode::invalid,
                fmt::format("\"{}\" is neither \"one\", \"quorum\", \"all\" nor a number of replicas", value));
  into = {Kind::number, number};
  return {};
}

std::string LevelForm::write(const port::QuorumLevel& value) const {
  using Kind = port::QuorumLevel::Kind;
  if (value.kind == Kind::number) return std::to_string(value.number);
  return value.kind == Kind::one ? "one" : value.kind == Kind::all ? "all" : "quorum";
}

Result<> ListForm::read(std::vector<std::string>& into, const std::string& value) const {
  std::vector<std::string> items;
  for (std::string_view list = value; !list.empty();) {
    const std::size_t comma = std::min(list.find(','), list.size());
    if (comma > 0) items.emplace_back(list.substr(0, comma));
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  into = std::move(items);
  return {};
}

std::string ListForm::write(const std::vector<std::string>& value) const {
  return fmt::format("{}", fmt::join(value, ","));
}

Error invalid_choice(std::string_view value, const std::vector<std::string_view>& names) {
  return {ErrorCode::invalid, fmt::format("\"{}\" is not one of \"{}\"", value, fmt::join(names, "\", \""))};
}

std::string join_choices(const std::vector<std::string_view>& names) {
  return fmt::format("{}", fmt::join(names, "|"));
}

}  // namespace starling::runtime
