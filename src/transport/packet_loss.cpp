#include "transport/packet_loss.hpp"

#include <utility>

namespace starling::transport {

namespace {

/// Counts expire after one to two windows.
constexpr Duration window = 5s;
constexpr std::uint64_t again_min = 3;
constexpr std::uint64_t percent_min = 5;
/// This many retransmissions take over half a second.
constexpr std::uint64_t unanswered_retries_min = 2;

}  // namespace

void PacketLoss::add(Instant now, Packets news) {
  if (now - present_.begun >= window) last_ = std::exchange(present_, {.begun = now, .packets = {}});
  present_.packets.sent += news.sent;
  present_.packets.again += news.again;
  if (news.unanswered_retries >= unanswered_retries_min) black_hole_at_ = now;
}

std::optional<std::uint64_t> PacketLoss::percent(Instant now) const {
  Packets lately;
  for (const Window& one : {present_, last_}) {
    if (now - one.begun >= 2 * window) continue;
    lately.sent += one.packets.sent;
    lately.again += one.packets.again;
  }
  if (lately.again < again_min || lately.again * 100 < lately.sent * percent_min) return std::nullopt;
  return lately.again * 100 / lately.sent;
}

}  // namespace starling::transport
