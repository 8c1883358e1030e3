#pragma once

#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/time.hpp"
#include "port/metric.hpp"
#include "runtime/metrics/histogram.hpp"
#include "wire/messages.hpp"

namespace starling::runtime {

/// Measures the latency of reads and merges per peer, sampling one request per peer at a time.
class PeerLatencies {
 public:
  void on_sent(NodeId to, const wire::Message& message, Instant now);
  void on_arrived(NodeId from, const wire::Message& message, Instant now);
  void forget(NodeId node) { peers_.erase(node); }

  using NameOf = std::function<std::string(NodeId)>;
  void append_to(std::vector<port::Metric>& metrics, const NameOf& name_of) const;

 private:
  struct Question {
    wire::RequestId request;
    Instant sent;
  };
  struct Peer {
    std::optional<Question> followed;
    Histogram seconds{bounds_of_times()};
  };

  std::unordered_map<NodeId, Peer> peers_;
};

}  // namespace starling::runtime
