#pragma once

#include <functional>

#include "backup/environment.hpp"
#include "common/interrupt.hpp"
#include "kvcli/output/progress.hpp"
#include "kvcli/parsing/grammar_builder.hpp"

/// Connects the jobs of the backup module to the command line.
namespace starling::cli {

/// Shows a job on standard error, and cancels it on Ctrl-C.
class Console final : public backup::Observer {
 public:
  void progress(std::optional<double> share, std::uint64_t keys, std::uint64_t bytes, std::uint64_t items) override;
  void note(std::string_view message) override;
  void skipped(const backup::Failure& failure) override;
  bool cancelled() const override { return interrupt_.came(); }

  /// Reports the job's failure, if any, and returns the exit code of the first failure.
  ExitCode finish(const backup::Outcome<>& outcome);

 private:
  tools::Interrupt interrupt_;
  Progress progress_{"keys", std::chrono::seconds(1)};
  ExitCode code_{};
};

/// Collects the default levels of the members and of the selected buckets. Older nodes report neither.
api::Result<backup::Quorums> find_quorums(const Session& session, api::Client& client, const api::RingInfo& ring,
                                          const backup::Buckets& selected);

/// Runs a job on these buckets with a client that waits for restarting nodes. Fails at once if no node answers at the
/// start, or if the given nodes belong to different clusters.
ExitCode run_job(Session& session, const backup::Buckets& buckets,
                 const std::function<backup::Outcome<>(const backup::Environment&)>& job);

/// Adds a repeatable --bucket to a command.
void add_buckets(CLI::App* command, std::vector<std::string>& names);
/// Returns the buckets named before or after the command.
backup::Buckets buckets_of(const Builder& build, std::vector<std::string> names);

}  // namespace starling::cli
