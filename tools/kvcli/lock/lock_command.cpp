#include <fmt/format.h>

#include "kvcli/data/atomic_commands.hpp"
#include "kvcli/lock/guarded_process.hpp"
#include "kvcli/lock/lock_command.hpp"
#include "kvcli/lock/signal_stop.hpp"
#include "starling/lock.hpp"

namespace starling::cli {
namespace {

constexpr const char* lock_footer = R"(
COMMAND runs in its own process group, with the fencing token in STARLING_FENCING_TOKEN. kvcli renews the lease,
forwards signals, releases the lock and exits with COMMAND's status; or with 8 if the wait ends, or 10 if the lock is
lost. COMMAND and all processes that it has started then get SIGTERM, and SIGKILL before the lease runs out. They are
also killed when kvcli or COMMAND ends. Waiters are served in order of arrival.

To run a cron job on only one of several hosts: kvcli lock report --wait 0s --min-hold 5m -- ./report)";

struct LockArguments {
  std::string name;
  std::vector<std::string> command;
  api::LockOptions options;  ///< without the bucket, which is the session's
};

/// The most time that the command gets to exit when the key was changed, since the next holder may be running.
constexpr std::chrono::milliseconds grace_after_takeover{1000};

bool is_taken(const api::Result<api::Lock>& lock) { return !lock && lock.error().code == api::ErrorCode::timed_out; }

/// Acquires the lock, and says so if that means waiting.
api::Result<api::Lock> acquire_lock(api::Client& client, const std::string& bucket, const LockArguments& arguments,
                                    std::stop_source& stop) {
  api::LockOptions options = arguments.options;
  options.bucket = bucket;
  options.stop = stop.get_token();
  std::optional<api::Error> unreachable;
  bool first = true;
  options.on_wait = [&](const api::Error& reason) {
    // Without a limit, a wrong address would mean waiting forever.
    if (std::exchange(first, false) && reason.code == api::ErrorCode::connection_lost &&
        options.wait == std::chrono::milliseconds::max()) {
      unreachable = reason;
      stop.request_stop();
      return;
    }
    say(fmt::format(
        "waiting for the lock '{}'{}", arguments.name,
        reason.code == api::ErrorCode::timed_out ? "" : ": an outage, which only --wait limits: " + reason.message));
  };
  api::Result<api::Lock> lock = api::Lock::acquire(client, arguments.name, options);
  if (unreachable) return *unreachable;
  return lock;
}

/// Runs the command to its end, stops it if the lock is lost, and returns its exit status.
api::Result<int> supervise(const api::Lock& lock, const LockArguments& arguments, const sigset_t& signal_mask) {
  // A lock counts as lost with a quarter of its lease left. The command gets half of that to exit.
  const auto grace = arguments.options.ttl / 8;
  const auto deadline = [&] { return lock.expires() - grace; };
  GuardedProcess process;
  const auto started = process.start(
      {arguments.command, fmt::format("STARLING_FENCING_TOKEN={}", lock.token()), signal_mask}, deadline());
  if (!started) return started.error();
  while (lock.held()) {
    process.set_deadline(deadline());
    if (const auto status = process.poll()) return *status;
  }
  const auto now = std::chrono::steady_clock::now();
  const bool taken_over = now + grace < deadline();
  process.terminate(taken_over ? now + std::min(grace, grace_after_takeover) : deadline());
  for (;;)
    if (const auto status = process.poll()) return *status;
}

std::string why_lost(const api::Lock& lock) {
  const std::optional<api::Error> error = lock.renewal_error();
  if (!error) return "its lease was not renewed in time, or its key was changed";
  if (error->code == api::ErrorCode::not_found) return error->message;
  return fmt::format("its lease could not be renewed: {} ({})", error->message, api::name_of(error->code));
}

/// Runs a command under a lock. Returns the command's exit status if the lock was held throughout.
ExitCode run_locked(Session& session, api::Client& client, const LockArguments& arguments) {
  std::stop_source stop;
  SignalStop signals(stop);
  api::Result<api::Lock> lock = acquire_lock(client, session.settings.bucket, arguments, stop);
  signals.stop_listening();
  if (is_taken(lock) && stop.stop_requested()) return ExitCode::error;  // the postponed signal ends the process
  if (is_taken(lock)) {
    say(fmt::format("kvcli: the lock '{}' has another holder; the command was not run", arguments.name));
    return ExitCode::conflict;
  }
  if (!lock) return report_atomic_error(lock.error());
  const api::Result<int> status = supervise(*lock, arguments, signals.mask_before());
  if (!status) return report(status.error());
  const bool held = lock->held();
  const api::Result<void> released = lock->release();
  if (!held || (!released && released.error().code == api::ErrorCode::not_found)) {
    say(fmt::format("kvcli: the lock '{}' was lost: {}. The command ended with status {}", arguments.name,
                    why_lost(*lock), *status));
    return ExitCode::lock_lost;
  }
  if (!released) say("kvcli: the lock may stay taken until its lease runs out: " + released.error().message);
  return static_cast<ExitCode>(*status);
}

}  // namespace

void add_lock_command(const Builder& build) {
  auto arguments = std::make_shared<LockArguments>();
  CLI::App* lock = atomic_command(build, build.app, "lock", "Run a command while holding a cluster-wide lock",
                                  arguments, run_locked);
  lock->add_option("name", arguments->name, "The lock, which is an atomic key")->required();
  lock->add_option("command", arguments->command, "After '--': the program and its arguments")
      ->required()
      ->check([lock](const std::string&) {
        return std::ranges::count(lock->remaining(), "--") > 0 ? ""
                                                               : "write '--' before it, so that it keeps its flags";
      });
  tools::add_duration(*lock, "--ttl", arguments->options.ttl, "The lease: how long a crashed holder blocks others")
      ->option_text("TIME [10s]");
  tools::add_duration(*lock, "--wait", arguments->options.wait.emplace(std::chrono::milliseconds::max()),
                      "How long to wait for holders and through outages, like 0s or 5m; unlimited by default")
      ->option_text("TIME");
  tools::add_duration(*lock, "--min-hold", arguments->options.min_hold,
                      "Leave the lock taken this long after the start, even if the command ends sooner")
      ->option_text("TIME");
  lock->footer(lock_footer);
}

}  // namespace starling::cli
