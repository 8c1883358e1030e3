#include "client/dispatcher.hpp"

#include <algorithm>
#include <cstdio>

#include "client/answer.hpp"
#include "client/error.hpp"
#include "client/request.hpp"

namespace starling::client {
namespace {

constexpr Duration ring_refresh_period = 30s;
constexpr Duration ring_refresh_pause = 1s;                  ///< after a failure, and while there is no ring yet
constexpr Duration settled_after = 2 * ring_refresh_period;  ///< others have heard of it by then
constexpr Duration search_period = 2s;                       ///< while a member is not found at its address
constexpr Duration slow_write = 250ms;                       ///< the ring may name a slow disk by now
constexpr std::size_t spare_max = 1024;
constexpr std::chrono::milliseconds busy_tick = 20ms;
constexpr std::chrono::milliseconds idle_tick = 100ms;
constexpr int watch_pause_factor = 4;  ///< thousands of watches may fail together

/// Whether an error hints that the ring or the members are not what we think.
bool hints_at_change(api::ErrorCode code) {
  using enum api::ErrorCode;
  return code == connection_lost || code == unavailable || code == not_ready || code == timed_out;
}

api::Error missing_features_error(const Call& call, Features missing) {
  std::string options;
  for (const protocol::Option* option : call.request.method().options)
    if ((feature_named(option->feature) & missing) != 0)
      options.append(options.empty() ? "" : ", ").append(option->name);
  if ((missing & feature_named(protocol::in_collection.feature)) != 0) options = "atomic items";
  if ((missing & collections_feature) != 0) options = "collections";
  return {.code = api::ErrorCode::unsupported,
          .message = call.asked->name() + " runs a release without " + options +
                     ": upgrade every member, then run 'kvcli cluster upgrade finish'"};
}

/// Returns whether the attempt says how long ago the first one began. Release 0.4.0 does not list that feature: it
/// takes the age for atomic keys, but refuses a touch that has one.
bool states_age(const Call& call) {
  if ((!call.in_doubt && !call.retry_age) || !call.request.method().has(protocol::retry_age_ms)) return false;
  return call.target == Target::proposer ||
         (call.asked->features() & feature_named(protocol::retry_age_ms.feature)) != 0;
}

Request with_time(Request request, const protocol::Option& option, std::chrono::milliseconds time) {
  request.add(option, std::optional(time));
  return request;
}

}  // namespace

Dispatcher::Dispatcher(Loop& loop, const api::ClientOptions& options, Credentials credentials,
                       std::vector<HostPort> configured, Random random)
    : options_(options),
      random_(random),
      router_(loop, *this, options, std::move(credentials), std::move(configured), random_.next()) {}

void Dispatcher::start(std::unique_ptr<Call> call) {
  if (stopped_) return hand_over(*call, refuse(api::ErrorCode::connection_lost, "the client was closed"));
  if (calls_.size() >= options_.calls_max + (refreshing_ ? 1 : 0)) {
    hand_over(*call, refuse(api::ErrorCode::overloaded, "this client has " + std::to_string(calls_.size()) +
                                                            " calls under way; wait for some of them"));
    return;
  }
  if (call->session) {
    call->session = sessions_.take(random_);
    call->request.add(protocol::request_id, call->session->request_id());
  }
  if (call->watch_until) ++watches_;
  Call& entered = enter(next_msgid(), std::move(call));
  if (entered.retry_at <= entered.began || entered.retry_at <= Loop::now()) attempt(last_msgid_, entered);
}

std::uint32_t Dispatcher::next_msgid() {
  do ++last_msgid_;
  while (last_msgid_ == 0 || calls_.contains(last_msgid_));
  return last_msgid_;
}

Call& Dispatcher::enter(std::uint32_t msgid, std::unique_ptr<Call> call) {
  if (spare_.empty()) return *(calls_[msgid] = std::move(call));
  Calls::node_type entry = std::move(spare_.back());
  spare_.pop_back();
  entry.key() = msgid;
  entry.mapped() = std::move(call);
  return *calls_.insert(std::move(entry)).position->second;
}

std::unique_ptr<Call> Dispatcher::take_out(std::uint32_t msgid) {
  Calls::node_type entry = calls_.extract(msgid);
  std::unique_ptr<Call> call = std::move(entry.mapped());
  if (spare_.size() < spare_max) spare_.push_back(std::move(entry));
  return call;
}

void Dispatcher::attempt(std::uint32_t msgid, Call& call) {
  const bool was_held = std::exchange(call.is_held, false);
  if (router_.dial_for(call)) disturbed_ = Loop::now();
  call.asked = router_.choose(call);
  if (!call.asked) {
    if (router_.is_locked_out(call)) return finish_failed(msgid, call, router_.no_node_error(call, true));
    const bool refused_earlier = router_.retry_logins_refused_before(call.began);
    if (options_.fail_fast && call.target != Target::transfer && !refused_earlier &&
        router_.nobody_can_be_reached(call.target))
      finish_failed(msgid, call, router_.no_node_error(call));
    return;
  }
  if (const Features missing = call.request.needs() & ~call.asked->features(); missing != 0)
    return finish_failed(msgid, call, missing_features_error(call, missing));
  // Watches and administration are exempt from the node's window and the retry budget.
  const bool is_throttled = (call.token || call.request.method().has(protocol::cursor)) && !call.watch_until;
  if (is_throttled && !admit(msgid, call, was_held)) return;
  call.attempt_began = Loop::now();
  if (call.watch_until) {
    // Silence is normal for so long. The endpoint's greetings detect a frozen node meanwhile.
    const auto left = std::max(1ms, std::chrono::ceil<std::chrono::milliseconds>(*call.watch_until - Loop::now()));
    call.attempt_timeout = left + options_.attempt_timeout;
    return call.asked->send(msgid, with_time(call.request, protocol::timeout_ms, left));
  }
  if (!states_age(call)) return call.asked->send(msgid, call.request);
  const auto elapsed = std::chrono::ceil<std::chrono::milliseconds>(call.attempt_began - call.began);
  call.asked->send(msgid, with_time(call.request, protocol::retry_age_ms, call.retry_age.value_or(0ms) + elapsed));
}

bool Dispatcher::admit(std::uint32_t msgid, Call& call, bool was_held) {
  NodeWindow& window = call.asked->window();
  // A write in doubt has nothing to lose by a late attempt, and goes first. Nor has a read, but it goes last.
  const Duration timeout = call.deadline - call.began;
  const Instant latest = call.deadline - (call.in_doubt ? timeout / 10 : window.time_needed(timeout));
  const Instant last = call.effect == Effect::reads ? call.deadline - timeout / 10 : latest;
  const bool is_late = was_held && Loop::now() >= (window.waiting.empty() ? last : latest);
  if (!is_late && window.has_space() && (!call.is_budgeted || retries_.take(Loop::now()))) {
    window.enter();
    return call.in_window = true;
  }
  const Endpoint* node = std::exchange(call.asked, nullptr);
  if (Loop::now() >= last) {
    const std::string words = node->name() + " is overloaded, and this call has waited in vain for its turn";
    finish_failed(msgid, call, call.last_error.value_or(api::Error{api::ErrorCode::overloaded, {}, words, {}}));
  } else if (is_late || (Loop::now() >= latest && !window.has_space())) {
    call.is_held = true;
    call.retry_at = last;
    window.late.push_back(msgid);
  } else if (!window.has_space()) {
    call.is_held = true;
    call.retry_at = latest;
    call.in_doubt || call.renews_lease ? window.waiting.push_front(msgid) : window.waiting.push_back(msgid);
  }
  return false;
}

void Dispatcher::leave_window(Call& call) {
  if (!std::exchange(call.in_window, false)) return;
  NodeWindow& window = call.asked->window();
  window.leave();
  while (!window.late.empty() && !calls_.contains(window.late.front())) window.late.pop_front();
  while (!(window.waiting.empty() && window.late.empty()) && window.has_space() && !stopped_) {
    auto& queue = window.waiting.empty() ? window.late : window.waiting;
    const auto next = calls_.find(queue.front());
    queue.pop_front();
    if (next == calls_.end() || !next->second->is_held) continue;
    next->second->retry_at = {};
    attempt(next->first, *next->second);
  }
}

void Dispatcher::on_answer(Endpoint& endpoint, const Connection::Answer& answer) {
  auto found = calls_.find(answer.msgid);
  if (found == calls_.end() || found->second->asked != &endpoint) return;  // it ended, or went elsewhere
  const Call& call = *found->second;
  if (call.effect == Effect::by_request_id && endpoint.last_progress() - call.attempt_began >= slow_write)
    next_refresh_ = std::min(next_refresh_, Loop::now() + ring_refresh_pause);
  if (!answer.failed) {
    endpoint.window().on_success(call.attempt_began, call.attempt_timeout, endpoint.last_progress());
    retries_.on_success(call.is_budgeted && call.in_window);
    return finish(answer.msgid, answer.content);
  }
  api::Error error = decode_error(answer.content);
  if (error.code != api::ErrorCode::unauthenticated)
    return on_attempt_failed(answer.msgid, *found->second, std::move(error));
  // The login has been revoked, and nothing was done. The call waits for another node or a new login.
  if (std::exchange(found->second->in_window, false)) endpoint.window().leave();
  found->second->asked = nullptr;
  found->second->last_error = error;
  endpoint.log_in_again(error.message);
}

void Dispatcher::on_attempt_failed(std::uint32_t msgid, Call& call, api::Error error) {
  const bool is_overloaded = error.code == api::ErrorCode::overloaded;
  if (is_overloaded && call.in_window) call.asked->window().on_overloaded(call.attempt_began, Loop::now());
  leave_window(call);
  const Endpoint* asked = std::exchange(call.asked, nullptr);
  call.is_budgeted = may_be_overload(error.code);
  ++call.attempts;
  if (error.outcome == api::Outcome::in_doubt) call.in_doubt = true;
  if (hints_at_change(error.code)) next_refresh_ = std::min(next_refresh_, Loop::now() + ring_refresh_pause);
  const bool too_few = error.code == api::ErrorCode::unavailable || error.code == api::ErrorCode::timed_out;
  if (too_few && call.fallback) call.request = std::move(*std::exchange(call.fallback, {}));
  const Duration pause = pause_before_retry(error, call.attempts, random_);
  call.retry_at = Loop::now() + (call.watch_until ? watch_pause_factor * pause : pause);
  // The next attempt may wait as long in the node's queue, and then needs time for its work.
  Duration needed = is_overloaded && !call.watch_until ? 2 * (Loop::now() - call.attempt_began) : Duration();
  if (call.effect == Effect::reads) needed = std::min(needed, (call.deadline - call.began) / 10);
  if (!worth_repeating(call.effect, error, asked != nullptr) || call.retry_at + needed >= call.deadline)
    return finish_failed(msgid, call, std::move(error));
  tell({.kind = api::Client::Event::Kind::repeated,
        .method = call.name(),
        .what = error.message,
        .attempts = call.attempts,
        .took = std::chrono::duration_cast<std::chrono::microseconds>(Loop::now() - call.began),
        .in_doubt = error.outcome == api::Outcome::in_doubt},
       asked);
  call.last_error = std::move(error);
  if (call.retry_at <= Loop::now()) attempt(msgid, call);
}

void Dispatcher::finish_failed(std::uint32_t msgid, Call& call, api::Error error) {
  finish(msgid, std::unexpected(final_error(std::move(error), call.in_doubt || call.retry_age)));
}

void Dispatcher::finish(std::uint32_t msgid, api::Result<wire::Reader> result) {
  // Out of the map first: who hears of it may start the next call.
  std::unique_ptr<Call> call = take_out(msgid);
  leave_window(*call);
  router_.on_finished(*call);
  if (call->session) sessions_.keep(*call->session);
  if (call->watch_until) --watches_;
  if (options_.on_event) {
    const Duration took = Loop::now() - call->began;
    tell({.kind = api::Client::Event::Kind::ended,
          .method = call->name(),
          .what = result ? std::string_view() : std::string_view(result.error().message),
          .attempts = call->attempts + (result ? 1 : 0),
          .took = std::chrono::duration_cast<std::chrono::microseconds>(took)});
  }
  hand_over(*call, std::move(result));
  call_pool_.keep(std::move(call));
}

void Dispatcher::hand_over(Call& call, api::Result<wire::Reader> result) {
  try {
    call.finish(std::move(result));
  } catch (const std::exception& error) {
    tell_of_throw(call, error.what());
  } catch (...) {
    tell_of_throw(call, "something that is no std::exception");
  }
}

void Dispatcher::tell_of_throw(const Call& call, const char* what) {
  if (options_.on_event)
    return tell({.kind = api::Client::Event::Kind::callback_threw, .method = call.name(), .what = what});
  std::fprintf(stderr, "starling: a callback of %s has thrown, and the client goes on: %s\n",
               std::string(call.name()).c_str(), what);
}

void Dispatcher::tell(api::Client::Event event, const Endpoint* where) {
  using enum api::Client::Event::Kind;
  if (event.kind != ended && event.kind != callback_threw) disturbed_ = Loop::now();
  if (!options_.on_event) return;
  const std::string node = where ? where->name() : "";
  event.node = node;
  try {
    options_.on_event(event);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "starling: a listener for events has thrown: %s\n", error.what());
  }
}

