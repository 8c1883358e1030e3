#include "runtime/net/clients.hpp"

#include <fmt/format.h>

#include "runtime/process/descriptors.hpp"

namespace starling::runtime {

namespace {

/// So many of those that are turned away may take their time to read why.
constexpr std::size_t farewells_max = 16;
constexpr Duration shortage_told_for = 1min;

}  // namespace

Clients::Clients(Loop& loop, StreamQueue& queue, EventSink& sink, Log& log, const Credentials& credentials,
                 std::uint64_t random, ClientLimits limits)
    : loop_(loop),
      queue_(queue),
      sink_(sink),
      log_(log),
      credentials_(credentials),
      limits_(limits),
      connections_(random),
      asked_(random) {}

Clients::~Clients() = default;

Listener::OnReady Clients::acceptor(Greet greet, bool may_use_tls) {
  return [this, greet = std::move(greet), may_use_tls](uv_stream_t* stream) { take_in(stream, greet, may_use_tls); };
}

Result<> Clients::listen(const Address& at, std::string_view purpose, Greet greet, bool may_use_tls) {
  auto listener = Listener::open(loop_, at, purpose, acceptor(std::move(greet), may_use_tls));
  if (!listener) return std::unexpected(listener.error());
  listeners_[at] = *std::move(listener);
  return {};
}

void Clients::answer(port::ClientToken token, port::ClientReply&& reply) {
  const Asked* asked = asked_.find(token.value);
  if (asked == nullptr) return;
  requests_.on_answered(asked->kind, loop_.lately() - asked->since, reply);
  const bool watch = RequestMetrics::is_watch(asked->kind);
  if (asked->kind == RequestMetrics::Kind::feed) feed_reads_.erase({asked->connection, token.value});
  if (auto* connection = connections_.find(asked->connection)) (*connection)->reply(asked->id, std::move(reply));
  asked_.erase(token.value);
  watches_ -= watch;
}

void Clients::recheck() {
  for (std::uint32_t slot = 0; slot < connections_.slots(); ++slot)
    if (const auto number = connections_.in_slot(slot))
      (*connections_.find(*number))->recheck(credentials_.mode() == SecurityMode::secured);
}

bool Clients::wind_down() {
  bool is_busy = false;
  for (std::uint32_t slot = 0; slot < connections_.slots(); ++slot)
    if (const auto number = connections_.in_slot(slot)) is_busy |= (*connections_.find(*number))->wind_down();
  return is_busy;
}

void Clients::on_shutdown() {
  for (std::uint32_t slot = 0; slot < connections_.slots(); ++slot)
    if (const auto number = connections_.in_slot(slot)) (*connections_.find(*number))->on_shutdown();
}

void Clients::tick() {
  bury();
  limit_anonymous_sessions();
  const Instant now = loop_.now();
  if (const std::uint64_t count = refusals_.take_suppressed(now))
    log_.info(fmt::format("{} more clients were refused or cut off without a login", count));
  if (now >= minute_ends_) {
    minute_ends_ = now + 1min;
    plain_closed_before_ = std::exchange(plain_closed_, 0);
  }
  plain_count_ = 0;
  std::size_t unread = 0;
  ClientConnection* laziest = nullptr;
  for (std::uint32_t slot = 0; slot < connections_.slots(); ++slot) {
    const auto number = connections_.in_slot(slot);
    if (!number) continue;
    ClientConnection& connection = **connections_.find(*number);
    if (const auto why = connection.overdue(now)) {
      cut_off(connection, *why);
      continue;
    }
    if (connection.is_plain() && !connection.closing()) ++plain_count_;
    unread += connection.unread_bytes();
    if (laziest == nullptr || connection.unread_bytes() > laziest->unread_bytes()) laziest = &connection;
  }
  if (unread > limits_.unread_bytes_max) cut_off(*laziest, "clients leave too much unread, and it the most");
}

void Clients::cut_off(ClientConnection& connection, std::string_view why) {
  on_leaving(connection);
  if (connection.closing() || connection.is_turned_away()) {
    ++dismissed_count_;
  } else {
    ++cut_off_count_;
    if (!connection.awaits_login() || refusals_.admit(loop_.lately()))
      log_.info(fmt::format("client {} cut off: {}", to_string(connection.remote()), why));
  }
  connections_.erase(connection.number());
}

void Clients::on_asked(ClientConnection& connection, gateway::Asked&& asked) {
  auto& [id, request, priority] = asked;
  const RequestMetrics::Kind kind = RequestMetrics::kind_of(request);
  const bool watch = RequestMetrics::is_watch(kind);
  if ((watch ? watches() : in_flight()) >= limits_.in_flight_max) {
    const Error error{ErrorCode::overloaded, fmt::format("{} {} are under way on this node; try again later",
                                                         limits_.in_flight_max, watch ? "watches" : "requests")};
    requests_.on_answered(kind, {}, port::Failure{error, {}});
    return connection.reply(id, port::Failure{error, {}});
  }
  watches_ += watch;
  const port::ClientToken token{asked_.insert({connection.number(), id, kind, loop_.lately()})};
  if (kind == RequestMetrics::Kind::feed) feed_reads_.emplace(connection.number(), token.value);
  sink_.on_asked(token, std::move(request), loop_.wall_lately(), priority);
}

void Clients::on_leaving(ClientConnection& connection) {
  auto read = feed_reads_.lower_bound({connection.number(), 0});
  for (; read != feed_reads_.end() && read->first == connection.number(); read = feed_reads_.erase(read))
    sink_.handle(port::ClientGone{{read->second}});
}

void Clients::on_gone(ClientConnection& connection, std::string_view) {
  if (connections_.find(connection.number()) == nullptr) return;
  on_leaving(connection);
  if (connection.closing()) ++dismissed_count_;
  gone_.push_back(connection.number());
}

void Clients::on_tls_refused(ClientConnection& connection, std::string_view why) {
  ++tls_failures_;
  if (refusals_.admit(loop_.lately()))
    log_.info(fmt::format("TLS with client {} failed: {}", to_string(connection.remote()), why));
}

ClientConnection* Clients::find_anonymous(std::uint64_t number) {
  auto* connection = connections_.find(number);
  return connection != nullptr && (*connection)->awaits_login() ? connection->get() : nullptr;
}

/// Frees a descriptor at the expense of the oldest connection without a login, so that those lock nobody out.
void Clients::make_room() {
  for (; connections_.size() >= limits_.connections_max && !anonymous_.empty(); anonymous_.pop_front())
    if (ClientConnection* oldest = find_anonymous(anonymous_.front())) evict(*oldest);
}

void Clients::limit_anonymous_sessions() {
  std::erase_if(anonymous_, [this](std::uint64_t number) { return find_anonymous(number) == nullptr; });
  std::size_t sessions = 0;
  for (auto number = anonymous_.rbegin(); number != anonymous_.rend(); ++number) {
    ClientConnection& connection = *find_anonymous(*number);
    if (connection.holds_tls_session() && ++sessions > limits_.anonymous_sessions_max) evict(connection);
  }
}

void Clients::evict(ClientConnection& connection) {
  ++evicted_count_;
  if (refusals_.admit(loop_.lately()))
    log_.info(
        fmt::format("client {} cut off: too many connections have not logged in", to_string(connection.remote())));
  connections_.erase(connection.number());
}

void Clients::take_in(uv_stream_t* listener, const Greet& greet, bool may_use_tls) {
  bury();
  make_room();
  auto connection = std::make_unique<ClientConnection>(loop_, queue_, *this, greet(), may_use_tls);
  ClientConnection& taken = *connection;
  if (!taken.accept(listener)) return;
  const std::size_t others = connections_.size();
  if (others < limits_.connections_max + farewells_max) taken.set_number(connections_.insert(std::move(connection)));
  if (others >= limits_.connections_max) return turn_away(taken);
  if (taken.awaits_login()) anonymous_.push_back(taken.number());
}

/// One that is not among the connections is closed with the end of take_in().
void Clients::turn_away(ClientConnection& connection) {
  turned_away_at_ = loop_.now();
  connection.turn_away({ErrorCode::overloaded, fmt::format("this node serves at most {} connections; use another node",
                                                           limits_.connections_max)});
  if (connections_.find(connection.number()) != nullptr) return;
  ++dismissed_count_;
  connection.write_now();
}

std::optional<port::Problem> Clients::shortage() const {
  if (!turned_away_at_ || loop_.now() - *turned_away_at_ > shortage_told_for) return std::nullopt;
  return port::Problem{fmt::format("this node turns clients away: they hold all {} connections that it has for them, "
                                   "and it may open {} files and connections in all",
                                   limits_.connections_max, descriptors_max()),
                       "close connections that are not used, or let kvnode open more files (LimitNOFILE= in its "
                       "systemd unit, ulimit -n in a shell) and start it again"};
}

/// Destroying a connection closes its socket. Not in the middle of one of its own calls.
void Clients::bury() {
  for (const std::uint64_t number : gone_)
    if (const auto* connection = connections_.find(number)) {
      if ((*connection)->is_plain()) ++plain_closed_;
      connections_.erase(number);
    }
  gone_.clear();
}

}  // namespace starling::runtime
