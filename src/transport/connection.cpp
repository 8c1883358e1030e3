#include "transport/connection.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "port/outbox.hpp"
#include "wire/codec.hpp"

namespace starling::transport {

namespace {

constexpr Duration hello_timeout = 5s;
/// Short, because after a network partition a new dial succeeds sooner than TCP's next retransmission.
constexpr Duration dial_timeout = 1500ms;
/// Distinguishes keepalive pings from membership probes. Protocol version 1 answers them too.
constexpr std::uint64_t keepalive_sequence = ~std::uint64_t{0};
/// Marks the last frame of each direction. Older releases answer it like any ping.
constexpr std::uint64_t retire_sequence = keepalive_sequence - 1;
constexpr Duration retire_timeout = 3s;
/// On a plain connection, a ping's padding begins with the fingerprints of the sender's cluster keys.
constexpr std::string_view announced_key_characters = "0123456789abcdef ";
constexpr std::size_t announced_keys_bytes_max = 256;
/// The standard Ethernet MTU.
constexpr std::size_t full_packet_bytes = 1500;
constexpr Duration full_packet_period = 1s;
/// A large frame has this long for each further `frame_progress_bytes`.
constexpr Duration frame_timeout = 30s;
constexpr std::size_t frame_progress_bytes = 256 * 1024;
constexpr Duration close_timeout = 2s;
/// Two of the largest frames.
constexpr std::size_t output_bytes_max = 128 * 1024 * 1024;

/// Returns whether the message is part of a client's request.
bool is_for_client(const wire::Message& message) {
  return std::visit(
      []<class T>(const T&) {
        return port::OneOf<T, wire::ReadRequest, wire::ReadReply, wire::MergeRequest, wire::MergeReply,
                           wire::StandInRequest, wire::ForwardWrite, wire::ForwardReply, wire::ScanRequest,
                           wire::ScanReply, wire::AtomicForward, wire::AtomicOutcome, wire::AtomicPrepare,
                           wire::AtomicPromise, wire::AtomicAccept, wire::AtomicAccepted, wire::AtomicConfirm,
                           wire::AtomicConfirmed>;
      },
      message);
}

}  // namespace

Connection::Connection(const Driver& driver, ConnectionOwner& owner, const wire::Hello& ours,
                       std::unique_ptr<Socket> socket, const Address& remote, std::optional<wire::Version> dialled)
    : driver_(driver),
      owner_(owner),
      ours_(ours),
      dialled_(dialled),
      remote_(remote),
      connected_(!dialled),
      begun_(driver.now()),
      waiting_since_(begun_),
      keepalive_(begun_),
      socket_(std::move(socket)) {
  socket_->serve(*this);
}

std::size_t Connection::append_frame(const wire::Message& message, Bytes& out) {
  const std::size_t at = wire::begin_frame(out);
  wire::encode(message, out);
  wire::finish_frame(out, at);
  return out.size() - at;
}

std::optional<std::size_t> Connection::send(const wire::Message& message) {
  if (!wire::is_known(message, version_)) return 0;
  const bool for_client = is_for_client(message);
  served_client_ |= for_client;
  keepalive_.on_sent(for_client);
  const std::size_t bytes = write(message);
  return socket_->unsent() <= output_bytes_max ? std::optional(bytes) : std::nullopt;
}

std::size_t Connection::write(const wire::Message& message) {
  Bytes& output = socket_->output();
  const std::size_t at = wire::begin_frame(output);
  std::size_t gap = 0;
  const Slice* object = wire::encode_around_shared(message, output, version_, gap);
  const std::size_t spliced = object != nullptr ? object->size() : 0;
  wire::finish_frame(output, at, spliced);
  const std::size_t bytes = output.size() - at + spliced;
  if (object != nullptr) socket_->splice(gap, *object);
  sent_ += static_cast<std::int64_t>(bytes);
  socket_->touch();
  return bytes;
}

void Connection::send_frames(BytesView frames) {
  ensure(version_ != 0, "queued frames wait until the hellos have settled the version");
  keepalive_.on_sent(false);
  const std::size_t before = socket_->output().size();
  if (version_ == wire::newest_version)
    socket_->output().append(frames);
  else
    write_again(frames);
  sent_ += static_cast<std::int64_t>(socket_->output().size() - before);
  socket_->touch();
}

void Connection::write_again(BytesView frames) {
  wire::FrameReader reader(wire::frame_max);
  reader.feed(frames);
  Bytes& output = socket_->output();
  for (auto body = reader.next(); body && *body; body = reader.next()) {
    const Bytes older = wire::encode_again(**body, version_);
    if (older.empty()) continue;
    const std::size_t at = wire::begin_frame(output);
    output += older;
    wire::finish_frame(output, at);
  }
}

void Connection::close() {
  if (std::exchange(closing_, true)) return;
  waiting_since_ = driver_.now();
  socket_->close_when_sent();
}

void Connection::retire() {
  ensure(up_ && !retiring(), "only an established connection is retired, and only once");
  // The stream is ordered, and the peer sends no message after its answer. So that answer proves that none is lost.
  awaits_drain_ = true;
  retire_by_ = driver_.now() + retire_timeout;
  write_keepalive(wire::StreamPing{.sequence = retire_sequence});
}

bool Connection::could_use_tls() const {
  return !their_keys_.empty() && std::ranges::any_of(socket_->unused_keys(), [this](const std::string& key) {
    return their_keys_.find(key) != std::string::npos;
  });
}

std::optional<std::string> Connection::key_mismatch() const {
  const auto our_keys = socket_->unused_keys();
  if (their_keys_.empty() || our_keys.empty() || could_use_tls()) return std::nullopt;
  return fmt::format("it has the cluster key {} and this node has {}", their_keys_, fmt::join(our_keys, " "));
}

void Connection::add_overhead_to(Overhead& total) const {
  total.hello += hello_bytes_;
  total.keepalive += keepalive_bytes_;
  total.transport += socket_->transport_bytes();
}

Packets Connection::take_packets() {
  if (std::exchange(sent_when_counted_, sent_) == sent_ && !keepalive_.in_use()) return {};  // saves a system call
  const Packets all = socket_->packets();
  const Packets before = std::exchange(counted_, all);
  return {
      .sent = all.sent - before.sent, .again = all.again - before.again, .unanswered_retries = all.unanswered_retries};
}

std::optional<std::string_view> Connection::overdue(Instant now) {
  age_ += std::min(now - std::exchange(polled_, now), poll_gap_max);
  const Duration waited = now - waiting_since_;
  if (retire_by_) return now > *retire_by_ ? std::optional("timed out while being replaced") : std::nullopt;
  if (closing_) return waited > close_timeout ? std::optional("timed out while closing") : std::nullopt;
  const bool hurried = dialled_ && !(redial_ && socket_->has_begun_tls());
  if (!up_) return age_ > (hurried ? dial_timeout : hello_timeout) ? std::optional("no hello in time") : std::nullopt;
  if (reader_.buffered() > 0 && waited > frame_timeout) return "a frame was begun and not finished in time";
  return is_silent(now) ? std::optional("it does not answer") : std::nullopt;
}

bool Connection::is_silent(Instant now) {
  const std::size_t in_flight = keepalive_.in_use() ? socket_->unacknowledged() : 0;
  const auto verdict = keepalive_.poll(now, sent_, sent_ - static_cast<std::int64_t>(in_flight));
  if (served_client_ && now >= next_full_packet_)
    ping_full_size(now);
  else if (verdict == Keepalive::Verdict::ask)
    ping();
  return verdict == Keepalive::Verdict::give_up;
}

void Connection::ping() {
  keepalive_.on_ping(sent_);
  write_keepalive(wire::StreamPing{.sequence = keepalive_sequence});
}

void Connection::ping_full_size(Instant now) {
  wire::StreamPing question{keepalive_sequence, fmt::format("{}", fmt::join(socket_->unused_keys(), " "))};
  question.padding.resize(full_packet_bytes, '.');
  next_full_packet_ = now + full_packet_period;
  served_client_ = false;
  keepalive_.on_ping(sent_);
  write_keepalive(std::move(question));
}

void Connection::on_broken(std::string_view why) {
  broken_ = true;
  owner_.on_lost(*this, why);
}

void Connection::on_connected() {
  connected_ = true;
  send_hello(*dialled_);
}

void Connection::send_hello(wire::Version newest) {
  wire::Hello ours = ours_;
  ours.newest = newest;
  ours.is_probe = is_probe_;
  const std::size_t at = wire::begin_frame(socket_->output());
  socket_->output() += wire::encode(ours);
  wire::finish_frame(socket_->output(), at);
  hello_bytes_ += socket_->output().size() - at;
  socket_->touch();
}

void Connection::on_bytes(BytesView bytes) {
  keepalive_.on_bytes();
  if (refused_) return;
  if (!up_ && reader_.buffered() == 0) speaker_ = wire::recognise(bytes);
  const std::size_t buffered = reader_.buffered();
  reader_.feed(bytes);
  const Instant now = driver_.now();
  const bool has_advanced = reader_.buffered() / frame_progress_bytes > buffered / frame_progress_bytes;
  if (up_ && !closing_ && (buffered == 0 || has_advanced)) waiting_since_ = now;
  while (!refused_) {
    auto body = reader_.next();
    if (!body) return refuse(body.error());
    if (!*body) return;
    if (up_)
      on_frame(**body, now);
    else
      on_hello_frame(**body);
  }
}

void Connection::on_frame(BytesView body, Instant now) {
  waiting_since_ = now;
  received_ = true;
  auto message = wire::decode_message(body, version_, &reader_.collected());
  if (!message) return refuse(message.error());
  if (const auto* ping = std::get_if<wire::StreamPing>(&*message); ping != nullptr && on_ping(*ping)) return;
  if (const auto* ack = std::get_if<wire::StreamAck>(&*message); ack != nullptr && on_ack(*ack)) return;
  owner_.on_message(*this, std::move(*message));
}

bool Connection::on_ping(const wire::StreamPing& ping) {
  if (ping.sequence != keepalive_sequence && ping.sequence != retire_sequence) return false;
  write_keepalive(wire::StreamAck{ping.sequence});
  if (ping.sequence == retire_sequence && !retiring()) {
    retire_by_ = driver_.now() + retire_timeout;
    owner_.on_retiring(*this);
  }
  if (!ping.padding.empty())
    their_keys_ = ping.padding.substr(
        0, std::min(ping.padding.find_first_not_of(announced_key_characters), announced_keys_bytes_max));
  return true;
}

bool Connection::on_ack(const wire::StreamAck& ack) {
  if (ack.sequence == keepalive_sequence) keepalive_.on_answer();
  if (ack.sequence == retire_sequence && awaits_drain_) owner_.on_drained(*this);
  return ack.sequence == keepalive_sequence || ack.sequence == retire_sequence;
}

void Connection::on_hello_frame(BytesView body) {
  auto hello = wire::decode_hello(body);
  if (!hello) return refuse(hello.error());
  // Every later message, and so every vote, is attributed to the node that the hello names.
  if (const auto proven = socket_->proven_id(); proven && *proven != hello->node)
    return refuse({ErrorCode::unauthenticated, fmt::format("its certificate is for node {} but its hello names node {}",
                                                           to_string(*proven), to_string(hello->node))});
  theirs_ = *hello;
  const bool is_older = dialled_ && theirs_.newest == 1 && *dialled_ > 1;
  if (is_older || (expected_ && *expected_ != theirs_.generation)) {
    refused_ = true;
    return owner_.on_other_version(*this, is_older ? 1 : ours_.newest);
  }
  const auto allowed = wire::agree(ours_, theirs_);
  if (allowed) {
    version_ = *allowed;
    reader_.raise_limit(wire::frame_max);
  }
  if (version_ >= wire::probes_since && theirs_.is_probe && (dialled_ ? is_probe_ : owner_.is_connected(theirs_))) {
    refused_ = is_probe_ = true;
    if (dialled_) return owner_.on_alias(*this);
    send_hello(ours_.newest);
    return close();
  }
  if (allowed && !owner_.wants(*this)) {
    // The accepting node considers the connection up and may already have sent messages, so keep reading.
    (dialled_ ? up_ : refused_) = true;
    return close();
  }
  // Answer a node of another cluster too, so that it learns why we close.
  if (!dialled_) send_hello(theirs_.newest == 1 ? 1 : ours_.newest);
  if (!allowed) return refuse(allowed.error());
  up_ = true;
  up_since_ = driver_.now();
  // In version 1, membership answers pings, and only once the node has a cluster.
  if (version_ > 1 || theirs().cluster) keepalive_.on_answer();
  owner_.on_up(*this);
}

void Connection::refuse(const Error& error) {
  refused_ = true;
  const BytesView explanation = wire::words_at_peer_port(speaker_);
  if (!up_ && !dialled_ && !explanation.empty()) socket_->output() += wire::refusal(speaker_, explanation);
  // Only a node without a cluster key sees TLS records here.
  const bool lacks_key = !up_ && speaker_ == wire::Speaker::tls;
  owner_.on_refused(*this, lacks_key ? Error{ErrorCode::unauthenticated, error.message} : error);
  close();
}

}  // namespace starling::transport
