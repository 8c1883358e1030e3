#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/random.hpp"
#include "port/event.hpp"
#include "sim/model/links.hpp"
#include "sim/world/agenda.hpp"
#include "sim/world/tcp.hpp"
#include "transport/connections.hpp"

namespace starling::sim {

/// What the network sees of a host.
class Endpoint {
 public:
  virtual ~Endpoint() = default;
  /// A process listens there.
  virtual bool up() const = 0;
  /// It does not get to run.
  virtual bool frozen() const { return false; }
  virtual wire::Hello hello() const = 0;
  virtual void receive(port::Event event) = 0;
  /// Takes events that have arrived together.
  virtual void receive_all(std::vector<port::Event> events) {
    for (port::Event& event : events) receive(std::move(event));
  }
};

/// Datagrams that are lost, doubled, damaged and overtaken; and for each process the links that it has in production
/// (transport/connections.hpp), over TCP that stalls without a word.
class Network final : private Machines {
 public:
  Network(Agenda& agenda, Random random) : agenda_(agenda), random_(random) {}
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  /// Returns the address of the same listener in a second network, which no node announces.
  static Address alias_of(Address address);

  HostIndex attach(Endpoint& endpoint);
  /// Its process died: its connections break, what it had learned is forgotten.
  void on_down(HostIndex host);

  void send_datagram(HostIndex from, Address to, Bytes bytes);
  void send(HostIndex from, NodeId to, const wire::Message& message);
  void send(HostIndex from, Address to, const wire::Message& message);
  void introduce(HostIndex host, NodeId node, Address address);
  void forget(HostIndex host, NodeId node);

  /// Every connection of this host breaks, and what is under way on it is lost.
  void break_connections(HostIndex host);
  void break_connection(HostIndex a, HostIndex b) { tcp_.reset(a, b); }
  /// Those that there are now carry nothing more this way, for ever, and neither end is told. New ones do.
  void forget_connections(HostIndex from, HostIndex to) { tcp_.forget(from, to); }

  /// Sees each message to a member before it is sent.
  std::function<void(HostIndex from, NodeId to, const wire::Message&)> on_send;

  Links& links() { return links_; }
  Weather& weather() { return weather_; }

  struct Counts {
    std::uint64_t datagrams{};
    std::uint64_t messages{};
    std::uint64_t bytes{};
  };
  const Counts& counts() const { return counts_; }
  /// Returns the payload of all datagrams and connections of a host, including hellos and pings.
  std::uint64_t bytes_sent_by(HostIndex host) const { return desks_[host].bytes_sent; }

 private:
  static constexpr std::size_t network_byte = 12;
  static constexpr std::uint8_t announced_network = 10, alias_network = 172;
  static Address without_alias(Address address);

  /// The links of one process, and what they have to tell it.
  struct Desk final : transport::Driver {
    Desk(Network& its_network, HostIndex its_host, Endpoint& its_endpoint)
        : network(its_network), host(its_host), endpoint(its_endpoint) {}

    Instant now() const override { return network.agenda_.now(); }
    std::unique_ptr<transport::Socket> dial(const Address& to) override { return network.tcp_.dial(host, to); }
    void deliver(NodeId from, wire::Message&& message) override {
      tell(port::MessageArrived{from, std::move(message)});
    }
    void tell(port::Event&& event) override { network.tell(*this, std::move(event)); }
    void notice(const port::Notice& notice) override;
    void log(port::Severity, std::string_view) override {}

    Network& network;
    const HostIndex host;
    Endpoint& endpoint;
    std::unique_ptr<transport::Connections> links;  ///< while its process runs
    ClusterId cluster;                    ///< that they know of
    std::uint64_t life{};
    std::uint64_t bytes_sent{};
    std::vector<port::Event> events;                 ///< to be told at once, but never from within a step of the node
    std::map<NodeId, std::deque<port::Event>> held;  ///< of nodes from which the way is clogged
  };

  std::optional<HostIndex> machine_at(const Address& address) const override;
  PortState port_state(HostIndex host, const Address& address) const override;
  bool awake(HostIndex host) const override;
  void accept(HostIndex host, std::unique_ptr<transport::Socket> socket, HostIndex from) override;
  Duration delay(HostIndex from, HostIndex to) override;
  Duration delay();
  void count_sent(HostIndex host, std::size_t bytes) override { desks_[host].bytes_sent += bytes; }

  transport::Connections& links_of(HostIndex host);
  void tick_later(HostIndex host, Duration after);
  void tell(Desk& desk, port::Event event);
  void release(Desk& desk, NodeId about);
  bool is_clogged(NodeId from, HostIndex to) const;
  std::optional<HostIndex> listener(Address address) const;
  void arrive(HostIndex from, Address source, Address to, const Bytes& bytes);
  void damage(Bytes& bytes);
  void count(std::size_t bytes);

  Agenda& agenda_;
  Random random_;
  Weather weather_;
  Links links_;
  Counts counts_;
  Tcp tcp_{agenda_, links_, *this};
  std::deque<Desk> desks_;
};

}  // namespace starling::sim
