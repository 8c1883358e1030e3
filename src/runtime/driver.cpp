#include "runtime/driver.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <iterator>
#include <utility>
#include <variant>

#include "gateway/http/session.hpp"
#include "gateway/msgpack/session.hpp"
#include "gateway/redis/session.hpp"
#include "gateway/text/session.hpp"
#include "port/own_request.hpp"
#include "redis/lua/script.hpp"
#include "runtime/metrics/machine_metrics.hpp"
#include "runtime/process/descriptors.hpp"
#include "runtime/process/memory_limit.hpp"
#include "wire/object_bytes.hpp"

namespace starling::runtime {

namespace {

ClientLimits client_limits() {
  ClientLimits limits;
  limits.connections_max = std::min(limits.connections_max, descriptors_for_clients(descriptors_max()));
  return limits;
}

/// How exactly time-outs of connections are kept.
constexpr auto tick_period = 250ms;
/// How long a node may take to say goodbye.
constexpr std::uint64_t goodbye_ms = 10'000;
/// The part of that time in which it still serves the commands that Redis clients have sent.
constexpr Duration wind_down_time = 4s;

PeerTraffic::Others other_traffic(const PeerLinks& links, const Datagrams& datagrams) {
  const auto [hello, keepalive, transport] = links.overhead();
  return {{"gossip", datagrams.sent_bytes()}, {"hello", hello}, {"keepalive", keepalive}, {"transport", transport}};
}

/// Returns the thread's processor time. Reading it is a system call, so that is done once per tick of the coarse clock.
Duration script_clock() {
  const auto read = [](clockid_t clock) {
    timespec time{};
    clock_gettime(clock, &time);
    return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
  };
  thread_local Duration tick, used;
  if (const Duration now = read(CLOCK_MONOTONIC_COARSE); std::exchange(tick, now) != now)
    used = read(CLOCK_THREAD_CPUTIME_ID);
  return used;
}

}  // namespace

Driver::Driver(Loop& loop, Log& log, node::Node& node, ShardLane& lane, NodeSecurity& security,
               const wire::Hello& hello, Random random, std::filesystem::path data_dir,
               std::optional<std::uint32_t> nodes_per_machine)
    : loop_(loop),
      log_(log),
      node_(node),
      security_(security),
      freed_memory_(memory_max(nodes_per_machine)),
      usage_(
          std::move(data_dir), [&lane] { return lane.counts(); },
          [&log](const std::string& warning) { log.warning(warning); }, loop.now(), nodes_per_machine),
      streams_(loop),
      timers_(loop, *this),
      datagrams_(loop, *this, log, security.credentials()),
      links_(loop, streams_, *this, log, hello, security.credentials()),
      clients_(loop, streams_, *this, log, security.credentials(), random.next() >> 1, client_limits()),
      housekeeping_(gateway_, *this, log, random.fork(), loop.now()),
      ticking_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }),
      patience_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }),
      disk_(loop, *this, lane, [this](Error error) {
        outbox_.notice(port::NoticeKind::storage_poisoned, port::Severity::error, {}, error.message);
        outbox_.add(port::Halt{true, std::move(error.message)});
      }) {
  // A value is copied on its way, so requests take up to three times what they are charged.
  gateway_.budget.limit = std::min(gateway_.budget.limit, memory_max(nodes_per_machine) / 5);
  redis::set_script_clock(script_clock);
  ticking_->data = this;
  patience_->data = this;
  gateway_.access.audit = [this](const gateway::AuditEvent& event) { security_.audit(event); };
  security_.apply_to(gateway_.access);
  security_.credentials().subscribe([this] {
    if (security_.apply_to(gateway_.access)) clients_.recheck();
  });
}

void Driver::set_limits(const Settings& settings) { users_.set_limits(settings, client_limits().connections_max); }

