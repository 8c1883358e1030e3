#include "runtime/process/start_job.hpp"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <string>

using namespace starling::runtime;

namespace {

/// Hears what systemd would.
class Manager {
 public:
  Manager() {
    REQUIRE(mkdtemp(directory_.data()) != nullptr);
    const std::string path = directory_ + "/notify";
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    REQUIRE(bind(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    setenv("NOTIFY_SOCKET", path.c_str(), 1);
  }
  ~Manager() {
    unsetenv("NOTIFY_SOCKET");
    close(socket_);
    std::filesystem::remove_all(directory_);
  }
  Manager(const Manager&) = delete;
  Manager& operator=(const Manager&) = delete;

  std::string next() const {
    std::array<char, 256> said{};
    const auto size = recv(socket_, said.data(), said.size(), 0);
    REQUIRE(size > 0);
    return {said.data(), static_cast<std::size_t>(size)};
  }
  bool silent() const {
    char byte{};
    return recv(socket_, &byte, 1, MSG_DONTWAIT | MSG_PEEK) < 0;
  }

 private:
  std::string directory_ = std::filesystem::temp_directory_path() / "starling-manager.XXXXXX";
  int socket_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
};

}  // namespace

TEST_CASE("a start that takes long asks for more time again and again, until it is over") {
  const Manager manager;
  StartJob start(std::chrono::milliseconds(20));
  for (int i = 0; i < 5; ++i) REQUIRE(manager.next() == "EXTEND_TIMEOUT_USEC=60000");
  start.over("serves");
  std::string last = manager.next();
  while (last.starts_with("EXTEND")) last = manager.next();
  CHECK(last == "READY=1\nSTATUS=serves");
  CHECK(manager.silent());
}

TEST_CASE("without a service manager a start needs no thread and sends no notification") {
  const Manager manager;
  unsetenv("NOTIFY_SOCKET");
  const auto threads = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}); };
  const auto before = threads();
  StartJob start(std::chrono::milliseconds(1));
  CHECK(threads() <= before);
  start.over("serves");
  CHECK(manager.silent());
}
