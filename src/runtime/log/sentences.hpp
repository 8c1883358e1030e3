#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "port/notice.hpp"

namespace starling::runtime {

/// Returns a node's name, or an empty string if unknown.
using NameOf = std::function<std::string(NodeId)>;

/// Formats a notice as a log message that names its node.
std::string sentence_of(const port::Notice& notice);
/// Replaces ids with names: "node 1a2b3c4d5e6f7081 at ..." becomes "node 'db-2' at ...".
std::string with_names(std::string_view sentence, const NameOf& name_of);

}  // namespace starling::runtime
