#include <fmt/format.h>

#include "cli/atomic/commands.hpp"
#include "cli/atomic/guarded_process.hpp"
#include "cli/output.hpp"

namespace starling::cli {
namespace {

bool is_taken(const api::Result<api::Lock>& lock) { return !lock && lock.error().code == api::ErrorCode::timed_out; }

/// Acquires the lock, and says so if that means waiting.
api::Result<api::Lock> acquire_lock(api::Client& client, const std::string& bucket, const LockArguments& arguments) {
  api::LockOptions options{.bucket = bucket, .ttl = arguments.options.ttl, .wait = std::chrono::milliseconds()};
  api::Result<api::Lock> lock = api::Lock::acquire(client, arguments.name, options);
  if (!is_taken(lock) || arguments.options.wait == options.wait) return lock;
  say(fmt::format("waiting for the lock '{}'", arguments.name));
  options.wait = arguments.options.wait;
  return api::Lock::acquire(client, arguments.name, options);
}

/// Runs the command to its end, stops it if the lock is lost, and returns its exit status.
api::Result<int> supervise(const api::Lock& lock, const LockArguments& arguments) {
  // A lock counts as lost with a quarter of its lease left. The command gets half of that to exit.
  const auto grace = arguments.options.ttl / 8;
  const auto deadline = [&] { return lock.expires() - grace; };
  GuardedProcess process;
  const auto started =
      process.start(arguments.command, fmt::format("STARLING_FENCING_TOKEN={}", lock.token()), deadline());
  if (!started) return started.error();
  while (lock.held()) {
    process.set_deadline(deadline());
    if (const auto status = process.poll()) return *status;
  }
  process.set_deadline(std::min(deadline(), std::chrono::steady_clock::now() + grace));
  process.signal(SIGTERM);
  for (;;)
    if (const auto status = process.poll()) return *status;
}

}  // namespace

ExitCode run_locked(Session& session, api::Client& client, const LockArguments& arguments) {
  api::Result<api::Lock> lock = acquire_lock(client, session.settings.bucket, arguments);
  if (is_taken(lock)) {
    say(fmt::format("kvcli: the lock '{}' has another holder; the command was not run", arguments.name));
    return ExitCode::conflict;
  }
  if (!lock) return report_atomic_error(lock.error());
  const api::Result<int> status = supervise(*lock, arguments);
  if (!status) return report(status.error());
  const bool held = lock->held();
  const api::Result<void> released = lock->release();
  if (!held || (!released && released.error().code == api::ErrorCode::not_found)) {
    say(
        fmt::format("kvcli: the lock '{}' was lost: its lease was not renewed in time, or its key was changed. "
                    "The command ended with status {}",
                    arguments.name, *status));
    return ExitCode::lock_lost;
  }
  if (!released) say("kvcli: the lock may stay taken until its lease runs out: " + released.error().message);
  return static_cast<ExitCode>(*status);
}

}  // namespace starling::cli
