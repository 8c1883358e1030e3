#include "runtime/net/client_connection.hpp"

#include <chrono>
#include <utility>

#include "runtime/auth/credentials.hpp"
#include "wire/stranger.hpp"

namespace starling::runtime {

namespace {
/// A message has so much time to become whole, or to grow by so many bytes.
constexpr auto message_within = 30s;
constexpr std::size_t growth_bytes = 64 * 1024;
constexpr auto reading_within = 30s;
constexpr auto goodbye_within = 2s;
constexpr auto login_within = 10s;
constexpr auto recheck_within = 2s;
}  // namespace

ClientConnection::ClientConnection(Loop& loop, StreamQueue& queue, ClientConnectionOwner& owner,
                                   std::unique_ptr<gateway::Conversation> conversation, bool may_use_tls)
    : loop_(loop),
      owner_(owner),
      conversation_(std::move(conversation)),
      may_use_tls_(may_use_tls),
      accepted_(loop.now()),
      waiting_since_(accepted_),
      stream_(loop, queue, *this) {}

Result<> ClientConnection::accept(uv_stream_t* listener) {
  if (auto accepted = stream_.accept(listener); !accepted) return accepted;
  conversation_->set_remote({.address = to_string(remote()), .tls = false});
  return {};
}

std::optional<security::TlsContext> ClientConnection::tls_context() {
  return may_use_tls_ ? owner_.tls_context() : std::nullopt;
}

void ClientConnection::on_secured() {
  heard_ = true;
  const std::string user = certified_user();
  certified_ = !user.empty();
  conversation_->set_remote({.address = to_string(remote()), .tls = true, .certified_user = user});
  if (refusal_) refuse(*refusal_);
}

std::string ClientConnection::certified_user() {
  const auto context = tls_context();
  if (!context) return {};
  const Result<std::string> user = stream_.tls()->certified_user(*context, seconds_now());
  if (!user) owner_.on_tls_refused(*this, user.error().message);
  return user.value_or("");
}

/// Answers TLS in plain text: a TLS client fails on that at once, and can name the cause.
void ClientConnection::on_first_bytes(BytesView bytes) {
  heard_ = true;
  if (refusal_) return refuse(*refusal_);
  if (!security::starts_tls(bytes.front())) return;
  const BytesView why = may_use_tls_ ? wire::words_at_client_port(wire::Speaker::tls) : "the text port has no TLS";
  owner_.on_tls_refused(*this, why);
  refuse({ErrorCode::unsupported, std::string(why)});
}

void ClientConnection::on_broken(std::string_view why) {
  if (stream_.tls_error() != nullptr) owner_.on_tls_refused(*this, why);
  owner_.on_gone(*this, why);
}

void ClientConnection::turn_away(Error error) {
  if (!tls_context()) return refuse(error);
  refusal_ = std::move(error);
}

void ClientConnection::recheck(bool needs_tls) {
  draining_ = needs_tls && is_plain();
  if (!recheck_by_) recheck_by_ = loop_.now() + recheck_within;
  after_change();
}

void ClientConnection::recheck_now() {
  recheck_by_.reset();
  draining_ = false;
  conversation_->recheck();
}

void ClientConnection::reply(std::uint64_t id, port::ClientReply&& reply) {
  conversation_->reply(id, std::move(reply));
  go_on();
}

void ClientConnection::refuse(const Error& error) {
  conversation_->refuse(error);
  after_change();
}

bool ClientConnection::wind_down() {
  const bool is_busy = conversation_->wind_down();
  go_on();
  return is_busy;
}

void ClientConnection::on_shutdown() {
  conversation_->on_shutdown();
  if (conversation_->has_output()) stream_.touch();
}

std::optional<std::string_view> ClientConnection::overdue(Instant now) {
  if (stream_.stalled(now) > reading_within) return "it does not read its answers";
  if (stream_.closing() && unread_bytes() > 0) waiting_since_ = now;  // the goodbye follows the last answer
  if (stream_.closing())
    return now - waiting_since_ > goodbye_within ? std::optional("no answer to our goodbye") : std::nullopt;
  if (refusal_ && now - accepted_ > goodbye_within) return "it was turned away and did not speak";
  if (certified_ && certified_user().empty()) {
    certified_ = false;
    conversation_->set_remote({.address = to_string(remote()), .tls = true});
    recheck(false);
  }
  if (recheck_by_ && now >= *recheck_by_) {
    recheck_now();
    after_change();
  } else if (!recheck_by_ && now - accepted_ > login_within && awaits_login() && !conversation_->guard().has_probed()) {
    refuse({ErrorCode::timed_out, "no login within 10 s; the connection closes"});
  }
  if (limited_) go_on();
  // While nothing is read of it, it is not the client that is late.
  if (!conversation_->wants_input()) waiting_since_ = now;
  if (conversation_->mid_message() && now - waiting_since_ > message_within)
    refuse({ErrorCode::timed_out, "a message was begun and not finished within 30 s; the connection closes"});
  return std::nullopt;
}

void ClientConnection::on_bytes(BytesView bytes) {
  if (!heard_ && !bytes.empty()) on_first_bytes(bytes);
  if (conversation_->closing()) return;
  feeding_ = true;
  grown_by_ += bytes.size();
  if (grown_by_ >= growth_bytes) {
    grown_by_ = 0;
    waiting_since_ = loop_.lately();
  }
  std::vector<gateway::Asked> asked = std::exchange(owner_.request_buffer, {});
  for (;;) {
    const bool was_between = !conversation_->mid_message();
    const std::size_t unread = conversation_->unread_bytes();
    conversation_->feed(std::exchange(bytes, {}), asked);
    if (was_between || !asked.empty() || conversation_->unread_bytes() != unread) waiting_since_ = loop_.lately();
    if (asked.empty()) break;
    ask(asked);
    if (!conversation_->wants_input() || !conversation_->mid_message()) break;
  }
  owner_.request_buffer = std::move(asked);
  feeding_ = false;
  after_change();
}

void ClientConnection::ask(std::vector<gateway::Conversation::Asked>& asked) {
  for (gateway::Conversation::Asked& one : asked) owner_.on_asked(*this, std::move(one));
  asked.clear();
  if (has_ended_) owner_.on_leaving(*this);
}

bool ClientConnection::on_end() {
  feeding_ = has_ended_ = true;
  std::vector<gateway::Conversation::Asked> asked;
  const bool owes = conversation_->end(asked);
  ask(asked);
  feeding_ = false;
  if (owes) go_on();
  return owes;
}

/// Something that may have held requests back is gone.
void ClientConnection::go_on() {
  if (feeding_) return;  // on_bytes() looks again
  if (conversation_->mid_message() && conversation_->wants_input()) return on_bytes({});
  after_change();
}

void ClientConnection::after_change() {
  limited_ = conversation_->guard().share().is_paused();
  if (recheck_by_ && conversation_->in_flight() == 0) recheck_now();
  if (conversation_->has_output()) stream_.touch();
  if (stream_.closing()) return;
  if (conversation_->closing()) {
    waiting_since_ = loop_.now();
    owner_.on_leaving(*this);
    stream_.close_when_sent();
  } else if (draining_ || !conversation_->wants_input()) {
    stream_.pause();
  } else {
    stream_.resume();
  }
}

void ClientConnection::before_write(Bytes& output, Splices& splices) {
  if (conversation_->has_output()) conversation_->take_output(output, splices);
}

void ClientConnection::on_taken(std::size_t bytes) {
  conversation_->wrote(bytes);
  go_on();
}

}  // namespace starling::runtime
