#include "runtime/housekeeping.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

#include <fmt/format.h>

#include "port/own_request.hpp"
#include "runtime/wall_time.hpp"

namespace starling::runtime {

Housekeeping::Housekeeping(gateway::Gateway& gateway, EventSink& sink, Log& log, Random random, Instant now)
    : channel_(gateway, {gateway::Caller::Via::internal}, *this),
      sink_(sink),
      log_(log),
      random_(random),
      next_(now + Duration(random_.below(period.count()))) {}

void Housekeeping::tick(Instant now) {
  if (now < next_ || channel_.in_flight() > 0) return;
  next_ = now + period / 2 + Duration(random_.below(period.count()));
  channel_.submit({&gateway::method_named("cluster.members"), {}, gateway::op::Direct{port::MembersRequest{}}});
  poll();
}

void Housekeeping::answer(port::ClientToken token, port::ClientReply reply) {
  channel_.reply(token.value & ~port::own_request_bit, std::move(reply));
  poll();
}

void Housekeeping::on_result(const gateway::Call&, gateway::Outcome&& outcome) {
  if (const auto* swept = std::get_if<gateway::Done>(&outcome); swept != nullptr && swept->count > 0)
    log_.info(fmt::format("deleted the chunks of {} unreferenced large values or abandoned uploads", swept->count));
  const auto* members = std::get_if<port::MembersReply>(&outcome);
  if (members == nullptr) return;
  const auto nodes = std::ranges::count_if(members->members, &port::MemberInfo::in_ring);
  if (nodes > 0 && random_.below(static_cast<std::uint64_t>(nodes)) == 0)
    channel_.submit({&gateway::method_named("uploads.sweep"), {}, gateway::op::Sweep{wall_time()}});
}

void Housekeeping::poll() {
  std::vector<gateway::Asked> asked;
  channel_.poll(asked);
  for (auto& [id, request] : asked)
    sink_.handle(port::ClientAsked{{port::own_request_bit | id}, std::move(request), wall_time()});
}

}  // namespace starling::runtime
