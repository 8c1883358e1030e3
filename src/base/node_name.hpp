#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>
#include <vector>

namespace starling {

/// Where a command takes nodes, "machine:NAME" stands for a machine even if a node has the same name.
inline constexpr std::string_view machine_prefix = "machine:";

/// Returns the nodes in a word that a shell has taken from a file, with any byte order mark and line ends. An empty
/// word stays, so that an unset variable is refused.
inline std::vector<std::string_view> split_node_lines(std::string_view word) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (word.starts_with(byte_order_mark)) word.remove_prefix(byte_order_mark.size());
  if (word.find_first_of("\r\n") == word.npos) return {word};
  std::vector<std::string_view> nodes;
  for (std::size_t begin = 0; (begin = word.find_first_not_of("\r\n \t", begin)) != word.npos;) {
    const std::string_view line = word.substr(begin, word.find_first_of("\r\n", begin) - begin);
    nodes.push_back(line.substr(0, line.find_last_not_of(" \t") + 1));
    begin += line.size();
  }
  return nodes;
}

/// Returns NAME for NAME and NAME.N, the names of the nodes of one launcher.
inline std::string_view first_node_name(std::string_view name) {
  const std::size_t dot = name.find_last_not_of("0123456789");
  return dot != name.npos && name[dot] == '.' ? name.substr(0, dot) : name;
}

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
