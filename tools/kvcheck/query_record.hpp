#pragma once

#include <string>
#include <vector>

#include "kvcheck/record.hpp"
#include "sim/check/query.hpp"

namespace starling::kvcheck {

/// A query, count or watch whose values are still names, and whose requests are not yet in the history.
struct RecordedQuery {
  std::string collection;
  sim::Query query{};
  std::vector<sim::Op> requests{};  ///< one for each page
};

/// Parses a record of type "query". Throws Malformed.
RecordedQuery read_query(const Record& record);

/// Returns the quorum of an operation or a query.
sim::Op::Strength read_quorum(const Record& record);

}  // namespace starling::kvcheck
