#pragma once

#include <string>

namespace starling {

/// Returns advice that mentions a node's files, followed by where they are. Advice never tells to empty or move a data
/// directory, because that may contain the directories of other nodes.
inline std::string with_node_files(const std::string& advice) {
  return advice +
         ". A node's files are only starling.* in node.data_dir, or in its subdirectory kvnode.N for the node NAME.N";
}

}  // namespace starling