void Dispatcher::for_calls(auto matches, auto act) {
  std::vector<std::uint32_t> matching;
  for (const auto& [msgid, call] : calls_)
    if (matches(*call)) matching.push_back(msgid);
  std::ranges::sort(matching);  // oldest first, or one could wait for the retry budget for ever
  for (const std::uint32_t msgid : matching)
    if (const auto found = calls_.find(msgid); found != calls_.end()) act(msgid, *found->second);
}

void Dispatcher::on_usable(Endpoint& endpoint) {
  tell({.kind = api::Client::Event::Kind::connected}, &endpoint);
  router_.on_usable();
  if (!router_.view().known()) refresh_ring();
  attempt_unsent();
}

void Dispatcher::attempt_unsent() {
  for_calls([](const Call& call) { return !call.asked && call.attempts == 0; },
            [&](std::uint32_t msgid, Call& call) { attempt(msgid, call); });
}

void Dispatcher::on_unusable(Endpoint& endpoint, const std::string& why) {
  tell({.kind = api::Client::Event::Kind::disconnected, .what = why}, &endpoint);
  next_refresh_ = std::min(next_refresh_, Loop::now() + ring_refresh_pause);
  auto asked_it = [&](const Call& call) { return call.asked == &endpoint; };
  for_calls(asked_it, [&](std::uint32_t msgid, Call& call) {
    ++call.lost;
    // The node may have done all of it before it broke.
    std::string words = "lost " + endpoint.name() + ": " + why;
    on_attempt_failed(msgid, call, {api::ErrorCode::connection_lost, call.unanswered(), std::move(words), {}});
  });
  if (!options_.fail_fast || !router_.nobody_can_be_reached(Target::member)) return;
  for_calls([](const Call& call) { return !call.asked && call.target != Target::transfer; },
            [&](std::uint32_t msgid, Call& call) { attempt(msgid, call); });
}

