#include "runtime/config/settings_help.hpp"

#include <fmt/format.h>

#include <toml++/toml.h>
#include <algorithm>
#include <sstream>
#include <string_view>

namespace starling::runtime {

namespace {

/// Wraps `text` into lines of at most `width` bytes, each starting with `indent`.
std::string wrapped(std::string_view text, std::string_view indent, std::size_t width) {
  std::string lines;
  while (!text.empty()) {
    std::size_t end = text.size();
    if (end + indent.size() > width) end = text.rfind(' ', width - indent.size());
    if (end == text.npos) end = std::min(text.find(' '), text.size());  // a word longer than a line
    lines += fmt::format("{}{}\n", indent, text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

std::string quoted(const std::string& text) {
  const toml::value<std::string> value(text);
  std::ostringstream out;
  out << toml::toml_formatter(value, toml::format_flags::allow_unicode_strings);
  return out.str();
}

}  // namespace

std::string toml_value(const Key& key, const std::string& value) {
  if (key.kind == KeyKind::number || key.kind == KeyKind::flag) return value;
  if (key.kind == KeyKind::text) return quoted(value);
  std::string items;
  for (std::string_view rest = value; !rest.empty();) {
    const std::size_t comma = std::min(rest.find(','), rest.size());
    items += (items.empty() ? "" : ", ") + quoted(std::string(rest.substr(0, comma)));
    rest.remove_prefix(std::min(comma + 1, rest.size()));
  }
  return "[" + items + "]";
}

std::string describe_key(const Key& key) {
  std::string meaning(key.help);
  if (const std::string value = key.get({}); !value.empty())
    meaning += fmt::format(" Default: {}{}{}.", value, key.bounds.empty() ? "" : "; ", key.bounds);
  else if (!key.bounds.empty())
    meaning += fmt::format(" Range: {}.", key.bounds);
  return meaning;
}

std::string help_for_keys() {
  constexpr std::size_t width = 100;
  std::string text =
      "Keys of the configuration. Each is also a flag, which overrides the file. A running node applies\n"
      "changes to keys marked * on SIGHUP; others need a restart. Variables such as KVNODE_LISTEN_CLIENT\n"
      "override the file, but not flags.\n";
  std::string_view section;
  for (const Key& key : known_keys()) {
    if (key.section() != section) text += fmt::format("\n[{}]\n", section = key.section());
    text += fmt::format("  --{} {}{}\n", key.name, key.word, key.while_running ? " *" : "");
    text += wrapped(describe_key(key), "      ", width);
  }
  return text;
}

std::string commented_configuration(const Settings& settings) {
  constexpr std::size_t width = 120;
  std::string text =
      "# One node of a Starling cluster: every key, with its default.\n"
      "#\n"
      "#   kvnode --config kvnode.toml\n"
      "#\n";
  text += wrapped(
      "Each key is also a flag, which overrides the file: --listen.client 127.0.0.1:4711. At SIGHUP a running node "
      "reloads the file and logs which changes need a restart.",
      "# ", width);
  std::string_view section;
  for (const Key& key : known_keys()) {
    if (key.section() != section) text += fmt::format("\n[{}]\n", section = key.section());
    text += wrapped(key.help, "# ", width);
    const std::string value = key.get(settings);
    const bool unset = value.empty() && !key.example.empty();
    text += fmt::format("{}{} = {}\n", unset ? "# " : "", key.key(),
                        toml_value(key, unset ? std::string(key.example) : value));
  }
  return text;
}

}  // namespace starling::runtime
