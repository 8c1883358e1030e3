#pragma once

#include <string>

#include "runtime/config/settings_keys.hpp"

/// The table of keys (settings_keys.hpp), written out for people.
namespace starling::runtime {

/// What a key means, its default and its bounds, in sentences.
std::string meaning_of(const Key& key);

/// For `kvnode --help`: each key with what it takes, what it means, its default and its bounds.
std::string help_for_keys();

/// A configuration file that says what `settings` say, every key with a comment. Of the defaults it is
/// configs/kvnode.toml.
std::string commented_configuration(const Settings& settings);

/// A value (Key::get) as it stands in a file, after "key = ".
std::string in_file(const Key& key, const std::string& value);

}  // namespace starling::runtime
