#include "sim/world/wan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "wire/site_codec.hpp"

namespace starling::sim {

namespace {

constexpr Duration progress_timeout = 5s;

}  // namespace

void Wan::attach(World& world) {
  const SiteIndex site = sites_.size();
  ensure(&world.agenda() == &agenda_ && world.config().site == site && site < sites_max,
         "sites share an agenda, and are attached in order");
  sites_.push_back(&world);
  world.call_site = std::bind_front(&Wan::call, this, site);
}

void Wan::call(SiteIndex from, HostIndex caller, port::SiteCall request, Host::SiteAnswered answered) {
  SiteIndex to = 0;
  while (to < sites() && std::ranges::count(request.route.endpoint.addresses, endpoint_of(to).addresses[0]) == 0) ++to;
  const auto call = std::make_shared<Call>(Call{{from, to}, caller, std::move(request), std::move(answered)});
  if (to == sites()) return respond(call, fail(ErrorCode::connection_lost, "no cluster has this address"));
  const Instant arrival = transmit(call->route, call->request.payload.size());
  call->deadline = arrival + call->request.route.wait + progress_timeout;
  deliver(call->route, arrival, [this, call] { serve(call); });
  time_out(call);
}

void Wan::serve(const CallPtr& call) {
  Host* host = connect(*call);
  if (host == nullptr) return respond(call, fail(ErrorCode::connection_lost, "the connection was refused"));
  host->ask(port::SiteRequest{std::move(call->request.payload)}, [this, call](std::optional<port::ClientReply> reply) {
    if (!reply) return respond(call, fail(ErrorCode::connection_lost, "the connection broke"));
    if (auto* failure = std::get_if<port::Failure>(&*reply)) return respond(call, std::unexpected(failure->error));
    respond(call, std::move(std::get<port::SiteReply>(*reply).payload));
  });
}

void Wan::respond(const CallPtr& call, Result<Bytes> answer) {
  if (!call->answered) return;
  ensure(!answer || answer->size() <= call->request.route.answer_bytes_max, "a right answer is never too long");
  const Route back{call->route.to, call->route.from};
  if (answer && falsified.contains(back) && random_.chance(1, 2)) answer = falsify(*call, *std::move(answer));
  if (!answer) connections_.erase({call->route, call->caller});
  const Duration delay = answer && delay_of_answer ? delay_of_answer(*answer) : Duration();
  const Instant arrival = transmit(back, answer ? answer->size() : 0) + delay;
  if (!ways_.blocked(back.from, back.to)) call->deadline = arrival + progress_timeout;
  deliver(back, arrival, [call, result = std::move(answer)]() mutable {
    if (call->answered) std::exchange(call->answered, nullptr)(std::move(result));
  });
}

// A source that lies plausibly could as well delete the data, so these answers can all be recognised.
Result<Bytes> Wan::falsify(const Call& call, Bytes answer) {
  switch (random_.below(5)) {
    case 0: return answer.substr(0, random_.below(answer.size()));
    case 1: return answer + answer;
    case 2: return wire::encode_site_message({}, wire::Acknowledged{});
    case 3:
      return fail(ErrorCode::connection_lost,
                  fmt::format("its answer exceeds {} bytes", call.request.route.answer_bytes_max));
    default:
      return fail(static_cast<ErrorCode>(random_.below(std::to_underlying(ErrorCode::not_home) + 1)),
                  Bytes(100'000, '\x1b'));
  }
}

void Wan::time_out(const CallPtr& call) {
  if (!call->answered) return;
  if (agenda_.now() < call->deadline) return agenda_.at(call->deadline, [this, call] { time_out(call); });
  connections_.erase({call->route, call->caller});
  std::exchange(call->answered, nullptr)(fail(ErrorCode::connection_lost, "the other site does not answer"));
}

Host* Wan::connect(const Call& call) {
  Host*& connected = connections_[{call.route, call.caller}];
  if (connected != nullptr && connected->up() && !call.request.route.elsewhere) return connected;
  World& site = world(call.route.to);
  std::vector<Host*> ready;
  for (HostIndex host = 0; host < site.hosts(); ++host)
    if (site.host(host).ready() && !site.host(host).frozen()) ready.push_back(&site.host(host));
  connected = ready.empty() ? nullptr : ready[random_.below(ready.size())];
  return connected;
}

Instant Wan::transmit(Route route, std::size_t bytes) {
  const auto [from, to] = route;
  bytes_sent_[route] += bytes;
  const Instant sent = ways_.is_limited(from, to) ? ways_.transmit(from, to, bytes, agenda_.now()) : agenda_.now();
  return sent + round_trip / 2 + ways_.slowness(from, to) + 1us * static_cast<int>(random_.below(500));
}

void Wan::deliver(Route route, Instant at, Agenda::Action action, Duration backoff) {
  // What queues at a narrow way must not take its time after the way is wide again.
  if (ways_.is_limited(route.from, route.to) && at > agenda_.now() + progress_timeout) {
    return agenda_.after(progress_timeout, [this, route, at, backoff, arrive = std::move(action)]() mutable {
      deliver(route, ways_.is_limited(route.from, route.to) ? at : agenda_.now(), std::move(arrive), backoff);
    });
  }
  agenda_.at(at, [this, route, backoff, arrive = std::move(action)]() mutable {
    if (!ways_.blocked(route.from, route.to)) return arrive();
    if (backoff < 2 * progress_timeout) deliver(route, agenda_.now() + backoff, std::move(arrive), 2 * backoff);
  });
}

}  // namespace starling::sim
