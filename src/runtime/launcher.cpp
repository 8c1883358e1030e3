#include "runtime/launcher.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <vector>

#include "runtime/disk/node_directories.hpp"
#include "runtime/disk/storage_location.hpp"
#include "runtime/net/shared_port.hpp"
#include "runtime/net/wait_for_addresses.hpp"
#include "runtime/process/hang_up.hpp"
#include "runtime/process/memory_limit.hpp"
#include "runtime/process/start_job.hpp"
#include "runtime/serve.hpp"
#include "runtime/sibling.hpp"

namespace starling::runtime {

namespace {

/// The launcher measures time in its own turns, so a pause of the whole machine makes no node look frozen.
constexpr auto launcher_turn = 100ms;
constexpr Duration restart_delay = 2s;
constexpr Duration storage_retry_max = 30s;
constexpr Duration default_frozen_after = 60s;

std::string describe_exit(int status) {
  if (WIFEXITED(status)) return fmt::format("has exited with code {}", WEXITSTATUS(status));
  return fmt::format("was ended by signal {} ({})", WTERMSIG(status), strsignal(WTERMSIG(status)));
}

bool is_storage_fault(const Error& error) {
  using enum ErrorCode;
  return error.code == storage_failed || error.code == disk_full || error.code == denied;
}

/// Has neither threads nor an event loop, so that a forked child can run a node directly.
class Launcher {
 public:
  Launcher(const Settings& settings, const Layout& layout, const ReadSettings& again, SharedPort http, SharedPort redis,
           Log& log)
      : settings_(settings),
        layout_(layout),
        again_(again),
        http_(std::move(http)),
        redis_(std::move(redis)),
        log_(log) {
    for (const std::uint32_t number : layout.numbers) {
      const auto node = node_settings(settings, number).node;
      children_.push_back({.number = number, .name = node.name, .is_new = !has_engine_files(node.data_dir)});
      board_[number].state = NodeState::down;
    }
  }

  Result<> run() {
    const LogFile log_file;
    Reload reload(settings_, again_, log_file, log_, [this](const Settings& changed) {
      auto usable = check_start(changed);
      if (usable) settings_ = changed;
      return usable;
    });
    for (; !children_.empty(); elapsed_ += launcher_turn) {
      const bool has_hung_up = take_hang_up();
      if (is_stop_asked() || (has_hung_up && log_file.terminal_is_gone())) {
        stop();
      } else if (has_hung_up) {
        reload.run();
        for (const Child& child : children_) child.send(SIGHUP);
      }
      for (Child& child : children_) supervise(child);
      std::erase_if(children_, [&](const Child& child) { return child.pid == 0 && (stopping_ || child.has_left); });
      report();
      poll(nullptr, 0, launcher_turn.count());
    }
    return outcome_;
  }

 private:
  struct Child {
    std::uint32_t number;
    std::string name;
    bool is_new;
    pid_t pid{};  ///< 0 while it does not run
    bool has_left{};
    Duration start_at{};
    Duration delay{};  ///< before its last restart
    Board::Clock::time_point heartbeat{};
    Duration heartbeat_seen{};

    void send(int signal) const {
      if (pid != 0) kill(pid, signal);
    }
  };

  /// A new node asks to join with the memory that the others leave it, which is known once they have loaded their data.
  bool may_start(const Child& child) const {
    if (stopping_ || elapsed_ < child.start_at) return false;
    const auto is_loading = [&](const Child& other) {
      const Board::Entry& entry = board_[other.number];
      return !other.is_new && entry.state == NodeState::down && !entry.lacks_storage;
    };
    return has_started_ || !child.is_new || std::ranges::none_of(children_, is_loading);
  }

  void supervise(Child& child) {
    if (child.pid == 0) {
      if (may_start(child)) start(child);
      return;
    }
    if (int status{}; waitpid(child.pid, &status, WNOHANG) == child.pid) return on_exit(child, status);
    // Opening and closing the storage can take arbitrarily long.
    const Board::Entry& entry = board_[child.number];
    const auto heartbeat = entry.heartbeat.load();
    if (std::exchange(child.heartbeat, heartbeat) != heartbeat || entry.state < NodeState::outside)
      child.heartbeat_seen = elapsed_;
    if (elapsed_ - child.heartbeat_seen < frozen_after_) return;
    log_.error(fmt::format("node {} has been frozen for {} s: killing it", child.name, frozen_after_ / 1s));
    child.heartbeat_seen = elapsed_;
    child.send(SIGKILL);
  }

  void start(Child& child) {
    const pid_t launcher = getpid(), pid = fork();
    if (pid == 0) std::exit(run_node(child, launcher));
    if (pid < 0) return on_failure(child, fmt::format("cannot get a process: {}", std::strerror(errno)));
    child.pid = pid;
    log_.info(fmt::format("node {} runs as process {}", child.name, pid));
  }