Result<> Driver::listen(const Address& peers, const Address& clients) {
  if (auto listening = datagrams_.listen(peers); !listening) return listening;
  if (auto listening = links_.listen(peers); !listening) return listening;
  return clients_.listen(clients, "clients", [this] { return std::make_unique<gateway::Session>(gateway_); });
}

Clients::Greet Driver::greeter(const gateway::http::Settings& settings) {
  return [this, settings] { return std::make_unique<gateway::http::Session>(gateway_, settings); };
}

Clients::Greet Driver::greeter(gateway::redis::Settings settings) {
  redis_.settings = settings;
  redis_.check_quorums = [this] { return node_.check_quorums(); };
  redis_.log_warning = [this](const std::string& warning) { log_.warning(warning); };
  return [this] { return gateway::redis::make_session(redis_, {.in_flight_pause = 128, .follows_node = true}); };
}

Result<> Driver::listen_http(const Address& at, const gateway::http::Settings& settings) {
  return clients_.listen(at, "HTTP", greeter(settings));
}

Result<> Driver::listen_redis(const Address& at, gateway::redis::Settings settings) {
  if (!at) return {};
  auto listening = clients_.listen(at, "Redis clients", greeter(settings));
  if (listening) log_.info(fmt::format("serves Redis clients on {}", to_string(at)));
  return listening;
}

Result<> Driver::update_text_port(const Address& at) {
  if (!at || stopping_ || clients_.listens(at) == security_.serves_text()) return {};
  if (clients_.listens(at)) {
    clients_.stop_listening(at);
    return {};
  }
  const auto greet = [this] { return std::make_unique<gateway::TextSession>(gateway_, security_.text_user()); };
  auto listening = clients_.listen(at, "plain text", greet, false);
  if (listening) log_.info(fmt::format("serves plain sockets on {}", to_string(at)));
  return listening;
}

void Driver::start() {
  loop_.on_turn_end([this] { end_turn(); });
  uv_timer_start(
      ticking_.get(), [](uv_timer_t* timer) { static_cast<Driver*>(timer->data)->tick(); }, tick_period.count(),
      tick_period.count());
  next_tick_ = loop_.now() + tick_period;
  update_usage(loop_.now());  // for the first request to join
  node_.start(loop_.now(), outbox_);
}

void Driver::move_to(const node::AddressChanged& addresses) {
  log_.announce(fmt::format("this node's host name has a new address: announcing {} to clients and {} to peers",
                            to_string(addresses.client), to_string(addresses.peer)));
  links_.move_to(addresses.peer);
  node_.step(addresses, loop_.now(), outbox_);
}

void Driver::stop() {
  stopping_ = true;
  clients_.stop_listening();
  wind_down_by_ = loop_.now() + wind_down_time;
  wind_down();
  uv_timer_start(
      patience_.get(),
      [](uv_timer_t* timer) {
        auto* self = static_cast<Driver*>(timer->data);
        self->log_.warning("graceful shutdown timed out; stopping now");
        self->outbox_.add(port::Halt{});
      },
      goodbye_ms, 0);
}

void Driver::wind_down() {
  if (!wind_down_by_ || (clients_.wind_down() && loop_.now() < *wind_down_by_)) return;
  wind_down_by_.reset();
  handle(port::StopAsked{});
}

void Driver::on_message(NodeId from, wire::Message&& message) {
  events_.emplace_back(std::in_place_type<port::MessageArrived>, from, std::move(message));
}

void Driver::on_stored(port::Ticket ticket, Result<storage::Answer>&& answer) {
  events_.emplace_back(std::in_place_type<port::StorageAnswered>, ticket, std::move(answer));
}

void Driver::on_asked(port::ClientToken token, port::ClientRequest&& request, WallTime wall, port::Priority priority) {
  if (std::holds_alternative<port::StatusRequest>(request)) update_usage(loop_.now());
  events_.emplace_back(std::in_place_type<port::ClientAsked>, token, std::move(request), wall, priority);
}

