#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "storage/engine.hpp"

namespace starling::storage {

/// Describes the new identity of a data directory.
struct Renaming {
  /// Maps each known node, including this one, to its new id.
  std::function<NodeId(NodeId)> node;
  /// `records` returns the new records of other modules; omitted ones are removed. Nullopt cancels the renaming.
  using Records = std::map<std::string, Bytes>;
  std::function<Result<std::optional<Records>>(const Records&)> records;
};

/// Makes a directory that no process has open the directory of another node, in one transaction. Rows stay as they are,
/// and every partition issues its next dot under a new actor.
Result<> rename(Engine& engine, const Renaming& renaming);

}  // namespace starling::storage
