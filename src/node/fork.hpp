#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"

namespace starling::node {

/// Forking turns copies of a cluster's directories into an independent cluster. It needs no coordination, because new
/// ids derive from the old ids and a shared name.
using Records = std::map<std::string, Bytes>;

NodeId forked(NodeId node, std::string_view name);
/// Returns the records with new ids and without addresses, so that nothing leads to the originals. Returns nullopt if
/// the directory has no cluster or was already forked under this name.
Result<std::optional<Records>> forked(const Records& records, std::string_view name);

}  // namespace starling::node
