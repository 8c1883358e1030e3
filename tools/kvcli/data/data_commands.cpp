#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "base/base64.hpp"
#include "base/words.hpp"
#include "kvcli/data/atomic_commands.hpp"
#include "kvcli/data/commands.hpp"
#include "kvcli/data/expiry.hpp"
#include "kvcli/data/key_scope.hpp"
#include "kvcli/data/large_values.hpp"
#include "kvcli/data/listing.hpp"
#include "kvcli/data/other_kind.hpp"
#include "kvcli/data/prefix_commands.hpp"
#include "kvcli/data/trace_format.hpp"
#include "kvcli/documents/keys.hpp"
#include "kvcli/output/output.hpp"

/// get, put, delete, exists, list: one key, or a walk over all.
namespace starling::cli {
namespace {

struct GetArguments : KeyScope {
  std::string key;
  std::string file;      ///< where the value goes; empty, or "-": standard output
  std::uint32_t pick{};  ///< only this one of the siblings, from 1; 0: all
  api::ReadOptions options;
};
struct WriteArguments : WriteMode, KeyScope {
  std::string key;
  std::string value;  ///< "-": standard input, to its end
  std::string file;   ///< whose bytes are the value
  api::AtomicOptions condition;

  bool is_conditional() const { return condition.if_absent || condition.if_version; }
};

void say_item_siblings(std::size_t siblings) {
  say(
      fmt::format("the item has {} siblings: 'kvcli item get COLLECTION KEY --pick N' takes one of them, and "
                  "'kvcli item put COLLECTION KEY VALUE' replaces them all",
                  siblings));
}

/// What a write is to replace: the context given, none, or what a read finds there now.
api::Result<std::string> context_for(Session& session, api::Client& client, const WriteArguments& arguments) {
  if (!arguments.reads_first() || arguments.is_conditional()) return std::string();
  if (!arguments.options.context.empty()) {
    if (std::optional<std::string> context = from_base64(arguments.options.context)) return *std::move(context);
    return std::unexpected(api::Error{api::ErrorCode::bad_context, {}, "--context is not base64", {}});
  }
  api::ReadOptions options = session.read_before_write();
  if (arguments.options.sloppy) options.fallback_r = api::Level::one();  // fallback nodes serve no reads
  api::Result<api::Holding> reading =
      arguments.with_keys(client, [&](auto&& keys) { return keys.look(arguments.key, options); });
  if (!reading) return std::unexpected(std::move(reading).error());
  if (reading->values.size() > 1) say(fmt::format("this replaces {} siblings", reading->values.size()));
  return reading->version ? "" : std::move(reading->context);  // for an atomic item it would be a condition
}

ExitCode show_written(Session& session, const KeyScope& scope, const api::Result<api::Written>& written,
                      bool other_kind = false) {
  if (!written) return report(written.error());
  if (session.settings.format == Format::json) {
    print_as<documents::Put>(*written, other_kind);
  } else if (!written->trace.empty()) {
    say_trace(**session.client(), written->trace);
  }
  if (!written->stand_ins.empty())
    say(
        fmt::format("too few replicas of this key can be reached: {} other node{} it for them. Until they are back and "
                    "have it, a read may not find it",
                    written->stand_ins.size(), written->stand_ins.size() == 1 ? " keeps" : "s keep"));
  if (written->siblings > 1 && scope.collection)
    say_item_siblings(written->siblings);
  else if (written->siblings > 1)
    say(fmt::format("the key has {} siblings now; 'kvcli siblings KEY' shows them", written->siblings));
  return ExitCode::ok;
}

/// Nothing would tell where one value ends and the next begins.
ExitCode refuse_raw(const KeyScope& scope, std::size_t siblings) {
  if (scope.collection) {
    say_item_siblings(siblings);
    return ExitCode::siblings;
  }
  say(
      fmt::format("the key has {} siblings, which bare values cannot tell apart: 'kvcli -f json get KEY' prints them, "
                  "'kvcli get KEY --pick N' takes one of them, 'kvcli resolve KEY --pick N' keeps one",
                  siblings));
  return ExitCode::siblings;
}

/// Each on a line of its own; but one that is too large for a request comes as it is, for a file behind a pipe.
ExitCode print_values(Session& session, api::Client& client, const KeyScope& scope, const api::Holding& there) {
  if (session.settings.format == Format::raw && there.values.size() > 1) return refuse_raw(scope, there.values.size());
  for (const api::AnyValue& value : there.values) {
    const bool bare = session.settings.format == Format::raw || (value.is_large() && there.values.size() == 1);
    if (ExitCode code = print_value(session, client, value); code != ExitCode::ok) return code;
    if (!bare || (value.is_large() && isatty(STDOUT_FILENO) == 1)) print_line("");
  }
  return ExitCode::ok;
}

ExitCode get(Session& session, api::Client& client, const GetArguments& arguments) {
  api::Result<api::Holding> there = arguments.with_keys(
      client, [&](auto&& keys) { return keys.look(arguments.key, session.read_options(arguments.options)); });
  if (!there) return report(there.error());
  if (arguments.pick > there->values.size() && there->found())
    return report_usage(fmt::format("the {} has {} values; --pick takes a number from 1 to that", arguments.noun(),
                                    there->values.size()));
  if (arguments.pick > 0 && there->found()) {
    there->values = {there->values[arguments.pick - 1]};
    there->ttl = there->values.front().ttl;
    if (arguments.pick <= there->origins.size()) there->origins = {there->origins[arguments.pick - 1]};
  }
  if (!there->found()) say(fmt::format("there is no such {}", arguments.noun()));
  const bool no_key = !there->found() && !arguments.collection;
  if (no_key) mention_items(session, client, arguments.key, "list");
  const bool other_kind = no_key && mention_atomic_key(session, client, arguments.key, "get");
  ExitCode code = ExitCode::ok;
  const bool to_file = !arguments.file.empty() && arguments.file != "-";
  if (to_file && there->found())
    code = there->values.size() > 1 ? refuse_raw(arguments, there->values.size())
                                    : save_value(session, client, there->values.front(), arguments.file);
  else if (session.settings.format == Format::json && !to_file)
    print_as<documents::Get>(arguments.key, *there, arguments.options.trace, other_kind);
  else
    code = print_values(session, client, arguments, *there);
  if (arguments.options.trace && (to_file || session.settings.format != Format::json)) {
    std::fflush(stdout);
    say_origins(there->origins);
    say_trace(client, there->trace);
  }
  if (code != ExitCode::ok) return code;
  if (!there->found()) return ExitCode::not_found;
  if (session.settings.format == Format::table && there->version) say(fmt::format("version {}", *there->version));
  if (session.settings.format == Format::table) say_expiry(there->ttl);
  if (there->values.size() == 1) return ExitCode::ok;
  if (arguments.collection) {
    say_item_siblings(there->values.size());
    return ExitCode::siblings;
  }
  say(fmt::format(
      "the key has {} siblings: concurrent writes that nobody has resolved. 'kvcli resolve KEY VALUE' settles it",
      there->values.size()));
  return ExitCode::siblings;
}

ExitCode write_on_condition(Session& session, api::Client& client, const WriteArguments& arguments,
                            const std::optional<std::string>& value) {
  api::AtomicOptions options = arguments.condition;
  options.collection = arguments.collection;
  options.ttl = arguments.options.ttl;
  return write_atomic(session, client, arguments.key, value, options);
}

ExitCode put(Session& session, api::Client& client, const WriteArguments& arguments) {
  api::Result<std::string> context = context_for(session, client, arguments);
  if (!context) return report(context.error());
  api::WriteOptions options = arguments.options_in(session, *std::move(context));
  const auto finish = [&](const api::Result<api::Written>& written) {
    if (written && !arguments.collection) mention_atomic_key(session, client, arguments.key, "put");
    return show_written(session, arguments, written);
  };
  const auto put_value = [&](const std::string& value) {
    if (arguments.is_conditional()) return write_on_condition(session, client, arguments, value);
    return finish(arguments.with_keys(client, [&](auto&& keys) { return keys.put(arguments.key, value, options); }));
  };
  if (arguments.file.empty() && arguments.value != "-") return put_value(arguments.value);
  const std::string file = arguments.file.empty() ? "-" : arguments.file;
  if (arguments.collection) {
    const TransferResult<std::string> value = read_item_value(file);
    return value ? put_value(*value) : value.error();
  }
  TransferResult<api::Written> written = write_file(session, client, arguments.key, file, std::move(options));
  return written ? finish(*std::move(written)) : written.error();
}

ExitCode remove(Session& session, api::Client& client, const WriteArguments& arguments) {
  if (arguments.is_conditional()) return write_on_condition(session, client, arguments, std::nullopt);
  api::Result<std::string> context = context_for(session, client, arguments);
  if (!context) return report(context.error());
  const api::WriteOptions options = arguments.options_in(session, *std::move(context));
  const auto written = arguments.with_keys(client, [&](auto&& keys) { return keys.remove(arguments.key, options); });
  if (written && arguments.collection && written->siblings > 0)
    say("the item still exists, because it was written after the context was read: read it again before you delete it");
  if (!written || arguments.collection) return show_written(session, arguments, written);
  mention_items(session, client, arguments.key, "clear");
  return show_written(session, arguments, written, mention_atomic_key(session, client, arguments.key, "delete"));
}

ExitCode touch(Session& session, api::Client& client, const WriteArguments& arguments) {
  api::Result<bool> found = arguments.with_keys(client, [&](auto&& keys) {
    return keys.touch(arguments.key, *arguments.options.ttl, arguments.options_in(session));
  });
  if (!found) return report(found.error());
  if (!*found) say(fmt::format("there is no such {}", arguments.noun()));
  const bool other_kind = !arguments.collection && mention_atomic_key(session, client, arguments.key, "put --ttl");
  if (session.settings.format == Format::json) print_as<documents::Touch>(*found, other_kind);
  return *found ? ExitCode::ok : ExitCode::not_found;
}

ExitCode exists(Session& session, api::Client& client, const GetArguments& arguments) {
  api::Result<bool> there = client.exists(arguments.key, session.read_options(arguments.options));
  if (!there) return report(there.error());
  print_line(*there ? "true" : "false");
  if (!*there) mention_atomic_key(session, client, arguments.key, "get");
  return *there ? ExitCode::ok : ExitCode::not_found;
}

ExitCode list(Session& session, api::Client& client, const ListArguments& arguments) {
  api::ScanOptions options;
  options.bucket = session.settings.bucket;
  options.prefix = arguments.prefix;
  options.keys_only = !arguments.values;
  options.r = session.settings.r;
  options.timeout = session.settings.timeout;
  if (arguments.limit > 0)
    options.limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(options.limit, arguments.limit));
  api::Pager pager(client, options);
  const std::uint64_t most = arguments.limit > 0 ? arguments.limit : UINT64_MAX;
  std::uint64_t shown = 0;
  Listing listing(session.settings.format, arguments.values);
  while (!pager.done() && shown < most) {
    api::Result<api::ScanPage> page = pager.next();
    if (!page) return report(page.error());
    for (const api::ScanItem& item : page->items) {
      if (shown == most) break;
      ++shown;
      listing.print(item);
    }
  }
  listing.finish();
  if (shown < most) mention_unlisted_atomic_keys(session, client, arguments.prefix);
  if (shown < most) mention_collections(session, client, session.settings.bucket);
  return ExitCode::ok;
}

/// Adds the conditions of an atomic item. Of the method's other flags, only the time to live goes with them.
void add_condition_flags(CLI::App* command, const protocol::Method& method, api::AtomicOptions& condition) {
  const auto add = [&](const protocol::Option& option, auto& member) {
    if (!method.has(option)) return;
    CLI::Option* flag = tools::add_flag(*command, option, member);
    for (const protocol::Option* other : method.options)
      if (other != &option && other != &protocol::ttl_ms && !other->flag.empty() && flag_of(command, *other))
        flag->excludes(flag_of(command, *other));
  };
  add(protocol::if_version, condition.if_version);
  add(protocol::if_absent, condition.if_absent);
}

template <class Arguments>
CLI::App* add_on_key(const Builder& build, const std::string& name, const std::string& help,
                     const protocol::Method& method, const std::shared_ptr<Arguments>& arguments,
                     ExitCode (*run)(Session&, api::Client&, const Arguments&)) {
  CLI::App* command = build.command(build.app, name, help, arguments, run);
  if (method.has(protocol::collection)) add_collection_argument(command, arguments->collection.emplace());
  command->add_option("key", arguments->key, arguments->collection ? "The sort key" : "The key")->required();
  add_method_flags(command, method, arguments->options);
  if constexpr (requires { arguments->condition; }) add_condition_flags(command, method, arguments->condition);
  return command;
}

void add_get_command(const Builder& build, const std::string& help, const protocol::Method& method) {
  auto got = std::make_shared<GetArguments>();
  CLI::App* add_get = add_on_key(build, "get", help, method, got, get);
  add_get->add_option("-o,--output", got->file, "Save the value to a file. Repeat the command to resume")
      ->type_name("FILE");
  add_get->add_option("--pick", got->pick, "If the key has concurrent values, take only the N-th")
      ->check(tools::whole_number(1))
      ->type_name("N");
}

void add_touch_command(const Builder& build, const protocol::Method& method) {
  CLI::App* add_touch =
      add_on_key(build, "touch", std::string(method.help), method, std::make_shared<WriteArguments>(), touch);
  flag_of(add_touch, protocol::ttl_ms)->required()->description("Expire after this time, like 10m");
}

void add_put_command(const Builder& build, const std::string& help, const protocol::Method& method) {
  auto written = std::make_shared<WriteArguments>();
  CLI::App* command = add_on_key(build, "put", help, method, written, put);
  CLI::Option* text = command->add_option("value", written->value, "The value; '-' reads it from standard input");
  CLI::Option* file = command->add_option("--file", written->file,
                                          "Read the value from a file of any size. Repeat the command to resume");
  if (written->collection) file->description("Read the value from a file of up to 1 MiB");
  file->type_name("FILE")->excludes(text);
  command->parse_complete_callback([text, file] {
    if (text->count() + file->count() == 0) throw CLI::RequiredError("value");
  });
  add_blind_flag(command, *written)->excludes(flag_of(command, protocol::context));
}

void add_delete_command(const Builder& build) {
  auto one = std::make_shared<WriteArguments>();
  auto many = std::make_shared<PrefixArguments>();
  const auto run = [one, many](Session& session, api::Client& client) {
    many->sloppy = one->options.sloppy;
    return many->prefix.empty() ? remove(session, client, *one) : delete_matching(session, client, *many);
  };
  CLI::App* command = build.command(build.app, "delete", "Delete a key, or all keys with a prefix", run);
  CLI::Option* key = command->add_option("key", one->key, "The key");
  add_method_flags(command, protocol::method("kv.delete"), one->options);
  flag_of(command, protocol::context)->description("Delete only the values that this context covers");
  const std::vector<CLI::Option*> of_one_key = command->get_options();
  CLI::Option* prefix = tools::add_flag(*command, protocol::prefix, many->prefix);
  prefix->description("Delete all keys with this prefix");
  for (CLI::Option* flag : of_one_key)
    if (flag != flag_of(command, protocol::sloppy) && flag != command->get_help_ptr()) prefix->excludes(flag);
  command->add_flag("--atomic", many->atomic, "Delete atomic keys too");
  add_confirmation_flags(command, *many);
  for (const char* flag : {"--atomic", "--dry-run", "--yes"}) command->get_option(flag)->needs(prefix);
  command->parse_complete_callback([key, prefix, many] {
    if (key->count() + prefix->count() == 0) throw CLI::RequiredError("key");
    if (prefix->count() > 0 && many->prefix.empty())
      throw CLI::ValidationError("--prefix is empty: 'kvcli bucket clear BUCKET' deletes all keys");
  });
}

}  // namespace

