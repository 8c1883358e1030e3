#pragma once

#include <chrono>

#include "starling/result.hpp"

namespace starling::cli {

/// How long a command that takes minutes bears with a cluster that does nothing for it: about as long as a node takes
/// to be started again.
inline constexpr std::chrono::seconds patience{30};
inline constexpr std::chrono::milliseconds between_tries{250};

/// The same may well succeed a little later.
bool may_pass(const api::Error& error);

}  // namespace starling::cli
