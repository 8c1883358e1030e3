#include "cli/parsing/grammar.hpp"

#include "cli/cluster/reclaim_command.hpp"
#include "cli/commands.hpp"
#include "cli/completion/completion.hpp"
#include "cli/data/prefix_commands.hpp"
#include "cli/data/upload_commands.hpp"
#include "cli/output.hpp"
#include "cli/parsing/grammar_builder.hpp"
#include "cli/parsing/usage_errors.hpp"
#include "cli/shell/shell.hpp"
#include "cli/shell/shell_words.hpp"
#include "common_flags.hpp"
#include "plain_help.hpp"
#include "version.hpp"

namespace starling::cli {
namespace {

/// In place of CLI11's own check, which hides the unknown word behind "a subcommand is required".
void require_command(CLI::App& app) {
  app.require_subcommand(0, 1);
  app.callback([&app] {
    if (app.get_subcommands().empty()) throw CLI::RequiredError("A command");
  });
}

const std::map<std::string, Format> formats{{"table", Format::table}, {"json", Format::json}, {"raw", Format::raw}};

void add_settings(CLI::App& app, Settings& settings) {
  tools::as_node_list(app.add_option("-n,--node", settings.nodes, "Client address of one or more nodes to begin with"))
      ->option_text("HOST:PORT[,...] [127.0.0.1:4701, or $STARLING_NODE]")
      ->default_val(std::vector<std::string>{"127.0.0.1:4701"})
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  app.add_option_function<std::string>(
         "-f,--format", [&settings](const std::string& name) { settings.format = formats.at(name); },
         "table for people, json for programs, raw for bare values")
      ->check(tools::one_of({"table", "json", "raw"}))
      ->option_text("table|json|raw");
  tools::add_duration(app, "-t,--timeout", settings.timeout, "How long to try, like 500ms or 5s")
      ->option_text("TIME [5s]");
  app.add_option("-b," + std::string(protocol::bucket.flag), settings.bucket, std::string(protocol::bucket.help))
      ->each([&settings](const std::string&) { settings.bucket_chosen = true; })
      ->type_name("BUCKET");
  tools::add_flag(app, protocol::r, settings.r);
  tools::add_flag(app, protocol::w, settings.w);
  app.add_flag("--verbose", settings.verbose, "Report connections, requests and retries on standard error");
  tools::add_zone(app, settings.zone);
  tools::add_login(app, settings.login, settings.cluster_key);
}

void add_commands(const Builder& build) {
  add_key_commands(build);
  add_sibling_commands(build);
  add_count_command(build);
  add_batch_commands(build);
  add_item_commands(build);
  add_atomic_commands(build);
  add_bucket_commands(build);
  add_export_commands(build);
  add_redis_import_command(build);
  add_upload_commands(build);
  add_reclaim_command(build);
  add_backup_commands(build);
  add_cluster_commands(build);
  add_repair_commands(build);
  add_security_commands(build);
}

constexpr const char* footer = R"(
Values go to standard output, messages to standard error. Exit codes:
  0 ok            1 error         2 usage         3 not found
  4 siblings      5 no quorum     6 timed out     7 denied, or login refused
  8 condition failed, or lock taken   9 atomic write in doubt   10 lock lost
A plain write that ends with 5 or 6 may be in doubt; its message says so.

Examples:
  kvcli put greeting hello
  kvcli get greeting
  kvcli --format json get greeting
  kvcli put film --file film.mp4 && kvcli get film -o copy.mp4
  echo -n "$BYTES" | kvcli put picture -
  kvcli list --prefix user: --values
  kvcli delete --prefix tmp: --dry-run
  kvcli put session:7 ann --ttl 30m --replace
  kvcli bucket set cache --conflicts latest --ttl 1h
  kvcli item put chat:7 2026-05-01T09:30 hello
  kvcli item list chat:7 --reverse --limit 20 --values
  kvcli atomic put name:ann 7 --if-absent
  kvcli atomic add visits 1
  kvcli lock report --wait 0s -- ./nightly-report
  kvcli export friday.jsonl && kvcli -n 10.0.1.1:4701 import friday.jsonl
  kvcli -n 10.0.0.1:4701,10.0.0.2:4701 -w all put config on
  kvcli cluster init 10.0.0.1:4702 10.0.0.2:4702 10.0.0.3:4702
  kvcli cluster join node4 --dry-run
  kvcli cluster join node4 --wait
  kvcli security init cluster.key
  kvcli --cluster-key cluster.key user add shop --read catalog --write carts -o shop.login
  kvcli --login shop.login -b carts put ann milk)";

}  // namespace

CLI::App* add_group(CLI::App& parent, const std::string& name, const std::string& help) {
  CLI::App* group = parent.add_subcommand(name, help)->fallthrough();
  require_command(*group);
  return group;
}

std::unique_ptr<CLI::App> program_grammar(Session& session, ExitCode& exit_code) {
  auto app = std::make_unique<CLI::App>("Reads, writes and administers a Starling cluster.", "kvcli");
  app->failure_message(usage_message);
  app->formatter(tools::plain_help());
  app->set_version_flag("--version", tools::version_of("kvcli"));
  require_command(*app);
  add_settings(*app, session.settings);
  Builder build{*app, session, exit_code};
  add_commands(build);
  build
      .command(*app, "shell", "Read commands from a prompt, with history and completion, or from standard input",
               [&session] { return run_shell(session); })
      ->footer("\n" + std::string(shell_words_rule));
  auto shell = std::make_shared<std::string>();
  build
      .command(*app, "completion", "Print a completion script: source <(kvcli completion bash)",
               [shell] { return print_completion(*shell); })
      ->add_option("shell", *shell, "bash, zsh or fish")
      ->required()
      ->check(tools::one_of({"bash", "zsh", "fish"}))
      ->option_text("bash|zsh|fish");
  auto begun = std::make_shared<std::vector<std::string>>();
  CLI::App* complete =
      build.command(*app, "complete", "List completions of the last word, for these scripts",
                    [&session, grammar = app.get(), begun] { return print_candidates(*grammar, session, *begun); });
  complete->group("")->add_option("word", *begun);
  app->footer(footer);  // last, because commands inherit what is there when they are added
  return app;
}

std::unique_ptr<CLI::App> shell_grammar(Session& session, ExitCode& exit_code) {
  auto app =
      std::make_unique<CLI::App>("Commands of the shell; 'help COMMAND' explains one, 'exit' or ctrl-D leaves it.", "");
  app->failure_message(usage_message);
  app->formatter(tools::plain_help());
  require_command(*app);
  add_commands({*app, session, exit_code});
  add_use_command({*app, session, exit_code});
  app->footer("\n" +
              std::string(shell_words_rule));  // last, because commands inherit what is there when they are added
  return app;
}

}  // namespace starling::cli
