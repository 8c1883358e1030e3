#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <iostream>
#include <iterator>
#include <ranges>
#include <unordered_set>

#include "kvcli/data/commands.hpp"
#include "kvcli/data/expiry.hpp"
#include "kvcli/data/key_scope.hpp"
#include "kvcli/data/large_values.hpp"
#include "kvcli/data/other_kind.hpp"
#include "kvcli/data/pair_reader.hpp"
#include "kvcli/documents/keys.hpp"
#include "kvcli/output/output.hpp"

/// mget and mput: many keys, each with an outcome of its own.
namespace starling::cli {
namespace {

struct LineFormat {
  bool quoted{};         ///< fields may be in double quotes, as spreadsheets save them
  std::string encoding;  ///< an iconv name, or "bytes". Empty: by byte-order mark, else UTF-8
  bool is_set() const { return quoted || !encoding.empty(); }
};
struct BatchArguments : WriteMode, KeyScope {
  std::vector<std::string> words;  ///< only "-": lines of standard input
  LineFormat saved;
};

constexpr std::string_view no_lines =
    "--quoted and --encoding are about the lines of standard input, which are read where '-' is the only word";

bool from_stdin(const std::vector<std::string>& words) { return words.size() == 1 && words.front() == "-"; }

template <class T>
using Read = std::expected<T, std::string>;

Read<std::vector<Row>> rows_of_stdin(std::size_t columns, const LineFormat& saved) {
  std::string text{std::istreambuf_iterator<char>(std::cin), std::istreambuf_iterator<char>()};
  if (std::ferror(stdin) != 0) return std::unexpected("standard input cannot be read");
  auto rows = rows_of(std::move(text), columns, saved.quoted ? Quotes::spreadsheet : Quotes::kept, saved.encoding);
  if (!rows) return rows;
  if (saved.encoding.empty())
    if (const std::string why = not_utf8(*rows); !why.empty()) say(why + "; bytes are taken as they are");
  if (saved.quoted) return rows;
  auto is_quoted = [](const std::string& field) { return field.starts_with('"'); };
  const auto first =
      std::ranges::find_if(*rows, [&](const Row& row) { return std::ranges::any_of(row.fields, is_quoted); });
  if (first != rows->end())
    say(fmt::format("line {}: quotes are taken as they are; --quoted reads them as a spreadsheet's", first->line));
  return rows;
}

/// The first of the gravest speaks for all. A script must not miss a failure, least of all one that may have applied.
void note(ExitCode& all, ExitCode one) {
  const auto gravity = [](ExitCode code) {
    using enum ExitCode;
    if (code == ok) return 0;
    if (code == not_found || code == siblings) return 1;
    return code == unavailable || code == timed_out || code == in_doubt ? 3 : 2;
  };
  if (gravity(one) > gravity(all)) all = one;
}

ExitCode show_one(Format format, const std::string& key, const api::Holding& reading, bool other_kind) {
  if (format == Format::json) {
    print_as<documents::MgetLine>(key, reading, other_kind);
  } else {
    for (const api::AnyValue& value : reading.values)
      if (!value.is_large()) print_fields({key, value.bytes}, format == Format::raw);
    report_large_values(key, reading.values);
    if (format == Format::table) say_expiry(reading.ttl, key);
  }
  if (!reading.found()) say(fmt::format("{}: there is no such key", escape_for(stderr, key)));
  if (reading.values.size() > 1) say(fmt::format("{}: {} siblings", escape_for(stderr, key), reading.values.size()));
  return !reading.found() ? ExitCode::not_found : reading.values.size() > 1 ? ExitCode::siblings : ExitCode::ok;
}

Read<std::vector<api::PutItem>> items_of_stdin(const LineFormat& saved) {
  auto rows = rows_of_stdin(2, saved);
  if (!rows) return std::unexpected(std::move(rows).error());
  std::vector<api::PutItem> items;
  for (Row& row : *rows) {
    if (row.fields.size() < 2)
      return std::unexpected(fmt::format(
          "line {} has no tab between key and value; a spreadsheet saves such lines as 'Text (tab delimited)'",
          row.line));
    items.push_back({std::move(row.fields[0]), std::move(row.fields[1]), {}});
  }
  return items;
}

Read<std::vector<api::PutItem>> items_of(std::vector<std::string> words, const LineFormat& saved) {
  if (from_stdin(words)) return items_of_stdin(saved);
  if (saved.is_set()) return std::unexpected(std::string(no_lines));
  if (words.size() % 2 != 0)
    return std::unexpected("mput takes pairs, KEY VALUE KEY VALUE ..., or '-' for lines of KEY, tab, VALUE");
  std::vector<api::PutItem> items;
  for (std::size_t i = 0; i < words.size(); i += 2) items.push_back({std::move(words[i]), std::move(words[i + 1]), {}});
  return items;
}

/// Of the values of one key the last: written at once they would be siblings.
void keep_last_of_each_key(std::vector<api::PutItem>& items) {
  std::unordered_set<std::string> later;
  std::vector<api::PutItem> kept;
  for (api::PutItem& item : items | std::views::reverse)
    if (later.insert(item.key).second) kept.push_back(std::move(item));
  if (kept.size() < items.size())
    say(fmt::format("{} of {} values left out: their keys come again with later ones", items.size() - kept.size(),
                    items.size()));
  std::ranges::reverse(kept);
  items = std::move(kept);
}

std::vector<api::Result<api::Holding>> look_at_all(const api::ReadOptions& options, auto& space,
                                                   const std::vector<std::string>& keys) {
  std::vector<api::Client::Later<api::Holding>> asked;
  for (const std::string& key : keys)
    asked.emplace_back(api::Client::later, [&](auto then) { space.look(key, options, std::move(then)); });
  std::vector<api::Result<api::Holding>> found;
  for (auto& each : asked) found.push_back(each.get());
  return found;
}

ExitCode read_keys(Session& session, api::Client& client, const std::vector<std::string>& keys) {
  std::vector<api::Result<api::Holding>> readings = look_at_all(session.read_options(), client, keys);
  ExitCode all = ExitCode::ok;
  std::vector<std::string> absent;
  for (std::size_t i = 0; i < keys.size(); ++i)
    if (readings[i] && !readings[i]->found()) absent.push_back(keys[i]);
  const auto atomic = mention_atomic_keys(session, client, absent, "get");
  for (std::size_t i = 0; i < keys.size(); ++i)
    note(all, readings[i] ? show_one(session.settings.format, keys[i], *readings[i], atomic.contains(keys[i]))
                          : report(keys[i], readings[i].error()));
  return all;
}

ExitCode mget(Session& session, api::Client& client, const BatchArguments& arguments) {
  if (!from_stdin(arguments.words))
    return arguments.saved.is_set() ? report_usage(no_lines) : read_keys(session, client, arguments.words);
  auto rows = rows_of_stdin(1, arguments.saved);
  if (!rows) return report_usage(rows.error());
  std::vector<std::string> keys;
  for (Row& row : *rows) keys.push_back(std::move(row.fields.front()));
  return read_keys(session, client, keys);
}

/// Has each item replace what a read finds there now.
ExitCode add_contexts(Session& session, api::Client& client, const KeyScope& scope, std::vector<api::PutItem>& items) {
  std::vector<std::string> keys;
  for (const api::PutItem& item : items) keys.push_back(item.key);
  std::vector<api::Result<api::Holding>> readings =
      scope.with_keys(client, [&](auto&& space) { return look_at_all(session.read_before_write(), space, keys); });
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (!readings[i]) return report(keys[i], readings[i].error());
    if (!readings[i]->version) items[i].context = readings[i]->context;  // for an atomic item it would be a condition
  }
  return ExitCode::ok;
}

ExitCode mput(Session& session, api::Client& client, const BatchArguments& arguments) {
  Read<std::vector<api::PutItem>> items = items_of(arguments.words, arguments.saved);
  if (!items) return report_usage(items.error());
  if (!arguments.blind) keep_last_of_each_key(*items);
  if (arguments.reads_first()) {
    if (ExitCode read = add_contexts(session, client, arguments, *items); read != ExitCode::ok) return read;
  }
  ExitCode all = ExitCode::ok;
  std::vector<api::Result<api::Written>> written =
      arguments.with_keys(client, [&](auto&& keys) { return keys.mput(*items, arguments.options_in(session)); });
  std::vector<std::string> stored;
  for (std::size_t i = 0; i < written.size(); ++i) {
    if (written[i]) stored.push_back((*items)[i].key);
    if (!written[i])
      note(all, report((*items)[i].key, written[i].error()));
    else if (session.settings.format == Format::json)
      print_as<documents::MputLine>((*items)[i].key, *written[i]);
  }
  if (!arguments.collection) mention_atomic_keys(session, client, stored, "put");
  return all;
}

void add_line_flags(CLI::App* command, LineFormat& saved) {
  command->add_flag("--quoted", saved.quoted, "Parse double quotes in standard input as a spreadsheet writes them");
  command
      ->add_option("--encoding", saved.encoding,
                   "The encoding of standard input, like windows-1252, or 'bytes' for binary data")
      ->option_text("NAME [utf-8]");
}

void add_mput_command(const Builder& build, CLI::App& parent, const protocol::Method& method) {
  auto arguments = std::make_shared<BatchArguments>();
  CLI::App* add_mput = build.command(parent, "mput", std::string(method.help), arguments, mput);
  if (method.has(protocol::collection)) add_collection_argument(add_mput, arguments->collection.emplace());
  add_mput
      ->add_option("key_value", arguments->words,
                   "KEY VALUE ...; '-' reads lines of KEY, tab, VALUE from standard input")
      ->required();
  tools::add_flag(*add_mput, protocol::ttl_ms, arguments->options.ttl);
  tools::add_flag(*add_mput, protocol::replace, arguments->options.replace);
  add_blind_flag(add_mput, *arguments);
  add_line_flags(add_mput, arguments->saved);
}

}  // namespace

void add_batch_commands(const Builder& build) {
  auto arguments = std::make_shared<BatchArguments>();
  CLI::App* add_mget = build.command(build.app, "mget", "Print the values of many keys", arguments, mget);
  add_mget->add_option("key", arguments->words, "Keys; '-' reads one from each line of standard input")->required();
  add_line_flags(add_mget, arguments->saved);
  add_mput_command(build, build.app, protocol::method("kv.mput"));
}

void add_item_batch_command(const Builder& build, CLI::App& item) {
  add_mput_command(build, item, protocol::method("item.mput"));
}

}  // namespace starling::cli
