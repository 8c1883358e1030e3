#pragma once

#include "storage/sqlite/database.hpp"

/// Tells whether the unused bytes of a file are all zero. They are not once a release before 0.7.0 has written to it,
/// or much was deleted at once on a full disk.
///
/// Each start rewrites the identity record. The table `zeroed` has a copy of it, which older releases do not update.
namespace starling::storage {

/// Returns whether the copy is current. That is so for a new file, which has neither.
bool has_zeroed_mark(Database& database);
/// Makes the copy current, in the open transaction if there is one.
Result<> set_zeroed_mark(Database& database);
Result<> clear_zeroed_mark(Database& database);

}  // namespace starling::storage
