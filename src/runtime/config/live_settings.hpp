#pragma once

#include <string>
#include <vector>

#include "runtime/config/settings.hpp"

namespace starling::runtime {

/// The result of applying a changed configuration to a running node.
struct SettingsUpdate {
  Settings settings;                  ///< now in effect
  std::vector<std::string> messages;  ///< one per changed key: applied, or needs a restart
};
SettingsUpdate update_settings(const Settings& current, const Settings& wanted);

}  // namespace starling::runtime
