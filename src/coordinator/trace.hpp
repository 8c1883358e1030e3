#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "port/outbox.hpp"

namespace starling::coordinator {

/// What is done for one request, at which node and when. Only a request that asks for it has one.
class Trace {
 public:
  Trace(NodeId self, Instant begun) : self_(self), begun_(begun) {}

  void add(Instant now, NodeId node, std::string what);
  /// A replica has answered.
  void answered(Instant now, NodeId node, const Error* error);
  /// This node's storage has.
  void stored(Instant now, const Result<storage::Answer>& answer);
  /// What was asked of replicas and storage since `from` in the outbox. The answer to the client takes the trace along.
  void follow(port::Outbox& out, std::size_t from, Instant now);

 private:
  NodeId self_;
  Instant begun_;
  std::vector<port::TraceStep> steps_;
};

}  // namespace starling::coordinator
