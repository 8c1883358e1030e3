#include "runtime/config/environment.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>

#include "base/spelling.hpp"
#include "runtime/config/settings_keys.hpp"

namespace starling::runtime {

namespace {

constexpr std::string_view variable_prefix = "KVNODE_";

std::string variable_of(std::string_view key) {
  std::string name(variable_prefix);
  for (const char c : key) name += c == '.' ? '_' : static_cast<char>(std::toupper(c));
  return name;
}

const Key& nearest_key(const std::string& variable) {
  return *std::ranges::min_element(known_keys(), {},
                                   [&](const Key& key) { return edits(variable, variable_of(key.name)); });
}

bool names_a_section(const std::string& variable) {
  return std::ranges::any_of(known_keys(),
                             [&](const Key& key) { return variable.starts_with(variable_of(key.section()) + '_'); });
}

}  // namespace

Variables setting_variables() {
  Variables variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    if (const std::size_t equals = text.find('='); text.starts_with(variable_prefix) && equals != text.npos)
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

Result<> read_variables(Settings& settings, const Variables& variables) {
  for (const auto& [name, value] : variables) {
    const Key& key = nearest_key(name);
    if (variable_of(key.name) != name) continue;
    if (auto set = key.set(settings, value); !set)
      return fail(ErrorCode::invalid, fmt::format("{}: {}", name, set.error().message));
  }
  return {};
}

std::vector<std::string> variable_warnings(const Variables& variables) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : variables) {
    const std::string nearest = variable_of(nearest_key(name).name);
    if (nearest == name) continue;
    warnings.push_back(fmt::format(
        "the variable {} is not a setting, and has no effect{}", name,
        names_a_section(name) ? "; did you mean " + nearest + "?" : ". Settings are named like KVNODE_CLUSTER_SEEDS"));
  }
  return warnings;
}

}  // namespace starling::runtime
