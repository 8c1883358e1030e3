#include "runtime/net/socket_calls.hpp"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <vector>

using namespace starling::runtime;

namespace {

using Kind = SocketCall::Kind;

struct Pair {
  Pair() { REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) == 0); }
  ~Pair() {
    for (const int end : ends) close(end);
  }
  std::array<int, 2> ends;
};

}  // namespace

TEST_CASE("calls on many sockets do what each would do by itself") {
  for (const auto way : {SocketCalls::Way::together, SocketCalls::Way::one_by_one}) {
    SocketCalls calls(way);
    std::array<Pair, SocketCalls::calls_max> pairs;
    std::vector<std::string> sent, read;
    for (std::size_t i = 0; i < pairs.size(); ++i) {
      sent.emplace_back(i + 1, static_cast<char>('a' + i % 26));
      read.emplace_back(100, '\0');
    }
    std::vector<SocketCall> writes, reads;
    for (std::size_t i = 0; i < pairs.size(); ++i) {
      writes.push_back({Kind::write, pairs[i].ends[0], sent[i].data(), sent[i].size()});
      reads.push_back({Kind::read, pairs[i].ends[1], read[i].data(), read[i].size()});
    }
    calls.make(writes);
    calls.make(reads);
    for (std::size_t i = 0; i < pairs.size(); ++i) {
      CHECK(writes[i].result == static_cast<std::ptrdiff_t>(sent[i].size()));
      REQUIRE(reads[i].result == static_cast<std::ptrdiff_t>(sent[i].size()));
      CHECK(read[i].substr(0, sent[i].size()) == sent[i]);
    }
  }
}

TEST_CASE("a call that cannot go on says why at once, and holds up none of the others") {
  for (const auto way : {SocketCalls::Way::together, SocketCalls::Way::one_by_one}) {
    SocketCalls calls(way);
    Pair quiet, ended, full, good;
    REQUIRE(shutdown(ended.ends[0], SHUT_WR) == 0);
    REQUIRE(shutdown(ended.ends[0], SHUT_RD) == 0);
    std::string much(1 << 20, 'x'), room(10, '\0'), word = "word";
    while (send(full.ends[0], much.data(), much.size(), MSG_DONTWAIT) > 0) {
    }
    std::array some{SocketCall{Kind::read, quiet.ends[1], room.data(), room.size()},
                    SocketCall{Kind::read, ended.ends[1], room.data(), room.size()},
                    SocketCall{Kind::write, ended.ends[1], word.data(), word.size()},
                    SocketCall{Kind::write, full.ends[0], much.data(), much.size()},
                    SocketCall{Kind::read, -1, room.data(), room.size()},
                    SocketCall{Kind::write, good.ends[0], word.data(), word.size()}};
    calls.make(some);
    CHECK(some[0].result == -EAGAIN);
    CHECK(some[1].result == 0);
    CHECK(some[2].result == -EPIPE);
    CHECK(some[3].result == -EAGAIN);
    CHECK(some[4].result == -EBADF);
    CHECK(some[5].result == 4);
  }
}
