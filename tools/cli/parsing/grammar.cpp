#include "cli/parsing/grammar.hpp"

#include "cli/commands.hpp"
#include "cli/completion/completion.hpp"
#include "cli/data/line_commands.hpp"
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

void add_mode_flags(CLI::App* command, WriteMode& mode) {
  tools::add_ttl(*command, mode.ttl, "Expire after this time, like 10m; without it, the bucket's default applies");
  CLI::Option* replace = command->add_flag("--replace", mode.replace, "Overwrite in one request: the last write wins");
  command->add_flag("--blind", mode.blind, "Do not read first: existing values stay as siblings")->excludes(replace);
}

void add_write_flags(CLI::App* command, WriteArguments& arguments) {
  add_mode_flags(command, arguments);
  command->add_option("--context", arguments.context, "Replace only the values that this context covers (base64)")
      ->excludes("--blind", "--replace");
}

void add_sloppy_flag(CLI::App* command, WriteArguments& arguments) {
  command->add_flag("--sloppy", arguments.sloppy, "Use fallback nodes if too few replicas are reachable");
}

void add_trace_flag(CLI::App* command, bool& trace) {
  command->add_flag("--trace", trace, "Show each node's steps and their timing");
}

void add_delete_command(const Builder& build) {
  auto one = std::make_shared<WriteArguments>();
  auto many = std::make_shared<PrefixArguments>();
  CLI::App* command = build.command(build.app, "delete", "Delete a key, or all with a prefix", [build, one, many] {
    many->sloppy = one->sloppy;
    return many->prefix.empty() ? remove(build.session, *one) : delete_matching(build.session, *many);
  });
  CLI::Option* key = command->add_option("key", one->key, "The key");
  command->add_option("--context", one->context, "Delete only the values that this context covers (base64)");
  add_sloppy_flag(command, *one);
  CLI::Option* prefix = command->add_option("--prefix", many->prefix, "Delete all keys with this prefix");
  prefix->excludes(key)->excludes("--context");
  command->add_flag("--atomic", many->atomic, "Delete atomic keys too");
  add_confirmation_flags(command, *many);
  for (const char* flag : {"--atomic", "--dry-run", "--yes"}) command->get_option(flag)->needs(prefix);
  command->parse_complete_callback([key, prefix, many] {
    if (key->count() + prefix->count() == 0) throw CLI::RequiredError("key");
    if (prefix->count() > 0 && many->prefix.empty())
      throw CLI::ValidationError("--prefix is empty: 'kvcli bucket clear BUCKET' deletes all keys");
  });
}

void add_key_commands(const Builder& build) {
  auto got = std::make_shared<GetArguments>();
  CLI::App* add_get = build.command<GetArguments>(build.app, "get", "Print a key's value, or save it", got, get);
  add_get->add_option("key", got->key, "The key")->required();
  add_get->add_option("-o,--output", got->file, "Save the value to a file. Repeat the command to resume")
      ->type_name("FILE");
  add_get->add_option("--pick", got->pick, "Only the N-th of 'siblings'")
      ->check(tools::whole_number(1))
      ->type_name("N");
  add_trace_flag(add_get, got->trace);
  auto key = std::make_shared<std::string>();
  build.command<std::string>(build.app, "exists", "Check whether a key exists", key, exists)
      ->add_option("key", *key, "The key")
      ->required();
  build.command<std::string>(build.app, "siblings", "Show the concurrent values of a key", key, siblings)
      ->add_option("key", *key, "The key")
      ->required();

  auto written = std::make_shared<WriteArguments>();
  CLI::App* add_put = build.command(build.app, "put", "Write a key, replacing its current values",
                                    [&session = build.session, written] { return put(session, *written); });
  add_put->add_option("key", written->key, "The key")->required();
  CLI::Option* text = add_put->add_option("value", written->value, "The value; '-' reads it from standard input");
  CLI::Option* file = add_put->add_option("--file", written->file,
                                          "Read the value from a file of any size. Repeat the command to resume");
  file->type_name("FILE")->excludes(text);
  add_put->parse_complete_callback([text, file] {
    if (text->count() + file->count() == 0) throw CLI::RequiredError("value");
  });
  add_write_flags(add_put, *written);
  add_sloppy_flag(add_put, *written);
  add_trace_flag(add_put, written->trace);
  add_delete_command(build);
  CLI::App* add_touch = build.command<WriteArguments>(build.app, "touch", "Change when a key expires", written, touch);
  add_touch->add_option("key", written->key, "The key")->required();
  tools::add_ttl(*add_touch, written->ttl, "Expire after this time, like 10m")->required();

  auto resolved = std::make_shared<ResolveArguments>();
  CLI::App* add_resolve = build.command<ResolveArguments>(
      build.app, "resolve", "Replace all concurrent values of a key by one", resolved, resolve);
  add_resolve->add_option("key", resolved->key, "The key")->required();
  CLI::Option* value = add_resolve->add_option("value", resolved->value, "The value; '-' reads it from standard input");
  add_resolve->add_option("--pick", resolved->pick, "Keep the N-th of 'siblings'")
      ->check(tools::whole_number(1))
      ->excludes(value)
      ->type_name("N");
  tools::add_ttl(*add_resolve, resolved->ttl, "Expire after this time; without it, the deadline is kept");
  add_resolve->add_flag("--replace", resolved->replace, "Also overwrite values that are written meanwhile");
}

