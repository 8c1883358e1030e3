#include "runtime/process/process.hpp"

#include <sys/random.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/ensure.hpp"
#include "runtime/process/allocator.hpp"

namespace starling::runtime {

namespace {

constexpr std::uint64_t one_wish_ns = 1'000'000'000;
std::atomic<std::uint64_t> first_asked_ns{0};
std::atomic<uv_async_t*> stop_waker{nullptr};

/// Handles SIGTERM and SIGINT, on any thread. Must be async-signal-safe.
void handle_stop_signal(int) {
  if (std::uint64_t never = 0; first_asked_ns.compare_exchange_strong(never, uv_hrtime())) {
    if (uv_async_t* waker = stop_waker) uv_async_send(waker);
    return;
  }
  if (uv_hrtime() - first_asked_ns < one_wish_ns) return;
  constexpr std::string_view words = "asked to stop a second time: stopping at once\n";
  (void)!write(STDERR_FILENO, words.data(), words.size());
  _exit(1);
}

void exit_out_of_memory() {
  constexpr std::string_view message =
      "kvnode: out of memory: raise the memory limit (ulimit -d, ulimit -v) and start the node again\n";
  (void)!write(STDERR_FILENO, message.data(), message.size());
  _exit(1);
}

}  // namespace

void make_files_private() { umask(0077); }

void prepare_process() {
  make_files_private();
  keep_freed_memory();
  std::set_new_handler(exit_out_of_memory);
  std::signal(SIGPIPE, SIG_IGN);
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

std::string this_host() {
  std::array<char, 64> host{};
  return gethostname(host.data(), host.size() - 1) == 0 ? host.data() : "node";
}

std::uint64_t system_random() {
  std::uint64_t seed = 0;
  ensure(getrandom(&seed, sizeof seed, 0) == sizeof seed, "the kernel gave no random bytes");
  return seed;
}

Random seeded_random() { return Random(system_random()); }

bool has_service_manager() {
  const char* path = std::getenv("NOTIFY_SOCKET");
  return path != nullptr && *path != '\0';
}

void notify_service_manager(std::string_view state) {
  if (!has_service_manager()) return;
  const char* path = std::getenv("NOTIFY_SOCKET");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::size_t length = std::strlen(path);
  if (length >= sizeof address.sun_path) return;
  std::copy_n(path, length, address.sun_path);
  if (address.sun_path[0] == '@') address.sun_path[0] = '\0';  // the abstract namespace
  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + length);
  sendto(fd, state.data(), state.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address), size);
  close(fd);
}

void install_stop_handlers() {
  std::signal(SIGTERM, handle_stop_signal);
  std::signal(SIGINT, handle_stop_signal);
}

bool is_stop_asked() { return first_asked_ns != 0; }

// Not uv_signal_t: closing one restores the default action, and a repeated signal would then kill the process.
StopSignals::StopSignals(Loop& loop, std::function<void()> asked)
    : asked_(std::move(asked)), waker_([&loop](uv_async_t* waker) {
        return uv_async_init(loop.get(), waker, [](uv_async_t* woken) {
          if (woken->data != nullptr) static_cast<StopSignals*>(woken->data)->asked_();
        });
      }) {
  waker_->data = this;
  stop_waker = waker_.get();
  install_stop_handlers();
  if (is_stop_asked()) uv_async_send(waker_.get());
}

StopSignals::~StopSignals() { stop_waker = nullptr; }

}  // namespace starling::runtime
