#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "free_address.hpp"
#include "runtime/net/listener.hpp"
#include "runtime/net/stream.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

security::TlsContext peer_context(const security::ClusterKey& key, std::uint64_t node) {
  return security::TlsContext::for_peers({key}, NodeId{node}).value();
}

struct TlsEnd final : StreamOwner {
  TlsEnd(Loop& loop, StreamQueue& queue) : stream(loop, queue, *this) {}
  std::optional<security::TlsContext> tls_context() override { return context; }
  bool is_peer() const override { return peer; }
  void on_bytes(BytesView bytes) override { received += bytes; }
  void on_taken(std::size_t bytes) override { taken += bytes; }
  void on_broken(std::string_view why) override { broken = why; }
  void send(BytesView bytes) {
    stream.output() += bytes;
    stream.touch();
  }

  std::optional<security::TlsContext> context;
  bool peer = false;
  std::string received, broken;
  std::size_t taken = 0;
  Stream stream;
};

/// A listener that accepts TLS and plain connections, and the ends that dial it.
struct TlsPort {
  TlsPort() {
    listener = Listener::open(loop, address, "a test", [this](uv_stream_t* from) {
                 TlsEnd& end = *accepted.emplace_back(std::make_unique<TlsEnd>(loop, queue));
                 end.context = server;
                 REQUIRE(end.stream.accept(from));
               }).value();
  }
  TlsEnd& dial(const std::optional<security::TlsContext>& context) {
    TlsEnd& end = *dialled.emplace_back(std::make_unique<TlsEnd>(loop, queue));
    const std::size_t before = accepted.size();
    REQUIRE(end.stream.connect(address, context));
    for (const Instant give_up = loop.now() + 60s; accepted.size() == before && loop.now() < give_up;)
      uv_run(loop.get(), UV_RUN_NOWAIT);
    return end;
  }
  bool turn_until(auto done) {
    for (const Instant give_up = loop.now() + 60s; !done() && loop.now() < give_up; queue.flush())
      uv_run(loop.get(), UV_RUN_NOWAIT);
    return done();
  }

  security::ClusterKey key = security::ClusterKey::generate().value();
  security::TlsContext server = peer_context(key, 1), client = peer_context(key, 2);
  Loop loop;
  StreamQueue queue{loop};
  Address address = free_address();
  std::unique_ptr<Listener> listener;
  std::vector<std::unique_ptr<TlsEnd>> accepted, dialled;
};

}  // namespace

TEST_CASE("one port takes TLS and plain, and TLS proves the node and the key") {
  TlsPort port;
  port.dial(port.client).send("secret");
  port.dial({}).send("plain");
  REQUIRE(
      port.turn_until([&] { return port.accepted[0]->received == "secret" && port.accepted[1]->received == "plain"; }));
  REQUIRE(port.accepted[0]->stream.tls() != nullptr);
  CHECK(port.accepted[0]->stream.tls()->peer_id() == NodeId{2});
  CHECK(port.dialled[0]->stream.tls()->fingerprint() == port.key.fingerprint());
  CHECK_FALSE(port.accepted[1]->stream.uses_tls());
}

TEST_CASE("a TLS stream counts plaintext, also while the other side does not read") {
  TlsPort port;
  TlsEnd& sender = port.dial(port.client);
  TlsEnd& reader = *port.accepted[0];
  REQUIRE(port.turn_until([&] { return reader.stream.tls() != nullptr; }));
  CHECK(sender.taken == 0);
  reader.stream.pause();
  std::size_t sent = 0, arrived = 0;
  const auto is_consistent = [&] {
    const std::size_t unacknowledged = sender.stream.unacknowledged();
    // As without TLS, a queued write is reported as taken only when all of it is.
    return sender.taken + sender.stream.unsent() <= sent && unacknowledged <= sent &&
           std::exchange(arrived, sent - unacknowledged) <= sent - unacknowledged;
  };
  for (std::size_t i = 0; i < 300; ++i) {
    const std::size_t bytes = i % 30 == 29 ? 2'000'000 : 3;
    sender.send(std::string(bytes, 'x'));
    sent += bytes;
    port.queue.flush();
    REQUIRE(is_consistent());
    REQUIRE(sender.taken + sender.stream.unsent() == sent);
  }
  CHECK(sender.stream.unsent() > 0);
  reader.stream.resume();
  CHECK(port.turn_until([&] { return !is_consistent() || (arrived == sent && reader.received.size() == sent); }));
  CHECK(sender.taken == sent);
  CHECK(reader.received.size() == sent);
}