void Dispatcher::tick() {
  Instant now = Loop::now();
  router_.forget_old_addresses([this](const Endpoint& endpoint) {
    return std::ranges::any_of(calls_, [&](const auto& entry) { return entry.second->asked == &endpoint; });
  });
  router_.tick(now);
  if (now >= next_refresh_) refresh_ring();
  auto due = [&](const Call& call) {
    if (call.stop.stop_requested()) return true;
    if (!call.asked) return now >= call.deadline || now >= call.retry_at;
    const Instant got_on = std::max(call.attempt_began, call.asked->last_progress());
    return now >= call.deadline || now - got_on >= call.attempt_timeout;
  };
  for_calls(due, [&](std::uint32_t msgid, Call& call) { tick_call(msgid, call, now); });
}

void Dispatcher::tick_call(std::uint32_t msgid, Call& call, Instant now) {
  if (call.stop.stop_requested()) {
    if (call.asked && call.unanswered() == api::Outcome::in_doubt) call.in_doubt = true;
    return finish_failed(msgid, call, {api::ErrorCode::timed_out, {}, "its caller has stopped it", {}});
  }
  if (!call.asked && now < call.deadline) return attempt(msgid, call);
  if (!call.asked)
    return finish_failed(msgid, call, call.last_error ? *std::move(call.last_error) : router_.no_node_error(call));
  // Others are asked first for a while. The calls of others there have their own time.
  if (call.asked->last_progress() < call.attempt_began) call.asked->doubt();
  std::string words = "the node did not answer in time";
  if (call.last_error && call.last_error->code == api::ErrorCode::overloaded)
    words += ", after this refusal: " + call.last_error->message;
  // Only the answer to the last attempt ends a write: after an earlier "not applied", a retry could still apply.
  if (call.effect == Effect::by_request_id) {
    std::unique_ptr<Call> retried = take_out(msgid);
    enter(msgid = next_msgid(), std::move(retried));
  }
  on_attempt_failed(msgid, call, {api::ErrorCode::timed_out, call.unanswered(), std::move(words), {}});
}