void Driver::end_turn() {
  // Until quiet: an answer of the disk may lead to a further command, a broken write to an event.
  do {
    step_all();
    disk_.hand_over();
    if (sites_) sites_->flush();
    if (!events_.empty()) continue;
    if (halted_) {
      clients_.on_shutdown();
      streams_.flush();
    } else {
      streams_.flush_or_gather();
    }
  } while (!events_.empty() || streams_.has_to_write());
  if (halted_) loop_.stop();
}

void Driver::step_all() {
  stepping_.swap(events_);
  const Instant now = loop_.now();
  freed_memory_.update(gateway_.budget.used > gateway_.budget.limit / 2, now);
  node_.set_wall_time(loop_.wall_lately());
  node_.step(stepping_, now, outbox_);
  stepping_.clear();
  gateway_.free_requests = node_.free_requests();
  if (users_.update()) clients_.recheck();
  for (port::Effect& effect : outbox_.effects()) std::visit([this](auto& one) { carry_out(one); }, effect);
  outbox_.clear();
}

void Driver::tick() {
  const Instant now = loop_.now();
  lateness_.add(std::chrono::duration<double>(std::max(now - next_tick_, Duration::zero())).count());
  if (now >= next_tick_ + tick_period) gateway_.last_pause = {next_tick_ - tick_period, now};
  next_tick_ = now + tick_period;
  log_.tick(now);
  security_.tick();
  datagrams_.tick();
  links_.tick();
  if (sites_) sites_->tick();
  if (users_.tick(now)) clients_.recheck();
  clients_.tick();
  wind_down();
  node_.set_cpu_saturated(node_.has_waiting_requests() && processors_.is_saturated(now));
  update_usage(now);
  housekeeping_.tick(now);
}

void Driver::update_usage(Instant now) {
  wire::Usage usage = usage_.update(now);
  usage.security = security_.status();
  usage.security->plain_clients = clients_.plain_connections() + clients_.plain_closed_lately();
  usage.security->plain_peers = links_.plain_connections();
  usage.chunks = gateway_.unreferenced;
  usage.load = clients_.requests().recent_load(gateway_.shed + gateway_.users.refusals(), now);
  users_.append_to(usage);
  redis_.update(usage);
  if (!warning_.empty()) usage.warnings.push_back(warning_);
  housekeeping_.set_usage(usage);
  node_.set_usage(usage, now);
}

/// A node that waits for an answer to one that is dropped is told that none came in time.
void Driver::carry_out(port::SendMessage& effect) {
  if (const std::size_t bytes = wire::object_bytes(effect.message); bytes > wire::object_bytes_max)
    return log_.error(fmt::format("a message with objects of {} bytes for node {} is too large, and dropped", bytes,
                                  to_string(effect.to)));
  links_.send(effect.to, effect.message);
}

void Driver::carry_out(port::AnswerClient& effect) {
  if (port::is_own_request(effect.token)) return housekeeping_.answer(effect.token, std::move(effect.reply));
  if (auto* stats = std::get_if<port::StatsReply>(&effect.reply)) add_counters(*stats);
  if (auto* status = std::get_if<port::StatusReply>(&effect.reply)) {
    if (auto shortage = clients_.shortage()) status->problems.push_back(*std::move(shortage));
    std::ranges::move(links_.problems(), std::back_inserter(status->problems));
    std::ranges::move(security_.problems(), std::back_inserter(status->problems));
  }
  clients_.answer(effect.token, std::move(effect.reply));
}

void Driver::carry_out(port::JoinedCluster& effect) {
  cluster_ = effect.cluster;
  links_.join(effect.cluster);
}

void Driver::carry_out(port::BecameReady&) {
  if (ready_) ready_();
}

void Driver::carry_out(port::Halt& effect) {
  if (!halted_) halted_ = std::move(effect);
}

