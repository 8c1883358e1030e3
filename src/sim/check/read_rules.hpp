#pragma once

#include "sim/check/key_history.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// The rules "reads", "overwrite", "expiry" and "backups": what each read of a key returned, against what was written
/// before it.
void check_reads(const KeyHistory& key, Verdict& verdict);

/// Returns whether a read that shows no values, only whether there are any, may find some.
bool may_exist(const KeyHistory& key, const Op& read, Exemptions allowed);

}  // namespace starling::sim
