#include <fmt/format.h>

#include <algorithm>
#include <iostream>
#include <iterator>

#include "kvcli/data/commands.hpp"
#include "kvcli/data/expiry.hpp"
#include "kvcli/data/large_values.hpp"
#include "kvcli/data/other_kind.hpp"
#include "kvcli/documents/keys.hpp"
#include "kvcli/output/output.hpp"

/// siblings and resolve: what concurrent writers left behind, and settling it.
namespace starling::cli {
namespace {

struct ResolveArguments : WriteMode {
  std::string key;
  std::optional<std::string> value;  ///< the new one, "-" for standard input; or else ...
  std::uint32_t pick{};              ///< ... the number of a sibling, from 1
};

ExitCode siblings(Session& session, api::Client& client, const std::string& key) {
  api::Result<api::Holding> reading = client.look(key, session.read_options());
  if (!reading) return report(reading.error());
  if (!reading->found()) say("there is no such key");
  const bool other_kind = !reading->found() && mention_atomic_key(session, client, key, "get");
  if (session.settings.format == Format::json) {
    print_as<documents::Siblings>(key, *reading, other_kind);
  } else {
    const bool expiring = std::ranges::any_of(reading->values, [](const auto& value) { return value.ttl.count() > 0; });
    Table table({"#", "BYTES", "VALUE", expiring ? "EXPIRES" : ""});
    for (std::size_t i = 0; i < reading->values.size(); ++i) {
      const api::AnyValue& value = reading->values[i];
      table.add({fmt::to_string(i + 1), fmt::to_string(value.size),
                 value.is_large() ? fmt::format("'kvcli get KEY --pick {} -o FILE' saves it", i + 1) : value.bytes,
                 expiring ? expiry_text(value.ttl) : ""});
    }
    if (reading->found()) table.print();
  }
  if (!reading->found()) return ExitCode::not_found;
  if (reading->values.size() == 1) {
    say("one value: nothing to resolve");
    return ExitCode::ok;
  }
  say("'kvcli resolve KEY --pick N' keeps one of them, 'kvcli resolve KEY VALUE' replaces them all");
  return ExitCode::siblings;
}

ExitCode resolve(Session& session, api::Client& client, const ResolveArguments& arguments) {
  if (!arguments.value && arguments.pick == 0)
    return report_usage("resolve needs a value: 'resolve KEY VALUE', or 'resolve KEY --pick N'");
  api::Result<api::Holding> reading = client.look(arguments.key, session.read_before_write());
  if (!reading) return report(reading.error());
  if (!reading->found()) mention_atomic_key(session, client, arguments.key, "put");
  api::AnyValue value{.bytes = arguments.value.value_or(""), .ttl = reading->ttl};
  if (arguments.pick > 0) {
    if (arguments.pick > reading->values.size()) {
      say(fmt::format("kvcli: the key has {} values; --pick takes a number from 1 to that", reading->values.size()));
      return reading->found() ? ExitCode::usage : ExitCode::not_found;
    }
    value = reading->values[arguments.pick - 1];
  } else if (value.bytes == "-") {
    value.bytes.assign(std::istreambuf_iterator<char>(std::cin), std::istreambuf_iterator<char>());
    if (std::ferror(stdin) != 0) return report({api::ErrorCode::invalid, {}, "standard input cannot be read"});
  }
  value.size = std::max<std::uint64_t>(value.size, value.bytes.size());
  api::WriteOptions options = arguments.options_in(session, arguments.options.replace ? "" : reading->context);
  if (reading->found() && !options.ttl) options.ttl = value.ttl;
  api::Result<api::Written> written = rewrite_value(session, client, arguments.key, value, std::move(options));
  if (!written) return report(written.error());
  if (session.settings.format == Format::json) print_as<documents::Resolve>(*written, value);
  say(reading->values.size() > 1 ? fmt::format("{} siblings resolved into one", reading->values.size())
                                 : "nothing was in conflict; the value is written");
  if (written->siblings <= 1) return ExitCode::ok;
  say("another client wrote meanwhile: check with 'kvcli siblings KEY'");
  return ExitCode::siblings;
}

}  // namespace

void add_sibling_commands(const Builder& build) {
  auto key = std::make_shared<std::string>();
  build.command(build.app, "siblings", "Show the concurrent values of a key", key, siblings)
      ->add_option("key", *key, "The key")
      ->required();
  auto resolved = std::make_shared<ResolveArguments>();
  CLI::App* command = build.command(build.app, "resolve", "Replace all concurrent values of a key with a single value",
                                    resolved, resolve);
  command->add_option("key", resolved->key, "The key")->required();
  CLI::Option* value = command->add_option("value", resolved->value, "The value; '-' reads it from standard input");
  command->add_option("--pick", resolved->pick, "Keep the N-th value that 'kvcli siblings' shows")
      ->check(tools::whole_number(1))
      ->excludes(value)
      ->type_name("N");
  tools::add_flag(*command, protocol::ttl_ms, resolved->options.ttl)
      ->description("Expire after this time; by default, the expiry time stays as it is");
  tools::add_flag(*command, protocol::replace, resolved->options.replace)
      ->description("Also overwrite values that are written meanwhile");
}

}  // namespace starling::cli
