#include "runtime/metrics/peer_traffic.hpp"

#include <fmt/format.h>

#include "wire/fields.hpp"

namespace starling::runtime {

std::vector<std::pair<std::string, std::uint64_t>> PeerTraffic::counters(const Others& others) const {
  std::vector<std::pair<std::string, std::uint64_t>> counters;
  for (std::size_t kind = 0; kind < sent_.size(); ++kind) {
    if (sent_[kind].messages == 0) continue;
    const auto name = wire::message_kinds[kind].name;
    counters.emplace_back(fmt::format("peer_sent.{}.messages", name), sent_[kind].messages);
    counters.emplace_back(fmt::format("peer_sent.{}.bytes", name), sent_[kind].bytes);
  }
  for (const auto& [name, bytes] : others) counters.emplace_back(fmt::format("peer_sent.{}.bytes", name), bytes);
  return counters;
}

void PeerTraffic::append_to(std::vector<port::Metric>& metrics, const Others& others) const {
  port::Metric bytes{"starling_peer_sent_bytes_total",
                     "All bytes sent to other nodes, by kind of message or overhead.",
                     port::Metric::Type::counter,
                     {}};
  for (std::size_t kind = 0; kind < sent_.size(); ++kind)
    if (sent_[kind].messages > 0)
      bytes.samples.push_back(
          {{{"message", std::string(wire::message_kinds[kind].name)}}, static_cast<double>(sent_[kind].bytes)});
  for (const auto& [name, sent] : others) bytes.samples.push_back({{{"message", name}}, static_cast<double>(sent)});
  metrics.push_back(std::move(bytes));
}

}  // namespace starling::runtime
