#include "links/links.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/ensure.hpp"
#include "wire/codec.hpp"

namespace starling::links {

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
constexpr std::size_t links_max = 8192;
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

Links::Peer& Links::peer_of(NodeId node) {
  const auto [known, fresh] = by_node_.try_emplace(node);
  if (fresh) {
    known->second = &peers_.emplace_back();
    known->second->node = node;
  }
  return *known->second;
}

void Links::introduce(NodeId node, const Address& address) {
  Peer& peer = peer_of(node);
  if (peer.address != address) {
    peer.address = address;
    if (peer.link != nullptr && peer.link->theirs().peer != address) on_lost(*peer.link, "it has moved");
    if (peer.dialled != nullptr && peer.dialled->remote() != address) {
      Link* elsewhere = peer.dialled;
      dial(peer, ours_.newest);
      on_lost(*elsewhere, "it has moved");
    }
  }
  // The peer has been heard of, so skip the backoff.
  if (peer.reported_disconnected && peer.link == nullptr && peer.dialled == nullptr) dial(peer, ours_.newest);
}

void Links::join(ClusterId cluster) {
  ours_.cluster = cluster;
  for (auto& link : links_)
    if (link->up() && !wire::agree(ours_, link->theirs())) on_lost(*link, "it belongs to another cluster");
}

void Links::move_to(const Address& ours) {
  if (std::exchange(ours_.peer, ours) == ours) return;
  for (auto& link : links_) on_lost(*link, "this node has a new address");
}

std::size_t Links::send(NodeId to, const wire::Message& message) {
  Peer& peer = peer_of(to);
  if (peer.link != nullptr) {
    const auto bytes = peer.link->send(message);
    // Once a link has taken a message, it may arrive. So this reports a disconnection, and never a refusal.
    if (!bytes) on_lost(*peer.link, "its send buffer is full");
    return bytes.value_or(0);
  }
  const bool is_coming = peer.dialled != nullptr || peer.retiring != nullptr || peer.awaited;
  const bool may_wait = is_coming || (peer.address && driver_.now() >= peer.next_dial);
  if (!may_wait || peer.waiting.size() > waiting_bytes_max) {
    fail_undelivered(to, message);
    report_disconnected(peer);
    return 0;
  }
  const std::size_t bytes = Link::append_frame(message, peer.waiting);
  if (!is_coming) dial(peer, ours_.newest);
  return bytes;
}

std::size_t Links::send(const Address& to, const wire::Message& message) {
  for (const Peer& peer : peers_) {
    const Link* link = peer.link != nullptr ? peer.link : peer.retiring;
    if (link != nullptr && link->theirs().peer == to) return send(peer.node, message);
  }
  UnknownPeer& unknown_peer = unknown_peers_[to];
  if (unknown_peer.waiting.size() > waiting_bytes_max) return 0;
  const std::size_t bytes = Link::append_frame(message, unknown_peer.waiting);
  if (unknown_peer.dialled == nullptr) unknown_peer.dialled = dial(to, ours_.newest);
  if (unknown_peer.dialled == nullptr) unknown_peers_.erase(to);
  return bytes;
}

void Links::accept(std::unique_ptr<Socket> socket, const Address& remote) {
  destroy_lost();
  Link* link = add(std::move(socket), remote, std::nullopt);
  limit_pending();
  if (links_.size() - lost_.size() > links_max) drop_surplus(*link);
  destroy_lost();
}

/// Drops an old connection rather than the new one, so that idle connections cannot keep a real peer out.
void Links::limit_pending() {
  std::map<decltype(Address::ip), std::vector<Link*>> by_host;
  std::size_t pending = 0;
  for (const auto& link : links_) {
    if (link->up() || link->dialled()) continue;
    by_host[link->remote().ip].push_back(link.get());
    ++pending;
  }
  const auto& busiest = std::ranges::max_element(by_host, [](const auto& a, const auto& b) {
                          if (a.second.size() != b.second.size()) return a.second.size() < b.second.size();
                          return a.second.front()->begun() > b.second.front()->begun();
                        })->second;
  if (busiest.size() > pending_per_host_max || pending > pending_max) drop_surplus(*busiest.front());
}

void Links::drop_surplus(Link& link) {
  ++refused_;
  driver_.log(port::Severity::warning,
              fmt::format("peer connection from {} refused: too many", to_string(link.remote())));
  on_lost(link, "too many connections");
}

Link* Links::add(std::unique_ptr<Socket> socket, const Address& remote, std::optional<wire::Version> dialled) {
  LinkOwner& owner = *this;
  links_.push_back(std::make_unique<Link>(driver_, owner, ours_, std::move(socket), remote, dialled));
  return links_.back().get();
}

void Links::tick() {
  const Instant now = driver_.now();
  for (std::size_t i = 0; i < links_.size(); ++i) {
    if (const auto why = links_[i]->overdue(now))
      on_lost(*links_[i], *why);
    else
      retire_if_outdated(*links_[i]);
  }
  std::erase_if(rejections_, [now](const auto& entry) { return now > entry.second.until; });
  for (Peer& peer : peers_) {
    if (peer.link != nullptr) peer.loss.add(now, peer.link->take_packets());
    const bool idle = peer.link == nullptr && peer.dialled == nullptr && peer.retiring == nullptr;
    const bool missed = peer.reported_disconnected || !peer.waiting.empty();
    if (idle && missed && peer.address && now >= peer.next_dial) dial(peer, ours_.newest);
  }
  ping_in_turn(now);
  destroy_lost();
}

/// Sends one full-size ping and a few small ones, on the links that have gone longest without.
void Links::ping_in_turn(Instant now) {
  std::vector<Link*> established;
  for (const Peer& peer : peers_)
    if (peer.link != nullptr) established.push_back(peer.link);
  if (established.empty()) return;
  if (Link* link = std::ranges::min(established, {}, &Link::next_full_packet); now >= link->next_full_packet())
    link->ping_full_size(now);
  for (int i = 0; i < small_pings_per_tick; ++i)
    if (Link* link = std::ranges::max(established, {}, &Link::unchecked_for); link->unchecked_for() > 0s) link->ping();
}

void Links::retire_if_outdated(Link& link) {
  if (link.retiring() || (link.is_allowed() && !link.could_use_tls())) return;
  const auto peer = std::ranges::find(peers_, &link, &Peer::link);
  if (peer != peers_.end()) {
    on_retiring(link);
    link.retire();
  } else if (!link.is_allowed() && (link.up() || !link.dialled())) {
    // A dial may finish first and be retired then, because its failure would drop the queued messages.
    on_lost(link, "it is no longer allowed");
  }
}

void Links::on_retiring(Link& link) {
  Peer& peer = peer_of(link.theirs().node);
  if (peer.link == &link) peer.retiring = std::exchange(peer.link, nullptr);
}

void Links::on_drained(Link& link) {
  link.close();
  Peer& peer = peer_of(link.theirs().node);
  if (peer.retiring != &link) return;
  peer.retiring = nullptr;
  dial(peer, ours_.newest);
}

bool Links::wants(Link& link) {
  if (is_lost(link)) return false;  // the hello arrived after the link was dropped
  const NodeId node = link.theirs().node;
  if (node == ours_.node) {
    driver_.log(port::Severity::warning,
                fmt::format("{} is this node itself, or a copy of its data directory", to_string(link.remote())));
    return false;
  }
  Peer& peer = peer_of(node);
  const bool both_dial = peer.dialled != nullptr && peer.dialled != &link && !link.dialled();
  if (both_dial && prefers_own_dial(ours_.node, node, driver_.now() - peer.dialled->begun())) return false;
  if (peer.link == nullptr ||
      replaces(candidate_of(link), candidate_of(*peer.link), driver_.now() - peer.link->up_since()))
    return true;
  // A node and its clone share an id. Frames queued for an address must go to the process listening there.
  Link& reader = link.theirs().peer == peer.link->theirs().peer ? *peer.link : link;
  reader.send_frames(claim_waiting(link));
  return false;
}

Candidate Links::candidate_of(const Link& link) const {
  return {.generation = link.theirs().generation, .dialler = link.dialled() ? ours_.node : link.theirs().node};
}

void Links::on_up(Link& link) {
  ensure(link.theirs().node != ours_.node, "a node takes neither itself nor its clone for a peer");
  ensure(link.up(), "a peer's link has finished its handshake");
  Bytes waiting = claim_waiting(link);
  Peer& peer = peer_of(link.theirs().node);
  if (peer.dialled != nullptr) on_lost(*std::exchange(peer.dialled, nullptr), "the other end dialled too");
  rejections_.erase(link.dialled() ? link.remote() : link.theirs().peer);
  const bool was_retiring = peer.retiring != nullptr;
  if (was_retiring) peer.link = std::exchange(peer.retiring, nullptr);
  if (Link* old = std::exchange(peer.link, &link)) {
    // What an earlier process has sent must not arrive after a later one has checked its actors. A process that was
    // rolled back can have the generation of the earlier one.
    const bool was_lost = !was_retiring && !link.dialled() &&
                          !are_simultaneous(candidate_of(link), candidate_of(*old), driver_.now() - old->up_since());
    if (was_lost || old->theirs().generation != link.theirs().generation) {
      on_lost(*old, "the peer has connected again");
      report_disconnected(peer);
    } else {
      old->close();
    }
  }
  if (!peer.address) peer.address = link.theirs().peer;
  peer.pause = Duration::zero();
  peer.reported_disconnected = false;
  peer.awaited = false;
  link.send_frames(peer.waiting);
  link.send_frames(waiting);
  peer.waiting = Bytes();
  driver_.log(port::Severity::debug,
              fmt::format("connected with node {} at {}", to_string(peer.node), to_string(link.theirs().peer)));
  driver_.tell(port::PeerConnected{peer.node, link.theirs().peer});
}

/// Takes the frames queued for this dial, whichever node they were addressed to.
Bytes Links::claim_waiting(Link& link) {
  for (Peer& peer : peers_) {
    if (peer.dialled != &link) continue;
    peer.dialled = nullptr;
    // A different node now has this peer's address.
    if (peer.node != link.theirs().node) dial_failed(peer, false);
  }
  const auto unknown_peer = unknown_peers_.find(link.remote());
  if (unknown_peer == unknown_peers_.end() || unknown_peer->second.dialled != &link) return {};
  Bytes waiting = std::move(unknown_peer->second.waiting);
  unknown_peers_.erase(unknown_peer);
  return waiting;
}

void Links::on_message(Link& link, wire::Message&& message) {
  // On a disconnection the core forgets what the peer has claimed. A dropped link must not bring such claims back.
  if (lost_.empty() || !is_lost(link)) driver_.deliver(link.theirs().node, std::move(message));
}

/// Redials and keeps the queued frames.
void Links::on_other_version(Link& link, wire::Version version) {
  for (Peer& peer : peers_)
    if (peer.dialled == &link) dial(peer, version);
  const auto unknown_peer = unknown_peers_.find(link.remote());
  if (unknown_peer != unknown_peers_.end() && unknown_peer->second.dialled == &link) {
    unknown_peer->second.dialled = dial(link.remote(), version);
    if (unknown_peer->second.dialled == nullptr) unknown_peers_.erase(unknown_peer);
  }
  for (const auto& redial : links_)
    if (redial->is_dialling(1) && redial->remote() == link.remote()) redial->expect(link.theirs().generation);
  on_lost(link, version == 1 ? "it speaks an older version" : "it has restarted");
}

void Links::on_refused(Link& link, const Error& error) {
  const auto kind = error.code == ErrorCode::wrong_cluster ? port::NoticeKind::wrong_cluster_seen
                                                           : port::NoticeKind::message_malformed;
  ++refused_;
  if (link.dialled() && error.code == ErrorCode::unauthenticated)
    rejections_[link.remote()] = {error.message, driver_.now() + rejection_shown_for};
  // A refused node keeps retrying, so log it only once a minute.
  if (refusal_logs_.size() >= refusal_logs_max) refusal_logs_.clear();
  Instant& next = refusal_logs_[{link.theirs().node, link.remote().ip}];
  const bool told_lately = driver_.now() < next;
  if (!told_lately) next = driver_.now() + refusal_log_period;
  driver_.notice({kind, told_lately ? port::Severity::count : port::Severity::warning, link.theirs().node,
                  fmt::format("peer connection with {} refused: {}", to_string(link.remote()), error.message)});
}

void Links::on_lost(Link& link, std::string_view why) {
  if (is_lost(link)) return;
  lost_.push_back(&link);
  for (Peer& peer : peers_) {
    if (peer.dialled == &link) {
      peer.dialled = nullptr;
      driver_.log(port::Severity::debug, fmt::format("no connection to node {} at {}: {}", to_string(peer.node),
                                                     to_string(link.remote()), why));
      dial_failed(peer, link.unwanted());
    } else if (peer.retiring == &link && link.retired_by_peer()) {
      peer.retiring = nullptr;
      peer.awaited = true;
      peer.next_dial = driver_.now() + unwanted_pause_max;
    } else if (peer.link == &link || peer.retiring == &link) {
      peer.link = peer.retiring = nullptr;
      peer.next_dial = driver_.now() + backoff_min;
      driver_.notice({port::NoticeKind::connection_lost,
                      link.abandoned() ? port::Severity::debug : port::Severity::info, peer.node,
                      fmt::format("connection to node {} at {} lost: {}", to_string(peer.node),
                                  to_string(link.theirs().peer), why)});
      report_disconnected(peer);
    }
  }
  const auto unknown_peer = unknown_peers_.find(link.remote());
  if (unknown_peer != unknown_peers_.end() && unknown_peer->second.dialled == &link) unknown_peers_.erase(unknown_peer);
}

/// Dials an address or reuses a pending dial. With two outgoing connections, each end might keep a different one.
Link* Links::dial(const Address& to, wire::Version newest) {
  for (const auto& link : links_)
    if (link->is_dialling(newest) && link->remote() == to && !is_lost(*link)) return link.get();
  auto socket = driver_.dial(to);
  return socket ? add(std::move(socket), to, newest) : nullptr;
}

void Links::dial(Peer& peer, wire::Version newest) {
  peer.awaited = false;
  // If another node has taken over the address, each dial would replace the working link to that node.
  const bool is_taken = peer.address == ours_.peer || std::ranges::any_of(peers_, [&](const Peer& other) {
                          return &other != &peer && other.link != nullptr && other.link->theirs().peer == peer.address;
                        });
  peer.dialled = is_taken ? nullptr : dial(peer.address, newest);
  if (peer.dialled == nullptr) return dial_failed(peer, false);
  if (peer.reported_disconnected) peer.dialled->mark_as_redial();
}

void Links::dial_failed(Peer& peer, bool unwanted) {
  peer.pause = std::clamp(peer.pause * 2, backoff_min, backoff_max);
  peer.next_dial = driver_.now() + peer.pause;
  peer.awaited = unwanted && peer.pause <= unwanted_pause_max;
  if (peer.awaited) return;
  // These frames never reached a socket, and are discarded here. A write among them can safely go to another replica.
  fail_undelivered(peer.node, std::exchange(peer.waiting, Bytes()));
  report_disconnected(peer);
}

void Links::fail_undelivered(NodeId to, BytesView frames) {
  wire::FrameReader reader(wire::frame_max);
  reader.feed(frames);
  for (auto body = reader.next(); body && *body; body = reader.next())
    if (const auto message = wire::decode_message(**body, wire::newest_version)) fail_undelivered(to, *message);
}

void Links::fail_undelivered(NodeId to, const wire::Message& message) {
  if (auto answer = answer_to_undelivered(message)) driver_.tell(port::MessageArrived{to, std::move(*answer)});
}

void Links::report_disconnected(Peer& peer) {
  peer.reported_disconnected = true;
  driver_.tell(port::PeerDisconnected{peer.node});
}

bool Links::is_lost(const Link& link) const { return std::ranges::find(lost_, &link) != lost_.end(); }

/// Destroys dropped links, closing their sockets. Must not run inside a link's callback.
void Links::destroy_lost() {
  if (lost_.empty()) return;
  for (const Link* link : lost_) link->add_overhead_to(past_overhead_);
  std::erase_if(links_, [this](const auto& link) { return is_lost(*link); });
  lost_.clear();
}

}  // namespace starling::links