TEST_CASE("spliced values arrive in their places, however many there are and however the kernel cuts them") {
  for (const bool uses_tls : {false, true}) {
    TlsPort port;
    std::vector<TlsEnd*> senders;  // several, so that their writes are made together
    for (int i = 0; i < 2; ++i) senders.push_back(&port.dial(uses_tls ? std::optional(port.client) : std::nullopt));
    Bytes expected;
    for (const std::size_t values : {1, 1500, 3, 2000, 1}) {
      for (std::size_t i = 0; i < values; ++i) {
        const Slice value = Slice::share(Bytes(values == 1500 ? 10 : 5000 + i, static_cast<char>('a' + i % 26)));
        expected.append("<").append(value).append(">");
        for (TlsEnd* sender : senders) {
          sender->send("<>");
          sender->stream.splices().add(sender->stream.output().size() - 1, value);
        }
      }
      CHECK(senders[0]->stream.unsent() > 10 * values);
      uv_run(port.loop.get(), UV_RUN_NOWAIT);
      port.queue.flush();
    }
    for (std::size_t i = 0; i < senders.size(); ++i) {
      REQUIRE(port.turn_until([&] { return port.accepted[i]->received.size() >= expected.size(); }));
      CHECK(port.turn_until([&] { return senders[i]->taken == expected.size(); }));
      CHECK((port.accepted[i]->received == expected));
    }
  }
}

TEST_CASE("a TLS stream that closes delivers its last output first") {
  TlsPort port;
  TlsEnd& sender = port.dial(port.client);
  REQUIRE(port.turn_until([&] { return sender.stream.tls() != nullptr; }));
  sender.send(std::string(10'000'000, 'x'));
  sender.stream.close_when_sent();
  REQUIRE(port.turn_until([&] { return !port.accepted[0]->broken.empty(); }));
  CHECK(port.accepted[0]->received.size() == 10'000'000);
  CHECK(port.accepted[0]->stream.tls_error() == nullptr);
}

TEST_CASE("both ends learn that their keys differ, and no output is delivered") {
  TlsPort port;
  TlsEnd& stranger = port.dial(peer_context(security::ClusterKey::generate().value(), 2));
  stranger.send("hello");
  REQUIRE(port.turn_until([&] { return !stranger.broken.empty() && !port.accepted[0]->broken.empty(); }));
  for (const TlsEnd* end : {&stranger, port.accepted[0].get()}) {
    REQUIRE(end->stream.tls_error() != nullptr);
    CHECK(end->stream.tls_error()->code == ErrorCode::unauthenticated);
    CHECK(end->received.empty());
  }
}

TEST_CASE("an overlong handshake is cut off") {
  TlsPort port;
  const std::string record = std::string("\x16\x03\x01\x10\x00\x01\x01\x00\x00", 9) + std::string(4092, 'x');
  port.dial({}).send(record + record + record + record + record);
  REQUIRE(port.turn_until([&] { return !port.accepted[0]->broken.empty(); }));
  CHECK(port.accepted[0]->broken.contains("longer than"));
}

TEST_CASE("a peer's handshake does not wait for a backlog of clients, which may vanish while they wait") {
  TlsPort port;
  Bytes hello;
  security::TlsSession::connect(port.client, hello);
  for (int i = 0; i < 200; ++i) port.dial({}).send(hello);  // nothing is written before the next flush
  port.dial({}).send(hello);
  port.accepted.back()->peer = true;
  REQUIRE(port.turn_until([&] { return !port.dialled.back()->received.empty(); }));
  CHECK(std::ranges::count_if(port.dialled, [](const auto& end) { return !end->received.empty(); }) < 100);
  port.accepted.erase(port.accepted.begin(), port.accepted.end() - 2);
  CHECK(port.turn_until([&] { return !port.dialled[199]->received.empty(); }));
}
