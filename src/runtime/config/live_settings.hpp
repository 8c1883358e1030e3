#pragma once

#include <string>
#include <vector>

#include "runtime/config/settings.hpp"

namespace starling::runtime {

/// What a running node makes of a configuration that has changed.
struct TakenOver {
  Settings settings;               ///< that it goes by from here on
  std::vector<std::string> words;  ///< a sentence for each key that differs: what is in force, what needs a restart
};
TakenOver take_over(const Settings& in_force, const Settings& wanted);

}  // namespace starling::runtime
