#include "runtime/sites/site_client.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/error.hpp"
#include "protocol/table.hpp"

namespace starling::runtime {
namespace {

constexpr Duration avoidance_time = 30s;
constexpr Duration unused_after = 20s;
/// For a node that answers greetings and nothing else. Its own timeouts should end a call long before.
constexpr Duration answer_timeout = 90s;
/// Holds the answer to a greeting, and an error.
constexpr std::size_t short_answer_bytes_max = 64 * 1024;

/// Returns whether another node, or a new connection, may not have this error.
bool is_fault_of_node(ErrorCode code) {
  using enum ErrorCode;
  return code == not_ready || code == unavailable || code == timed_out || code == unauthenticated ||
         code == wrong_cluster;
}

Result<Bytes> payload_of(const client::Connection::Answer& answer, std::size_t bytes_max) {
  if (answer.content.rest().size() > bytes_max + short_answer_bytes_max)
    return fail(ErrorCode::malformed, "the other site's answer is too long for its request");
  if (answer.failed) return std::unexpected(client::decode_node_error(answer.content));
  wire::Reader result = answer.content;
  Bytes payload(result.bytes());
  if (!result.finished()) return fail(ErrorCode::malformed, "the other site's answer is not a byte string");
  return payload;
}

/// Returns the advice for a site at which no node can be asked. Only `link add` does not know the site's cluster.
std::string remedy_for(ErrorCode code, const SiteClient::Site& site) {
  if (code == ErrorCode::wrong_cluster)
    return "correct the address with 'kvcli link set', or if the site is a new cluster, remove the link and add it "
           "again";
  if (code == ErrorCode::unauthenticated)
    return fmt::format("a secured site needs the current login of a user with the role link: give it with {}",
                       site.cluster.empty() ? "--link-login FILE" : "'kvcli link set NAME --link-login FILE'");
  return fmt::format("every node here must reach its client port ({} by default), not that for HTTP or Redis",
                     standard_client_port);
}

}  // namespace

SiteClient::SiteClient(client::Loop& loop, EventSink& sink, Site site, Duration timeout)
    : loop_(loop), sink_(sink), site_(std::move(site)), timeout_(timeout) {
  for (const HostPort& address : site_.given) paths_.push_back({new_endpoint(address, true)});
  for (const HostPort& address : site_.members)
    if (std::ranges::count(site_.given, address) == 0) paths_.push_back({new_endpoint(address, false)});
}

std::unique_ptr<client::Endpoint> SiteClient::new_endpoint(const HostPort& address, bool given) {
  client::Endpoint::Listener& listener = *this;
  auto endpoint =
      std::make_unique<client::Endpoint>(loop_, listener, site_.credentials, address, given, "starling-link", timeout_);
  endpoint->set_connect_timeout(timeout_);  // it takes three round trips, perhaps on a congested link
  endpoint->limit_answers(short_answer_bytes_max);
  return endpoint;
}

void SiteClient::start(port::SiteCall call) {
  const Instant now = client::Loop::now();
  if (call.route.elsewhere) avoid(choose());
  if (++last_msgid_ == 0) ++last_msgid_;  // zero is the greeting's
  calls_.emplace(last_msgid_,
                 Call{call.ticket, std::move(call.payload), call.route.wait, now, call.route.answer_bytes_max});
  if (choose() == nullptr) tick_connections(now);
  send_waiting_calls();
}

void SiteClient::tick() {
  const Instant now = client::Loop::now();
  for (auto call = calls_.begin(); call != calls_.end();) {
    const Result<> progress = check_progress(call->second, now);
    if (!progress) avoid(call->second.asked);
    call = progress ? std::next(call) : finish(call, std::unexpected(progress.error()));
  }
  for (const Path& path : paths_)  // the address may lead to the right cluster by now
    if (is_of_other_cluster(*path.endpoint) && now >= path.avoided_until) avoid(path.endpoint.get());
  std::erase_if(draining_, [this](const auto& endpoint) {
    return std::ranges::none_of(calls_, [&](const auto& call) { return call.second.asked == endpoint.get(); });
  });
  tick_connections(now);
}

bool SiteClient::is_unused() const { return calls_.empty() && client::Loop::now() >= last_finished_ + unused_after; }

void SiteClient::tick_connections(Instant now) {
  const bool given_may_work = std::ranges::any_of(paths_, [&](const Path& path) {
    const client::Endpoint& endpoint = *path.endpoint;
    return endpoint.configured() && !endpoint.failed() && !is_of_other_cluster(endpoint) && now >= path.avoided_until;
  });
  for (const Path& path : paths_) {
    path.endpoint->set_dormant(calls_.empty() || (given_may_work && !path.endpoint->configured()));
    path.endpoint->tick(now);
  }
  for (const auto& endpoint : draining_) endpoint->tick(now);
}

bool SiteClient::is_of_other_cluster(const client::Endpoint& endpoint) const {
  const std::string& cluster = endpoint.cluster_id();
  return endpoint.usable() && !site_.cluster.empty() && !cluster.empty() && cluster != site_.cluster;
}

client::Endpoint* SiteClient::choose() const {
  const Instant now = client::Loop::now();
  const Path* best = nullptr;
  for (const Path& path : paths_) {
    if (!path.endpoint->usable() || is_of_other_cluster(*path.endpoint)) continue;
    if (now >= path.avoided_until) return path.endpoint.get();
    if (best == nullptr || path.avoided_until < best->avoided_until) best = &path;
  }
  return best != nullptr ? best->endpoint.get() : nullptr;
}

void SiteClient::avoid(const client::Endpoint* endpoint) {
  const Instant now = client::Loop::now();
  const auto path = std::ranges::find(paths_, endpoint, [](const Path& one) { return one.endpoint.get(); });
  if (path == paths_.end()) return;
  if (!is_of_other_cluster(*endpoint)) {
    // If the fault is the whole site's, each connection should still last long enough to carry data.
    if (now < next_avoidance_) return;
    next_avoidance_ = now + timeout_;
  }
  path->avoided_until = now + avoidance_time;
  path->endpoint->set_dormant(true);
  draining_.push_back(std::exchange(path->endpoint, new_endpoint(endpoint->address(), endpoint->configured())));
}

void SiteClient::send_waiting_calls() {
  client::Endpoint* endpoint = choose();
  if (endpoint == nullptr) return;
  for (auto& [msgid, call] : calls_) {
    if (call.asked != nullptr) continue;
    call.asked = endpoint;
    const Bytes payload = std::move(call.payload);
    endpoint->send(msgid, client::Request(protocol::method("link.call"), {BytesView(payload)}));
  }
  limit_answers(*endpoint);
}

void SiteClient::limit_answers(client::Endpoint& endpoint) const {
  std::size_t most = 0;
  for (const auto& [msgid, call] : calls_)
    if (call.asked == &endpoint) most = std::max(most, call.answer_bytes_max);
  endpoint.limit_answers(most + short_answer_bytes_max);
}

Result<> SiteClient::check_progress(const Call& call, Instant now) const {
  if (call.asked != nullptr) {
    if (now < std::max(call.began + call.wait, call.asked->last_progress()) + answer_timeout) return {};
    return fail(ErrorCode::timed_out, call.asked->name() + " has not answered in time");
  }
  // An earlier failure does not count: the operator may just have removed its cause.
  const bool all_failed = std::ranges::all_of(paths_, [&](const Path& path) {
    return is_of_other_cluster(*path.endpoint) || (path.endpoint->failed() && path.endpoint->failed_at() >= call.began);
  });
  if (all_failed || now >= call.began + 2 * timeout_) return std::unexpected(unreachable_error());
  return {};
}

Error SiteClient::unreachable_error() const {
  ErrorCode code = ErrorCode::connection_lost;
  std::vector<std::string> causes;
  for (const Path& path : std::span(paths_).first(site_.given.size())) {
    const client::Endpoint& endpoint = *path.endpoint;
    std::string cause = endpoint.failed() ? endpoint.why() : "no answer yet";
    if (endpoint.refused()) code = ErrorCode::unauthenticated;
    if (endpoint.refused() && !site_.has_login) cause = "the link has no login";
    if (is_of_other_cluster(endpoint)) {
      code = ErrorCode::wrong_cluster;
      cause = fmt::format("it belongs to cluster {}, not to {}", endpoint.cluster_id(), site_.cluster);
    }
    causes.push_back(fmt::format("{} ({})", endpoint.name(), cause));
  }
  std::ranges::sort(causes);  // so that all nodes report the same
  const char* fault = code == ErrorCode::unauthenticated ? "cannot log in at" : "cannot reach the other site at";
  return {code, fmt::format("{} {}; {}", fault, fmt::join(causes, ", "), remedy_for(code, site_))};
}

SiteClient::Calls::iterator SiteClient::finish(Calls::iterator call, Result<Bytes> payload) {
  last_finished_ = client::Loop::now();
  sink_.handle(port::SiteAnswer{call->second.ticket, std::move(payload)});
  return calls_.erase(call);
}

void SiteClient::on_usable(client::Endpoint&) { send_waiting_calls(); }

void SiteClient::on_answer(client::Endpoint& endpoint, const client::Connection::Answer& answer) {
  const auto call = calls_.find(answer.msgid);
  if (call == calls_.end() || call->second.asked != &endpoint) return;
  Result<Bytes> payload = payload_of(answer, call->second.answer_bytes_max);
  if (!payload && is_fault_of_node(payload.error().code)) avoid(&endpoint);
  finish(call, std::move(payload));
  limit_answers(endpoint);
}

void SiteClient::on_unusable(client::Endpoint& endpoint, const std::string& why) {
  const auto lost = fail(ErrorCode::connection_lost, fmt::format("lost {}: {}", endpoint.name(), why));
  for (auto call = calls_.begin(); call != calls_.end();)
    call = call->second.asked == &endpoint ? finish(call, lost) : std::next(call);
}

}  // namespace starling::runtime
