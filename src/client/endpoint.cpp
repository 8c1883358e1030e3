#include "client/endpoint.hpp"

#include <algorithm>

#include "base/backoff.hpp"
#include "client/error.hpp"
#include "client/fields.hpp"
#include "protocol/results/node.hpp"

namespace starling::client {
namespace {

constexpr Duration first_pause = 50ms;
constexpr Duration longest_pause = 2s;
constexpr Duration away_at_least = 250ms;
constexpr Duration clock_period = 100ms;
constexpr std::size_t much_to_go = 64 * 1024;
constexpr const char* no_greeting = "no answer to the greeting";
constexpr const char* no_answers = "the node has stopped answering";

}  // namespace

Endpoint::Endpoint(Loop& loop, Listener& listener, Credentials& credentials, HostPort address, bool configured,
                   std::string client_name, Duration patience)
    : listener_(listener),
      credentials_(credentials),
      address_(std::move(address)),
      configured_(configured),
      client_name_(std::move(client_name)),
      patience_(patience),
      connection_(loop, *this) {}

std::string Endpoint::name() const {
  const std::string& host = address_.host;
  return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + std::to_string(address_.port);
}

bool Endpoint::stalled() const { return why_ == no_greeting || why_ == no_answers; }

void Endpoint::tick(Instant now) {
  if (trying_ && connection_.is_looking_up()) return tell_of_look_up(now);
  if (trying_ && now >= give_up_at_) return give_up(no_greeting);
  if (usable_) return watch(now);
  if (dormant_ || trying_ || now < next_try_) return;
  trying_ = true;
  began_ = now;
  give_up_at_ = now + connect_timeout_;
  connect();
}

void Endpoint::connect() {
  const std::optional<Credentials::Loaded>& loaded = credentials_.refresh();
  if (!loaded) return connection_.open(address_.host, address_.port);
  login_ = loaded->login;
  connection_.open(address_.host, address_.port,
                   Connection::Tls{loaded->tls, credentials_.acceptable_hosts(address_, configured_)});
}

void Endpoint::greet() {
  connection_.send(hello_msgid, hello_request(client_name_, login_.token_for(connection_.fingerprint())));
}

void Endpoint::ask_for_cluster(Instant now) {
  if (now < next_cluster_question_) return;
  next_cluster_question_ = now + 200ms;
  greet();
}

void Endpoint::retry_soon() { next_try_ = std::min(next_try_, failed_at_ + 2 * first_pause); }

/// The look-up goes on, and the connection has its time when it has come.
void Endpoint::tell_of_look_up(Instant now) {
  give_up_at_ = now + connect_timeout_;
  if (now < began_ + connect_timeout_ || failed()) return;
  why_ = "its name is still being looked up, and no name server has answered";
  listener_.on_unusable(*this, why_);
}

void Endpoint::send(std::uint32_t msgid, const Request& request) {
  const Instant now = Loop::now();
  if (owed_++ == 0) last_life_ = now;
  if (next_clock_ && now >= *next_clock_) {
    connection_.send_clock((now - began_) / 1ms);
    next_clock_ = now + clock_period;
  }
  connection_.send(msgid, request);
}

/// Bytes that move are life, however long a message takes. Where none do, the node may have much to do for what it
/// owes, or be gone: a greeting tells, since every node answers that at once.
void Endpoint::watch(Instant now) {
  // This very process was stopped, or had no turn: nothing was read meanwhile.
  const bool was_away = now - std::exchange(last_look_, now) > std::max(patience_ / 2, away_at_least);
  const std::uint64_t received = connection_.bytes_received(), sent = connection_.bytes_sent();
  const bool heard = received != std::exchange(received_, received);
  // Little requests reach the machine of a frozen node too.
  const bool sends_on = sent != std::exchange(sent_, sent) && to_go_ >= much_to_go;
  to_go_ = connection_.bytes_to_go();
  if (heard || sends_on || was_away || owed_ == 0) {
    last_life_ = now;
    doubted_ = asked_for_life_ = false;
  }
  if ((heard && connection_.is_amid_answer()) || sends_on || was_away) last_progress_ = now;
  if (now - last_life_ >= patience_) return give_up(no_answers);
  if (now - last_life_ >= patience_ / 3 && !std::exchange(asked_for_life_, true)) greet();
}

void Endpoint::on_open(Connection&) { greet(); }

void Endpoint::on_answer(Connection&, const Connection::Answer& answer) {
  if (answer.msgid == hello_msgid) return on_hello_answer(answer);
  if (owed_ > 0) --owed_;
  last_progress_ = Loop::now();
  doubted_ = false;
  listener_.on_answer(*this, answer);
}

void Endpoint::on_hello_answer(const Connection::Answer& answer) {
  if (answer.failed) {
    const api::Error error = decode_error(answer.content);
    const bool refused = error.code == api::ErrorCode::unauthenticated;
    return refused && usable_ ? log_in_again(error.message) : break_off(connection_, error.message, error.code);
  }
  constexpr std::string_view not_stated = "?";
  struct {
    std::string& node;
    std::string cluster_id;
    std::vector<std::string> features;
  } greeting{node_id_, std::string(not_stated)};
  Field hello({}, answer.content);
  hello.read_fields(results::Hello(), greeting);
  if (!hello.value.ok()) return give_up("the node answers the greeting with something else");
  is_in_no_cluster_ = greeting.cluster_id.empty();
  cluster_id_ = greeting.cluster_id == not_stated ? "" : greeting.cluster_id;
  features_ = 0;
  for (const std::string& feature : greeting.features) features_ |= feature_named(feature);
  next_clock_ = (features_ & feature_named("clock")) != 0 ? std::optional(began_) : std::nullopt;
  if (std::exchange(usable_, true)) return;  // it was asked for life
  trying_ = false;
  owed_ = 0;
  last_look_ = Loop::now();
  asked_for_life_ = doubted_ = false;
  failures_ = 0;
  why_.clear();
  listener_.on_usable(*this);
}

void Endpoint::log_in_again(const std::string& why) {
  connection_.close();
  usable_ = false;
  next_try_ = Loop::now() + first_pause;
  listener_.on_unusable(*this, why);
}

void Endpoint::break_off(Connection& connection, const std::string& why, api::ErrorCode code) {
  connection.close();
  trying_ = usable_ = false;
  failure_ = code;
  why_ = why;
  failed_at_ = Loop::now();
  next_try_ = failed_at_ + backoff(first_pause, longest_pause, failures_);
  ++failures_;
  listener_.on_unusable(*this, why);
}

}  // namespace starling::client
