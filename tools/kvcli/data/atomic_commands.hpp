#pragma once

#include "kvcli/output/output.hpp"
#include "kvcli/parsing/grammar_builder.hpp"

/// The parts of the commands under `atomic` that `lock` and `item` use too.
namespace starling::cli {

/// Adds a command that runs with the session's client, and refuses levels other than a majority.
template <class Arguments>
CLI::App* atomic_command(const Builder& build, CLI::App& parent, const std::string& name, const std::string& help,
                         std::shared_ptr<Arguments> arguments,
                         ExitCode (*run)(Session&, api::Client&, const Arguments&)) {
  return build.command(parent, name, help, [arguments, run](Session& session, api::Client& client) {
    for (const api::Level& level : {session.settings.r, session.settings.w}) {
      if (level.kind == api::Level::Kind::standard || level.kind == api::Level::Kind::quorum) continue;
      return report_usage("atomic keys always use a majority of their replicas: leave out -r and -w");
    }
    return run(session, client, *arguments);
  });
}

/// Reports an error with the advice that fits atomic keys.
ExitCode report_atomic_error(const api::Error& error);

/// Runs `atomic put`, or without a value `atomic delete`.
ExitCode write_atomic(Session& session, api::Client& client, const std::string& key,
                      const std::optional<std::string>& value, const api::AtomicOptions& options);

}  // namespace starling::cli
