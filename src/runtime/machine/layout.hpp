#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/address.hpp"
#include "runtime/config/settings.hpp"

/// Derives the settings of a machine's nodes from one configuration.
namespace starling::runtime {

/// The distance between the ports of one node and those of the next.
inline constexpr int port_stride = 10;

/// The nodes that one kvnode runs.
struct Layout {
  std::uint32_t count = 1;          ///< `node.count`, with "auto" resolved
  std::set<std::uint32_t> numbers;  ///< 1 to `count`, and the surplus nodes

  /// Returns whether the node runs only because its directory may hold a member's data.
  bool is_surplus(std::uint32_t number) const { return number > count; }
};

/// Returns the value of "auto" for these resources.
std::uint32_t suitable_count(std::uint32_t processors, std::uint64_t memory_bytes);
/// Returns the nodes to run on this machine. Fails if their names or ports cannot be derived.
Result<Layout> find_layout(const Settings& settings);

/// Returns the configured or the default name.
std::string node_name(const Settings& settings);
/// Returns the settings of one of several nodes. `listen.http` is its own address, and `listen.redis` the shared one.
Settings node_settings(const Settings& machine, std::uint32_t number);
/// Returns the address of node `other` that corresponds to the address of node `own`.
Address sibling_address(Address address, std::uint32_t own, std::uint32_t other);

}  // namespace starling::runtime
