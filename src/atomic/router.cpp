#include "atomic/router.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "atomic/home_rules.hpp"
#include "atomic/operations.hpp"
#include "base/ensure.hpp"
#include "flow/control.hpp"
#include "flow/work.hpp"
#include "redis/encoding/collection.hpp"

namespace starling::atomic {

namespace {

constexpr Duration subscribed_read_timeout = 2s;
constexpr Duration retry_pause = 20ms;
constexpr Duration probe_delay = 50ms;
constexpr Duration failover_delay = 250ms;
/// An admission that takes longer may need the operator, so the client is told the cause.
constexpr Duration admission_wait = 1s;
/// Added to the age that a client reports, for the time that its retry was in transit.
constexpr Duration transit_allowance = 1s;
/// Outlasts the wait for a member that hangs, and the change of the ring that follows.
constexpr Duration drain_time = 4s;
constexpr const char* no_answer = "a replica that had the request has stopped answering";

std::size_t size_of(const port::AtomicRequest& request) { return bytes_of(request.key, request.operation); }

/// Returns how long a proposer may be silent because of the request's size. A second proposer would duel with the
/// first, and each of their rounds sends the value again.
Duration transfer_allowance(const port::AtomicRequest& request) {
  return std::min(slowest_transfer(size_of(request)), *request.timeout / 2);
}

bool seems_down(NodeId node, const port::View& view) {
  return view.peers.suspected(node) || (view.flow != nullptr && view.flow->hangs(node, view.now));
}

/// Returns the first untried replica that is healthy, else the first that is reachable, else none.
///
/// A copy is proposed only here. Its age must not be too low, and no node knows how long a message was in transit.
NodeId choose_proposer(const port::AtomicRequest& request, const std::vector<NodeId>& tried, const Step& step) {
  NodeId fallback;
  for (const NodeId node : step.view.ring.preference_list(step.partition_of(request.key))) {
    if (request.operation.kind == Operation::Kind::copy && node != step.self) continue;
    if (!step.reachable(node) || std::ranges::contains(tried, node)) continue;
    if (!seems_down(node, step.view) && !step.view.has_slow_disk(node)) return node;
    if (!fallback) fallback = node;
  }
  return fallback;
}

/// Returns whether no other attempt can change the result. A version never returns, but absence does.
bool is_final(const Operation& operation, const wire::AtomicResult& result) {
  return result.applied || (operation.if_version > 0U && (!result.found() || operation.if_version < result.version));
}

/// Returns whether every proposer would refuse the request alike.
bool is_refused_by_all(ErrorCode code) { return code == ErrorCode::invalid || code == ErrorCode::not_home; }

}  // namespace

Result<> check_request(const port::AtomicRequest& request, const ring::Policy& policy) {
  const Operation& operation = request.operation;
  if (!ring::is_register(request.key.kind)) return fail(ErrorCode::invalid, "the key is not an atomic key");
  if (request.timeout <= Duration::zero() || request.timeout > timeout_max)
    return fail(ErrorCode::invalid, fmt::format("timeout_ms is 1 to {}", timeout_max / 1ms));
  if (operation.value.size() > wire::atomic_value_bytes_max && !operation.has_program())
    return fail(ErrorCode::invalid, fmt::format("an atomic value has at most {} bytes, not {}: use a plain key",
                                                wire::atomic_value_bytes_max, operation.value.size()));
  if (operation.ttl_ms > ring::ttl_ms_max)
    return fail(ErrorCode::invalid, fmt::format("ttl_ms is at most {}", ring::ttl_ms_max));
  if (operation.version_min > wire::atomic_version_min_max && operation.kind != Operation::Kind::copy)
    return fail(ErrorCode::invalid, fmt::format("a restored version is at most {}", wire::atomic_version_min_max));
  if (operation.retry_age_ms && operation.request_id == 0)
    return fail(ErrorCode::invalid, "a retry age needs the request_id of the first attempt");
  if (operation.queue_ms > wire::atomic_queue_ms_max ||
      (operation.queue_ms != 0 && operation.value.size() > wire::atomic_queued_bytes_max))
    return fail(ErrorCode::invalid, fmt::format("queue_ms is at most {}, and its value has at most {} bytes",
                                                wire::atomic_queue_ms_max, wire::atomic_queued_bytes_max));
  if (!operation.receipts.empty() && !format::decode_receipts(operation.receipts))
    return fail(ErrorCode::invalid, "the receipts are not those of a backup");
  if (!redis::is_canonical(operation.type, operation.value) ||
      (operation.type != ValueType::string && operation.queue_ms != 0))
    return fail(ErrorCode::invalid, fmt::format("the value is not a stored {}", name_of(operation.type)));
  const bool is_new = request.watched_version || operation.queue_ms != 0 || operation.if_value ||
                      !operation.receipts.empty() || operation.type != ValueType::string ||
                      operation.kind > Operation::Kind::touch;
  if (is_new && policy.allows(ring::Feature::atomic_keys) && !policy.allows(ring::Feature::extended_atomic_operations))
    return std::unexpected(ring::refusal_of(ring::Feature::extended_atomic_operations));
  return ring::check_upgraded(policy, ring::Feature::atomic_keys);
}

void Router::on_client(port::ClientToken client, port::AtomicRequest&& request, Step& step) {
  auto admitted = check_request(request, step.view.ring.policy());
  if (admitted && drain_ && is_drained(request, step.view)) admitted = std::unexpected(home_is_moving(request.key));
  if (admitted) admitted = budget_.take(size_of(request), step.out);
  if (!admitted) return step.out.answer(client, port::Failure{std::move(admitted.error()), {}});
  const Instant deadline = step.view.now + *request.timeout;
  const bool lacks_id = is_write(request.operation) && request.operation.request_id == 0;
  // The router itself may send a write twice. The id lets the second proposer find the first one's receipt.
  if (lacks_id) assign_session(request.operation);
  const bool peeks = request.operation.kind == Operation::Kind::query && !step.view.has_slow_disk(step.self) &&
                     std::ranges::count(step.view.ring.preference_list(step.partition_of(request.key)), step.self) > 0;
  const wire::RequestId id = step.next_request();
  forward(routes_.emplace(id, id, client, std::move(request), deadline, lacks_id, peeks), step);
}

bool Router::is_drained(const port::AtomicRequest& request, const port::View& view) const {
  if (view.now >= drain_->until || !is_write(request.operation)) return false;
  const ring::Home& stopped = drain_->stopped.of(request.key.bucket());
  return stopped.moving && stopped.site == view.ring.cluster() &&
         stopped.stamp() == view.ring.policy().sites.homes.of(request.key.bucket()).stamp();
}

bool Router::drain(ring::Homes stopped, const port::View& view) {
  drain_ = {std::move(stopped), view.now + drain_time};
  bool is_idle = true;
  routes_.for_each([&](const Route& route) { is_idle &= !is_drained(route.request, view); });
  return is_idle;
}

void Router::assign_session(Operation& operation) {
  ensure(operation.request_id == 0, "a client's request id is never replaced");
  // A session has one write at a time, since a register keeps only its last receipt. answer() frees it again.
  if (idle_sessions_.empty()) idle_sessions_.push_back({random_.nonzero()});
  operation.request_id = random_.nonzero();
  operation.session = idle_sessions_.back().id;
  operation.sequence = idle_sessions_.back().sequence + 1;
  idle_sessions_.pop_back();
}

void Router::read_and_subscribe(ring::Key key, Step& step) {
  const wire::RequestId id = step.next_request();
  port::AtomicRequest request{std::move(key), {}, subscribed_read_timeout};
  forward(routes_.emplace(id, id, std::nullopt, std::move(request), step.view.now + subscribed_read_timeout), step);
}

void Router::forward(Route& route, Step& step) {
  route.since = step.view.now;
  route.is_last_attempt = true;
  route.proposer = choose_proposer(route.request, route.tried, step);
  if (route.proposer == route.slow_proposer) route.slow_proposer = {};
  if (route.peeks) route.peeks = std::exchange(route.proposer, step.self) != step.self;
  if (route.proposer) return send_attempt(route, step);

  const Duration left = route.deadline - step.view.now;
  const bool may_wait =
      left > 3 * retry_pause && (step.view.admitted || *route.request.timeout - left < admission_wait);
  if (!route.error || !is_transient(route.error->code) || !may_wait)
    return refuse(route, route.error.value_or(Error{ErrorCode::unavailable, "no replica of the key is reachable"}),
                  step);
  route.tried.clear();
  route.error.reset();
}

void Router::send_attempt(const Route& route, Step& step) {
  const port::AtomicRequest& request = route.request;
  const Instant now = step.view.now;
  const Duration left = route.deadline - now;
  const Duration waited = *request.timeout - left;
  const auto attempt = [&] {
    Operation operation = request.operation;
    // A write that may have another attempt carries its age, so that the proposer checks how far its receipts reach.
    if (operation.retry_age_ms)
      *operation.retry_age_ms += (transit_allowance + waited) / 1ms;
    else if (route.may_be_applied())
      operation.retry_age_ms = waited / 1ms;
    return operation;
  };
  // The proposer gives up first, since only it can tell that a write had no effect.
  const Duration ttl = left * 9 / 10;
  const bool subscribes = !route.client;
  if (route.proposer == step.self) {
    const Purpose purpose = route.peeks ? Purpose::peek : Purpose::client;
    return run_here(request.key, {step.self, route.id, attempt(), purpose, now, now + ttl, subscribes}, request.earlier,
                    step);
  }
  step.out.notice(port::NoticeKind::request_forwarded);
  step.send(route.proposer,
            wire::AtomicForward{route.id, step.version_of(request.key), request.key.bytes, attempt(), ttl, subscribes});
}

void Router::on_message(NodeId from, wire::AtomicForward&& forward, Step& step) {
  const auto key = step.owned_key(std::move(forward.key), forward.epoch);
  if (!key) return step.reply(from, wire::AtomicOutcome{forward.request, key.error()});
  const Instant now = step.view.now;
  run_here(*key,
           {from, forward.request, std::move(forward.operation), Purpose::client, now, now + forward.ttl,
            forward.subscribes},
           {}, step);
}

void Router::run_here(const ring::Key& key, Job&& job, port::EarlierRead earlier, Step& step) {
  if (!learner_.take(key, job, earlier, step)) proposer_.submit(key, std::move(job), step);
}

void Router::on_message(NodeId from, wire::AtomicOutcome&& outcome, Step& step) {
  Route* found = routes_.find(outcome.request);
  if (found == nullptr) return;
  Route& route = *found;
  if (route.proposer != from) {
    if (route.slow_proposer != from) return;
    route.take_slow_proposer();
    route.in_doubt |= outcome.error && outcome.error->code == ErrorCode::in_doubt;
    const Operation& operation = route.request.operation;
    if (outcome.error || (is_write(operation) && !is_final(operation, outcome.result))) return;
  }
  if (outcome.error) return on_failure(route, *std::move(outcome.error), step);
  // "Not applied" is no answer while an abandoned attempt could still apply the write. A retry's receipt prevents that.
  const bool has_receipt = route.is_last_attempt && step.view.ring.policy().allows(ring::Feature::unapplied_receipts);
  if (route.unanswered > 0 && !has_receipt && !is_final(route.request.operation, outcome.result))
    return refuse(route, {ErrorCode::in_doubt, no_answer}, step);
  answer(route, std::move(outcome.result), step);
}

void Router::on_failure(Route& route, Error error, Step& step) {
  route.in_doubt |= error.code == ErrorCode::in_doubt;
  const auto is_worth_awaiting = [&](NodeId slow) {
    return slow && (route.may_be_applied() || !seems_down(slow, step.view));
  };
  if (error.code == ErrorCode::overloaded && is_worth_awaiting(route.slow_proposer)) {
    route.proposer = route.take_slow_proposer();
    route.is_last_attempt = false;
    return;
  }
  // A second proposer would only add to an overload.
  const bool is_late = error.code == ErrorCode::timed_out ||
                       (route.in_doubt && route.deadline - step.view.now < *route.request.timeout / 8);
  if (is_late || error.code == ErrorCode::overloaded || is_refused_by_all(error.code))
    return refuse(route, std::move(error), step);
  if (std::exchange(route.peeks, false)) return forward(route, step);
  route.tried.push_back(route.proposer);
  if (!route.error || is_transient(error.code)) route.error = std::move(error);
  forward(route, step);
}

void Router::abandon(Route& route, Step& step) {
  if (is_write(route.request.operation)) ++route.unanswered;
  on_failure(route, {ErrorCode::unavailable, no_answer}, step);
}

void Router::on_peer_lost(NodeId peer, Step& step) {
  routes_.for_each([&](Route& route) {
    if (route.slow_proposer == peer) route.slow_proposer = {};
    if (route.proposer == peer) abandon(route, step);
  });
}

bool Router::should_move(const Route& route, Step& step) {
  const port::View& view = step.view;
  const bool is_at_first_proposer = route.proposer && route.tried.empty();
  if (view.now < route.since + failover_delay || view.now >= route.deadline || !is_at_first_proposer) return false;
  const NodeId next = choose_proposer(route.request, {route.proposer}, step);
  if (!next) return false;
  if (seems_down(route.proposer, view))
    return view.peers.suspected(route.proposer) || view.now >= route.since + transfer_allowance(route.request);
  if (is_write(route.request.operation)) return false;  // that would risk a duel, and an answer in doubt
  const Duration round_trip =
      view.flow != nullptr ? std::max(view.flow->round_trip(route.proposer), view.flow->round_trip(next)) : Duration();
  const Duration timeout = failover_delay + 2 * round_trip + flow::hedge_backoff(view);
  return view.now >= route.since + timeout && flow::is_overdue(view, route.proposer, route.since, timeout, step.out);
}

void Router::poll(Step& step) {
  const Instant now = step.view.now;
  routes_.for_each([&](Route& route) {
    if (step.view.flow != nullptr && now >= route.since + probe_delay)
      step.view.flow->probe(route.proposer, now, step.out);
    if (should_move(route, step)) {
      route.slow_proposer = route.proposer;
      return abandon(route, step);
    }
    if (now < (route.proposer ? route.deadline : route.since + retry_pause)) return;
    route.in_doubt |= route.proposer && is_write(route.request.operation);
    if (now < route.deadline)
      forward(route, step);
    else
      refuse(route, {ErrorCode::timed_out, "the replicas of the key did not answer in time"}, step);
  });
}

void Router::refuse(const Route& route, Error error, Step& step) {
  // Any error but `in_doubt` tells the client that the write has no effect.
  if (route.may_be_applied()) {
    step.out.notice(port::NoticeKind::write_in_doubt);
    if (error.code == ErrorCode::overloaded) error.message = "its replicas are overloaded";
    error = {ErrorCode::in_doubt, "the write may have been applied: " + error.message};
  } else if (error.code == ErrorCode::timed_out) {
    step.out.notice(port::NoticeKind::request_timed_out);
  } else if (error.code != ErrorCode::overloaded && error.code != ErrorCode::disk_full &&
             !is_refused_by_all(error.code)) {
    error.code = ErrorCode::unavailable;  // the fault is a replica's, not the client's or this node's
  }
  answer(route, port::Failure{std::move(error), {}}, step);
}

template <class Reply>
void Router::answer(const Route& route, Reply&& reply, Step& step) {
  if (route.client) {
    const Operation& operation = route.request.operation;
    if (route.has_own_session) idle_sessions_.push_back({operation.session, operation.sequence});
    budget_.release(size_of(route.request));
    step.out.answer(*route.client, std::forward<Reply>(reply));
  } else {
    reads_.emplace_back(route.request.key, std::forward<Reply>(reply));
  }
  routes_.erase(route.id, route);
}

}  // namespace starling::atomic
