#include "transport/connections.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.hpp"
#include "base/ensure.hpp"
#include "wire/codec.hpp"

namespace starling::transport {

namespace {

constexpr Duration backoff_min = 50ms;
/// Short, because a peer may return at any time and is unusable until redialled.
constexpr Duration backoff_max = 800ms;
/// How long frames wait for the peer's own dial after it rejected ours.
constexpr Duration unwanted_pause_max = 400ms;
constexpr Duration refusal_log_period = 1min;
constexpr std::size_t refusal_logs_max = 1000;
constexpr std::size_t waiting_bytes_max = 64 * 1024 * 1024;
/// Limits on accepted connections that have not sent a hello.
constexpr std::size_t pending_per_host_max = 64;
constexpr std::size_t pending_max = 256;
/// Longer than the pause between attempts to reach a seed.
constexpr Duration rejection_shown_for = 1min;
constexpr std::size_t connections_max = 8192;
constexpr int small_pings_per_tick = 2;

/// Returns a synthetic reply to a message that never left this node, or nullopt if PeerDisconnected suffices. A
/// forwarded write is refused, so that another replica can take it at once.
std::optional<wire::Message> answer_to_undelivered(const wire::Message& message) {
  if (const auto* forward = std::get_if<wire::AtomicForward>(&message))
    return wire::AtomicOutcome{forward->request, Error{ErrorCode::unavailable, "a replica cannot be reached"}};
  const auto* write = std::get_if<wire::ForwardWrite>(&message);
  if (write == nullptr) return std::nullopt;
  wire::ForwardReply answer{.request = write->request, .result = {}};
  answer.result.error = Error{ErrorCode::unavailable, "the coordinating replica cannot be reached"};
  return answer;
}

}  // namespace

Connections::Peer& Connections::peer_of(NodeId node) {
  const auto [known, fresh] = by_node_.try_emplace(node);
  if (fresh) {
    known->second = &peers_.emplace_back();
    known->second->node = node;
  }
  return *known->second;
}

void Connections::introduce(NodeId node, const Address& address) {
  Peer& peer = peer_of(node);
  if (peer.address != address) {
    peer.address = address;
    if (peer.connection != nullptr && peer.connection->theirs().peer != address)
      on_lost(*peer.connection, "it has moved");
    if (peer.dialled != nullptr && peer.dialled->remote() != address) {
      Connection* elsewhere = peer.dialled;
      dial(peer, ours_.newest);
      on_lost(*elsewhere, "it has moved");
    }
  }
  // The peer has been heard of, so skip the backoff.
  if (peer.reported_disconnected && peer.connection == nullptr && peer.dialled == nullptr) dial(peer, ours_.newest);
}

void Connections::forget(NodeId node) {
  const auto peer = std::ranges::find(peers_, node, &Peer::node);
  if (peer == peers_.end() || peer->connection != nullptr || peer->dialled != nullptr || peer->retiring != nullptr ||
      !peer->waiting.empty())
    return;
  by_node_.erase(node);
  peers_.erase(peer);
}

void Connections::join(ClusterId cluster) {
  ours_.cluster = cluster;
  for (auto& connection : connections_)
    if (connection->up() && !wire::agree(ours_, connection->theirs()))
      on_lost(*connection, "it belongs to another cluster");
}

void Connections::move_to(const Address& ours) {
  if (std::exchange(ours_.peer, ours) == ours) return;
  for (auto& connection : connections_) on_lost(*connection, "this node has a new address");
}

std::size_t Connections::send(NodeId to, const wire::Message& message) {
  Peer& peer = peer_of(to);
  if (peer.connection != nullptr) {
    const auto bytes = peer.connection->send(message);
    // Once a connection has taken a message, it may arrive. So this reports a disconnection, and never a refusal.
    if (!bytes) on_lost(*peer.connection, "its send buffer is full");
    return bytes.value_or(0);
  }
  const bool is_coming = peer.dialled != nullptr || peer.retiring != nullptr || peer.awaited;
  const bool may_wait = is_coming || (peer.address && driver_.now() >= peer.next_dial);
  if (!may_wait || peer.waiting.size() > waiting_bytes_max) {
    fail_undelivered(to, message);
    report_disconnected(peer);
    return 0;
  }
  const std::size_t bytes = Connection::append_frame(message, peer.waiting);
  if (!is_coming) dial(peer, ours_.newest);
  return bytes;
}

std::size_t Connections::send(const Address& to, const wire::Message& message) {
  for (const Peer& peer : peers_) {
    const Connection* connection = peer.connection != nullptr ? peer.connection : peer.retiring;
    if (connection != nullptr && connection->theirs().peer == to) return send(peer.node, message);
  }
  UnknownPeer& unknown_peer = unknown_peers_[to];
  if (unknown_peer.waiting.size() > waiting_bytes_max) return 0;
  const std::size_t bytes = Connection::append_frame(message, unknown_peer.waiting);
  if (unknown_peer.dialled != nullptr) return bytes;
  const std::size_t earlier = connections_.size();
  unknown_peer.dialled = dial(to, ours_.newest);
  // A node without a peer has no connection to lose, and saves a round trip if others have not noticed that.
  if (connections_.size() > earlier && up() > 0) unknown_peer.dialled->mark_as_probe();
  if (unknown_peer.dialled == nullptr) unknown_peers_.erase(to);
  return bytes;
}

void Connections::accept(std::unique_ptr<Socket> socket, const Address& remote) {
  destroy_lost();
  Connection* connection = add(std::move(socket), remote, std::nullopt);
  limit_pending();
  if (connections_.size() - lost_.size() > connections_max) drop_surplus(*connection);
  destroy_lost();
}

/// Drops an old connection rather than the new one, so that idle connections cannot keep a real peer out.
void Connections::limit_pending() {
  std::map<decltype(Address::ip), std::vector<Connection*>> by_host;
  std::size_t pending = 0;
  for (const auto& connection : connections_) {
    if (connection->up() || connection->dialled()) continue;
    by_host[connection->remote().ip].push_back(connection.get());
    ++pending;
  }
  const auto& busiest = std::ranges::max_element(by_host, [](const auto& a, const auto& b) {
                          if (a.second.size() != b.second.size()) return a.second.size() < b.second.size();
                          return a.second.front()->begun() > b.second.front()->begun();
                        })->second;
  if (busiest.size() > pending_per_host_max || pending > pending_max) drop_surplus(*busiest.front());
}

void Connections::drop_surplus(Connection& connection) {
  ++refused_;
  driver_.log(port::Severity::warning,
              fmt::format("peer connection from {} refused: too many", to_string(connection.remote())));
  on_lost(connection, "too many connections");
}

Connection* Connections::add(std::unique_ptr<Socket> socket, const Address& remote,
                             std::optional<wire::Version> dialled) {
  ConnectionOwner& owner = *this;
  connections_.push_back(std::make_unique<Connection>(driver_, owner, ours_, std::move(socket), remote, dialled));
  return connections_.back().get();
}

void Connections::tick() {
  const Instant now = driver_.now();
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    if (const auto why = connections_[i]->overdue(now))
      on_lost(*connections_[i], *why);
    else
      retire_if_outdated(*connections_[i]);
  }
  std::erase_if(rejections_, [now](const auto& entry) { return now > entry.second.until; });
  for (Peer& peer : peers_) {
    if (peer.connection != nullptr) peer.loss.add(now, peer.connection->take_packets());
    const bool idle = peer.connection == nullptr && peer.dialled == nullptr && peer.retiring == nullptr;
    const bool missed = peer.reported_disconnected || !peer.waiting.empty();
    if (idle && missed && peer.address && now >= peer.next_dial) dial(peer, ours_.newest);
  }
  ping_in_turn(now);
  destroy_lost();
}

