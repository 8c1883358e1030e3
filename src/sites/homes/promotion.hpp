#pragma once

#include "port/promotion.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites::homes {

/// Moves homes to this site, from one former home after the other. It keeps no state but the homes themselves, so a
/// second request continues where an interrupted one has stopped.
void promote(Runner& runner, port::PromoteRequest request, Callback<port::PromoteReply> then);

}  // namespace starling::sites::homes
