#include <fmt/format.h>

#include <charconv>
#include <cstdio>

#include "client/atomic_type.hpp"
#include "kvcli/data/atomic_commands.hpp"
#include "kvcli/data/commands.hpp"
#include "kvcli/data/expiry.hpp"
#include "kvcli/data/large_values.hpp"
#include "kvcli/data/other_kind.hpp"
#include "kvcli/documents/atomic.hpp"
#include "kvcli/session/pages.hpp"
#include "redis/encoding/value_json.hpp"
#include "starling/watch.hpp"

namespace starling::cli {
namespace {

constexpr const char* watch_footer = R"(
Each line has the version, a tab and the value; with -f raw, only the value. An absent key has version 0. States that
follow each other quickly may be skipped. The watch continues through outages.)";

struct AtomicArguments {
  std::string key;
  std::string value;  ///< "-": standard input
  std::int64_t amount{1};
  std::optional<std::uint64_t> after_version;  ///< watch
  std::optional<std::uint64_t> count;          ///< watch
  api::AtomicOptions options;                  ///< without the bucket, which is the session's
};

api::AtomicOptions atomic_options(const Session& session, const AtomicArguments& arguments) {
  api::AtomicOptions options = arguments.options;
  options.bucket = session.settings.bucket;
  return options;
}

bool mention_namesake(Session& session, api::Client& client, const AtomicArguments& arguments, const char* command) {
  return !arguments.options.collection && mention_plain_key(session, client, arguments.key, command);
}

/// Returns a string as it is, and a collection as JSON.
std::string shown_value(const api::AtomicValue& state) {
  if (state.type == api::AtomicType::string) return state.value;
  return redis::json_of_value(client::stored_type(state.type), state.value).dump();
}

std::string_view type_name(const api::AtomicValue& state) { return starling::name_of(client::stored_type(state.type)); }

/// Prints a line with a label and the value. The type of a collection is a third field.
void print_labelled(std::string_view label, const api::AtomicValue& state, bool raw) {
  if (state.type == api::AtomicType::string) return print_fields({label, state.value}, raw);
  print_fields({label, shown_value(state), type_name(state)}, raw);
}

void mention_collection(const api::AtomicValue& state) {
  if (state.type != api::AtomicType::string) say(fmt::format("a Redis {}, shown as JSON", type_name(state)));
}

void print_watched(Format format, const std::string& key, const api::AtomicValue& state) {
  if (format == Format::json) return print_as<documents::AtomicGet>(key, state);
  if (format != Format::raw) return print_labelled(fmt::to_string(state.version), state, false);
  mention_collection(state);
  print_fields({shown_value(state)}, true);
}

ExitCode report_absent() {
  say("there is no such atomic key");
  return ExitCode::not_found;
}

api::Result<std::string> atomic_value_of(const std::string& argument) {
  if (argument != "-") return argument;
  std::string value(protocol::atomic_value.max + 1, '\0');
  value.resize(std::fread(value.data(), 1, value.size(), stdin));
  if (std::ferror(stdin) != 0) return api::Error{api::ErrorCode::invalid, {}, "standard input cannot be read"};
  if (value.size() > protocol::atomic_value.max)
    return api::Error{api::ErrorCode::invalid, {}, "an atomic value has at most 1 MiB: store more with 'kvcli put'"};
  return value;
}

ExitCode atomic_get(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto state = api::AtomicKeys(client).get(arguments.key, atomic_options(session, arguments));
  if (!state) return report_atomic_error(state.error());
  const Format format = session.settings.format;
  const ExitCode code = state->found() ? ExitCode::ok : report_absent();
  const bool plain = !state->found() && mention_namesake(session, client, arguments, "get");
  if (format == Format::json) print_as<documents::AtomicGet>(arguments.key, *state, plain);
  if (format == Format::json || !state->found()) return code;
  mention_collection(*state);
  const std::string shown = shown_value(*state);
  const ExitCode printed = print_value(session, client, {.size = shown.size(), .bytes = shown});
  if (format == Format::table) {
    print_line("");
    std::fflush(stdout);
    say(fmt::format("version {}", state->version));
    say_expiry(state->ttl);
  }
  return printed;
}

ExitCode atomic_watch(Session& session, api::Client& client, const AtomicArguments& arguments) {
  // A watch would take a wrong address for an outage, and wait silently.
  const auto probe = api::AtomicKeys(client).get(arguments.key, atomic_options(session, arguments));
  if (!probe && probe.error().code == api::ErrorCode::connection_lost) return report(probe.error());
  if (probe && !probe->found()) mention_namesake(session, client, arguments, "get");
  api::Watch watch(client, arguments.key,
                   {.bucket = session.settings.bucket,
                    .version = arguments.after_version,
                    .collection = arguments.options.collection});
  for (std::uint64_t printed = 0; printed != arguments.count; ++printed) {
    const auto state = watch.next();
    if (!state) return report_atomic_error(state.error());
    print_watched(session.settings.format, arguments.key, *state);
    if (std::fflush(stdout) != 0) return report({api::ErrorCode::invalid, {}, "standard output cannot be written"});
  }
  return ExitCode::ok;
}

ExitCode put_atomic_value(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto written = api::AtomicKeys(client).put(arguments.key, arguments.value, atomic_options(session, arguments));
  if (!written) return report_atomic_error(written.error());
  mention_namesake(session, client, arguments, "put");
  const bool json = session.settings.format == Format::json;
  if (written->applied) {
    json ? print_as<documents::AtomicPut>(*written) : print_line(fmt::to_string(written->version));
    return ExitCode::ok;
  }
  if (json) print_as<documents::AtomicConflict>(*written);
  say(written->found() ? fmt::format("not written: the key exists with version {}", written->version)
                       : "not written: the key does not exist");
  return ExitCode::conflict;
}

ExitCode atomic_put(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto value = atomic_value_of(arguments.value);
  if (!value) return report(value.error());
  return put_atomic_value(session, client, {.key = arguments.key, .value = *value, .options = arguments.options});
}

ExitCode atomic_delete(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto removed = api::AtomicKeys(client).remove(arguments.key, atomic_options(session, arguments));
  if (!removed) return report_atomic_error(removed.error());
  const bool plain = mention_namesake(session, client, arguments, "delete");
  if (session.settings.format == Format::json) print_as<documents::AtomicDelete>(*removed, plain);
  if (removed->applied) return ExitCode::ok;
  if (!arguments.options.if_version) return report_absent();
  say("not deleted: the key is absent or has another version");
  return ExitCode::conflict;
}

ExitCode atomic_add(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto count = api::AtomicKeys(client).add(arguments.key, arguments.amount, atomic_options(session, arguments));
  if (!count) return report_atomic_error(count.error());
  if (count->value == arguments.amount) mention_namesake(session, client, arguments, "put");  // it may be new
  if (session.settings.format == Format::json)
    print_as<documents::AtomicAdd>(*count);
  else
    print_line(fmt::to_string(count->value));
  return ExitCode::ok;
}

ExitCode atomic_list(Session& session, api::Client& client, const ListArguments& arguments) {
  const Format format = session.settings.format;
  api::ScanOptions options{.bucket = session.settings.bucket,
                           .prefix = arguments.prefix,
                           .keys_only = !arguments.values,
                           .versions = format == Format::json};
  std::uint64_t left = arguments.limit > 0 ? arguments.limit : UINT64_MAX;
  const auto scan = [&](api::ScanOptions next) {
    next.limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(next.limit, left));
    return api::AtomicKeys(client).scan(next);
  };
  for (const auto& page : Pages(options, scan)) {
    if (!page) return report_atomic_error(page.error());
    for (const api::AtomicItem& item : page->items) {
      if (format == Format::json) {
        print_as<documents::AtomicLine>(item, arguments.values);
      } else if (arguments.values) {
        print_labelled(item.key, item, format == Format::raw);
      } else {
        print_fields({item.key}, format == Format::raw);
      }
      if (--left == 0) return ExitCode::ok;
    }
  }
  mention_unlisted_plain_keys(session, client, arguments.prefix);
  return ExitCode::ok;
}

}  // namespace