void Driver::carry_out(port::SiteCall& effect) {
  if (!sites_) sites_.emplace(loop_, *this, Random(system_random()));
  // An answer is held two or three times while it is decoded.
  effect.route.answer_bytes_max = std::min(effect.route.answer_bytes_max, gateway_.budget.limit / 2);
  sites_->start(std::move(effect));
}

void Driver::add_counters(port::StatsReply& reply) const {
  reply.counters.emplace_back("client_connections", clients_.connections());
  reply.counters.emplace_back("client_requests_in_flight", clients_.in_flight());
  reply.counters.emplace_back("client_watches", clients_.watches());
  reply.counters.emplace_back("clients_cut_off", clients_.cut_off());
  reply.counters.emplace_back("clients_dismissed", clients_.dismissed());
  reply.counters.emplace_back("clients_evicted", clients_.evicted());
  reply.counters.emplace_back("peer_links", links_.links_up());
  reply.counters.emplace_back("datagrams_unsent", datagrams_.dropped());
  for (auto& counted : links_.traffic().counters(other_traffic(links_, datagrams_)))
    reply.counters.push_back(std::move(counted));
  for (auto& counted : log_.counts()) reply.counters.push_back(std::move(counted));
  reply.metrics = metrics();
}

std::vector<port::Metric> Driver::metrics() const {
  std::vector<port::Metric> metrics = machine_metrics();
  usage_.append_to(metrics);
  clients_.requests().append_to(metrics);
  metrics.push_back(port::gauge("starling_client_connections", "Open client connections.",
                                static_cast<double>(clients_.connections())));
  metrics.push_back(port::gauge("starling_requests_in_flight", "Client requests in progress, excluding watches.",
                                static_cast<double>(clients_.in_flight())));
  metrics.push_back(port::gauge("starling_watches", "Client watches that are waiting for a change.",
                                static_cast<double>(clients_.watches())));
  metrics.push_back(port::gauge("starling_peer_connections", "Established connections to other nodes.",
                                static_cast<double>(links_.links_up())));
  security_.append_to(metrics);
  users_.append_to(metrics);
  metrics.push_back(port::counter("starling_redis_unsupported_total", "Redis commands refused for a missing feature.",
                                  static_cast<double>(redis_.counters.unsupported)));
  const auto sample = [](std::string_view label, const char* value, std::uint64_t count) {
    return port::Metric::Sample{{{label, value}}, static_cast<double>(count)};
  };
  metrics.push_back(
      {"starling_plain_connections",
       "Open connections without TLS or a login.",
       port::Metric::Type::gauge,
       {sample("port", "client", clients_.plain_connections()), sample("port", "peer", links_.plain_connections())}});
  metrics.push_back(
      {"starling_refusals_total",
       "Connections and datagrams refused before a login.",
       port::Metric::Type::counter,
       {sample("kind", "client_tls", clients_.tls_failures()), sample("kind", "client_evicted", clients_.evicted()),
        sample("kind", "peer", links_.refused()), sample("kind", "datagram", datagrams_.refused()),
        sample("kind", "datagram_replayed", datagrams_.replayed())}});
  links_.traffic().append_to(metrics, other_traffic(links_, datagrams_));
  metrics.push_back(port::counter("starling_client_sent_bytes_total", "Bytes sent to clients, without packet headers.",
                                  static_cast<double>(streams_.client_bytes())));
  links_.answer_times().append_to(metrics, [this](NodeId node) { return node_.name_of(node); });
  port::Metric late{"starling_loop_lateness_seconds",
                    "Event loop lag, sampled four times a second.",
                    port::Metric::Type::histogram,
                    {}};
  lateness_.append_to(late, {});
  metrics.push_back(std::move(late));
  port::Metric events{"starling_events_total", "Events on this node, by kind.", port::Metric::Type::counter, {}};
  for (auto& [event, times] : log_.counts())
    events.samples.push_back({{{"event", std::move(event)}}, static_cast<double>(times)});
  metrics.push_back(std::move(events));
  return metrics;
}

}  // namespace starling::runtime