/// Sends one full-size ping and a few small ones, on the connections that have gone longest without.
void Connections::ping_in_turn(Instant now) {
  std::vector<Connection*> established;
  for (const Peer& peer : peers_)
    if (peer.connection != nullptr) established.push_back(peer.connection);
  if (established.empty()) return;
  if (Connection* connection = std::ranges::min(established, {}, &Connection::next_full_packet);
      now >= connection->next_full_packet())
    connection->ping_full_size(now);
  for (int i = 0; i < small_pings_per_tick; ++i)
    if (Connection* connection = std::ranges::max(established, {}, &Connection::unchecked_for);
        connection->unchecked_for() > 0s)
      connection->ping();
}

void Connections::retire_if_outdated(Connection& connection) {
  if (connection.retiring() || (connection.is_allowed() && !connection.could_use_tls())) return;
  const auto peer = std::ranges::find(peers_, &connection, &Peer::connection);
  if (peer != peers_.end()) {
    on_retiring(connection);
    connection.retire();
  } else if (!connection.is_allowed() && (connection.up() || !connection.dialled())) {
    // A dial may finish first and be retired then, because its failure would drop the queued messages.
    on_lost(connection, "it is no longer allowed");
  }
}

void Connections::on_retiring(Connection& connection) {
  Peer& peer = peer_of(connection.theirs().node);
  if (peer.connection == &connection) peer.retiring = std::exchange(peer.connection, nullptr);
}

void Connections::on_drained(Connection& connection) {
  connection.close();
  Peer& peer = peer_of(connection.theirs().node);
  if (peer.retiring != &connection) return;
  peer.retiring = nullptr;
  dial(peer, ours_.newest);
}