ExitCode write_atomic(Session& session, api::Client& client, const std::string& key,
                      const std::optional<std::string>& value, const api::AtomicOptions& options) {
  const AtomicArguments arguments{.key = key, .value = value.value_or(""), .options = options};
  return value ? put_atomic_value(session, client, arguments) : atomic_delete(session, client, arguments);
}

ExitCode report_atomic_error(const api::Error& error) {
  const bool in_doubt = error.outcome == api::Outcome::in_doubt;
  if (!in_doubt && error.code != api::ErrorCode::unavailable) return report(error);
  say(fmt::format("kvcli: {} ({})", error.message, api::name_of(error.code)));
  say(in_doubt ? "The write may have been applied, or may still be applied later. Running the command again makes a\n"
                 "new write, so do that only if it is safe to write twice."
               : "Atomic keys need a majority of their replicas. 'kvcli status' tells which nodes are missing.");
  return in_doubt ? ExitCode::in_doubt : ExitCode::unavailable;
}

void add_atomic_commands(const Builder& build) {
  CLI::App* atomic = add_group(build.app, "atomic", "Read and write atomic keys: compare-and-set and exact counters");
  auto arguments = std::make_shared<AtomicArguments>();
  const auto on_key = [&](const std::string& name, const std::string& help, const protocol::Method& method, auto run) {
    CLI::App* command = atomic_command(build, *atomic, name, help, arguments, run);
    command->add_option("key", arguments->key, "The atomic key")->required();
    add_method_flags(command, method, arguments->options);
    return command;
  };
  on_key("get", "Print an atomic key's value", protocol::method("atomic.get"), atomic_get);

  CLI::App* watch = on_key("watch", "Print an atomic key's state, and then each change",
                           protocol::method("atomic.watch"), atomic_watch);
  add_decimal<std::uint64_t>(watch, "--after-version", arguments->after_version,
                             "Print nothing while the key has this version");
  add_decimal<std::uint64_t>(watch, "--count", arguments->count, "Exit after this many states");
  watch->footer(watch_footer);

  CLI::App* write =
      on_key("put", "Write an atomic key, and print its new version", protocol::method("atomic.put"), atomic_put);
  write->add_option("value", arguments->value, "The value; '-' reads it from standard input")->required();

  on_key("delete", "Delete an atomic key", protocol::method("atomic.delete"), atomic_delete);

  CLI::App* add =
      on_key("add", "Add to a counter, and print its new value", protocol::method("atomic.add"), atomic_add);
  add_decimal<std::int64_t>(add, "amount", arguments->amount, "A positive or negative integer; 1 by default");
  flag_of(add, protocol::ttl_ms)->description("If this creates the counter, expire it after this time");

  auto listed = std::make_shared<ListArguments>();
  add_list_flags(atomic_command(build, *atomic, "list", "List the atomic keys of a bucket", listed, atomic_list),
                 *listed);
}

}  // namespace starling::cli
