#include "sim/world/network.hpp"

#include "base/ensure.hpp"
#include "wire/frame.hpp"

namespace starling::sim {

namespace {

constexpr Duration look_again = 50ms;
/// As the runtime's driver has it.
constexpr Duration tick = 250ms;

/// Which node it is about, of those that links tell.
NodeId subject_of(const port::Event& event) {
  if (const auto* arrived = std::get_if<port::MessageArrived>(&event)) return arrived->from;
  if (const auto* up = std::get_if<port::PeerConnected>(&event)) return up->node;
  return std::get<port::PeerDisconnected>(event).node;
}

}  // namespace

HostIndex Network::attach(Endpoint& endpoint) {
  desks_.emplace_back(*this, desks_.size(), endpoint);
  return desks_.size() - 1;
}

Duration Network::delay() {
  Duration delay =
      weather_.delay_min + Duration(random_.below(1 + static_cast<std::uint64_t>(weather_.delay_spread.count())));
  if (random_.chance(weather_.late_per_mille, 1000))
    delay += Duration(random_.below(1 + static_cast<std::uint64_t>(weather_.late_max.count())));
  return delay;
}

Duration Network::delay(HostIndex from, HostIndex to) { return delay() + links_.slowness(from, to); }

Address Network::alias_of(Address address) {
  address.ip[network_byte] = alias_network;
  return address;
}

Address Network::without_alias(Address address) {
  if (address.ip[network_byte] == alias_network) address.ip[network_byte] = announced_network;
  return address;
}

std::optional<HostIndex> Network::listener(Address address) const {
  for (HostIndex host = 0; host < desks_.size(); ++host)
    if (desks_[host].endpoint.up() && desks_[host].endpoint.hello().peer == without_alias(address)) return host;
  return std::nullopt;
}

void Network::send_datagram(HostIndex from, Address to, Bytes bytes) {
  ++counts_.datagrams;
  counts_.bytes += bytes.size();
  count_sent(from, bytes.size());
  if (random_.chance(weather_.loss_per_mille, 1000)) return;
  if (random_.chance(weather_.corrupt_per_mille, 1000)) damage(bytes);
  const Address own = desks_[from].endpoint.hello().peer;
  const Address source = to == without_alias(to) ? own : alias_of(own);
  const auto host = listener(to);
  const int copies = random_.chance(weather_.twice_per_mille, 1000) ? 2 : 1;
  for (int i = 0; i < copies; ++i)
    agenda_.after(host ? delay(from, *host) : delay(),
                  [this, from, source, to, bytes] { arrive(from, source, to, bytes); });
}

void Network::arrive(HostIndex from, Address source, Address to, const Bytes& bytes) {
  const auto host = listener(to);
  if (!host || !links_.lets_through(from, *host, bytes.size())) return;
  if (links_.clogged(from, *host))
    return agenda_.after(look_again, [this, from, source, to, bytes] { arrive(from, source, to, bytes); });
  desks_[*host].endpoint.receive(port::DatagramArrived{source, bytes});
}

/// As a bad cable or a bad memory would: a few bits are turned over, or the end is missing.
void Network::damage(Bytes& bytes) {
  if (random_.chance(1, 4)) bytes.resize(random_.below(bytes.size() + 1));
  if (bytes.empty()) return;
  for (std::uint64_t flips = 1 + random_.below(3); flips > 0; --flips)
    bytes[random_.below(bytes.size())] ^= static_cast<char>(1U << random_.below(8));
}

void Network::send(HostIndex from, NodeId to, const wire::Message& message) {
  if (on_send) on_send(from, to, message);
  count(links_of(from).send(to, message));
}

void Network::send(HostIndex from, Address to, const wire::Message& message) {
  count(links_of(from).send(to, message));
}

void Network::count(std::size_t bytes) {
  ensure(bytes <= std::size_t{wire::frame_max} + sizeof(std::uint32_t), "a message that no frame has room for");
  counts_.messages += bytes > 0 ? 1 : 0;
  counts_.bytes += bytes;
}

void Network::introduce(HostIndex host, NodeId node, Address address) { links_of(host).introduce(node, address); }
void Network::forget(HostIndex host, NodeId node) { links_of(host).forget(node); }

/// Of the process that runs there.
transport::Connections& Network::links_of(HostIndex host) {
  Desk& desk = desks_[host];
  const wire::Hello hello = desk.endpoint.hello();
  if (!desk.links) {
    desk.links = std::make_unique<transport::Connections>(desk, hello);
    tick_later(host, Duration(random_.below(static_cast<std::uint64_t>(tick.count()))));
  } else if (hello.cluster != desk.cluster) {
    desk.links->join(hello.cluster);
  }
  desk.cluster = hello.cluster;
  desk.links->move_to(hello.peer);
  return *desk.links;
}

void Network::tick_later(HostIndex host, Duration after) {
  agenda_.after(after, [this, host, life = desks_[host].life] {
    if (life != desks_[host].life) return;
    if (awake(host)) links_of(host).tick();
    tick_later(host, tick);
  });
}

std::optional<HostIndex> Network::machine_at(const Address& address) const {
  for (const Desk& desk : desks_)
    if (desk.endpoint.hello().peer.ip == without_alias(address).ip) return desk.host;
  return std::nullopt;
}

Machines::PortState Network::port_state(HostIndex host, const Address& address) const {
  const Endpoint& endpoint = desks_[host].endpoint;
  if (endpoint.hello().peer != without_alias(address)) return PortState::abandoned;
  return endpoint.up() ? PortState::open : PortState::closed;
}

bool Network::awake(HostIndex host) const { return desks_[host].endpoint.up() && !desks_[host].endpoint.frozen(); }

void Network::accept(HostIndex host, std::unique_ptr<transport::Socket> socket, HostIndex from) {
  Address remote = desks_[from].endpoint.hello().peer;
  remote.port = 0;  // some port of that machine
  links_of(host).accept(std::move(socket), remote);
}

void Network::Desk::notice(const port::Notice& notice) {
  ensure(notice.kind != port::NoticeKind::message_malformed, "what one node sends another cannot read");
}

/// In the order in which it happens; what comes from a node over a clogged way waits.
void Network::tell(Desk& desk, port::Event event) {
  const NodeId node = subject_of(event);
  const auto held = desk.held.find(node);
  if (held != desk.held.end()) return held->second.push_back(std::move(event));
  if (is_clogged(node, desk.host)) {
    desk.held[node].push_back(std::move(event));
    return release(desk, node);
  }
  desk.events.push_back(std::move(event));
  if (desk.events.size() == 1)
    agenda_.after(0ns, [this, &desk, life = desk.life] {
      if (life == desk.life) desk.endpoint.receive_all(std::exchange(desk.events, {}));
    });
}

void Network::release(Desk& desk, NodeId about) {
  if (is_clogged(about, desk.host))
    return agenda_.after(look_again, [this, &desk, about, life = desk.life] {
      if (life == desk.life) release(desk, about);
    });
  auto held = desk.held.extract(about);
  if (held.empty()) return;
  for (port::Event& event : held.mapped()) tell(desk, std::move(event));
}

bool Network::is_clogged(NodeId from, HostIndex to) const {
  if (!links_.any_wrong()) return false;
  for (const Desk& desk : desks_)
    if (links_.clogged(desk.host, to) && desk.endpoint.hello().node == from) return true;
  return false;
}

void Network::break_connections(HostIndex host) {
  const NodeId node = desks_[host].endpoint.hello().node;
  for (Desk& desk : desks_)
    for (auto& [about, events] : desk.held)
      if (desk.host == host || about == node) events.clear();
  tcp_.reset(host);
}

void Network::on_down(HostIndex host) {
  Desk& desk = desks_[host];
  ++desk.life;
  desk.events.clear();
  desk.held.clear();
  tcp_.on_end(host, random_.chance(1, 2));  // the kernel may or may not have sent what was written
  desk.links.reset();
}

}  // namespace starling::sim
