#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands.hpp"
#include "starling/atomic.hpp"
#include "starling/lock.hpp"

/// The commands under `atomic`, and `lock`.
namespace starling::cli {

struct AtomicArguments {
  std::string key;
  std::string value;  ///< "-": standard input
  std::int64_t amount{1};
  std::optional<std::uint64_t> after_version;  ///< watch
  std::optional<std::uint64_t> count;          ///< watch
  api::AtomicOptions options;                  ///< without the bucket, which is the session's
};
struct LockArguments {
  std::string name;
  std::vector<std::string> command;
  api::LockOptions options;  ///< likewise
};

ExitCode atomic_get(Session& session, api::Client& client, const AtomicArguments& arguments);
ExitCode atomic_watch(Session& session, api::Client& client, const AtomicArguments& arguments);
ExitCode atomic_put(Session& session, api::Client& client, const AtomicArguments& arguments);
ExitCode atomic_delete(Session& session, api::Client& client, const AtomicArguments& arguments);
ExitCode atomic_add(Session& session, api::Client& client, const AtomicArguments& arguments);
ExitCode atomic_list(Session& session, api::Client& client, const ListArguments& arguments);
/// Runs a command under a lock. Returns the command's exit status if the lock was held throughout.
ExitCode run_locked(Session& session, api::Client& client, const LockArguments& arguments);

/// Reports an error with the advice that fits atomic keys.
ExitCode report_atomic_error(const api::Error& error);

}  // namespace starling::cli
