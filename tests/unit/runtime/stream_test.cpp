#include "runtime/net/stream.hpp"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "free_address.hpp"
#include "runtime/net/listener.hpp"
#include "runtime/net/sockaddr.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

/// The end that takes the connection, and counts what comes.
struct Taker final : StreamOwner {
  Taker() : writes(loop) {
    auto opened = Listener::open(loop, address, "a test", [this](uv_stream_t* from) {
      stream = std::make_unique<Stream>(loop, writes, *this);
      REQUIRE(stream->accept(from));
    });
    REQUIRE(opened.has_value());
    listener = std::move(*opened);
  }
  void on_bytes(BytesView bytes) override { taken += bytes.size(); }
  void on_broken(std::string_view) override { broken = true; }
  void turn() { uv_run(loop.get(), UV_RUN_NOWAIT); }
  /// For at most a minute: what goes through the kernel may take longer than some turns.
  void turn_until(auto done) {
    for (const Instant give_up = loop.now() + 60s; !done() && loop.now() < give_up;) turn();
  }

  Loop loop;
  Address address = free_address();
  StreamQueue writes;
  std::unique_ptr<Listener> listener;
  std::unique_ptr<Stream> stream;
  std::size_t taken = 0;
  bool broken = false;
};

std::size_t send_what_fits(int fd) {
  const std::string piece(64 * 1024, 'x');
  std::size_t sent = 0;
  for (ssize_t count = 0; count >= 0; count = send(fd, piece.data(), piece.size(), MSG_NOSIGNAL))
    sent += static_cast<std::size_t>(count);
  return sent;
}

}  // namespace

TEST_CASE("a stream is read once in a turn, however much there is: one that floods does not hold up the others") {
  Taker taker;
  const int flood = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  connect(flood, SockAddr(taker.address).get(), sizeof(sockaddr_in));
  taker.turn_until([&] { return taker.stream != nullptr; });
  REQUIRE(taker.stream);

  // The kernel lets more through at once the faster it is read.
  const std::size_t once = StreamQueue::piece_max;
  std::size_t sent = 0, most = 0;
  for (int i = 0; i < 200; ++i) {
    sent += send_what_fits(flood);
    const std::size_t before = taker.taken;
    taker.turn();
    most = std::max(most, taker.taken - before);
  }
  CHECK(most > 0);
  CHECK(most <= once);
  close(flood);
  taker.turn_until([&] { return taker.broken; });
  CHECK(taker.taken == sent);
  CHECK(taker.broken);
}

TEST_CASE("the kernel tells how many packets a stream has sent") {
  Taker taker;
  const int other = socket(AF_INET, SOCK_STREAM, 0);
  connect(other, SockAddr(taker.address).get(), sizeof(sockaddr_in));
  taker.turn_until([&] { return taker.stream != nullptr; });
  const auto before = taker.stream->packets().sent;
  taker.stream->output() += "words";
  taker.stream->touch();
  taker.writes.flush();
  taker.turn_until([&] { return taker.stream->packets().sent > before; });
  CHECK(taker.stream->packets().sent > before);
  CHECK(taker.stream->packets().again == 0);
  close(other);
}

namespace {

/// Streams that hear each other's bytes.
struct Crowd {
  struct Ear final : StreamOwner {
    explicit Ear(Crowd& of) : crowd(of), stream(of.loop, of.queue, *this) {}
    void on_bytes(BytesView bytes) override { crowd.on_bytes(*this, bytes); }
    void on_broken(std::string_view) override {}

    Crowd& crowd;
    Stream stream;
  };

  explicit Crowd(SocketCalls::Way way) : queue(loop, way) {
    auto opened = Listener::open(loop, address, "a test", [this](uv_stream_t* from) {
      ears.push_back(std::make_unique<Ear>(*this));
      REQUIRE(ears.back()->stream.accept(from));
    });
    REQUIRE(opened.has_value());
    listener = std::move(*opened);
    while (ears.size() < callers.size()) {
      callers[ears.size()] = socket(AF_INET, SOCK_STREAM, 0);
      REQUIRE(connect(callers[ears.size()], SockAddr(address).get(), sizeof(sockaddr_in)) == 0);
      for (const std::size_t before = ears.size(); ears.size() == before;) uv_run(loop.get(), UV_RUN_NOWAIT);
    }
  }
  ~Crowd() {
    for (const int caller : callers) close(caller);
  }
  void turn() {
    queue.flush();
    uv_run(loop.get(), UV_RUN_NOWAIT);
  }

  Loop loop;
  Address address = free_address();
  StreamQueue queue;
  std::unique_ptr<Listener> listener;
  std::array<int, SocketCalls::calls_max + 10> callers{};
  std::vector<std::unique_ptr<Ear>> ears;
  std::function<void(Ear&, BytesView)> on_bytes;
};

}  // namespace

