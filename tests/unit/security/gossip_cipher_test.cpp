#include "security/gossip_cipher.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <utility>

#include "base/random.hpp"

using namespace starling;
using security::GossipCipher;

namespace {

using Packets = std::vector<GossipCipher::Packet>;
using Verdict = GossipCipher::Verdict;
using GossipKeys = std::vector<GossipCipher::Key>;
using Heard = std::vector<Bytes>;

constexpr GossipCipher::Key old_gossip_key{1};
constexpr GossipCipher::Key new_gossip_key{2};

/// Three nodes, at the ports 1 to 3, and a recording of everything that they have sent.
struct GossipNet {
  struct Flight {
    Address from;
    GossipCipher::Packet packet;
  };

  GossipNet() {
    for (const int node : {1, 2, 3}) restart(node);
  }
  static Address at(int node) { return {.port = static_cast<std::uint16_t>(node)}; }
  void restart(int node, GossipKeys keys = {old_gossip_key}) {
    ciphers[node] = {};
    ciphers[node].set_keys(std::move(keys));
  }
  void post(int from, const Packets& packets) {
    for (const auto& packet : packets) flying.push_back(recorded.emplace_back(Flight{at(from), packet}));
  }
  void send(int from, int to, BytesView datagram) {
    Packets out;
    ciphers[from].send(at(to), datagram, now, out);
    post(from, out);
  }
  Verdict deliver(const Flight& flight, int to) {
    Packets out;
    const auto received = ciphers[to].receive(flight.from, flight.packet.bytes, now, out);
    if (received.verdict == Verdict::accepted) heard[to].push_back(received.datagram);
    post(to, out);
    return received.verdict;
  }
  Verdict deliver_one(std::size_t index = 0) {
    const Flight flight = flying[index];
    flying.erase(flying.begin() + static_cast<std::ptrdiff_t>(index));
    return deliver(flight, flight.packet.to.port);
  }
  void settle() {
    while (!flying.empty()) deliver_one();
  }
  void tell(int from, int to, BytesView datagram) {
    send(from, to, datagram);
    settle();
  }
  void replay_all(int to) {
    const auto copy = recorded;
    for (const Flight& flight : copy) deliver(flight, to);
    settle();
  }

  Instant now{1s};
  std::map<int, GossipCipher> ciphers;
  std::map<int, Heard> heard;
  std::vector<Flight> flying, recorded;
};

}  // namespace

TEST_CASE_FIXTURE(GossipNet, "gossip: first contact loses nothing, and later datagrams need one packet") {
  send(1, 2, "one");
  send(1, 2, "two");
  settle();
  recorded.clear();
  tell(1, 2, "three");
  CHECK(heard[2] == Heard{"one", "two", "three"});
  CHECK(recorded.size() == 1);
}

TEST_CASE_FIXTURE(GossipNet, "gossip: a full datagram is unreadable and fits an Ethernet frame over IPv6") {
  tell(1, 2, Bytes(1400, 'x'));
  for (const Flight& flight : recorded) {
    CHECK(flight.packet.bytes.size() <= 1500 - 40 - 8);
    CHECK(flight.packet.bytes.find("xxxxxx") == Bytes::npos);
  }
  CHECK(heard[2].size() == 1);
}

TEST_CASE_FIXTURE(GossipNet, "gossip: a challenge is smaller than its cause, whatever the number of keys") {
  restart(2, {old_gossip_key, new_gossip_key});
  send(1, 2, "x");
  deliver_one();
  REQUIRE(flying.size() == 1);
  CHECK(flying[0].packet.bytes.size() < recorded[0].packet.bytes.size());
}

TEST_CASE_FIXTURE(GossipNet, "gossip: a challenge may come from another address of the receiver") {
  send(1, 2, "one");
  deliver_one();
  flying[0].from = at(9);
  settle();
  CHECK(heard[2] == Heard{"one"});
}

TEST_CASE_FIXTURE(GossipNet, "gossip: damaged, cut and foreign packets get no answer") {
  tell(1, 2, "one");
  send(1, 2, "two");
  const Flight good = std::exchange(flying, {}).front();
  for (std::size_t i = 0; i < good.packet.bytes.size(); ++i) {
    Flight bad = good;
    bad.packet.bytes[i] ^= 1;
    CHECK(deliver(bad, 2) == Verdict::unreadable);
    bad.packet.bytes.resize(i);
    CHECK(deliver(bad, 2) == Verdict::unreadable);
  }
  restart(3, {new_gossip_key});
  CHECK(deliver(good, 3) == Verdict::unreadable);
  CHECK(flying.empty());
}

