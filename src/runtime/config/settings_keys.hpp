#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "base/error.hpp"
#include "runtime/config/settings.hpp"
#include "runtime/config/value_forms.hpp"

namespace starling::runtime {

/// One key of the configuration: `[section] key` in a file, `--section.key VALUE` as a flag. This table is the only
/// place that knows them: flags, checks, `kvnode --help`, configs/kvnode.toml and the man page come from it.
struct Key {
  std::string_view name;  ///< "listen.client"
  std::string_view help;  ///< what it means, in sentences
  /// How a file would say it that leaves it out, where no value says the same.
  std::string_view example;
  KeyKind kind;
  bool while_running;  ///< a node takes over a change of it without a restart
  std::string word;    ///< what it takes: "HOST:PORT", "text|json"
  std::string bounds;  ///< "from 1 to 16", or nothing
  std::function<Result<>(Settings& settings, const std::string& value)> set;
  /// The value as `set` takes it; empty if there is none.
  std::function<std::string(const Settings& settings)> get;
  std::function<void(Settings& to, const Settings& from)> copy;

  std::string_view section() const { return name.substr(0, name.find('.')); }
  std::string_view key() const { return name.substr(name.find('.') + 1); }
};

std::span<const Key> known_keys();
const Key* find_key(std::string_view name);
/// The known key that looks most like this one.
std::string_view nearest_key(std::string_view name);

}  // namespace starling::runtime
