#include "cli/backup/console.hpp"

#include <fmt/format.h>

#include "base/words.hpp"
#include "cli/output.hpp"

namespace starling::cli {

void Console::progress(std::optional<double> share, std::uint64_t keys, std::uint64_t bytes) {
  progress_.show_share(share, fmt::format("{}, {}", backup::count_keys(keys), bytes_in_words(bytes)));
}

void Console::note(std::string_view message) {
  progress_.clear();
  say(message);
}

void Console::skipped(const backup::Failure& failure) {
  using Kind = backup::Failure::Kind;
  ExitCode code = failure.kind == Kind::usage ? ExitCode::usage : ExitCode::error;
  std::string message = "kvcli: " + failure.error.message;
  if (failure.kind == Kind::cluster) {
    code = exit_code_of(failure.error);
    message += fmt::format(" ({})", api::name_of(failure.error.code));
  }
  note(message);
  if (code_ == ExitCode::ok) code_ = code;
}

ExitCode Console::finish(const backup::Outcome<>& outcome) {
  progress_.clear();
  if (!outcome && outcome.error().kind == backup::Failure::Kind::cluster) return report(outcome.error().error);
  if (!outcome) skipped(outcome.error());
  return code_;
}

ExitCode run_job(Session& session, const std::function<backup::Outcome<>(const backup::Environment&)>& job) {
  const auto ring = session.client().and_then([](api::Client* probe) { return probe->ring(); });
  if (!ring) return report(ring.error());
  const Settings& settings = session.settings;
  api::ClientOptions options = session.client_options(settings.nodes);
  options.fail_fast = false;
  options.attempt_timeout = std::chrono::seconds(5);  // bulk requests queue behind each other
  options.cluster = ring->cluster_id;
  auto client = api::Client::open(std::move(options));
  if (!client) return report(client.error());
  Console console;
  return console.finish(job({*client, console, settings.r, settings.w, settings.timeout}));
}

void add_buckets(CLI::App* command, std::vector<std::string>& names) {
  command->add_option("-b,--bucket", names, "Only this bucket; repeatable, '' is the default bucket [all]")
      ->type_name("NAME")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

backup::Buckets buckets_of(const Builder& build, std::vector<std::string> names) {
  const CLI::Option* shared = build.app.get_option_no_throw("--bucket");  // the shell has none
  const std::string& before = build.session.settings.bucket;
  if (!before.empty() || (shared != nullptr && shared->count() > 0)) names.push_back(before);
  return names.empty() ? backup::Buckets() : backup::Buckets(std::move(names));
}

}  // namespace starling::cli
