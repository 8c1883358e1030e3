#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "base/random.hpp"
#include "sim/model/links.hpp"
#include "sim/world/agenda.hpp"
#include "transport/connection.hpp"

namespace starling::sim {

/// The TCP model's interface to the simulated machines.
class Machines {
 public:
  virtual ~Machines() = default;
  /// Returns the machine with this IP address, ignoring the port.
  virtual std::optional<HostIndex> machine_at(const Address& address) const = 0;
  enum class PortState : std::uint8_t { open, closed, abandoned };
  /// Returns whether the port is open, closed, or unreachable because the node moved.
  virtual PortState port_state(HostIndex host, const Address& address) const = 0;
  /// Returns whether the process is running and polling its sockets.
  virtual bool awake(HostIndex host) const = 0;
  virtual void accept(HostIndex host, std::unique_ptr<transport::Socket> socket, HostIndex from) = 0;
  virtual Duration delay(HostIndex from, HostIndex to) = 0;
  virtual void count_sent(HostIndex host, std::size_t bytes) = 0;
};

/// Models TCP as processes see it: ordered delivery, retransmission with exponential backoff, stalls without
/// acknowledgements, and a 30-second timeout.
class Tcp {
 public:
  Tcp(Agenda& agenda, Links& links, Machines& machines) : agenda_(agenda), links_(links), machines_(machines) {}

  std::unique_ptr<transport::Socket> dial(HostIndex from, const Address& to);
  /// Prepares for a process's exit. Its last output is lost unless `has_sent`.
  void on_end(HostIndex host, bool has_sent);
  /// Resets a host's connections, or only those with `peer`, dropping bytes in flight.
  void reset(HostIndex host, std::optional<HostIndex> peer = {});
  /// Silently blocks this direction of all existing connections, like a firewall that lost its state.
  void forget(HostIndex from, HostIndex to);

 private:
  using ConnectionId = std::uint64_t;
  class End;
  struct Packet {
    Instant due;
    Bytes bytes;
  };
  /// One direction of a connection.
  struct Direction {
    std::deque<Packet> packets;
    std::size_t bytes{};        ///< total size of the queued packets
    std::size_t unconfirmed{};  ///< delivered but not acknowledged
    bool ended{};               ///< a FIN follows the packets
    bool forgotten{};
    bool pumping{};
    int tries{};  ///< consecutive failed attempts
    Instant stuck_since;

    bool has_work() const { return !packets.empty() || ended || unconfirmed > 0; }
    void drop() {
      packets.clear();
      bytes = unconfirmed = 0;
    }
  };
  struct Connection {
    HostIndex hosts[2]{};  ///< index 0 is the dialler
    End* ends[2]{};        ///< null if closed or not yet accepted
    bool accepted{};
    Direction ways[2];  ///< ways[i]: from hosts[i] to the other
  };

  Connection* find(ConnectionId id);
  void send_syn(ConnectionId id, const Address& to, int tries);
  void accept(ConnectionId id, const Address& to);
  void write(ConnectionId id, int side, Bytes bytes);
  void end(ConnectionId id, int side);
  void close(ConnectionId id, int side);
  void lose(ConnectionId id, int side, std::string_view why);
  void pump_later(ConnectionId id, int way, Instant at);
  void pump(ConnectionId id, int way);
  void try_again(ConnectionId id, int way);
  bool is_open(const Connection& connection, int way) const;
  bool gets_through(Connection& connection, int way) const;
  std::size_t unacknowledged(ConnectionId id, int side);

  Agenda& agenda_;
  Links& links_;
  Machines& machines_;
  std::map<ConnectionId, Connection> connections_;
  ConnectionId last_connection_{};
};

}  // namespace starling::sim
