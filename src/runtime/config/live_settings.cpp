#include "runtime/config/live_settings.hpp"

#include <fmt/format.h>

#include "runtime/config/settings_help.hpp"
#include "runtime/config/settings_keys.hpp"

namespace starling::runtime {

namespace {

std::string said(const Key& key, const Settings& settings) {
  const std::string value = key.get(settings);
  return value.empty() && !key.example.empty() ? "left out" : in_file(key, value);
}

}  // namespace

TakenOver take_over(const Settings& in_force, const Settings& wanted) {
  TakenOver taken{.settings = in_force, .words = {}};
  for (const Key& key : known_keys()) {
    const std::string value = key.get(wanted);
    if (value == key.get(in_force)) continue;
    const std::string before = said(key, in_force);
    const std::string after = said(key, wanted);
    const bool done = key.while_running && key.set(taken.settings, value);
    taken.words.push_back(done ? fmt::format("{} is {} from here on; it was {}", key.name, after, before)
                               : fmt::format("{} = {} needs a restart; until then it is {}", key.name, after, before));
  }
  return taken;
}

}  // namespace starling::runtime
