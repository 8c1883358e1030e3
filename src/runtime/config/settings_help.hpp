#pragma once

#include <string>

#include "runtime/config/settings_keys.hpp"

/// Documentation generated from the table in settings_keys.hpp.
namespace starling::runtime {

/// Returns a key's description, default and bounds.
std::string describe_key(const Key& key);

/// Returns the part of `kvnode --help` that lists every key.
std::string help_for_keys();

/// Formats `settings` as a commented TOML file. The defaults give configs/kvnode.toml.
std::string commented_configuration(const Settings& settings);

/// Formats a result of Key::get as a TOML value.
std::string toml_value(const Key& key, const std::string& value);

}  // namespace starling::runtime
