#pragma once

#include "kvcli/output/json_of.hpp"

/// The output of `-f json` that is not a method's result. protocol/results/field.hpp explains the lists.
namespace starling::cli::documents {

namespace results = protocol::results;
using results::Array, results::AtomicType, results::Bytes, results::Compression, results::Conflicts, results::Document,
    results::Duration, results::Flag, results::Garbage, results::Id, results::KeyKind, results::Number,
    results::only_if, results::Opaque, results::Origin, results::OrNil, results::Rows, results::Text, results::Time,
    results::TraceStep;

using Fields = results::PresentFields<JsonFields>;

}  // namespace starling::cli::documents

namespace starling::cli {

/// Prints the object that a list makes of its parameters, on one line.
template <std::derived_from<documents::Document> List>
void print_as(const auto&... sources) {
  documents::Fields fields;
  List::fields(fields, sources...);
  print_json(fields.object);
}

}  // namespace starling::cli
