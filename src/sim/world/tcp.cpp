#include "sim/world/tcp.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace starling::sim {

namespace {

/// Retry interval for delivery to a frozen process.
constexpr Duration retry_after = 50ms;
constexpr Duration first_retry = 200ms;
constexpr Duration first_syn_retry = 1s;
constexpr int doublings_max = 9;
constexpr std::size_t packet_bytes = 16'384;  ///< on a limited link
/// As the runtime sets it: see runtime/net/stream.cpp.
constexpr Duration user_timeout = 30s;

Duration doubled(Duration first, int tries) { return first * (1 << std::min(tries, doublings_max)); }

}  // namespace

/// One process's end of a connection.
class Tcp::End final : public transport::Socket {
 public:
  End(Tcp& tcp, ConnectionId id, int side) : tcp_(tcp), id_(id), side_(side) {}
  End(const End&) = delete;
  End& operator=(const End&) = delete;
  ~End() override { tcp_.close(id_, side_); }

  void serve(transport::Connection& user) override { user_ = &user; }
  Bytes& output() override { return output_; }
  void touch() override {
    if (std::exchange(dirty_, true)) return;
    tcp_.agenda_.after(0ns, [&tcp = tcp_, id = id_, side = side_] {
      Connection* connection = tcp.find(id);
      if (connection != nullptr && connection->ends[side] != nullptr) connection->ends[side]->flush();
    });
  }
  std::size_t unsent() const override { return output_.size(); }
  std::size_t unacknowledged() const override { return output_.size() + tcp_.unacknowledged(id_, side_); }
  void close_when_sent() override {
    closing_ = true;
    touch();
  }

  void flush() {
    dirty_ = false;
    if (!output_.empty()) tcp_.write(id_, side_, std::exchange(output_, {}));
    if (closing_) tcp_.end(id_, side_);
  }
  transport::Connection& user() { return *user_; }

 private:
  Tcp& tcp_;
  const ConnectionId id_;
  const int side_;
  transport::Connection* user_ = nullptr;
  Bytes output_;
  bool dirty_ = false;
  bool closing_ = false;
};

Tcp::Connection* Tcp::find(ConnectionId id) {
  const auto found = connections_.find(id);
  return found == connections_.end() ? nullptr : &found->second;
}

std::unique_ptr<transport::Socket> Tcp::dial(HostIndex from, const Address& to) {
  const ConnectionId id = ++last_connection_;
  auto end = std::make_unique<End>(*this, id, 0);
  Connection& connection = connections_[id];
  connection.hosts[0] = from;
  connection.ends[0] = end.get();
  agenda_.after(machines_.delay(from, machines_.machine_at(to).value_or(from)),
                [this, id, to] { send_syn(id, to, 0); });
  return end;
}

/// Sends a SYN, which is accepted, refused, or lost and retried.
void Tcp::send_syn(ConnectionId id, const Address& to, int tries) {
  Connection* connection = find(id);
  if (connection == nullptr) return;
  const HostIndex caller = connection->hosts[0];
  const auto callee = machines_.machine_at(to);
  if (!callee) return lose(id, 0, "no route to host");
  const auto port_state = machines_.port_state(*callee, to);
  if (links_.blocked(caller, *callee) || links_.blocked(*callee, caller) ||
      port_state == Machines::PortState::abandoned)
    return agenda_.after(doubled(first_syn_retry, tries), [this, id, to, tries] { send_syn(id, to, tries + 1); });
  const Duration back = machines_.delay(*callee, caller);
  if (port_state == Machines::PortState::closed)
    return agenda_.after(back, [this, id] { lose(id, 0, "connection refused"); });
  connection->hosts[1] = *callee;
  accept(id, to);
  agenda_.after(back, [this, id] {
    Connection* made = find(id);
    if (made != nullptr && made->ends[0] != nullptr) made->ends[0]->user().on_connected();
  });
}

/// Hands an established connection to the process once it runs.
void Tcp::accept(ConnectionId id, const Address& to) {
  Connection* connection = find(id);
  if (connection == nullptr) return;
  const HostIndex host = connection->hosts[1];
  if (machines_.port_state(host, to) != Machines::PortState::open) return lose(id, 0, "connection reset");
  if (!machines_.awake(host)) return agenda_.after(retry_after, [this, id, to] { accept(id, to); });
  auto end = std::make_unique<End>(*this, id, 1);
  connection->accepted = true;
  connection->ends[1] = end.get();
  machines_.accept(host, std::move(end), connection->hosts[0]);
}

void Tcp::write(ConnectionId id, int side, Bytes bytes) {
  Connection& connection = connections_.at(id);
  Direction& way = connection.ways[side];
  const HostIndex from = connection.hosts[side], to = connection.hosts[1 - side];
  const Duration delay = machines_.delay(from, to);
  machines_.count_sent(from, bytes.size());
  way.bytes += bytes.size();
  const auto send = [&](Instant leaves, Bytes packet) {
    way.packets.push_back(
        {std::max(leaves + delay, way.packets.empty() ? leaves : way.packets.back().due), std::move(packet)});
  };
  if (links_.is_limited(from, to)) {
    for (std::size_t first = 0; first < bytes.size(); first += packet_bytes) {
      Bytes packet = bytes.substr(first, packet_bytes);
      const Instant leaves = links_.transmit(from, to, packet.size(), agenda_.now());
      send(leaves, std::move(packet));
    }
  } else {
    send(agenda_.now(), std::move(bytes));
  }
  pump_later(id, side, way.packets.front().due);
}

