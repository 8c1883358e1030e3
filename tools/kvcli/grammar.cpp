#include "kvcli/grammar.hpp"

#include "common/common_flags.hpp"
#include "common/plain_help.hpp"
#include "common/version.hpp"
#include "kvcli/backup/commands.hpp"
#include "kvcli/cluster/commands.hpp"
#include "kvcli/cluster/reclaim_command.hpp"
#include "kvcli/completion/completion.hpp"
#include "kvcli/data/commands.hpp"
#include "kvcli/data/prefix_commands.hpp"
#include "kvcli/data/upload_commands.hpp"
#include "kvcli/lock/lock_command.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/parsing/grammar_builder.hpp"
#include "kvcli/parsing/usage_errors.hpp"
#include "kvcli/security/commands.hpp"
#include "kvcli/shell/shell.hpp"
#include "kvcli/shell/shell_words.hpp"
#include "kvcli/sites/commands.hpp"

namespace starling::cli {
namespace {

const std::map<std::string, Format> formats{{"table", Format::table}, {"json", Format::json}, {"raw", Format::raw}};

void add_settings(CLI::App& app, Settings& settings) {
  tools::as_node_list(app.add_option("-n,--node", settings.nodes,
                                     "The client addresses of one or more nodes; kvcli discovers the others"))
      ->option_text("HOST:PORT[,...] [127.0.0.1:4701, or $STARLING_NODE]")
      ->default_val(std::vector<std::string>{"127.0.0.1:4701"})
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  app.add_option_function<std::string>(
         "-f,--format", [&settings](const std::string& name) { settings.format = formats.at(name); },
         "table for people, json for programs, raw for bare values")
      ->check(tools::one_of({"table", "json", "raw"}))
      ->option_text("table|json|raw");
  tools::add_duration(app, "-t,--timeout", settings.timeout, "How long to keep retrying a request, like 500ms or 5s")
      ->each([&settings](const std::string&) { settings.timeout_chosen = true; })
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

/// Lists the commands that have no heading yet under `heading` in the help. docs/man/page.py relies on "Commands".
void list_under(CLI::App& app, const std::string& heading) {
  for (CLI::App* command : app.get_subcommands({}))
    if (command->get_group() == app.get_group()) command->group("Commands for " + heading);
}

void add_commands(const Builder& build) {
  add_key_commands(build);
  add_sibling_commands(build);
  add_count_command(build);
  add_batch_commands(build);
  list_under(build.app, "plain keys");
  add_item_commands(build);
  add_atomic_commands(build);
  add_lock_command(build);
  list_under(build.app, "collections, atomic keys and locks");
  add_bucket_commands(build);
  add_upload_commands(build);
  add_reclaim_command(build);
  list_under(build.app, "buckets and disk space");
  add_backup_commands(build);
  add_export_commands(build);
  add_redis_import_command(build);
  list_under(build.app, "backup and migration");
  add_cluster_commands(build);
  add_repair_commands(build);
  list_under(build.app, "running a cluster");
  add_site_commands(build);
  list_under(build.app, "several sites and the change feed");
  add_security_commands(build);
  list_under(build.app, "security");
}

/// Pairs of a command and an example's arguments. tools/generate fails if a command has no example.
constexpr std::pair<std::string_view, std::string_view> command_examples[]{
    {"get", "get greeting"},
    {"get", "--format json get greeting"},
    {"get", "get film -o copy.mp4"},
    {"exists", "exists greeting"},
    {"put", "put greeting hello"},
    {"put", "put session:7 ann --ttl 30m --replace"},
    {"put", "put film --file film.mp4"},
    {"delete", "delete greeting"},
    {"delete", "delete --prefix tmp: --dry-run"},
    {"touch", "touch session:7 --ttl 1h"},
    {"list", "list --prefix user: --values"},
    {"siblings", "siblings cart:ann"},
    {"resolve", "resolve cart:ann milk,bread"},
    {"resolve", "resolve cart:ann --pick 1"},
    {"count", "count carts --prefix guest:"},
    {"mget", "mget user:1 user:2"},
    {"mput", "mput user:1 ann user:2 bob"},
    {"item get", "item get chat:7 2026-05-01T09:30"},
    {"item put", "item put chat:7 2026-05-01T09:30 hello"},
    {"item put", "-b bookings item put flight:7 12A ann --if-absent"},
    {"item delete", "item delete chat:7 2026-05-01T09:30"},
    {"item touch", "item touch chat:7 2026-05-01T09:30 --ttl 7d"},
    {"item mput", "item mput chat:7 2026-05-01T09:31 hi 2026-05-01T09:32 bye"},
    {"item list", "item list chat:7 --reverse --limit 20 --values"},
    {"item count", "item count chat:7 --prefix 2026-05"},
    {"item clear", "item clear chat:7 --end 2026-01 --dry-run"},
    {"item watch", "item watch chat:7 --position-file chat.position --count 1"},
    {"item collections", "item collections --names"},
    {"atomic get", "atomic get name:ann"},
    {"atomic watch", "atomic watch visits --count 1"},
    {"atomic put", "atomic put name:ann 7 --if-absent"},
    {"atomic delete", "atomic delete name:ann"},
    {"atomic add", "atomic add visits 1"},
    {"atomic add", "-b bookings atomic add meals --collection flight:7"},
    {"atomic list", "atomic list --prefix name: --values"},
    {"lock", "lock report --wait 0s -- ./nightly-report"},
    {"feed read", "feed read --once"},
    {"feed read", "-f json -b carts feed read --position-file carts.position --once"},
    {"bucket set", "bucket set cache --conflicts latest --ttl 1h"},
    {"bucket set", "bucket set bookings --items atomic"},
    {"bucket list", "bucket list"},
    {"bucket clear", "bucket clear carts --dry-run"},
    {"uploads list", "uploads list"},
    {"uploads abort", "uploads abort \"$UPLOAD_ID\""},
    {"reclaim", "reclaim"},
    {"export", "export -b users -b carts friday.jsonl"},
    {"import", "import friday.jsonl --existing replace"},
    {"import-redis", "import-redis redis://10.0.0.5:6379/0 --match 'session:*'"},
    {"backup", "backup monday"},
    {"backup", "backup tuesday --incremental monday"},
    {"backup rotate", "backup rotate . --keep 4 --increments 6"},
    {"backup verify", "backup verify monday"},
    {"backup keygen", "backup keygen backup.key"},
    {"backup decrypt", "backup decrypt friday.encrypted --decrypt-with backup.key"},
    {"restore", "restore monday --dry-run"},
    {"restore", "restore monday --missing -b carts"},
    {"status", "status"},
    {"ring", "ring --key greeting"},
    {"ring", "ring --collection chat:7"},
    {"cluster init", "cluster init 10.0.0.1:4702 10.0.0.2:4702 10.0.0.3:4702"},
    {"cluster status", "cluster status --wait"},
    {"cluster events", "cluster events"},
    {"cluster can-stop", "cluster can-stop node2 --wait"},
    {"cluster reconcile", "cluster reconcile node1 node2 node3 --wait"},
    {"cluster plan", "cluster plan --join node4 node5"},
    {"cluster join", "cluster join node4 --dry-run"},
    {"cluster join", "cluster join node4 --wait"},
    {"cluster leave", "cluster leave node4 --wait"},
    {"cluster remove", "cluster remove node3 --wait"},
    {"cluster replace", "cluster replace node3 node4 --wait"},
    {"cluster relabel", "cluster relabel --dry-run"},
    {"cluster regroup", "cluster regroup --dry-run"},
    {"cluster replicas", "cluster replicas 5 --dry-run"},
    {"cluster abort", "cluster abort --wait"},
    {"cluster recover", "cluster recover --dry-run"},
    {"cluster upgrade finish", "cluster upgrade finish"},
    {"repair status", "repair status"},
    {"repair now", "repair now --partition 17"},
    {"link add", "link add west 10.0.0.1:4701 10.0.0.2:4701 --link-login west.login"},
    {"link set", "link set west --link-login west.login"},
    {"link suspend", "link suspend west"},
    {"link resume", "link resume west"},
    {"link remove", "link remove west"},
    {"link remove", "link remove west --direction from"},
    {"link list", "link list"},
    {"link wait", "link wait west --for 1m"},
    {"link verify", "link verify west"},
    {"link promote", "link promote locks sessions"},
    {"link promote", "link promote --from west --force"},
    {"feed add", "feed add search"},
    {"feed remove", "feed remove search"},
    {"feed list", "feed list"},
    {"security init", "security init cluster.key"},
    {"security ca", "--cluster-key cluster.key security ca"},
    {"security update-login", "--cluster-key new.key security update-login shop.login"},
    {"security certificate-login",
     "security certificate-login app.login --certificate app.pem --private-key app.key --ca ca.pem"},
    {"user add", "--cluster-key cluster.key user add shop --read catalog --write carts -o shop.login"},
    {"user list", "user list"},
    {"user grant", "user grant shop --write orders"},
    {"user revoke", "user revoke shop --write orders"},
    {"user rotate", "user rotate shop --keep-old -o shop.login"},
    {"user drop-old-token", "user drop-old-token shop --unused-for 1h"},
    {"user remove", "user remove shop"},
    {"shell", "-b carts shell"},
    {"completion", "completion bash"},
};

/// Appends the examples to the help of each command below `parent`, whose full name and a blank are `prefix`.
void add_examples(CLI::App& parent, const std::string& prefix = "") {
  for (CLI::App* command : parent.get_subcommands({})) {
    const std::string name = prefix + command->get_name();
    std::string lines;
    for (const auto& [owner, arguments] : command_examples)
      if (owner == name) lines.append("\n  kvcli ").append(arguments);
    const std::string notes = command->get_footer();
    if (!lines.empty()) command->footer((notes.empty() ? "" : notes + "\n\n").append("Examples:").append(lines));
    add_examples(*command, name + " ");
  }
}

constexpr const char* footer = R"(Exit codes:
  0   Success
  1   An error that has no code of its own
  2   The command line is wrong
  3   The key, or something else that you named, was not found
  4   The key has siblings (concurrent values)
  5   Too few replicas are available for the quorum
  6   The request timed out
  7   Permission was denied, or the login was refused
  8   A condition failed, or the lock is taken
  9   An atomic write is in doubt: it may or may not have been applied
  10  The lock was lost while the command ran

A plain write that exits with 5 or 6 may have been applied; its message says so.
Values go to standard output, and messages to standard error.
'kvcli COMMAND --help' shows a command's flags and examples.

Examples:
  kvcli put greeting hello
  kvcli get greeting
  echo -n "$BYTES" | kvcli put picture -
  kvcli -n 10.0.0.1:4701,10.0.0.2:4701 -w all put config on
  kvcli --login shop.login -b carts put ann milk)";

/// The same commands without the program's flags, for one line of the shell.
std::unique_ptr<CLI::App> shell_grammar(Session& session, ExitCode& exit_code) {
  auto app =
      std::make_unique<CLI::App>("Commands of the shell; 'help COMMAND' explains one, 'exit' or ctrl-D leaves it.", "");
  app->failure_message(usage_message);
  app->formatter(tools::plain_help());
  require_command(*app);
  add_commands({*app, session, exit_code});
  add_use_command({*app, session, exit_code});
  list_under(*app, "this shell");
  app->footer("\n" +
              std::string(shell_words_rule));  // last, because commands inherit what is there when they are added
  return app;
}

}  // namespace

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
               [&session] { return run_shell(session, shell_grammar); })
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
  list_under(*app, "interactive use");
  add_examples(*app);
  app->footer(footer);  // last, because commands inherit what is there when they are added
  return app;
}

}  // namespace starling::cli
