#include "sim/world/network.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace starling;
using namespace starling::sim;

namespace {

Address address_of(std::uint64_t node) { return *parse_address(node == 1 ? "10.0.0.1:1" : "10.0.0.2:1"); }

/// Listens, and remembers what it was told.
struct Listener final : Endpoint {
  explicit Listener(std::uint64_t name) : node(name) {}
  bool up() const override { return true; }
  bool frozen() const override { return hangs; }
  wire::Hello hello() const override { return {.node = NodeId{node}, .peer = address_of(node)}; }
  void receive(port::Event event) override { events.push_back(std::move(event)); }

  template <class Kind>
  std::size_t heard() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(events, [](const auto& event) { return std::holds_alternative<Kind>(event); }));
  }

  std::uint64_t node;
  bool hangs = false;
  std::vector<port::Event> events;
};

struct TwoHosts {
  TwoHosts() {
    network.attach(a);
    network.attach(b);
  }
  void run_for(Duration duration) { agenda.run_to(agenda.now() + duration); }
  void send_message() { network.send(0, address_of(2), wire::StreamPing{}); }
  void send_datagrams(int count) {
    for (int i = 0; i < count; ++i) network.send_datagram(0, address_of(2), "datagram");
  }

  Agenda agenda;
  Network network{agenda, Random(1)};
  Listener a{1};
  Listener b{2};
};

}  // namespace

TEST_CASE_FIXTURE(TwoHosts, "what a clogged way holds arrives when it is free, in order and to the last") {
  send_message();
  run_for(1s);
  REQUIRE(b.heard<port::MessageArrived>() == 1);
  network.links().clog(0, 1);
  send_message();
  send_message();
  send_datagrams(5);
  run_for(60s);
  CHECK(b.heard<port::MessageArrived>() == 1);
  CHECK(b.heard<port::DatagramArrived>() == 0);
  network.links().unclog(0, 1);
  run_for(1s);
  CHECK(b.heard<port::MessageArrived>() == 3);
  CHECK(b.heard<port::DatagramArrived>() == 5);
  CHECK(b.heard<port::PeerDisconnected>() == 0);
}

TEST_CASE_FIXTURE(TwoHosts, "what is blocked twice is blocked until both blocks are gone, and only that way") {
  network.links().block(0, 1);
  network.links().block(0, 1);
  network.links().unblock(0, 1);
  send_datagrams(5);
  network.send_datagram(1, address_of(1), "back");
  run_for(1s);
  CHECK(b.heard<port::DatagramArrived>() == 0);
  CHECK(a.heard<port::DatagramArrived>() == 1);
  network.links().unblock(0, 1);
  send_datagrams(5);
  run_for(1s);
  CHECK(b.heard<port::DatagramArrived>() == 5);
}

TEST_CASE_FIXTURE(TwoHosts,
                  "a link over which nothing gets through is given up at both ends, which then find each other") {
  send_message();
  run_for(1s);
  network.links().block(0, 1);
  send_message();
  run_for(5s);
  CHECK(b.heard<port::MessageArrived>() == 1);
  CHECK(a.heard<port::PeerDisconnected>() >= 1);
  CHECK(b.heard<port::PeerDisconnected>() >= 1);
  network.links().unblock(0, 1);
  run_for(3s);
  const std::size_t before = b.heard<port::MessageArrived>();
  send_message();
  run_for(1s);
  CHECK(b.heard<port::MessageArrived>() == before + 1);
}

TEST_CASE_FIXTURE(TwoHosts,
                  "what waits for a way that was blocked arrives when TCP tries it again, and no end is told") {
  send_message();
  run_for(1s);
  network.links().block(0, 1);
  send_message();
  run_for(300ms);
  network.links().unblock(0, 1);
  run_for(200ms);
  CHECK(b.heard<port::MessageArrived>() == 1);
  run_for(200ms);
  CHECK(b.heard<port::MessageArrived>() == 2);
  run_for(5s);
  CHECK(a.heard<port::PeerDisconnected>() + b.heard<port::PeerDisconnected>() == 0);
}

