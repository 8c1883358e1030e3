#include "runtime/config/live_settings.hpp"

#include <fmt/format.h>

#include "runtime/config/settings_help.hpp"
#include "runtime/config/settings_keys.hpp"

namespace starling::runtime {

namespace {

std::string displayed_value(const Key& key, const Settings& settings) {
  const std::string value = key.get(settings);
  return value.empty() && !key.example.empty() ? "unset" : toml_value(key, value);
}

}  // namespace

SettingsUpdate update_settings(const Settings& current, const Settings& wanted) {
  SettingsUpdate update{.settings = current, .messages = {}};
  for (const Key& key : known_keys()) {
    if (key.get(wanted) == key.get(current)) continue;
    const std::string before = displayed_value(key, current);
    const std::string after = displayed_value(key, wanted);
    if (key.while_running) key.copy(update.settings, wanted);
    update.messages.push_back(
        key.while_running ? fmt::format("{} is now {}; it was {}", key.name, after, before)
                          : fmt::format("{} = {} needs a restart; until then it is {}", key.name, after, before));
  }
  return update;
}

}  // namespace starling::runtime
