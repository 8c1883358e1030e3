#include "runtime/machine/layout.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "runtime/config/settings_keys.hpp"
#include "runtime/disk/node_directories.hpp"
#include "runtime/process/memory_limit.hpp"
#include "runtime/process/process.hpp"
#include "runtime/process/processors.hpp"

namespace starling::runtime {

namespace {

/// From the shared HTTP port to the first node's own. By default, the text port lies between them.
constexpr int own_http_offset = 2;

int port_in(const std::string& address) { return std::stoi(address.substr(address.rfind(':') + 1)); }

void raise_port(std::string& address, int by) {
  if (!address.empty()) address = fmt::format("{}:{}", address.substr(0, address.rfind(':')), port_in(address) + by);
}

Result<> check_derived(const Settings& machine, const Layout& layout) {
  std::map<std::string, std::string> users{{machine.listen.http, "listen.http"},
                                           {machine.listen.redis, "listen.redis"}};
  for (const std::uint32_t number : layout.numbers) {
    Settings node = node_settings(machine, number);
    if (auto fits = find_key("node.name")->set(node, node_name(node)); !fits)
      return fail(ErrorCode::invalid, fmt::format("node.count: node {} would be called {}, but {}. Shorten node.name",
                                                  number, node.node.name, fits.error().message));
    for (const std::string_view key :
         {"listen.client", "listen.peer", "listen.http", "listen.text", "announce.client", "announce.peer"}) {
      const std::string address = find_key(key)->get(node), user = fmt::format("{} of node {}", key, number);
      if (address.empty()) continue;
      if (port_in(address) > UINT16_MAX)
        return fail(ErrorCode::invalid, fmt::format("node.count: {} would be {}: choose a lower port", user, address));
      if (key.starts_with("listen.") && !users.emplace(address, user).second)
        return fail(ErrorCode::invalid,
                    fmt::format("node.count: {} and {} would both be {}: change one of them. Each further node adds {} "
                                "to the ports, and a node's own HTTP port is {} higher still",
                                users[address], user, address, port_stride, own_http_offset));
    }
  }
  return {};
}

}  // namespace

/// The chart calculates the same from a pod's resources.
std::uint32_t suitable_count(std::uint32_t processors, std::uint64_t memory_bytes) {
  constexpr std::uint64_t processors_each = 2, bytes_each = 1ULL << 30, most = 16;
  return static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(std::min(processors / processors_each, memory_bytes / bytes_each), 1, most));
}

Result<Layout> find_layout(const Settings& settings) {
  Layout layout;
  layout.count =
      settings.node.count ? *settings.node.count : suitable_count(processors_max() / memory_sharers("/"), memory_max());
  if (settings.storage.engine != EngineKind::memory) layout.numbers = occupied_directories(settings.node.data_dir);
  for (std::uint32_t number = 1; number <= layout.count; ++number) layout.numbers.insert(number);
  if (layout.numbers.size() > 1)
    if (auto derived = check_derived(settings, layout); !derived) return std::unexpected(derived.error());
  return layout;
}

std::string node_name(const Settings& settings) {
  if (!settings.node.name.empty()) return settings.node.name;
  return fmt::format("{}-{}", this_host(), port_in(settings.listen.client));
}

Settings node_settings(const Settings& machine, std::uint32_t number) {
  Settings own = machine;
  own.node.name = number == 1 ? node_name(machine) : fmt::format("{}.{}", node_name(machine), number);
  own.node.data_dir = node_directory(machine.node.data_dir, number);
  if (own.node.machine.empty()) own.node.machine = this_host();
  for (std::string* address : {&own.listen.client, &own.listen.peer, &own.listen.http, &own.listen.text,
                               &own.announce.client, &own.announce.peer})
    raise_port(*address, port_stride * static_cast<int>(number - 1));
  raise_port(own.listen.http, own_http_offset);
  return own;
}

Address sibling_address(Address address, std::uint32_t own, std::uint32_t other) {
  const int distance = static_cast<int>(other) - static_cast<int>(own);
  address.port = static_cast<std::uint16_t>(address.port + port_stride * distance);
  return address;
}

}  // namespace starling::runtime