CLI::Option* add_blind_flag(CLI::App* command, WriteMode& mode) {
  return command->add_flag("--blind", mode.blind, "Do not read first: existing values stay as siblings")
      ->excludes(flag_of(command, protocol::replace));
}

void add_list_flags(CLI::App* command, ListArguments& arguments) {
  if (!flag_of(command, protocol::prefix)) tools::add_flag(*command, protocol::prefix, arguments.prefix);
  command->add_option("--limit", arguments.limit, "List at most N keys")->check(tools::whole_number(0));
  command->add_flag("--values", arguments.values, "Print the values too");
}

void add_single_item_commands(const Builder& build, CLI::App& item) {
  const Builder group{item, build.session, build.exit_code};
  add_get_command(group, "Print an item's value, or save it", protocol::method("item.get"));
  add_put_command(group, "Write an item, replacing its current values", protocol::method("item.put"));
  CLI::App* add_delete = add_on_key(group, "delete", "Delete an item", protocol::method("item.delete"),
                                    std::make_shared<WriteArguments>(), remove);
  flag_of(add_delete, protocol::context)->description("Delete only the values that this context covers");
  add_touch_command(group, protocol::method("item.touch"));
}

void add_key_commands(const Builder& build) {
  add_get_command(build, "Print a key's value, or save it", protocol::method("kv.get"));
  add_on_key(build, "exists", "Check whether a key exists", protocol::method("kv.exists"),
             std::make_shared<GetArguments>(), exists);
  add_put_command(build, "Write a key, replacing its current values", protocol::method("kv.put"));
  add_delete_command(build);
  add_touch_command(build, protocol::method("kv.touch"));
  auto listed = std::make_shared<ListArguments>();
  add_list_flags(build.command(build.app, "list", "List the keys of a bucket", listed, list), *listed);
}

}  // namespace starling::cli