bool Connections::wants(Connection& connection) {
  if (is_lost(connection)) return false;  // the hello arrived after the connection was dropped
  const NodeId node = connection.theirs().node;
  if (node == ours_.node) {
    driver_.log(port::Severity::warning,
                fmt::format("{} is this node itself, or a copy of its data directory", to_string(connection.remote())));
    return false;
  }
  Peer& peer = peer_of(node);
  const bool both_dial = peer.dialled != nullptr && peer.dialled != &connection && !connection.dialled();
  if (both_dial && prefers_own_dial(ours_.node, node, driver_.now() - peer.dialled->begun())) return false;
  if (peer.connection == nullptr ||
      replaces(candidate_of(connection), candidate_of(*peer.connection), driver_.now() - peer.connection->up_since()))
    return true;
  // A node and its clone share an id. Frames queued for an address must go to the process listening there.
  Connection& reader = connection.theirs().peer == peer.connection->theirs().peer ? *peer.connection : connection;
  reader.send_frames(claim_waiting(connection));
  return false;
}

Candidate Connections::candidate_of(const Connection& connection) const {
  return {.generation = connection.theirs().generation,
          .dialler = connection.dialled() ? ours_.node : connection.theirs().node};
}

void Connections::on_up(Connection& connection) {
  ensure(connection.theirs().node != ours_.node, "a node takes neither itself nor its clone for a peer");
  ensure(connection.up(), "a peer's connection has finished its handshake");
  Bytes waiting = claim_waiting(connection);
  Peer& peer = peer_of(connection.theirs().node);
  if (peer.dialled != nullptr) on_lost(*std::exchange(peer.dialled, nullptr), "the other end dialled too");
  rejections_.erase(connection.dialled() ? connection.remote() : connection.theirs().peer);
  const bool was_retiring = peer.retiring != nullptr;
  if (was_retiring) peer.connection = std::exchange(peer.retiring, nullptr);
  if (Connection* old = std::exchange(peer.connection, &connection)) {
    // What an earlier process has sent must not arrive after a later one has checked its actors. A process that was
    // rolled back can have the generation of the earlier one.
    const bool was_lost =
        !was_retiring && !connection.dialled() &&
        !are_simultaneous(candidate_of(connection), candidate_of(*old), driver_.now() - old->up_since());
    if (was_lost || old->theirs().generation != connection.theirs().generation) {
      on_lost(*old, "the peer has connected again");
      report_disconnected(peer);
    } else {
      old->close();
    }
  }
  if (!peer.address) peer.address = connection.theirs().peer;
  peer.failed_dials = 0;
  peer.reported_disconnected = false;
  peer.awaited = false;
  connection.send_frames(peer.waiting);
  connection.send_frames(waiting);
  peer.waiting = Bytes();
  driver_.log(port::Severity::debug,
              fmt::format("connected with node {} at {}", to_string(peer.node), to_string(connection.theirs().peer)));
  driver_.tell(port::PeerConnected{peer.node, connection.theirs().peer});
}

/// Takes the frames queued for this dial, whichever node they were addressed to.
Bytes Connections::claim_waiting(Connection& connection) {
  for (Peer& peer : peers_) {
    if (peer.dialled != &connection) continue;
    peer.dialled = nullptr;
    // A different node now has this peer's address.
    if (peer.node != connection.theirs().node) dial_failed(peer, false);
  }
  const auto unknown_peer = unknown_peers_.find(connection.remote());
  if (unknown_peer == unknown_peers_.end() || unknown_peer->second.dialled != &connection) return {};
  Bytes waiting = std::move(unknown_peer->second.waiting);
  unknown_peers_.erase(unknown_peer);
  return waiting;
}

void Connections::on_message(Connection& connection, wire::Message&& message) {
  // On a disconnection the core forgets what the peer has claimed. A dropped connection must not bring such claims
  // back.
  if (lost_.empty() || !is_lost(connection)) driver_.deliver(connection.theirs().node, std::move(message));
}

/// Redials and keeps the queued frames.
void Connections::on_other_version(Connection& connection, wire::Version version) {
  dial_again(connection, version);
  for (const auto& redial : connections_)
    if (redial->is_dialling(1) && redial->remote() == connection.remote())
      redial->expect(connection.theirs().generation);
  on_lost(connection, version == 1 ? "it speaks an older version" : "it has restarted");
}

