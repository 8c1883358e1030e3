#pragma once

#include "sim/check/checker.hpp"
#include "sim/check/query.hpp"

namespace starling::sim {

/// Adds a read to the history for each item that a query or watch returned, or that a query passed over, and runs
/// check(). Also applies two rules of its own:
///
/// - `queries`: pages keep to their range, order and limit. Names and counts agree with some result that reads may
/// have.
/// - `watches`: a write wakes a waiting watch within a second, and a watch that has caught up has had every value.
void check_with_queries(History& history, const Queries& queries, const Ending& ending, Verdict& verdict);

}  // namespace starling::sim
