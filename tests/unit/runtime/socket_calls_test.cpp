#include "runtime/net/socket_calls.hpp"

#include <doctest/doctest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <thread>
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

TEST_CASE("calls fall back to plain system calls when io_uring_enter fails") {
  SocketCalls calls;
  Pair pair;
  std::string sent = "ab", received(10, '\0');
  std::array some{SocketCall{Kind::write, pair.ends[0], sent.data(), sent.size()},
                  SocketCall{Kind::read, pair.ends[1], received.data(), received.size()}};
  std::thread([&] {  // The filter ends with its thread.
    sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                           BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_io_uring_enter, 0, 1),
                           BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | EPERM), BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
    const sock_fprog filter{.len = 4, .filter = rules};
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
    CHECK(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0);
    calls.make(some);
  })
      .join();
  CHECK(calls.way() == SocketCalls::Way::one_by_one);
  CHECK(some[0].result == 2);
  CHECK(some[1].result == 2);
}