TEST_CASE("connections that a firewall has forgotten, one way or both, are made anew within seconds") {
  for (const auto& [there, back] : {std::pair{true, true}, {true, false}, {false, true}}) {
    CAPTURE(there);
    CAPTURE(back);
    TwoHosts two;
    two.send_message();
    two.run_for(1s);
    if (there) two.network.forget_connections(0, 1);
    if (back) two.network.forget_connections(1, 0);
    two.run_for(200ms);
    CHECK(two.a.heard<port::PeerDisconnected>() + two.b.heard<port::PeerDisconnected>() == 0);
    two.run_for(5s);
    CHECK(two.a.heard<port::PeerDisconnected>() + two.b.heard<port::PeerDisconnected>() > 0);
    two.send_message();
    two.network.send(1, NodeId{1}, wire::StreamAck{});
    two.run_for(1s);
    CHECK(two.b.heard<port::MessageArrived>() == 2);
    CHECK(two.a.heard<port::MessageArrived>() == 1);
  }
}

TEST_CASE_FIXTURE(TwoHosts, "a process that hangs is given up, and reads what was sent to it when it goes on") {
  send_message();
  run_for(1s);
  b.hangs = true;
  send_message();
  run_for(5s);
  CHECK(a.heard<port::PeerDisconnected>() >= 1);
  CHECK(b.heard<port::MessageArrived>() == 1);
  b.hangs = false;
  run_for(5s);
  CHECK(b.heard<port::MessageArrived>() == 2);
  send_message();
  run_for(1s);
  CHECK(b.heard<port::MessageArrived>() == 3);
}

TEST_CASE_FIXTURE(TwoHosts,
                  "a connection that breaks takes what is under way with it, and the next message makes another") {
  send_message();
  run_for(1s);
  send_message();
  network.break_connections(1);
  run_for(1s);
  CHECK(b.heard<port::MessageArrived>() == 1);
  CHECK(a.heard<port::PeerDisconnected>() == 1);
  CHECK(b.heard<port::PeerDisconnected>() == 1);
  send_message();
  run_for(1s);
  CHECK(b.heard<port::MessageArrived>() == 2);
}

TEST_CASE_FIXTURE(TwoHosts,
                  "a node that comes back before its end has been heard of is answered on its new connection") {
  send_message();
  run_for(1s);
  for (int i = 0; i < 8; ++i) {
    network.forget_connections(0, 1);
    network.on_down(0);
    send_message();
    run_for(1s);
    const std::size_t before = a.heard<port::MessageArrived>();
    network.send(1, NodeId{1}, wire::StreamAck{});
    run_for(1s);
    CHECK(a.heard<port::MessageArrived>() == before + 1);
  }
}

TEST_CASE_FIXTURE(
    TwoHosts, "a link on which one way is stuck behind a large packet is made anew, however much goes the other way") {
  send_message();
  run_for(1s);
  network.weather().delay_min = 100ms;
  network.links().narrow(1, 0);
  network.send(1, NodeId{1}, wire::StreamAck{});
  for (std::size_t i = 0; i < 100; ++i) {
    network.send(0, address_of(2), wire::StreamPing{.padding = Bytes(i * 370 % 1000, '.')});
    run_for(100ms);
  }
  CHECK(a.heard<port::PeerDisconnected>() >= 2);
  network.links().widen(1, 0);
  run_for(3s);
  const std::size_t before = a.heard<port::MessageArrived>();
  network.send(1, NodeId{1}, wire::StreamAck{});
  run_for(1s);
  CHECK(a.heard<port::MessageArrived>() == before + 1);
}

TEST_CASE_FIXTURE(TwoHosts, "a slow way takes its time, the other one not") {
  network.links().slow_down(0, 1, 2s);
  send_datagrams(1);
  network.send_datagram(1, address_of(1), "back");
  run_for(1s);
  CHECK(a.heard<port::DatagramArrived>() == 1);
  CHECK(b.heard<port::DatagramArrived>() == 0);
  run_for(2s);
  CHECK(b.heard<port::DatagramArrived>() == 1);
}

TEST_CASE_FIXTURE(TwoHosts, "bad weather loses, doubles and damages datagrams, and never a stream") {
  network.weather().loss_per_mille = 200;
  network.weather().twice_per_mille = 200;
  network.weather().corrupt_per_mille = 200;
  send_datagrams(1'000);
  for (int i = 0; i < 100; ++i) send_message();
  run_for(10s);
  CHECK(b.heard<port::MessageArrived>() == 100);
  const std::size_t arrived = b.heard<port::DatagramArrived>();
  CHECK(arrived > 850);
  CHECK(arrived < 1'100);
  std::size_t damaged = 0;
  for (const auto& event : b.events)
    if (const auto* datagram = std::get_if<port::DatagramArrived>(&event)) damaged += datagram->bytes != "datagram";
  CHECK(damaged > 120);
  CHECK(damaged < 280);
}