TEST_CASE("each of many streams gets its own bytes, and sends its own") {
  for (const auto way : {SocketCalls::Way::together, SocketCalls::Way::one_by_one}) {
    Crowd crowd(way);
    std::size_t heard = 0;
    crowd.on_bytes = [&](Crowd::Ear& ear, BytesView bytes) {
      ++heard;
      ear.stream.output() += "you said " + std::string(bytes);
      ear.stream.touch();
    };
    for (std::size_t i = 0; i < crowd.callers.size(); ++i) {
      const std::string word = std::to_string(100 + i);
      REQUIRE(send(crowd.callers[i], word.data(), word.size(), 0) == 3);
    }
    for (const Instant give_up = crowd.loop.now() + 60s; heard < crowd.callers.size() && crowd.loop.now() < give_up;)
      crowd.turn();
    crowd.turn();
    for (std::size_t i = 0; i < crowd.callers.size(); ++i) {
      std::array<char, 100> answer;
      const auto size = recv(crowd.callers[i], answer.data(), answer.size(), 0);
      CHECK(std::string(answer.data(), static_cast<std::size_t>(size)) == "you said " + std::to_string(100 + i));
    }
  }
}

TEST_CASE("a stream may end others whose bytes were read together with its own") {
  for (const auto way : {SocketCalls::Way::together, SocketCalls::Way::one_by_one}) {
    Crowd crowd(way);
    std::size_t heard = 0;
    crowd.on_bytes = [&](Crowd::Ear& ear, BytesView) {
      ++heard;
      std::erase_if(crowd.ears, [&](const auto& other) { return other.get() != &ear; });
    };
    for (const int caller : crowd.callers) REQUIRE(send(caller, "word", 4, 0) == 4);
    for (const Instant give_up = crowd.loop.now() + 60s; heard == 0 && crowd.loop.now() < give_up;) crowd.turn();
    for (int i = 0; i < 10; ++i) crowd.turn();
    CHECK(heard == 1);
    CHECK(crowd.ears.size() == 1);
  }
}

namespace {

/// A stream that gathers, and the other end of its connection.
struct Gatherer final : StreamOwner {
  explicit Gatherer(Duration at_most) : queue(loop, SocketCalls::Way::together, at_most) {
    const Address address = free_address();
    const auto listener = Listener::open(loop, address, "a test", [this](uv_stream_t* from) {
      stream = std::make_unique<Stream>(loop, queue, *this);
      REQUIRE(stream->accept(from));
    });
    REQUIRE(connect(other, SockAddr(address).get(), sizeof(sockaddr_in)) == 0);
    while (!stream) uv_run(loop.get(), UV_RUN_ONCE);
  }
  ~Gatherer() override { close(other); }
  void on_bytes(BytesView) override { has_input = true; }
  void on_broken(std::string_view) override { stream.reset(); }
  std::size_t gathered_bytes() const override { return 10; }

  /// A turn that has input, and answers it.
  void answer_with(BytesView words) {
    REQUIRE(send(other, "?", 1, 0) == 1);
    for (has_input = false; !has_input;) uv_run(loop.get(), UV_RUN_ONCE);
    stream->output() += words;
    stream->touch();
    queue.flush_or_gather();
  }
  std::string received() const {
    std::array<char, 64> bytes{};
    const ssize_t count = recv(other, bytes.data(), bytes.size(), 0);
    return {bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(count, 0))};
  }

  Loop loop;
  StreamQueue queue;
  std::unique_ptr<Stream> stream;
  int other = socket(AF_INET, SOCK_STREAM, 0);
  bool has_input = false;
};

}  // namespace

TEST_CASE("small output waits while turns have input, and the first turn without any writes all of it") {
  Gatherer one(1h);
  one.answer_with("ab");
  one.answer_with("cd");
  CHECK(one.stream->unsent() == 4);
  CHECK(!one.queue.has_to_write());
  REQUIRE(uv_backend_timeout(one.loop.get()) == 0);
  uv_run(one.loop.get(), UV_RUN_ONCE);
  one.queue.flush_or_gather();
  REQUIRE(one.stream->unsent() == 0);
  CHECK(one.received() == "abcd");
  CHECK(uv_backend_timeout(one.loop.get()) != 0);
}

TEST_CASE("output that fills a packet does not wait") {
  Gatherer one(1h);
  one.answer_with("abcde");
  one.answer_with("fghij");
  REQUIRE(one.stream->unsent() == 0);
  CHECK(one.received() == "abcdefghij");
}

TEST_CASE("input that never ends keeps output back only for the time that is allowed") {
  Gatherer one(5ms);
  one.answer_with("ab");
  for (const Instant until = one.loop.now() + 5ms; one.loop.now() < until;) one.answer_with("");
  one.answer_with("");
  CHECK(one.stream->unsent() == 0);
}

TEST_CASE("a node that stops writes what it has gathered") {
  Gatherer one(1h);
  one.answer_with("ab");
  one.queue.flush();
  REQUIRE(one.stream->unsent() == 0);
  CHECK(one.received() == "ab");
}

TEST_CASE("a node that has said goodbye and reads on gets what was gathered for it") {
  Gatherer one(1h);
  one.answer_with("ab");
  shutdown(one.other, SHUT_WR);
  while (one.stream) uv_run(one.loop.get(), UV_RUN_ONCE);
  CHECK(one.received() == "ab");
}

TEST_CASE("a stream that goes away while its output waits is forgotten") {
  Gatherer one(1h);
  one.answer_with("ab");
  one.stream.reset();
  uv_run(one.loop.get(), UV_RUN_NOWAIT);
  one.queue.flush();
  CHECK(one.received().empty());
}