  /// Runs in the child process, and returns its exit code.
  int run_node(const Child& child, pid_t launcher) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != launcher) return 1;
    for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, SIG_DFL);
    unsetenv("NOTIFY_SOCKET");
    label_log_lines(child.name);
    share_memory_among(static_cast<std::uint32_t>(layout_.numbers.size()));
    const auto derive = [&](const Settings& machine) {
      Settings own = node_settings(machine, child.number);
      if (!http_.address) own.listen.http.clear();
      own.restored = own.restored && !board_[child.number].has_started;
      return own;
    };
    const auto again = [&]() -> Result<Settings> {
      const auto machine = again_();
      return machine ? derive(*machine) : machine;
    };
    const Launch launch{layout_, board_, child.number, http_, redis_};
    Result<> served;
    if (settings_.storage.engine != EngineKind::memory)
      served = occupy_directory(node_directory(settings_.node.data_dir, child.number));
    if (served) served = serve(derive(settings_), again, &launch);
    board_[child.number].lacks_storage = !served && is_storage_fault(served.error());
    if (!served) Log(settings_.log.level, settings_.log.format, child.name).error(served.error().message);
    return served ? 0 : 1;
  }

  void on_exit(Child& child, int status) {
    child.pid = 0;
    Board::Entry& entry = board_[child.number];
    child.has_left = status == 0 && entry.state == NodeState::absent;
    if (child.has_left) {
      if (settings_.storage.engine != EngineKind::memory)
        vacate_directory(node_directory(settings_.node.data_dir, child.number));
      return log_.announce(fmt::format("node {} is no member any more, and stays stopped", child.name));
    }
    entry.state = NodeState::down;
    // A node that is still opening its storage has no handler for these signals.
    const bool obeyed = WIFSIGNALED(status) && (WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGINT);
    if (!stopping_ || (status != 0 && !obeyed)) on_failure(child, describe_exit(status));
  }

  /// A failed start ends all nodes, so that the operator learns of it as with a single node. A failed disk does so only
  /// if no node has a sound one.
  void on_failure(Child& child, const std::string& what) {
    const auto lacks_storage = [&](const Child& one) { return board_[one.number].lacks_storage.load(); };
    if ((has_started_ || (lacks_storage(child) && !std::ranges::all_of(children_, lacks_storage))) && !stopping_) {
      child.delay =
          std::clamp(2 * child.delay, restart_delay, lacks_storage(child) ? storage_retry_max : restart_delay);
      child.start_at = elapsed_ + child.delay;
      return log_.warning(fmt::format("node {} {}: restarting it in {} s", child.name, what, child.delay / 1s));
    }
    if (outcome_)
      outcome_ = fail(ErrorCode::unavailable, fmt::format("node {} {}: see its log above", child.name, what));
    stop();
  }

  void stop() {
    if (std::exchange(stopping_, true)) return;
    notify_service_manager("STOPPING=1");
    for (SharedPort* port : {&http_, &redis_}) port->sockets.clear();
    // The signal may have reached the whole process group, and a second one would cut a node's stop short.
    for (const Child& child : children_)
      if (board_[child.number].state != NodeState::stopping) child.send(SIGTERM);
  }

  void report() {
    if (watchdog_period() && elapsed_ % 500ms == 0s) notify_service_manager("WATCHDOG=1");
    if (stopping_ || children_.empty()) return;
    const auto has_started = [&](const Child& child) { return board_[child.number].has_started.load(); };
    const auto is_settled = [&](const Child& child) {
      return has_started(child) || board_[child.number].lacks_storage;
    };
    if (!std::ranges::all_of(children_, is_settled) || std::ranges::none_of(children_, has_started)) {
      if (elapsed_ % 20s == 0s) extend_start_timeout(60s);
      return;
    }
    const auto is_ready = [&](const Child& child) { return board_[child.number].state == NodeState::ready; };
    const auto status =
        fmt::format("{} of {} nodes are ready", std::ranges::count_if(children_, is_ready), children_.size());
    if (std::exchange(status_, status) == status) return;
    log_.announce(status);
    notify_service_manager((std::exchange(has_started_, true) ? "STATUS=" : "READY=1\nSTATUS=") + status);
  }

  Settings settings_;  ///< as last reloaded
  const Layout& layout_;
  const ReadSettings& again_;
  SharedPort http_, redis_;
  Log& log_;
  Board& board_ = Board::create_shared();
  Duration frozen_after_ = watchdog_period().value_or(default_frozen_after);
  std::vector<Child> children_;
  Duration elapsed_{};
  bool has_started_{};
  bool stopping_{};
  std::string status_;
  Result<> outcome_;
};

}  // namespace

Result<> launch_nodes(const Settings& settings, const Layout& layout, const ReadSettings& again) {
  make_files_private();
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGCHLD, SIG_DFL);
  install_sighup_handler();
  install_stop_handlers();
  Log log(settings.log.level, settings.log.format, "launcher");
  if (auto usable = check_start(settings); !usable) return usable;
  const auto found = [&] {
    const StartJob waiting;  // its thread ends before the first fork
    return wait_for_endpoints(settings, log);
  }();
  if (!found) return std::unexpected(found.error());
  if (!*found) return {};
  const Endpoints& endpoints = **found;

  // This also keeps a second start away from the directories of running nodes.
  const auto clients = claim_port(endpoints.client.listens, "clients", {});
  if (!clients) return std::unexpected(clients.error());
  auto redis = claim_port(endpoints.redis, "Redis clients", layout.numbers);
  if (!redis) return std::unexpected(redis.error());
  auto http = claim_port(endpoints.http, "HTTP", layout.numbers);
  if (!http && settings.listen.http != Settings{}.listen.http) return std::unexpected(http.error());
  if (!http) log.info(fmt::format("serves no HTTP: {} is taken, and listen.http names no other", settings.listen.http));
  if (http && endpoints.http) log.info("the nodes share the HTTP address " + to_string(endpoints.http));
  if (endpoints.redis) log.info("the nodes share the Redis address " + to_string(endpoints.redis));

  // The nodes count each other's directories. Each reports a fault of its own, but the first one contains all others.
  if (settings.storage.engine != EngineKind::memory)
    for (const std::uint32_t number : layout.numbers)
      if (auto occupied = occupy_directory(node_directory(settings.node.data_dir, number)); !occupied && number == 1)
        return occupied;
  return Launcher(settings, layout, again, std::move(http).value_or(SharedPort{}), *std::move(redis), log).run();
}

}  // namespace starling::runtime
