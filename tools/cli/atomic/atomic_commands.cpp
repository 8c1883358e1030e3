#include <fmt/format.h>

#include <cstdio>

#include "cli/atomic/commands.hpp"
#include "cli/data/expiry.hpp"
#include "cli/data/large_values.hpp"
#include "cli/data/other_kind.hpp"
#include "starling/watch.hpp"
#include "wire/atomic_operation.hpp"

namespace starling::cli {
namespace {

api::AtomicOptions atomic_options(const Session& session, const AtomicArguments& arguments) {
  api::AtomicOptions options = arguments.options;
  options.bucket = session.settings.bucket;
  return options;
}

Json with_state(Json object, const api::AtomicValue& state) {
  object["found"] = state.found();
  object["value"] = state.found() ? json_bytes(state.value) : Json();
  object["version"] = state.version;
  return with_ttl(std::move(object), state.ttl);
}

void print_watched(Format format, const std::string& key, const api::AtomicValue& state) {
  if (format == Format::json) return print_json(with_state({{"key", json_bytes(key)}}, state));
  if (format == Format::raw) return print_fields({state.value}, true);
  print_fields({fmt::to_string(state.version), state.value}, false);
}

ExitCode report_absent() {
  say("there is no such atomic key");
  return ExitCode::not_found;
}

api::Result<std::string> atomic_value_of(const std::string& argument) {
  if (argument != "-") return argument;
  std::string value(wire::atomic_value_bytes_max + 1, '\0');
  value.resize(std::fread(value.data(), 1, value.size(), stdin));
  if (std::ferror(stdin) != 0) return api::Error{api::ErrorCode::invalid, {}, "standard input cannot be read"};
  if (value.size() > wire::atomic_value_bytes_max)
    return api::Error{api::ErrorCode::invalid, {}, "an atomic value has at most 1 MiB: store more with 'kvcli put'"};
  return value;
}

}  // namespace

ExitCode report_atomic_error(const api::Error& error) {
  const bool in_doubt = error.outcome == api::Outcome::in_doubt;
  if (!in_doubt && error.code != api::ErrorCode::unavailable) return report(error);
  say(fmt::format("kvcli: {} ({})", error.message, api::name_of(error.code)));
  say(in_doubt ? "The write may or may not have been applied: check with 'kvcli atomic get KEY'."
               : "Atomic keys need a majority of their replicas. 'kvcli status' tells which nodes are missing.");
  return in_doubt ? ExitCode::in_doubt : ExitCode::unavailable;
}

ExitCode atomic_get(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto state = api::AtomicKeys(client).get(arguments.key, atomic_options(session, arguments));
  if (!state) return report_atomic_error(state.error());
  const Format format = session.settings.format;
  const ExitCode code = state->found() ? ExitCode::ok : report_absent();
  const bool plain = !state->found() && mention_plain_key(session, client, arguments.key, "get");
  if (format == Format::json)
    print_json(with_other_kind(with_state({{"key", json_bytes(arguments.key)}}, *state), plain, "plain"));
  if (format == Format::json || !state->found()) return code;
  const ExitCode printed = print_value(session, client, {.size = state->value.size(), .bytes = state->value});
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
  if (probe && !probe->found()) mention_plain_key(session, client, arguments.key, "get");
  api::Watch watch(client, arguments.key, {.bucket = session.settings.bucket, .version = arguments.after_version});
  for (std::uint64_t printed = 0; printed != arguments.count; ++printed) {
    const auto state = watch.next();
    if (!state) return report_atomic_error(state.error());
    print_watched(session.settings.format, arguments.key, *state);
    if (std::fflush(stdout) != 0) return report({api::ErrorCode::invalid, {}, "standard output cannot be written"});
  }
  return ExitCode::ok;
}

ExitCode atomic_put(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto value = atomic_value_of(arguments.value);
  if (!value) return report(value.error());
  const auto written = api::AtomicKeys(client).put(arguments.key, *value, atomic_options(session, arguments));
  if (!written) return report_atomic_error(written.error());
  mention_plain_key(session, client, arguments.key, "put");
  const bool json = session.settings.format == Format::json;
  if (written->applied) {
    json ? print_json({{"applied", true}, {"version", written->version}})
         : print_line(fmt::to_string(written->version));
    return ExitCode::ok;
  }
  if (json) print_json(with_state({{"applied", false}}, *written));
  say(written->found() ? fmt::format("not written: the key exists with version {}", written->version)
                       : "not written: the key does not exist");
  return ExitCode::conflict;
}

ExitCode atomic_delete(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto removed = api::AtomicKeys(client).remove(arguments.key, atomic_options(session, arguments));
  if (!removed) return report_atomic_error(removed.error());
  const bool plain = mention_plain_key(session, client, arguments.key, "delete");
  if (session.settings.format == Format::json)
    print_json(with_other_kind({{"applied", removed->applied}}, plain, "plain"));
  if (removed->applied) return ExitCode::ok;
  if (!arguments.options.if_version) return report_absent();
  say("not deleted: the key is absent or has another version");
  return ExitCode::conflict;
}

ExitCode atomic_add(Session& session, api::Client& client, const AtomicArguments& arguments) {
  const auto count = api::AtomicKeys(client).add(arguments.key, arguments.amount, atomic_options(session, arguments));
  if (!count) return report_atomic_error(count.error());
  if (count->value == arguments.amount) mention_plain_key(session, client, arguments.key, "put");  // it may be new
  if (session.settings.format == Format::json)
    print_json(with_ttl({{"value", count->value}, {"version", count->version}}, count->ttl));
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
  do {
    options.limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(options.limit, left));
    const auto page = api::AtomicKeys(client).scan(options);
    if (!page) return report_atomic_error(page.error());
    for (const api::AtomicItem& item : page->items) {
      if (format == Format::json) {
        Json line = {{"key", json_bytes(item.key)}, {"version", item.version}};
        if (arguments.values) line["value"] = json_bytes(item.value);
        print_json(with_ttl(std::move(line), item.ttl));
      } else if (arguments.values) {
        print_fields({item.key, item.value}, format == Format::raw);
      } else {
        print_fields({item.key}, format == Format::raw);
      }
      if (--left == 0) return ExitCode::ok;
    }
    options.cursor = page->cursor;
  } while (!options.cursor.empty());
  mention_unlisted_plain_keys(session, client, arguments.prefix);
  return ExitCode::ok;
}

}  // namespace starling::cli
