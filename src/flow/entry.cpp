#include "flow/entry.hpp"

#include <algorithm>

#include "base/planted.hpp"

namespace starling::flow {
namespace {

/// What a limit gains in each round trip, whatever the queues are. So much is in progress at least.
constexpr std::uint64_t increment_min = 8 * access_cost;
constexpr std::uint64_t increment_max = 256 * access_cost;
constexpr std::uint64_t limit_max = 8192 * access_cost;
/// The bounds of the factor by which a limit changes in one round trip.
constexpr double factor_min = 0.25, factor_max = 2;
/// A request passes the event loop about so many times.
constexpr int loop_passes = 4;
/// Fewer requests are not the cause of an overload, whatever queue they meet.
constexpr std::int64_t crowd_min = 8;
constexpr std::int64_t large_crowd_min = 32 * crowd_min;
constexpr Duration shortage_lasts = 2s;

double ratio_of(Duration one, Duration other) {
  return static_cast<double>(one.count()) / static_cast<double>(std::max<Duration>(other, 1us).count());
}

bool returns_pages(RequestKind kind) { return kind == RequestKind::listing || kind == RequestKind::watch; }

/// The values of waiting requests are charged to the gateway's budget. All of a node's watches may arrive at once.
std::size_t waiting_max(RequestKind kind) { return kind == RequestKind::watch ? 100'000 : 32'768; }

/// Returns the cost to assume for the replies of a tenant that has had none yet.
std::uint64_t first_reply_cost(RequestKind kind) {
  return kind == RequestKind::chunk ? ring::chunk_bytes : (returns_pages(kind) ? 16 : 2) * access_cost;
}

}  // namespace

// --- Admitting ---

bool Entry::admit(port::ClientAsked& asked, Duration default_timeout, Instant now, port::Outbox& out) {
  const std::optional<Demand> demand = demand_of(asked, default_timeout);
  if (!demand || planted(Bug::requests_not_limited)) return true;
  if (const Duration pause = 1ms * asked.priority.pause_ms; pause != Duration()) {
    start_measuring(now, out);
    paused_.emplace(now + pause, FairQueue::Request{std::move(asked), *demand});
    ++waiting_;
    return false;
  }
  transfers_.on_request(demand->key_kind, now);
  if (demand->key_kind == ring::KeyKind::chunk && !transfers_.admits(now)) {
    start_measuring(now, out);
    transfers_.hold({std::move(asked), *demand, now});
    return false;
  }
  Lane& lane = lane_of(demand->kind);
  FairQueue::Tenant& tenant = lane.queue.tenant(demand->tenant);
  if (lane.queue.empty() && lane.load < lane.limit) {
    begin(asked.token, *demand, tenant, now, out);
    return true;
  }
  start_measuring(now, out);
  FairQueue::Request request{std::move(asked), *demand, now};
  if (lane.queue.has_space_for(tenant, waiting_max(demand->kind))) {
    lane.queue.push(tenant, std::move(request));
    lane.had_waiting = true;
    ++waiting_;
  } else {
    refuse({&request, 1}, now, out);
  }
  return false;
}

std::optional<port::ClientAsked> Entry::take_next(Instant now, port::Outbox& out) {
  while (!transfers_.empty()) {
    auto chunk = transfers_.take_next(now, lane_of(RequestKind::chunk).queue.empty());
    if (!chunk) break;
    enqueue(*std::move(chunk));
    ++waiting_;
  }
  for (Lane& lane : lanes_) {
    if (lane.queue.empty()) continue;
    FairQueue::Tenant& tenant = lane.queue.next_tenant();
    // A light tenant need not wait for the end of the others' requests.
    const std::uint64_t reserve = std::max(lane.limit, 2 * limit_initial);
    const bool is_light = tenant.load() < std::min(lane.load, reserve) / 8;
    // Only a few large writes fit into a limit, so one more than fits would make all of them late.
    const bool has_large_writes = &lane == &lane_of(RequestKind::write) && lane.mean_charge > increment_min;
    const std::uint64_t next = has_large_writes && lane.load > 0 ? lane.mean_charge / 2 : 0;
    if (lane.load + next >= lane.limit + (is_light ? reserve : 0)) continue;
    auto [asked, demand, arrived] = lane.queue.pop();
    --waiting_;
    if (now > arrived) add_wait(asked.request, demand, now - arrived);
    begin(asked.token, demand, tenant, now, out);
    return std::move(asked);
  }
  return std::nullopt;
}

void Entry::enqueue(FairQueue::Request&& request) {
  FairQueue& queue = lane_of(request.demand.kind).queue;
  FairQueue::Tenant& tenant = queue.tenant(request.demand.tenant);
  queue.push(tenant, std::move(request));
}

/// Their timeouts begin only now. The gateway bounds their number, so the queue's bound does not apply.
void Entry::queue_paused(Instant now) {
  while (!paused_.empty() && paused_.begin()->first <= now) {
    FairQueue::Request request = std::move(paused_.extract(paused_.begin()).mapped());
    request.arrived = now;
    enqueue(std::move(request));
  }
}

void Entry::begin(port::ClientToken token, const Demand& demand, FairQueue::Tenant& tenant, Instant now,
                  port::Outbox& out) {
  Lane& lane = lane_of(demand.kind);
  const std::uint64_t cost =
      demand.steps *
      (demand.cost + (demand.returns_values ? tenant.reply_cost.value_or(first_reply_cost(demand.kind)) : 0));
  // One large request must not shut out all others, unless the node can barely serve that one.
  const std::uint64_t charge = std::min(cost, std::max(lane.limit, limit_initial) / 2);
  lane.load += charge;
  lane.full_cost += cost;
  if (lane.requests++ == 0) lane.progressed_at = now;
  lane.peak_load = std::max(lane.peak_load, lane.load);
  if (demand.steps == 1) lane.mean_charge = (7 * lane.mean_charge + charge) / 8;
  lane.queue.set_load(tenant, tenant.load() + charge);
  const std::uint32_t chunks = demand.key_kind == ring::KeyKind::chunk ? transfers_.on_begun(now) : 0;
  admitted_.emplace(token, demand.kind, demand.returns_values, chunks, &tenant, cost, charge, lane.load, now,
                    demand.timeout);
  if (lane.load >= increment_min) start_measuring(now, out);
}

void Entry::on_answered(const port::AnswerClient& answer, Instant now) {
  const Admitted* ended = admitted_.find(answer.token);
  if (ended == nullptr) return;
  const bool has_succeeded = !std::holds_alternative<port::Failure>(answer.reply);
  if (is_measuring_) adapt_limit(*ended, has_succeeded, now);
  if (ended->chunks > 0) {
    const std::uint64_t bytes = ended->returns_values ? cost_of(answer.reply) : ended->cost;
    transfers_.on_ended({ended->returns_values, ended->chunks, has_succeeded ? bytes : 0, now - ended->began}, now);
  }
  FairQueue::Tenant& tenant = *ended->tenant;
  if (has_succeeded && ended->returns_values) {
    const std::uint64_t cost = cost_of(answer.reply);
    // Under overload, pages end early, although they may have cost as much.
    const std::uint64_t usual = tenant.reply_cost.value_or(cost);
    tenant.reply_cost = cost > usual ? usual + (cost - usual) / 4 : usual - (usual - cost) / 64;
  }
  Lane& lane = lane_of(ended->kind);
  lane.load -= ended->charge;
  lane.full_cost -= ended->cost;
  --lane.requests;
  lane.progressed_at = now;
  lane.queue.set_load(tenant, tenant.load() - ended->charge);
  admitted_.erase(answer.token, *ended);
}

std::int64_t Entry::free_requests() const {
  const auto fit_into = [](const Lane& lane) { return static_cast<std::int64_t>(lane.limit / lane.mean_charge) + 1; };
  std::optional<std::int64_t> free;
  for (const Lane& lane : std::span(lanes_).first(2)) {  // reads and writes
    const auto waiting = static_cast<std::int64_t>(lane.queue.steps());
    if (waiting >= fit_into(lane)) return fit_into(lane) - waiting;
    if (lane.requests > 0) free = std::max(free.value_or(0), 2 * fit_into(lane) - lane.requests - waiting);
  }
  return free.value_or(2 * fit_into(lanes_.front()));
}

// --- The limits ---

void Entry::start_measuring(Instant now, port::Outbox& out) {
  if (std::exchange(is_measuring_, true)) return;
  control_.start_timer(now, out);
  queues_ = control_.queues(now);
  for (Lane& lane : lanes_) {
    lane.mean_latency = lane.worst_latency = {};
    lane.held_since = now;
  }
}

Control::Queue Entry::queue_of(RequestKind kind, Instant now) const {
  const bool only_reads = kind == RequestKind::read || returns_pages(kind);
  Control::Queue queue = only_reads ? queues_.of_reads : queues_.of_writes;
  // Requests that are faster than the queue do not pass it. A read waits for this node's disk during its round trip.
  const Duration latency = lanes_[static_cast<std::size_t>(kind)].worst_latency;
  const Duration waited = std::max(latency - queues_.round_trip, Duration());
  const Control::Queue& slowest = queues_.of_slowest_link;
  if (only_reads && slowest.delay > queue.delay && waited >= slowest.delay / 2) queue = slowest;
  queue.delay = std::min(queue.delay, only_reads && queue.resource == Resource::disk ? latency : waited);
  const Duration for_cpu = planted(Bug::loop_not_limited) ? Duration() : loop_passes * control_.loop_delay(now);
  return for_cpu > queue.delay ? Control::Queue{for_cpu, Resource::cpu} : queue;
}

/// Some queues cannot be seen from here, such as the reads that wait for another node's disk.
Duration Entry::latency_tolerated(const Admitted& request) const {
  const Duration longest = request.timeout * 7 / 10, usual = request.timeout * 4 / 10;
  const Duration far = 3 * queues_.round_trip + delay_target;
  // A listing ends its page after half of its time. It may need that long, unless it only waits for a processor.
  if (returns_pages(request.kind)) return control_.is_cpu_saturated() ? std::min(4 * far, longest) : longest;
  return std::clamp(far, request.kind == RequestKind::read ? std::min(usual, 3 * delay_target) : usual, longest);
}

/// By Little's law, the load that a request has met would have had the right latency if it were `factor` times as
/// large. The limit moves toward that load, each request by its own share of the way.
void Entry::adapt_limit(const Admitted& ended, bool has_succeeded, Instant now) {
  Lane& lane = lane_of(ended.kind);
  const Duration latency = now - ended.began;
  lane.worst_latency = std::max(lane.worst_latency, latency);
  // The common case: the limit is not in use, and there is no queue.
  if (std::max(latency, lane.mean_latency) < delay_target / 4 && 2 * ended.load <= lane.limit) return;
  const Duration delay = queue_of(ended.kind, now).delay;
  // A request may also time out because a replica hangs. If none does, a large crowd waits at another node's disk.
  const bool has_met_queue = delay >= delay_target / 2 || (lane.requests >= large_crowd_min && !queues_.has_hung_peer);
  if (has_succeeded || (has_met_queue && latency > lane.mean_latency))
    lane.mean_latency += (latency - lane.mean_latency) / std::clamp<std::int64_t>(lane.requests, 2, 16);

  double factor = has_succeeded ? factor_max : 1;
  if (delay > delay_target / 8) {
    // A request passes several queues, which all grow with the load.
    const Duration usual = std::max(lane.mean_latency, delay);
    const Duration queued = std::max(usual - 2 * queues_.round_trip, delay);
    factor = std::min(factor, 1 + ratio_of(queued, usual) * (ratio_of(delay_target, delay) - 1));
  }
  if (has_succeeded)
    factor = std::min(factor, ratio_of(latency_tolerated(ended), std::max(latency, lane.mean_latency)));
  factor = std::clamp(factor, factor_min, factor_max);

  const auto load = static_cast<double>(ended.load), limit = static_cast<double>(lane.limit);
  const double goal = load * factor + static_cast<double>(increment_of(lane));
  if (goal < limit && factor >= 1) return;  // the limit was not in use
  const double moved = limit + (goal - limit) * static_cast<double>(ended.charge) / load;
  lane.limit = std::clamp(static_cast<std::uint64_t>(moved), increment_min, limit_max_of(ended.kind));
}

/// Reads that only wait for the processor gain nothing by a crowd, which pushes their state out of its cache.
std::uint64_t Entry::limit_max_of(RequestKind kind) const {
  const bool only_computes = kind == RequestKind::read && control_.is_cpu_saturated() && queues_.round_trip < 5ms;
  return only_computes ? limit_max / 16 : limit_max;
}

/// A lane with a small part of the node's load is not the cause of a queue, and keeps a part.
std::uint64_t Entry::increment_of(const Lane& lane) const {
  std::uint64_t largest = 0;
  for (const Lane& other : lanes_) largest = std::max(largest, &other != &lane ? other.full_cost : 0);
  return std::min(increment_min + largest / 4, increment_max);
}

/// A limit grows as requests end. That is too slow where they wait for a long round trip, or for a replica that hangs.
void Entry::grow_if_nothing_is_short(Lane& lane, Duration delay, Instant now) const {
  if (std::max(delay, queues_.of_writes.delay) >= delay_target / 4) {
    lane.held_since = now;
    return;
  }
  const bool is_needless =
      now >= lane.held_since + 4 * delay_target && lane.mean_latency < 3 * queues_.round_trip + delay_target;
  // A queue shows only a round trip later.
  if (is_needless) lane.limit += lane.limit / static_cast<std::uint64_t>(8 + queues_.round_trip / Control::tick_period);
  // Slow requests leave a resource idle between their steps, so only a longer pause than usual counts.
  if (now >= lane.progressed_at + std::max(lane.mean_latency, Control::tick_period)) lane.limit += increment_min / 2;
}

/// A link that has gone silent looks like a queue until its peer counts as hung. But a queue moves. If no request ends
/// at all, a low limit only shuts out those that do not need that peer.
void Entry::grow_while_stalled(Lane& lane, Instant now) {
  if (lane.limit < limit_initial && now > lane.progressed_at + 2 * lane.mean_latency + delay_target)
    lane.limit += increment_min / 2;
}

/// A write may take several commits of a slow disk. Its gates show a shortage much sooner, unless the peers are far.
void Entry::grow_while_gates_are_open(Lane& lane, Duration delay) const {
  if (planted(Bug::writes_start_slowly) || queues_.commit < std::max(queues_.round_trip, Control::tick_period)) return;
  if (queues_.has_closed_gate || std::max(delay, queues_.of_writes.delay) >= delay_target / 4) return;
  if (lane.mean_latency > 3 * (queues_.round_trip + queues_.commit) + delay_target) return;
  const auto ticks = static_cast<std::uint64_t>(1 + queues_.round_trip / Control::tick_period);
  lane.limit += lane.limit / ticks;
}

/// Over long links, many requests are in progress without competing.
bool Entry::has_crowd() const {
  const Lane& reads = lanes_[static_cast<std::size_t>(RequestKind::read)];
  const Lane& writes = lanes_[static_cast<std::size_t>(RequestKind::write)];
  return !reads.queue.empty() || !writes.queue.empty() ||
         (reads.requests + writes.requests >= crowd_min && queues_.round_trip < 5ms);
}

void Entry::poll() {
  for (Lane& lane : lanes_) {
    if (!lane.had_waiting)
      lane.limit = std::max({limit_initial, lane.limit / 2, std::min(lane.limit, 2 * lane.peak_load)});
    lane.peak_load = lane.load;
    lane.had_waiting = !lane.queue.empty();
  }
}

// --- Refusing ---

void Entry::on_tick(Instant now, port::Outbox& out) {
  if (!is_measuring_) return;
  // One reading may fall between two bursts of a busy resource.
  const auto fade = [](Control::Queue& queue, const Control::Queue& reading) {
    queue.delay -= queue.delay / 8;
    if (reading.delay > queue.delay) queue = reading;
  };
  const Control::Queues reading = control_.queues(now);
  fade(queues_.of_reads, reading.of_reads);
  fade(queues_.of_writes, reading.of_writes);
  fade(queues_.of_slowest_link, reading.of_slowest_link);
  // Where this node is late, its peers probably are too, which makes the links look longer.
  queues_.round_trip = std::max(reading.round_trip - 2 * control_.loop_delay(now), Duration());
  queues_.commit = reading.commit;
  queues_.has_closed_gate = reading.has_closed_gate;
  queues_.has_hung_peer = reading.has_hung_peer;
  Duration longest{};
  // Hedged reads and scans that read ahead would turn the end of an overload into the next one.
  Duration hedge_delay =
      now < hedges_delayed_until_ ? control_.hedge_delay() - control_.hedge_delay() / 64 : Duration();
  Window::Load load = Window::Load::light;
  for (std::size_t index = 0; index < lanes_.size(); ++index) {
    Lane& lane = lanes_[index];
    lane.worst_latency -= std::min<Duration>(lane.worst_latency / 16, 10ms);
    const auto kind = static_cast<RequestKind>(index);
    const Control::Queue queue = queue_of(kind, now);
    const bool is_crowded = (lane.requests >= crowd_min && queue.delay >= delay_target / 2) ||
                            (lane.requests >= large_crowd_min && queue.delay >= delay_target / 8);
    if (!lane.queue.empty() || is_crowded) {
      hedge_delay = std::max({hedge_delay, 2 * lane.mean_latency, 3 * queue.delay, Control::tick_period});
      hedges_delayed_until_ = now + 2 * lane.mean_latency + delay_target;
    }
    if (lane.queue.empty()) {
      lane.held_since = now;
      continue;
    }
    if (queue.delay >= std::max(longest, delay_target / 2)) shortage_ = {queue.resource, queue.peer, now};
    longest = std::max(longest, queue.delay);
    load = std::max(load, lane.limit >= limit_initial ? Window::Load::heavy : Window::Load::waiting);
    grow_if_nothing_is_short(lane, queue.delay, now);
    grow_while_stalled(lane, now);
    if (kind == RequestKind::write) grow_while_gates_are_open(lane, queue.delay);
    lane.limit = std::min(lane.limit, limit_max_of(kind));

    const auto late = lane.queue.take_late(now, [&](const Demand& demand) { return time_needed(lane, demand); });
    waiting_ -= late.size();
    if (!late.empty()) refuse(late, now, out);
  }
  control_.set_load(load, hedge_delay);
  if (has_crowd()) transfers_.on_crowd(now);
  queue_paused(now);
  is_measuring_ = hedge_delay != Duration() || has_waiting() ||
                  std::ranges::any_of(lanes_, [](const Lane& lane) { return lane.load >= increment_min; });
  if (is_measuring_) control_.start_timer(now, out);
}

Duration Entry::time_needed(const Lane& lane, const Demand& demand) const {
  if (planted(Bug::late_request_kept)) return {};
  const Duration least = std::min<Duration>(demand.timeout / 4, 500ms);
  if (demand.is_patient) return least;
  // Time in queues varies more than round trips do.
  const Duration queued = std::max(lane.mean_latency - 2 * queues_.round_trip, Duration());
  const Duration needed = std::min((lane.mean_latency + queued) * 3 / 2,
                                   std::max(lane.mean_latency, lane.worst_latency) * 5 / 4 + delay_target);
  return std::clamp(needed, least, demand.timeout * 7 / 8);
}

std::optional<Control::Overload> Entry::shortage(Instant now) const {
  return shortage_ && now < shortage_->at + shortage_lasts ? control_.real_cause(*shortage_, now)
                                                           : control_.overload(now);
}

void Entry::refuse(std::span<const FairQueue::Request> requests, Instant now, port::Outbox& out) {
  Control::Overload cause = shortage(now).value_or(Control::Overload{Resource::replica});
  cause.at = now;
  const Duration retry_after = std::clamp<Duration>((now - requests.front().arrived) / 4, 50ms, 1s);
  const Error error = control_.refuse(requests.size(), cause, retry_after, out);
  for (const FairQueue::Request& request : requests) out.answer(request.asked.token, port::Failure{error});
}

}  // namespace starling::flow
