#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <functional>
#include <latch>
#include <set>

#include "scripts.hpp"

/// What an application does around a client: it forks, throws, lets go of it in odd places, runs out of descriptors.
namespace starling::client {
namespace {

using namespace std::chrono_literals;
using Code = api::ErrorCode;

/// What `act` returns in a child of this process, as far as an exit status holds it.
int in_a_child(const std::function<int()>& act) {
  const pid_t child = fork();
  if (child == 0) {
    alarm(50);
    try {
      _exit(act());
    } catch (...) {
      _exit(3);
    }
  }
  int status = 0;
  waitpid(child, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

TEST_CASE("forked children name their writes differently, and not as their parent would") {
  std::mutex mutex;
  std::set<std::uint64_t> ids;
  FakeNode node("a", [&](std::string_view method, wire::Reader params) {
    const std::lock_guard lock(mutex);
    ids.insert(request_id_of(params));
    return one_sibling(method, params);
  });
  const auto write = [&] { return client_of({node.address()}).put("k", "v") ? 0 : 1; };
  CHECK(write() == 0);
  for (int i = 0; i < 3; ++i) CHECK(in_a_child(write) == 0);
  CHECK(write() == 0);
  CHECK(ids.size() == 5);
}

TEST_CASE("a client that was open at a fork says so in the child, and serves the parent on") {
  FakeNode node("a", echo_key_as_value);
  std::optional<api::Client> client(client_of({node.address()}));
  CHECK(client->get("k"));
  CHECK(in_a_child([&] {
          const auto reading = client->get("k");
          const bool refused = !reading && reading.error().code == Code::invalid;
          client.reset();
          return refused && client_of({node.address()}).get("k") ? 0 : 1;
        }) == 0);
  CHECK(client->get("k"));
  CHECK(node.greetings() == 2);
}

TEST_CASE("the last owner of a client may let go of it in a callback, and every call ends") {
  FakeNode node("a", [](std::string_view method, wire::Reader params) -> std::optional<FakeNode::Reply> {
    return method == "kv.get" ? echo_key_as_value(method, params) : std::nullopt;
  });
  std::latch ended(3);
  auto client = std::make_shared<api::Client>(client_of({node.address()}));
  api::Client& same = *client;
  for (int i = 0; i < 2; ++i) same.put("k", "v", {}, [&](const api::Result<api::Written>&) { ended.count_down(); });
  same.get("k", {}, [&ended, client = std::move(client)](const api::Result<api::Reading>&) mutable {
    client.reset();
    ended.count_down();
  });
  ended.wait();
}

TEST_CASE("a call that is made while the client closes ends too") {
  FakeNode node("a", [](auto...) -> std::optional<FakeNode::Reply> { return std::nullopt; });
  std::optional<Code> last;
  {
    api::Client client = client_of({node.address()});
    client.get("k", {}, [&](const api::Result<api::Reading>&) {
      client.get("k", {}, [&](const api::Result<api::Reading>& result) { last = result.error().code; });
    });
    wait_until([&] { return node.requests() > 0; });
  }
  CHECK(last == Code::connection_lost);
}

TEST_CASE("a callback that throws ends neither the program nor the client") {
  FakeNode node("a", echo_key_as_value);
  api::Client client = client_of({node.address()});
  client.get("k", {}, [](const api::Result<api::Reading>& reading) { (void)reading.value().values.at(7); });
  client.get("k", {}, [](const api::Result<api::Reading>&) { throw 7; });
  CHECK(client.get("k"));
}

TEST_CASE("mget and mput inside a callback are refused instead of waiting for themselves") {
  FakeNode node("a", echo_key_as_value);
  api::Client client = client_of({node.address()});
  std::latch done(1);
  std::vector<api::Result<api::Reading>> read;
  std::vector<api::Result<api::Written>> written;
  client.get("k", {}, [&](const api::Result<api::Reading>&) {
    read = client.mget(std::vector<std::string>{"a", "b"});
    written = client.mput(std::vector<api::PutItem>{{"a", "1", {}}});
    done.count_down();
  });
  done.wait();
  REQUIRE(read.size() == 2);
  CHECK(read[1].error().code == Code::invalid);
  REQUIRE(written.size() == 1);
  CHECK(written[0].error().code == Code::invalid);
  CHECK(client.get("k"));
}

TEST_CASE("a process without file descriptors is told so when it opens a client") {
  CHECK(in_a_child([] {
          const rlimit few{40, 40};
          setrlimit(RLIMIT_NOFILE, &few);
          while (std::fopen("/dev/null", "re") != nullptr) continue;
          const auto client = api::Client::open({.nodes = {"127.0.0.1:1"}});
          return !client && client.error().message.find("Too many open files") != std::string::npos ? 0 : 1;
        }) == 0);
}

}  // namespace
}  // namespace starling::client
