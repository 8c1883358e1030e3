#include "runtime/config/config.hpp"

#include <fmt/format.h>

#include <toml++/toml.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/address.hpp"
#include "base/host_port.hpp"
#include "runtime/config/advertised.hpp"
#include "runtime/config/environment.hpp"
#include "runtime/config/settings_keys.hpp"
#include "runtime/config/suggest_key.hpp"
#include "runtime/config/toml_mistakes.hpp"

namespace starling::runtime {

namespace {

Error unknown_key(std::string_view name) {
  return {ErrorCode::invalid, fmt::format("unknown key '{}'{}", name, key_suggestion(name))};
}

Result<std::string> wrong_type(std::string_view expected) {
  return fail(ErrorCode::invalid, fmt::format("the value must be {}", expected));
}

std::string like_the_default(const Key& key) {
  const std::string value = key.get({});
  return value.empty() ? "" : fmt::format(", like \"{}\"", value);
}

Result<std::string> list_text(const toml::array* items) {
  if (items == nullptr) return wrong_type("a list of strings, like [\"127.0.0.1:4702\"]");
  std::string text;
  for (const toml::node& item : *items) {
    const auto entry = item.value_exact<std::string>();
    if (!entry) return wrong_type("a list of strings, like [\"127.0.0.1:4702\"]");
    text += *entry + ",";
  }
  return text;
}

/// The value of a key as a flag would have it, if its type is the key's.
Result<std::string> value_text(const Key& key, const toml::node& value) {
  switch (key.kind) {
    case KeyKind::text:
      // cluster.init = true and quorum.read = 2 read better without quotes, and mean the same.
      if (const auto text = value.value_exact<std::string>()) return *text;
      if (key.name == "cluster.init" && value.is_boolean()) return value.value_or(false) ? "true" : "false";
      if ((key.name.starts_with("quorum.") || key.name == "node.count") && value.is_integer())
        return fmt::to_string(value.value_or(std::int64_t{}));
      return wrong_type(fmt::format("a string in double quotes{}", like_the_default(key)));
    case KeyKind::number:
      if (!value.is_integer()) return wrong_type("a whole number");
      return fmt::to_string(value.value_or(std::int64_t{}));
    case KeyKind::flag:
      if (!value.is_boolean()) return wrong_type("true or false");
      return value.value_or(false) ? "true" : "false";
    case KeyKind::list: return list_text(value.as_array());
  }
  return wrong_type("of another type");
}

Result<> set_from_toml(Settings& settings, const std::string& name, const toml::node& value) {
  const Key* key = find_key(name);
  if (key == nullptr) return std::unexpected(unknown_key(name));
  auto text = value_text(*key, value);
  auto set = text ? key->set(settings, *text) : Result<>(std::unexpected(text.error()));
  if (!set) return fail(ErrorCode::invalid, fmt::format("{}: {}", name, set.error().message));
  return {};
}

Result<> read_table(Settings& settings, const toml::table& table, const std::string& prefix, std::string_view file) {
  for (const auto& [key, value] : table) {
    const std::string name = prefix + std::string(key.str());
    const toml::table* section = value.as_table();
    auto read = section != nullptr && prefix.empty() ? read_table(settings, *section, name + ".", file)
                                                     : set_from_toml(settings, name, value);
    if (read) continue;
    if (section != nullptr) return read;  // the line is there already
    return fail(ErrorCode::invalid, fmt::format("{}:{}: {}", file, key.source().begin.line, read.error().message));
  }
  return {};
}

/// Only a shell puts something in the place of these, and not even a shell does it after "=". A directory that is there
/// by such a name is meant.
Result<> check_directory(const std::string& path) {
  if (!path.starts_with('~') && !path.starts_with('$')) return {};
  if (std::error_code ignored; std::filesystem::exists(path, ignored)) return {};
  const char* home = std::getenv("HOME");
  const bool at_home = home != nullptr && (path == "~" || path.starts_with("~/"));
  return fail(
      ErrorCode::invalid,
      fmt::format("node.data_dir: '{}' is taken literally here: write the whole path{}, or \"./{}\" if a directory "
                  "of that name is meant",
                  path, at_home ? fmt::format(", \"{}{}\"", home, path.substr(1)) : "", path));
}

Result<> check_security(const Settings& settings) {
  const auto& security = settings.security;
  if (security.certificate.empty() != security.private_key.empty())
    return fail(ErrorCode::invalid, "security.certificate and security.private_key must be set together");
  if (security.cluster_key.empty() && !security.client_ca.empty())
    return fail(ErrorCode::invalid, "security.client_ca needs security.cluster_key: without a key the node serves no TLS");
  if (security.cluster_key.empty() && !security.certificate.empty())
    return fail(ErrorCode::invalid,
                "security.certificate needs security.cluster_key: without a key the node serves no TLS. Create one "
                "with `kvcli security init cluster.key`");
  return {};
}

/// A seed may be a name that no name server knows yet.
Result<> check_seed(const std::string& seed) {
  if (parse_address(seed)) return {};
  if (const auto named = parse_host_port(seed); !named)
    return fail(ErrorCode::invalid, fmt::format("cluster.seeds: {}", named.error().message));
  return {};
}

}  // namespace

membership::Profile Settings::gossip_profile() const {
  using membership::Profile;
  Profile profile = gossip.pace == GossipPace::lan   ? Profile::lan()
                    : gossip.pace == GossipPace::wan ? Profile::wan()
                                                     : Profile::local();
  profile.probe_period = gossip.probe_period.value_or(profile.probe_period);
  profile.probe_timeout = gossip.probe_timeout.value_or(profile.probe_timeout);
  return profile;
}

Result<> read_toml(Settings& settings, std::string_view text, std::string_view file) {
  if (const auto encoding = encoding_error(text))
    return fail(ErrorCode::invalid, fmt::format("{}: {}", file, *encoding));
  try {
    return read_table(settings, toml::parse(text), "", file);
  } catch (const toml::parse_error& error) {
    const std::size_t line = error.source().begin.line;
    const std::string_view what = error.description();
    if (what.find("utf-8") != what.npos)
      return fail(ErrorCode::invalid,
                  fmt::format("{}:{}: a character is not in UTF-8: save the file as UTF-8", file, line));
    const auto meant = corrected_line(text, line);
    return fail(ErrorCode::invalid,
                fmt::format("{}:{}: {}", file, line, meant ? "this is no TOML: write " + *meant : std::string(what)));
  }
}

Result<> check(const Settings& settings) {
  if (auto directory = check_directory(settings.node.data_dir.string()); !directory) return directory;
  if (auto security = check_security(settings); !security) return security;
  if (auto endpoints = check_endpoints(settings); !endpoints) return endpoints;
  if (const auto profile = settings.gossip_profile(); profile.probe_timeout > profile.probe_period)
    return fail(
        ErrorCode::invalid,
        "gossip.probe_timeout must not be above gossip.probe_period: a probe has to end before the next begins");
  for (const std::string& seed : settings.cluster.seeds)
    if (auto checked = check_seed(seed); !checked) return checked;
  return {};
}

Result<Settings> load_settings(const std::optional<std::string>& file, std::span<const std::string> flags) {
  Settings settings;
  if (const char* machine = std::getenv("STARLING_MACHINE"))
    if (auto set = find_key("node.machine")->set(settings, machine); !set)
      return fail(ErrorCode::invalid, "STARLING_MACHINE: " + set.error().message);
  if (file) {
    if (std::error_code ignored; std::filesystem::is_directory(*file, ignored))
      return fail(ErrorCode::invalid,
                  fmt::format("{} is a directory: --config takes the configuration file in it", *file));
    std::ifstream in(*file);
    std::ostringstream text;
    text << in.rdbuf();
    if (!in || text.bad())  // bad: it was opened and could not be read to its end
      return fail(ErrorCode::invalid, fmt::format("cannot read the configuration file {}: is the name right?", *file));
    if (auto read = read_toml(settings, text.str(), *file); !read) return std::unexpected(read.error());
  }
  if (auto read = read_variables(settings, setting_variables()); !read) return std::unexpected(read.error());
  if (auto read = read_flags(settings, flags); !read) return std::unexpected(read.error());
  if (auto checked = check(settings); !checked) return std::unexpected(checked.error());
  return settings;
}

Result<Settings> load_settings_again(const std::optional<std::string>& file, std::span<const std::string> flags) {
  if (std::error_code ignored; file && std::filesystem::is_fifo(*file, ignored))
    return fail(ErrorCode::invalid,
                fmt::format("{} is a pipe, which can be read only once: a change of it needs a restart", *file));
  return load_settings(file, flags);
}

}  // namespace starling::runtime
