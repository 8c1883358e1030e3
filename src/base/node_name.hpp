#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>

namespace starling {

/// Where a command takes nodes, "machine:NAME" stands for a machine even if a node has the same name.
inline constexpr std::string_view machine_prefix = "machine:";

/// Returns whether `name` is the default name, HOST-PORT, of a node on `host`. The host may omit its domain.
/// Privileged ports do not count, so that "db" does not match a node that was named "db-3".
inline bool is_default_name_on(std::string_view name, std::string_view host) {
  const std::size_t dash = name.rfind('-');
  if (dash == name.npos) return false;
  std::uint16_t port = 0;
  const char* const end = name.data() + name.size();
  if (std::from_chars(name.data() + dash + 1, end, port).ptr != end || port < 1024) return false;
  name = name.substr(0, dash);
  return name == host || name.substr(0, name.find('.')) == host;
}

}  // namespace starling
