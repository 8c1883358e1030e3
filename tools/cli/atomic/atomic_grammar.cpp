#include <algorithm>
#include <charconv>

#include "cli/atomic/commands.hpp"
#include "cli/output.hpp"
#include "cli/parsing/grammar_builder.hpp"
#include "common_flags.hpp"

/// How `lock` and the commands under `atomic` are written.
namespace starling::cli {
namespace {

constexpr const char* lock_footer = R"(
COMMAND runs in its own process group, with the fencing token in STARLING_FENCING_TOKEN. kvcli renews the lease,
forwards signals, releases the lock and exits with COMMAND's status; or with 8 if the wait ends, or 10 if the lock is
lost. COMMAND and all processes that it has started then get SIGTERM, and SIGKILL before the lease runs out. They are
also killed when kvcli or COMMAND ends. Waiters are served in order of arrival.

To run a cron job on only one of several hosts: kvcli lock report --wait 0s --min-hold 5m -- ./report)";

constexpr const char* watch_footer = R"(
Each line has the version, a tab and the value; with -f raw, only the value. An absent key has version 0. States that
follow each other quickly may be skipped. The watch continues through outages.)";

/// Adds a command that runs with the session's client, and refuses levels other than a majority.
template <class Arguments>
CLI::App* atomic_command(const Builder& build, CLI::App& parent, const std::string& name, const std::string& help,
                         std::shared_ptr<Arguments> arguments,
                         ExitCode (*run)(Session&, api::Client&, const Arguments&)) {
  return build.command(parent, name, help, [&session = build.session, arguments, run] {
    for (const api::Level& level : {session.settings.r, session.settings.w}) {
      if (level.kind == api::Level::Kind::standard || level.kind == api::Level::Kind::quorum) continue;
      say("kvcli: atomic keys always use a majority of their replicas: leave out -r and -w");
      return ExitCode::usage;
    }
    const auto client = session.client();
    return client ? run(session, **client, *arguments) : report(client.error());
  });
}

/// Adds a decimal integer. CLI11 would read 010 as octal, and clamp an overflow.
template <class Integer>
CLI::Option* add_decimal(CLI::App* command, const std::string& name, auto& into, const std::string& help) {
  const auto set = [&into, name](const std::string& word) {
    Integer number{};
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
    if (error != std::errc() || end != word.data() + word.size())
      throw CLI::ValidationError(name, "'" + word + "' is not a whole number, or is out of range");
    into = number;
  };
  return command->add_option_function<std::string>(name, set, help)->type_name("N");
}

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

}  // namespace

void add_atomic_commands(const Builder& build) {
  CLI::App* atomic = build.app.add_subcommand("atomic", "Compare-and-set and exact counters")->fallthrough();
  require_command(*atomic);
  auto arguments = std::make_shared<AtomicArguments>();
  api::AtomicOptions& options = arguments->options;
  const auto on_key = [&](const std::string& name, const std::string& help, auto run) {
    CLI::App* command = atomic_command(build, *atomic, name, help, arguments, run);
    command->add_option("key", arguments->key, "The atomic key")->required();
    return command;
  };
  const auto add_if_version = [&](CLI::App* command) {
    return add_decimal<std::uint64_t>(command, "--if-version", options.if_version, "Only if the key has this version");
  };
  on_key("get", "Print an atomic key's value", atomic_get);

  CLI::App* watch = on_key("watch", "Print an atomic key's state, and then each change", atomic_watch);
  add_decimal<std::uint64_t>(watch, "--after-version", arguments->after_version,
                             "Print nothing while the key has this version");
  add_decimal<std::uint64_t>(watch, "--count", arguments->count, "Exit after this many states");
  watch->footer(watch_footer);

  CLI::App* write = on_key("put", "Write an atomic key, and print its new version", atomic_put);
  write->add_option("value", arguments->value, "The value; '-' reads it from standard input")->required();
  write->add_flag("--if-absent", options.if_absent, "Only if the key does not exist")->excludes(add_if_version(write));
  CLI::Option* ttl = tools::add_ttl(*write, options.ttl, "Expire after this time, like 10m");
  write->add_flag("--keep-ttl", options.keep_ttl, "Keep the key's deadline")->excludes(ttl);

  add_if_version(on_key("delete", "Delete an atomic key", atomic_delete));

  CLI::App* add = on_key("add", "Add to a counter, and print its new value", atomic_add);
  add_decimal<std::int64_t>(add, "amount", arguments->amount, "A positive or negative integer; 1 by default");
  tools::add_ttl(*add, options.ttl, "If this creates the counter, expire it after this time");

  auto listed = std::make_shared<ListArguments>();
  add_list_flags(atomic_command(build, *atomic, "list", "List the atomic keys of a bucket", listed, atomic_list),
                 *listed);
  add_lock_command(build);
}

}  // namespace starling::cli
