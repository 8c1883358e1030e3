#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "port/client.hpp"
#include "port/outbox.hpp"

namespace starling::health {

/// Tracks recent request failures for the status, since requests can fail while gossip finds all nodes healthy.
class RequestFailures {
 public:
  /// Excludes an administrative request, whose failure says nothing about reads and writes.
  void exclude(port::ClientToken client) { others_.insert(client); }
  /// Inspects a client response. Call for every response.
  void record(const port::AnswerClient& answer, Instant now);

  std::vector<port::Problem> problems(Instant now) const;

 private:
  struct Failures {
    ErrorCode code{};
    Duration second{};  ///< when they occurred
    std::uint64_t count{};
    Instant last;
    std::string message;  ///< of the latest failure
  };

  std::vector<Failures> failures_;  ///< oldest first
  std::set<port::ClientToken> others_;
};

}  // namespace starling::health
