#include "membership/stranger.hpp"

#include <fmt/format.h>

#include "wire/codec.hpp"

namespace starling::membership {

namespace {

constexpr Duration quiet_period = 10s;
constexpr Duration caller_retention = 30s;

}  // namespace

void Strangers::on_datagram(Address from, const wire::Datagram& datagram, std::size_t bytes, Courier& courier,
                            Instant now, port::Outbox& out) {
  const bool is_loud = now >= quiet_until_;
  if (is_loud) quiet_until_ = now + quiet_period;
  out.notice(port::NoticeKind::wrong_cluster_seen, is_loud ? port::Severity::warning : port::Severity::count,
             datagram.from,
             fmt::format("{} belongs to cluster {}, we to {}: check cluster.seeds on both nodes", to_string(from),
                         to_string(datagram.cluster), to_string(courier.cluster())));
  // Only a question is answered: two clusters that answered each other's answers would never stop.
  if (!std::holds_alternative<wire::Ping>(datagram.body)) return;
  caller_ = from;
  caller_until_ = now + caller_retention;
  if (std::get<wire::Ping>(datagram.body).target) expected_until_ = caller_until_;
  courier.send_bare({.to = from, .reader = {}, .body = wire::WrongCluster{}, .bytes_max = bytes}, out);
}

bool probes_member(BytesView datagram) {
  const auto decoded = wire::decode_datagram(datagram);
  const auto* ping = decoded ? std::get_if<wire::Ping>(&decoded->body) : nullptr;
  return ping != nullptr && ping->target;
}

}  // namespace starling::membership