void Connections::on_refused(Connection& connection, const Error& error) {
  const auto kind = error.code == ErrorCode::wrong_cluster ? port::NoticeKind::wrong_cluster_seen
                                                           : port::NoticeKind::message_malformed;
  ++refused_;
  if (connection.dialled() && error.code == ErrorCode::unauthenticated)
    rejections_[connection.remote()] = {error.message, driver_.now() + rejection_shown_for};
  // A refused node keeps retrying, so log it only once a minute.
  if (refusal_logs_.size() >= refusal_logs_max) refusal_logs_.clear();
  Instant& next = refusal_logs_[{connection.theirs().node, connection.remote().ip}];
  const bool told_lately = driver_.now() < next;
  if (!told_lately) next = driver_.now() + refusal_log_period;
  driver_.notice({kind, told_lately ? port::Severity::count : port::Severity::warning, connection.theirs().node,
                  fmt::format("peer connection with {} refused: {}", to_string(connection.remote()), error.message)});
}

void Connections::on_lost(Connection& connection, std::string_view why) {
  if (is_lost(connection)) return;
  lost_.push_back(&connection);
  for (Peer& peer : peers_) {
    if (peer.dialled == &connection) {
      peer.dialled = nullptr;
      driver_.log(port::Severity::debug, fmt::format("no connection to node {} at {}: {}", to_string(peer.node),
                                                     to_string(connection.remote()), why));
      dial_failed(peer, connection.unwanted());
    } else if (peer.retiring == &connection && connection.retired_by_peer()) {
      peer.retiring = nullptr;
      peer.awaited = true;
      peer.next_dial = driver_.now() + unwanted_pause_max;
    } else if (peer.connection == &connection || peer.retiring == &connection) {
      peer.connection = peer.retiring = nullptr;
      peer.next_dial = driver_.now() + backoff_min;
      driver_.notice({port::NoticeKind::connection_lost,
                      connection.abandoned() ? port::Severity::debug : port::Severity::info, peer.node,
                      fmt::format("connection to node {} at {} lost: {}", to_string(peer.node),
                                  to_string(connection.theirs().peer), why)});
      report_disconnected(peer);
    }
  }
  const auto unknown_peer = unknown_peers_.find(connection.remote());
  if (unknown_peer != unknown_peers_.end() && unknown_peer->second.dialled == &connection)
    unknown_peers_.erase(unknown_peer);
}

/// Dials an address or reuses a pending dial. With two outgoing connections, each end might keep a different one.
Connection* Connections::dial(const Address& to, wire::Version newest) {
  for (const auto& connection : connections_)
    if (connection->is_dialling(newest) && connection->remote() == to && !is_lost(*connection)) return connection.get();
  auto socket = driver_.dial(to);
  return socket ? add(std::move(socket), to, newest) : nullptr;
}

void Connections::dial(Peer& peer, wire::Version newest) {
  peer.awaited = false;
  // If another node has taken over the address, each dial would replace the working connection to that node.
  const bool is_taken =
      peer.address == ours_.peer || std::ranges::any_of(peers_, [&](const Peer& other) {
        return &other != &peer && other.connection != nullptr && other.connection->theirs().peer == peer.address;
      });
  peer.dialled = is_taken ? nullptr : dial(peer.address, newest);
  if (peer.dialled == nullptr) return dial_failed(peer, false);
  if (peer.reported_disconnected) peer.dialled->mark_as_redial();
}

void Connections::dial_failed(Peer& peer, bool unwanted) {
  const Duration pause = backoff(backoff_min, backoff_max, peer.failed_dials++);
  peer.next_dial = driver_.now() + pause;
  peer.awaited = unwanted && pause <= unwanted_pause_max;
  if (peer.awaited) return;
  // These frames never reached a socket, and are discarded here. A write among them can safely go to another replica.
  fail_undelivered(peer.node, std::exchange(peer.waiting, Bytes()));
  report_disconnected(peer);
}

void Connections::fail_undelivered(NodeId to, BytesView frames) {
  wire::FrameReader reader(wire::frame_max);
  reader.feed(frames);
  for (auto body = reader.next(); body && *body; body = reader.next())
    if (const auto message = wire::decode_message(**body, wire::newest_version)) fail_undelivered(to, *message);
}

void Connections::fail_undelivered(NodeId to, const wire::Message& message) {
  if (auto answer = answer_to_undelivered(message)) driver_.tell(port::MessageArrived{to, std::move(*answer)});
}

void Connections::report_disconnected(Peer& peer) {
  peer.reported_disconnected = true;
  driver_.tell(port::PeerDisconnected{peer.node});
}

bool Connections::is_lost(const Connection& connection) const { return std::ranges::contains(lost_, &connection); }

/// Destroys dropped connections, closing their sockets. Must not run inside a connection's callback.
void Connections::destroy_lost() {
  if (lost_.empty()) return;
  for (const Connection* connection : lost_) connection->add_overhead_to(past_overhead_);
  std::erase_if(connections_, [this](const auto& connection) { return is_lost(*connection); });
  lost_.clear();
}

}  // namespace starling::transport
