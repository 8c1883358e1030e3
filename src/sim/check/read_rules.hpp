#pragma once

#include "sim/check/key_history.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// The rules "reads", "overwrite", "expiry" and "backups": what each read of a key returned, against what was written
/// before it.
void check_reads(const KeyHistory& key, Verdict& verdict);

}  // namespace starling::sim
