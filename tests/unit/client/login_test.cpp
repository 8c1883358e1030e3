#include "security/login.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "scripts.hpp"

/// Clients with a login, and nodes that demand one.
namespace starling::client {
namespace {

using namespace std::chrono_literals;

struct SecuredCluster {
  security::ClusterKey key = security::ClusterKey::generate().value();
  security::TlsContext tls = security::TlsContext::for_client_port({key}, {}).value();

  std::string login(const std::string& token) const {
    return security::format_login({"shop", token, key.ca_pem(), {}});
  }
};

struct SecretFile {
  explicit SecretFile(const std::string& text) {
    close(mkstemp(path.data()));
    write(text);
  }
  ~SecretFile() { unlink(path.c_str()); }
  void write(const std::string& text) const { std::ofstream(path) << text; }

  std::string path = (std::filesystem::temp_directory_path() / "starling-login.XXXXXX").string();
};

/// The timeout is so long that a client that waits for it fails the test.
api::Client logged_in(std::vector<std::string> nodes, api::ClientOptions options) {
  options.timeout = 10min;
  options.nodes = std::move(nodes);
  return *api::Client::open(std::move(options));
}

void check_locked_out(api::Client client, const std::string& words) {
  const auto written = client.put("k", "v");
  REQUIRE_FALSE(written);
  INFO(written.error().message);
  CHECK(written.error().code == api::ErrorCode::unauthenticated);
  CHECK(written.error().outcome == api::Outcome::refused);
  CHECK(written.error().message.contains(words));
}

TEST_CASE("a client logs in with a file, a text, a cluster key or the environment") {
  const SecuredCluster cluster;
  FakeNode node("1", echo_key_as_value);
  node.secure(cluster.tls, "t");
  const SecretFile file(cluster.login("t"));
  const std::string large(3'000'000, 'k');
  CHECK(logged_in({node.address()}, {.login = file.path}).get(large)->values.at(0) == large);
  CHECK(logged_in({node.address()}, {.login_text = cluster.login("t")}).get("k"));
  setenv("STARLING_LOGIN", file.path.c_str(), 1);
  CHECK(logged_in({node.address()}, {}).get("k"));
  // An option wins over the environment. The node has only the file's second key.
  node.secure(cluster.tls, cluster.key.admin_token());
  const SecretFile keys(SecuredCluster().key.file_text() + cluster.key.file_text());
  CHECK(logged_in({node.address()}, {.cluster_key = keys.path}).get("k"));
  unsetenv("STARLING_LOGIN");
}

TEST_CASE("an unusable login fails open()") {
  const auto error_of = [](api::ClientOptions options) {
    options.nodes = {"127.0.0.1:1"};
    const auto client = api::Client::open(std::move(options));
    REQUIRE_FALSE(client);
    CHECK(client.error().code == api::ErrorCode::invalid);
    return client.error().message;
  };
  CHECK(error_of({.login = "/nonexistent/a.login"}).contains("/nonexistent/a.login"));
  CHECK(error_of({.login_text = "token = 't'\nca = 'ca.pem'"}).contains("no PEM certificate"));
  CHECK(error_of({.login = "a", .cluster_key = "b"}).contains("only one"));
}

TEST_CASE("a refused login ends a call early, with its cause") {
  const SecuredCluster cluster, other;
  FakeNode node("1", one_sibling), open("2", one_sibling);
  node.secure(cluster.tls, "t");
  const std::string gone = FakeNode("3", one_sibling).address();
  check_locked_out(logged_in({node.address()}, {.login_text = other.login("t")}), cluster.key.fingerprint());
  CHECK(node.greetings() == 0);
  check_locked_out(logged_in({gone, node.address()}, {.login_text = cluster.login("wrong")}), "unknown token");
  check_locked_out(logged_in({node.address()}, {.fail_fast = true}), "unknown token");
  check_locked_out(logged_in({open.address()}, {.login_text = cluster.login("t")}), "does not speak TLS");
  CHECK(node.requests() + open.requests() + open.greetings() == 0);
}

TEST_CASE("nodes that do not know a user yet fail no call that another can serve") {
  const SecuredCluster cluster;
  FakeNode first("1", one_sibling), second("2", one_sibling), third("3", one_sibling);
  first.secure(cluster.tls, "other");
  second.secure(cluster.tls, "other");
  third.secure(cluster.tls, "t");
  for (const bool fail_fast : {false, true}) {
    const api::ClientOptions options{.fail_fast = fail_fast, .login_text = cluster.login("t")};
    CHECK(logged_in({first.address(), second.address(), third.address()}, options).put("k", "v"));
  }
}

TEST_CASE("a running client follows its login file") {
  const SecuredCluster cluster, rotated;
  FakeNode node("1", one_sibling);
  node.secure(cluster.tls, "old");
  const SecretFile file(cluster.login("old"));
  bool fail_fast = false;
  SUBCASE("by default") {}
  SUBCASE("with fail_fast") { fail_fast = true; }
  api::Client client = logged_in({node.address()}, {.fail_fast = fail_fast, .login = file.path});
  REQUIRE(client.put("k", "v"));
  file.write(rotated.login("new"));
  node.secure(rotated.tls, "new");
  CHECK(client.put("k", "v"));

  // A broken file leaves the last good login in force, and a refusal is not remembered.
  file.write("token = ");
  node.secure(rotated.tls, "newer");
  const auto refused = client.put("k", "v");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == api::ErrorCode::unauthenticated);
  CHECK(refused.error().outcome == api::Outcome::refused);
  node.secure(rotated.tls, "new");
  CHECK(client.put("k", "v"));
}

TEST_CASE("a child can use TLS although its parent was in a handshake at the fork") {
  const SecuredCluster cluster;
  const std::jthread busy([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      Bytes hello, plaintext, reply;
      (void)security::TlsSession::connect(security::TlsContext::for_peers({cluster.key}, NodeId{1}).value(), hello);
      (void)security::TlsSession::accept(cluster.tls).receive(hello, plaintext, reply);
      std::this_thread::sleep_for(100us);
    }
  });
  for (int i = 0; i < 20; ++i) {
    const pid_t child = fork();
    if (child == 0) {
      alarm(60);
      _exit(security::ClusterKey::generate() ? 0 : 1);
    }
    int status = -1;
    waitpid(child, &status, 0);
    CHECK(status == 0);
  }
}

}  // namespace
}  // namespace starling::client
