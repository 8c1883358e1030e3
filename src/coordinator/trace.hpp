#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "port/outbox.hpp"

namespace starling::coordinator {

/// Records the steps of a traced request, with node and time.
class Trace {
 public:
  Trace(NodeId self, Instant begun) : self_(self), begun_(begun) {}

  void add(Instant now, NodeId node, std::string what);
  /// Records a replica's reply.
  void answered(Instant now, NodeId node, const Error* error);
  /// Records an answer of local storage.
  void stored(Instant now, const Result<storage::Answer>& answer);
  /// Records the outbox's effects from index `from` on, and attaches the trace to an answer to the client.
  void follow(port::Outbox& out, std::size_t from, Instant now);

 private:
  NodeId self_;
  Instant begun_;
  std::vector<port::TraceStep> steps_;
};

}  // namespace starling::coordinator