void add_many_key_commands(const Builder& build) {
  auto listed = std::make_shared<ListArguments>();
  CLI::App* add_list = build.command<ListArguments>(build.app, "list", "List the keys of a bucket", listed, list);
  add_list_flags(add_list, *listed);
  auto counted = std::make_shared<PrefixArguments>();
  CLI::App* add_count = build.command(build.app, "count", "Count the keys of a bucket", counted, count_matching);
  add_count->add_option_function<std::string>(
      "bucket", [counted](const std::string& name) { counted->bucket = name; }, "The bucket, instead of --bucket");
  add_count->add_option("--prefix", counted->prefix, "Only keys with this prefix");
  add_count->add_flag("--atomic", counted->atomic, "Count atomic keys too");

  auto words = std::make_shared<std::vector<std::string>>();
  auto mode = std::make_shared<WriteMode>();
  auto saved = std::make_shared<LineFormat>();
  Session& session = build.session;
  CLI::App* add_mget = build.command(build.app, "mget", "Print many keys' values", [&session, words, saved] {
    return saved->is_set() ? mget_lines(session, *words, *saved) : mget(session, *words);
  });
  add_mget->add_option("key", *words, "Keys; '-' reads one from each line of standard input")->required();
  CLI::App* add_mput = build.command(build.app, "mput", "Write many keys", [&session, words, mode, saved] {
    return saved->is_set() ? mput_lines(session, *words, *saved, *mode) : mput(session, *words, *mode);
  });
  add_mput->add_option("key_value", *words, "KEY VALUE ...; '-' reads lines of KEY, tab, VALUE from standard input")
      ->required();
  add_mode_flags(add_mput, *mode);
  for (CLI::App* command : {add_mget, add_mput}) {
    command->add_flag("--quoted", saved->quoted, "Parse double quotes in standard input as a spreadsheet writes them");
    command
        ->add_option("--encoding", saved->encoding,
                     "The encoding of standard input, like windows-1252, or 'bytes' for binary data")
        ->option_text("NAME [utf-8]");
  }
}

void add_repair_commands(const Builder& build) {
  CLI::App* repair = build.app.add_subcommand("repair", "Inspect or trigger replica repair")->fallthrough();
  require_command(*repair);
  auto shown = std::make_shared<RepairStatusArguments>();
  build
      .command<RepairStatusArguments>(*repair, "status", "Show when each replica was last verified, and pending hints",
                                      shown, repair_status)
      ->add_flag("--partitions", shown->partitions, "Every partition");
  auto hurried = std::make_shared<RepairNowArguments>();
  CLI::App* now = build.command<RepairNowArguments>(
      *repair, "now", "Have all nodes compare their replicas now, and wait for it", hurried, repair_now);
  CLI::Option* one = now->add_option("--partition", hurried->partition, "Only this one");
  one->type_name("P")->check(tools::whole_number(0));
  now->add_flag("--all", hurried->all, "All partitions, as without --partition")->excludes(one);
}

const std::map<std::string, Format> formats{{"table", Format::table}, {"json", Format::json}, {"raw", Format::raw}};

void add_settings(CLI::App& app, Settings& settings) {
  app.add_option("-n,--node", settings.nodes, "Client address of one or more nodes to begin with")
      ->option_text("HOST:PORT[,...] [127.0.0.1:4701, or $STARLING_NODE]")
      ->delimiter(',')
      ->envname("STARLING_NODE")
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
  app.add_option("-b,--bucket", settings.bucket, "The bucket of all keys named; the default one if left out")
      ->type_name("BUCKET");
  tools::add_level(app, "-r", settings.r, "How many replicas must answer a read");
  tools::add_level(app, "-w", settings.w, "How many replicas must have a write");
  app.add_flag("--verbose", settings.verbose, "Report connections, requests and retries on standard error");
  tools::add_zone(app, settings.zone);
  tools::add_login(app, settings.login, settings.cluster_key);
}

void add_commands(const Builder& build) {
  add_key_commands(build);
  add_many_key_commands(build);
  add_atomic_commands(build);
  add_bucket_commands(build);
  add_export_commands(build);
  add_upload_commands(build);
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

void add_list_flags(CLI::App* command, ListArguments& arguments) {
  command->add_option("--prefix", arguments.prefix, "Only keys with this prefix");
  command->add_option("--limit", arguments.limit, "At most so many")->check(tools::whole_number(0));
  command->add_flag("--values", arguments.values, "Print the values too");
}

void require_command(CLI::App& app) {
  app.require_subcommand(0, 1);
  app.callback([&app] {
    if (app.get_subcommands().empty()) throw CLI::RequiredError("A command");
  });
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
  app->footer("\n" +
              std::string(shell_words_rule));  // last, because commands inherit what is there when they are added
  return app;
}

}  // namespace starling::cli