bool Dispatcher::was_disturbed() const { return Loop::now() < disturbed_.load() + settled_after; }

std::chrono::milliseconds Dispatcher::tick_period() const {
  if (calls_.empty()) return idle_tick;
  // Watches need only enough ticks to greet a silent node before giving it up.
  return calls_.size() == watches_ ? std::clamp(options_.attempt_timeout / 10, busy_tick, idle_tick) : busy_tick;
}

void Dispatcher::stop() {
  stopped_ = true;
  for_calls([](const Call&) { return true; },
            [&](std::uint32_t msgid, Call& call) {
              if (call.asked && call.unanswered() == api::Outcome::in_doubt) call.in_doubt = true;
              finish_failed(msgid, call, {api::ErrorCode::connection_lost, {}, "the client was closed", {}});
            });
}

void Dispatcher::refresh_ring() {
  next_refresh_ = Loop::now() + (!router_.view().known()         ? ring_refresh_pause
                                 : router_.reaches_all_members() ? ring_refresh_period
                                                                 : search_period);
  if (std::exchange(refreshing_, true)) return;
  auto call = std::make_unique<Call>();
  call->request.begin(protocol::method("cluster.ring"), {});
  call->target = Target::member;  // the configured nodes may be cut off from the others
  call->routing = Routing::ring_order;
  call->attempt_timeout = options_.attempt_timeout;
  call->began = Loop::now();
  call->deadline = call->began + options_.timeout;
  call->finish = [this](api::Result<wire::Reader> result) {
    refreshing_ = false;
    if (!result) return;
    if (api::Result<api::RingInfo> ring = decode<api::RingInfo>(*result)) on_ring(*std::move(ring));
  };
  start(std::move(call));
}

void Dispatcher::on_ring(api::RingInfo ring) {
  if (!router_.accepts_cluster(ring.cluster_id)) return;
  const std::uint64_t epoch = ring.epoch, known = router_.view().epoch();
  if (router_.learn(std::move(ring))) disturbed_ = Loop::now();
  if (epoch > known) tell({.kind = api::Client::Event::Kind::ring_changed, .what = std::to_string(epoch)});
  if (router_.view().known())
    next_refresh_ = Loop::now() + (router_.reaches_all_members() ? ring_refresh_period : search_period);
  warn_of_unknown_zone();
  if (known == 0) attempt_unsent();
}

/// Only warns, because a program must survive the removal of its zone's nodes.
void Dispatcher::warn_of_unknown_zone() {
  const std::string warning = router_.view().zone_warning();
  if (std::exchange(zone_is_unknown_, !warning.empty()) || warning.empty()) return;
  if (options_.on_event) return tell({.kind = api::Client::Event::Kind::unknown_zone, .what = warning});
  std::fprintf(stderr, "starling: %s\n", warning.c_str());
}

}  // namespace starling::client
