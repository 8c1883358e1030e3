#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "base/base64.hpp"
#include "base/words.hpp"
#include "cli/commands.hpp"
#include "cli/data/expiry.hpp"
#include "cli/data/large_values.hpp"
#include "cli/data/other_kind.hpp"
#include "cli/data/trace_format.hpp"
#include "cli/output.hpp"

/// get, put, delete, exists, list: one key, or a walk over all.
namespace starling::cli {
namespace {

Json json_reading(const GetArguments& arguments, const api::Holding& there) {
  Json reading = {{"key", json_bytes(arguments.key)},
                  {"found", there.found()},
                  {"values", json_values(there.values)},
                  {"context", to_base64(there.context)}};
  if (arguments.trace) {
    reading["origins"] = json_origins(there.origins);
    reading["trace"] = json_trace(there.trace);
  }
  return with_ttl(std::move(reading), there);
}

/// What a write is to replace: the context given, none, or what a read finds there now.
api::Result<std::string> context_for(Session& session, api::Client& client, const WriteArguments& arguments) {
  if (!arguments.reads_first()) return std::string();
  if (!arguments.context.empty()) {
    if (std::optional<std::string> context = from_base64(arguments.context)) return *std::move(context);
    return std::unexpected(api::Error{api::ErrorCode::bad_context, {}, "--context is not base64", {}});
  }
  api::ReadOptions options = session.read_before_write();
  if (arguments.sloppy) options.fallback_r = api::Level::one();  // fallback nodes serve no reads
  api::Result<api::Holding> reading = client.look(arguments.key, options);
  if (!reading) return std::unexpected(std::move(reading).error());
  if (reading->values.size() > 1) say(fmt::format("this replaces {} siblings", reading->values.size()));
  return std::move(reading->context);
}

ExitCode show_written(Session& session, const api::Result<api::Written>& written, bool other_kind = false) {
  if (!written) return report(written.error());
  if (session.settings.format == Format::json) {
    Json line = {
        {"siblings", written->siblings}, {"context", to_base64(written->context)}, {"stand_ins", written->stand_ins}};
    if (!written->trace.empty()) line["trace"] = json_trace(written->trace);
    print_json(with_other_kind(std::move(line), other_kind));
  } else if (!written->trace.empty()) {
    say_trace(**session.client(), written->trace);
  }
  if (!written->stand_ins.empty())
    say(
        fmt::format("too few replicas of this key can be reached: {} other node{} it for them. Until they are back and "
                    "have it, a read may not find it",
                    written->stand_ins.size(), written->stand_ins.size() == 1 ? " keeps" : "s keep"));
  if (written->siblings > 1)
    say(fmt::format("the key has {} siblings now; 'kvcli siblings KEY' shows them", written->siblings));
  return ExitCode::ok;
}

/// Nothing would tell where one value ends and the next begins.
ExitCode refuse_raw(std::size_t siblings) {
  say(
      fmt::format("the key has {} siblings, which bare values cannot tell apart: 'kvcli -f json get KEY' prints them, "
                  "'kvcli get KEY --pick N' takes one of them, 'kvcli resolve KEY --pick N' keeps one",
                  siblings));
  return ExitCode::siblings;
}

/// Whether lines of KEY, tab, VALUE would be read back as something else.
bool breaks_lines(const api::ScanItem& item) {
  return item.key.find_first_of("\t\r\n") != item.key.npos || std::ranges::any_of(item.values, [](const auto& value) {
           return value.find('\n') != value.npos || value.ends_with('\r');
         });
}

/// Each on a line of its own; but one that is too large for a request comes as it is, for a file behind a pipe.
ExitCode print_values(Session& session, api::Client& client, const api::Holding& there) {
  if (session.settings.format == Format::raw && there.values.size() > 1) return refuse_raw(there.values.size());
  for (const api::AnyValue& value : there.values) {
    const bool bare = session.settings.format == Format::raw || (value.is_large() && there.values.size() == 1);
    if (ExitCode code = print_value(session, client, value); code != ExitCode::ok) return code;
    if (!bare || (value.is_large() && isatty(STDOUT_FILENO) == 1)) print_line("");
  }
  return ExitCode::ok;
}

}  // namespace

ExitCode get(Session& session, const GetArguments& arguments) {
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  api::ReadOptions options = session.read_options();
  options.trace = arguments.trace;
  api::Result<api::Holding> there = (*client)->look(arguments.key, options);
  if (!there) return report(there.error());
  if (arguments.pick > there->values.size() && there->found()) {
    say(fmt::format("kvcli: the key has {} values; --pick takes a number from 1 to that", there->values.size()));
    return ExitCode::usage;
  }
  if (arguments.pick > 0 && there->found()) {
    there->values = {there->values[arguments.pick - 1]};
    there->ttl = there->values.front().ttl;
    if (arguments.pick <= there->origins.size()) there->origins = {there->origins[arguments.pick - 1]};
  }
  if (!there->found()) say("there is no such key");
  const bool other_kind = !there->found() && mention_atomic_key(session, **client, arguments.key, "get");
  ExitCode code = ExitCode::ok;
  const bool to_file = !arguments.file.empty() && arguments.file != "-";
  if (to_file && there->found())
    code = there->values.size() > 1 ? refuse_raw(there->values.size())
                                    : save_value(session, **client, there->values.front(), arguments.file);
  else if (session.settings.format == Format::json && !to_file)
    print_json(with_other_kind(json_reading(arguments, *there), other_kind));
  else
    code = print_values(session, **client, *there);
  if (arguments.trace && (to_file || session.settings.format != Format::json)) {
    std::fflush(stdout);
    say_origins(there->origins);
    say_trace(**client, there->trace);
  }
  if (code != ExitCode::ok) return code;
  if (!there->found()) return ExitCode::not_found;
  if (session.settings.format == Format::table) say_expiry(there->ttl);
  if (there->values.size() == 1) return ExitCode::ok;
  say(fmt::format(
      "the key has {} siblings: concurrent writes that nobody has resolved. 'kvcli resolve KEY VALUE' settles it",
      there->values.size()));
  return ExitCode::siblings;
}

ExitCode put(Session& session, const WriteArguments& arguments) {
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  api::Result<std::string> context = context_for(session, **client, arguments);
  if (!context) return report(context.error());
  api::WriteOptions options = arguments.applied_to(session.write_options(*std::move(context), arguments.sloppy));
  options.trace = arguments.trace;
  const auto finish = [&](const api::Result<api::Written>& written) {
    if (written) mention_atomic_key(session, **client, arguments.key, "put");
    return show_written(session, written);
  };
  if (arguments.file.empty() && arguments.value != "-")
    return finish((*client)->put(arguments.key, arguments.value, options));
  const std::string file = arguments.file.empty() ? "-" : arguments.file;
  TransferResult<api::Written> written = write_file(session, **client, arguments.key, file, std::move(options));
  return written ? finish(*std::move(written)) : written.error();
}

ExitCode remove(Session& session, const WriteArguments& arguments) {
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  api::Result<std::string> context = context_for(session, **client, arguments);
  if (!context) return report(context.error());
  const auto written = (*client)->remove(arguments.key, session.write_options(*std::move(context), arguments.sloppy));
  return show_written(session, written, written && mention_atomic_key(session, **client, arguments.key, "delete"));
}

ExitCode touch(Session& session, const WriteArguments& arguments) {
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  api::Result<bool> found = (*client)->touch(arguments.key, *arguments.ttl, session.write_options({}));
  if (!found) return report(found.error());
  if (!*found) say("there is no such key");
  const bool other_kind = mention_atomic_key(session, **client, arguments.key, "put --ttl");
  if (session.settings.format == Format::json) print_json(with_other_kind({{"found", *found}}, other_kind));
  return *found ? ExitCode::ok : ExitCode::not_found;
}

ExitCode exists(Session& session, const std::string& key) {
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  api::Result<bool> there = (*client)->exists(key, session.read_options());
  if (!there) return report(there.error());
  print_line(*there ? "true" : "false");
  if (!*there) mention_atomic_key(session, **client, key, "get");
  return *there ? ExitCode::ok : ExitCode::not_found;
}

ExitCode list(Session& session, const ListArguments& arguments) {
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  api::ScanOptions options;
  options.bucket = session.settings.bucket;
  options.prefix = arguments.prefix;
  options.keys_only = !arguments.values;
  options.r = session.settings.r;
  options.timeout = session.settings.timeout;
  if (arguments.limit > 0)
    options.limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(options.limit, arguments.limit));
  api::Pager pager(**client, options);
  const std::uint64_t most = arguments.limit > 0 ? arguments.limit : UINT64_MAX;
  std::uint64_t shown = 0;
  bool broken = false;
  while (!pager.done() && shown < most) {
    api::Result<api::ScanPage> page = pager.next();
    if (!page) return report(page.error());
    for (const api::ScanItem& item : page->items) {
      if (shown == most) break;
      ++shown;
      broken |= breaks_lines(item);
      if (session.settings.format == Format::json) {
        Json line = {{"key", json_bytes(item.key)}};
        if (arguments.values) {
          line["values"] = json_values(item.values);
          for (const Json& large : json_values(item.large)) line["values"].push_back(large);
        }
        print_json(with_ttl(std::move(line), item));
      } else if (!arguments.values) {
        print_fields({item.key}, session.settings.format == Format::raw);
      }
      for (const std::string& value : item.values)
        if (session.settings.format != Format::json)
          print_fields({item.key, value}, session.settings.format == Format::raw);
      if (session.settings.format != Format::json) report_large_values(item.key, item.large);
    }
  }
  if (broken && session.settings.format != Format::json)
    say("some keys or values contain tabs or line ends, so this output is ambiguous: use 'kvcli export' to save them");
  if (shown < most) mention_unlisted_atomic_keys(session, **client, arguments.prefix);
  return ExitCode::ok;
}

}  // namespace starling::cli