TEST_CASE_FIXTURE(GossipNet, "gossip: recorded packets deliver nothing") {
  tell(1, 2, "one");
  tell(1, 2, "two");
  tell(1, 3, "three");
  const auto before = heard;
  SUBCASE("within a run") {
    CHECK(deliver(Flight(recorded[2]), 2) == Verdict::replayed);
    for (const Flight& flight : std::vector(recorded))
      for (const int node : {1, 2, 3}) CHECK(deliver(flight, node) != Verdict::accepted);
    now = now + 3s;  // until then the sender would answer these challenges: see the class comment
  }
  SUBCASE("after the sender restarts") { restart(1); }
  SUBCASE("after the receiver restarts") {
    now = now + 3s;
    restart(2);
  }
  SUBCASE("after both restart") {
    restart(1);
    restart(2);
  }
  for (const int node : {2, 3, 1, 2}) replay_all(node);
  CHECK(heard == before);

  tell(1, 2, "four");
  CHECK(heard[2].back() == "four");
}

TEST_CASE_FIXTURE(GossipNet, "gossip: a restart of either side loses no datagram") {
  tell(1, 2, "one");
  restart(2);
  tell(1, 2, "two");
  restart(1);
  tell(1, 2, "three");
  CHECK(heard[2] == Heard{"one", "two", "three"});
}

TEST_CASE_FIXTURE(GossipNet, "gossip: a datagram is accepted up to 63 places late") {
  tell(1, 2, "first");
  for (int i = 0; i <= 64; ++i) send(1, 2, std::to_string(i));
  CHECK(deliver_one(64) == Verdict::accepted);
  CHECK(deliver_one() == Verdict::replayed);
  CHECK(deliver_one() == Verdict::accepted);
}

TEST_CASE_FIXTURE(GossipNet, "gossip: neighbouring stages of a rotation hear each other exactly once") {
  const std::vector<GossipKeys> stages{{old_gossip_key}, {old_gossip_key, new_gossip_key}, {new_gossip_key}};
  std::size_t sent = 0;
  for (const auto& [node, stage] : {std::pair{1, 1}, {2, 1}, {2, 2}, {1, 2}}) {
    ciphers[node].set_keys(stages[static_cast<std::size_t>(stage)]);
    send(1, 2, "there");
    send(2, 1, "back");
    while (!flying.empty()) CHECK(deliver_one() != Verdict::replayed);
    CHECK(heard[1].size() == ++sent);
    CHECK(heard[2].size() == sent);
  }
}

TEST_CASE_FIXTURE(GossipNet, "gossip: loss, reordering and replays deliver nothing twice") {
  Random random(7);
  for (int i = 0; i < 2000; ++i) {
    const int to = 2 + i % 2;
    now = now + 20ms;
    if (i % 300 == 0) restart(1);
    send(1, to, std::to_string(i));
    deliver(Flight(recorded[random.next() % recorded.size()]), to);
    if (random.next() % 10 == 0) flying.pop_back();
    while (flying.size() > 4) deliver_one(random.next() % flying.size());
  }
  for (const int node : {2, 3}) {
    CHECK(heard[node].size() > 700);
    CHECK(std::set(heard[node].begin(), heard[node].end()).size() == heard[node].size());
  }
}

TEST_CASE_FIXTURE(GossipNet, "gossip: state is bounded, and unconfirmed senders do not evict a working one") {
  tell(1, 2, "one");
  for (std::size_t i = 0; i < GossipCipher::channels_max + 10; ++i) {
    send(3, static_cast<int>(i + 10), "x");
    deliver(std::exchange(flying, {}).front(), 2);
    flying.clear();
  }
  CHECK(ciphers[2].channels() == GossipCipher::channels_max);
  CHECK(ciphers[3].channels() == GossipCipher::channels_max);
  send(1, 2, "two");
  CHECK(deliver_one() == Verdict::accepted);
}
