#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>

#include "base/host_port.hpp"
#include "runtime/config/config.hpp"
#include "runtime/config/settings_keys.hpp"
#include "runtime/config/suggest_key.hpp"

namespace starling::runtime {

namespace {

constexpr std::array<std::string_view, 8> config_flag_aliases{"c",      "f",           "cfg",           "conf",
                                                              "config", "config-file", "configuration", "config_file"};

/// Returns the error for a positional argument, suggesting the flag that it probably lacks.
Error not_a_flag(const std::string& word) {
  std::error_code ignored;
  const std::string prefix = fmt::format("'{}' is not a flag: write ", word);
  if (std::filesystem::is_directory(word, ignored))
    return {ErrorCode::invalid, fmt::format("{}--node.data_dir {}", prefix, word)};
  if (std::filesystem::exists(word, ignored) || word.ends_with(".toml") || word.ends_with(".conf"))
    return {ErrorCode::invalid, fmt::format("{}--config {}", prefix, word)};
  return {ErrorCode::invalid, prefix + "--section.key VALUE; `kvnode --help` lists all"};
}

/// Returns `value` in a form that `key` accepts, or nullopt. A bare port becomes a loopback address.
std::optional<std::string> accepted_value(const Key& key, std::string value) {
  Settings scratch;
  if (key.word.starts_with("HOST:PORT")) {
    if (value.find_first_not_of("0123456789") == value.npos) value.insert(0, "127.0.0.1:");
    if (!parse_host_port(value.substr(0, value.find(',')))) return {};
  }
  return key.set(scratch, value) ? std::optional(std::move(value)) : std::nullopt;
}

/// Suggests a complete flag if exactly one similar key accepts `value`; otherwise returns an empty string.
std::string corrected_flag(std::string_view name, const std::string& value) {
  if (value.empty() || value.starts_with('-') || value.find_first_of(" '\"$\\") != value.npos) return {};
  std::string flag;
  for (const std::string_view suggestion : suggested_keys(name)) {
    const auto accepted = accepted_value(*find_key(suggestion), value);
    if (accepted && !flag.empty()) return {};
    if (accepted) flag = fmt::format(" Write --{} {}", suggestion, *accepted);
  }
  return flag;
}

Error unknown_flag(std::string_view name, const std::string& value) {
  if (std::ranges::count(config_flag_aliases, name) != 0)
    return {ErrorCode::invalid, fmt::format("unknown flag '{}'; write --config {}", name, value)};
  return {ErrorCode::invalid,
          fmt::format("unknown key '{}'{}{}", name, key_suggestion(name), corrected_flag(name, value))};
}

bool names_a_key(std::string_view word) {
  return word.starts_with("--") && find_key(word.substr(2, word.find('=') - 2)) != nullptr;
}

}  // namespace

Result<> read_flags(Settings& settings, std::span<const std::string> flags) {
  for (std::size_t i = 0; i < flags.size(); ++i) {
    const std::string& flag = flags[i];
    if (flag.size() < 2 || flag[0] != '-') return std::unexpected(not_a_flag(flag));
    const std::size_t equals = std::min(flag.find('='), flag.size());
    const std::size_t dashes = flag.starts_with("--") ? 2 : 1;
    const std::string name = flag.substr(dashes, equals - dashes);
    const bool value_follows = equals == flag.size() && i + 1 < flags.size() && !names_a_key(flags[i + 1]);
    std::string value = equals < flag.size() ? flag.substr(equals + 1) : value_follows ? flags[i + 1] : "";
    const Key* key = dashes == 2 ? find_key(name) : nullptr;
    if (key == nullptr) return std::unexpected(unknown_flag(name, value));
    if (equals == flag.size() && !value_follows) {
      if (key->kind != KeyKind::flag) return fail(ErrorCode::invalid, fmt::format("--{} needs a value", name));
      value = "true";
    }
    if (auto set = key->set(settings, value); !set)
      return fail(ErrorCode::invalid, fmt::format("--{}: {}", name, set.error().message));
    if (value_follows) ++i;
  }
  return {};
}

}  // namespace starling::runtime
