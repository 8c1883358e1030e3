#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "port/metric.hpp"
#include "wire/messages.hpp"

namespace starling::runtime {

/// What was sent to peers over streams, by kind of message: how many, and how many bytes with their
/// frames. Answers what replication, gossip and healing cost the network.
class PeerTraffic {
 public:
  void count(const wire::Message& message, std::size_t bytes) {
    Sent& sent = sent_[message.index()];
    ++sent.messages;
    sent.bytes += bytes;
  }

  /// Bytes that belong to no message, by label.
  using Others = std::vector<std::pair<std::string, std::uint64_t>>;

  /// "peer_sent.merge_request.bytes" and ".messages", of the kinds that were sent at all.
  std::vector<std::pair<std::string, std::uint64_t>> counters(const Others& others = {}) const;
  void append_to(std::vector<port::Metric>& metrics, const Others& others = {}) const;

 private:
  struct Sent {
    std::uint64_t messages{};
    std::uint64_t bytes{};
  };
  std::array<Sent, std::variant_size_v<wire::Message::variant>> sent_{};
};

}  // namespace starling::runtime