/// Half-closes the connection.
void Tcp::end(ConnectionId id, int side) {
  connections_.at(id).ways[side].ended = true;
  const Connection& connection = connections_.at(id);
  pump_later(id, side, agenda_.now() + machines_.delay(connection.hosts[side], connection.hosts[1 - side]));
}

/// Closes one end, also when its process dies.
void Tcp::close(ConnectionId id, int side) {
  Connection* connection = find(id);
  if (connection == nullptr || connection->ends[side] == nullptr) return;
  connection->ends[side] = nullptr;
  if (connection->ends[1 - side] == nullptr)
    connections_.erase(id);
  else
    end(id, side);
}

/// Reports a broken connection to one end's process.
void Tcp::lose(ConnectionId id, int side, std::string_view why) {
  Connection* connection = find(id);
  if (connection == nullptr || connection->ends[side] == nullptr) return;
  transport::Connection& user = connection->ends[side]->user();
  close(id, side);
  user.on_broken(why);
}

void Tcp::pump_later(ConnectionId id, int way, Instant at) {
  if (std::exchange(connections_.at(id).ways[way].pumping, true)) return;
  agenda_.at(at, [this, id, way] {
    Connection* connection = find(id);
    if (connection == nullptr) return;
    connection->ways[way].pumping = false;
    pump(id, way);
  });
}

/// Delivers the next packet in one direction, unless it is blocked.
void Tcp::pump(ConnectionId id, int way) {
  Connection& connection = connections_.at(id);
  Direction& direction = connection.ways[way];
  const int receiver = 1 - way;
  if (!direction.has_work()) return;
  if (!direction.packets.empty() && direction.packets.front().due > agenda_.now())
    return pump_later(id, way, direction.packets.front().due);
  if (!gets_through(connection, way)) return try_again(id, way);
  direction.tries = 0;
  const bool is_read = connection.accepted && machines_.awake(connection.hosts[receiver]);
  if (connection.ends[receiver] == nullptr && connection.accepted) {
    return direction.drop();  // the receiver has closed, and the sender will learn of it
  }
  if (!is_read) return pump_later(id, way, agenda_.now() + retry_after);
  if (direction.packets.empty()) {
    if (std::exchange(direction.ended, false)) lose(id, receiver, "the other side closed the connection");
    return;
  }
  const Bytes bytes = std::move(direction.packets.front().bytes);
  direction.packets.pop_front();
  direction.bytes -= bytes.size();
  if (!is_open(connection, receiver)) direction.unconfirmed += bytes.size();
  if (direction.has_work()) pump_later(id, way, agenda_.now());
  connection.ends[receiver]->user().on_bytes(bytes);
}

void Tcp::try_again(ConnectionId id, int way) {
  Direction& direction = connections_.at(id).ways[way];
  if (direction.tries == 0) direction.stuck_since = agenda_.now();
  if (agenda_.now() - direction.stuck_since > user_timeout) {
    direction.drop();
    return lose(id, way, "connection timed out");
  }
  pump_later(id, way, agenda_.now() + doubled(first_retry, direction.tries++));
}

bool Tcp::is_open(const Connection& connection, int way) const {
  return !connection.ways[way].forgotten && !links_.blocked(connection.hosts[way], connection.hosts[1 - way]);
}

/// Returns whether the next packet can be delivered. Missing acknowledgements stall the sender.
bool Tcp::gets_through(Connection& connection, int way) const {
  if (!is_open(connection, way)) return false;
  const auto& packets = connection.ways[way].packets;
  if (!packets.empty() &&
      !links_.lets_through(connection.hosts[way], connection.hosts[1 - way], packets.front().bytes.size()))
    return false;
  if (is_open(connection, 1 - way)) connection.ways[way].unconfirmed = 0;
  return connection.ways[way].unconfirmed == 0;
}

std::size_t Tcp::unacknowledged(ConnectionId id, int side) {
  Connection* connection = find(id);
  return connection == nullptr ? 0 : connection->ways[side].bytes + connection->ways[side].unconfirmed;
}

void Tcp::on_end(HostIndex host, bool has_sent) {
  for (auto& [id, connection] : connections_)
    for (const int side : {0, 1}) {
      if (connection.hosts[side] != host || connection.ends[side] == nullptr) continue;
      if (has_sent)
        connection.ends[side]->flush();
      else
        connection.ways[side].drop();
    }
}

void Tcp::reset(HostIndex host, std::optional<HostIndex> peer) {
  std::vector<ConnectionId> theirs;
  for (const auto& [id, connection] : connections_)
    if (connection.accepted && std::ranges::count(connection.hosts, host) > 0 &&
        std::ranges::count(connection.hosts, peer.value_or(host)) > 0)
      theirs.push_back(id);
  for (const ConnectionId id : theirs)
    for (const int side : {0, 1}) lose(id, side, "connection reset by peer");
}

void Tcp::forget(HostIndex from, HostIndex to) {
  for (auto& [id, connection] : connections_)
    for (const int side : {0, 1})
      if (connection.accepted && connection.hosts[side] == from && connection.hosts[1 - side] == to)
        connection.ways[side].forgotten = true;
}

}  // namespace starling::sim
