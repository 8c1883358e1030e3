#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sstream>

#include "kvcli/parsing/as_typed.hpp"

namespace starling::cli {
namespace {

/// Parses a line with a grammar like kvcli's. Returns "NODES|BUCKETS|ARGUMENTS", or the error.
std::string roles_in(const std::string& line) {
  std::vector<std::string> nodes, buckets, keys;
  std::string first, second;
  CLI::App app;
  const auto add_list = [](CLI::App* to, const char* name, std::vector<std::string>& values) {
    to->add_option(name, values)->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  };
  add_list(&app, "-n,--node", nodes);
  for (const std::string name : {"export", "restore"}) {
    CLI::App* command = app.add_subcommand(name)->fallthrough();
    command->add_option("file", first)->required(name == "restore");
    command->add_flag("--yes");
    add_list(command, "-b,--bucket", buckets);
  }
  CLI::App* put = app.add_subcommand("put")->fallthrough();
  put->add_option("key", first)->required();
  put->add_option("value", second);
  app.add_subcommand("mget")->fallthrough()->add_option("key", keys);
  app.add_subcommand("status")->fallthrough();
  std::istringstream words(line);
  try {
    parse_as_typed(app, {std::istream_iterator<std::string>(words), {}});
  } catch (const CLI::ParseError& error) {
    return error.what();
  }
  for (const std::string& word : {first, second})
    if (!word.empty()) keys.push_back(word);
  return fmt::format("{}|{}|{}", fmt::join(nodes, ","), fmt::join(buckets, ","), fmt::join(keys, ","));
}

}  // namespace

TEST_CASE("a repeatable flag leaves a command its arguments") {
  CHECK(roles_in("export -b users users.jsonl") == "|users|users.jsonl");
  CHECK(roles_in("export --bucket=users /tmp/out") == "|users|/tmp/out");
  CHECK(roles_in("export -busers -") == "|users|-");
  CHECK(roles_in("export -b a c out.jsonl") == "|a,c|out.jsonl");
  CHECK(roles_in("export -n h:1 out") == "h:1||out");
  CHECK(roles_in("restore -b a friday --yes") == "|a|friday");
  CHECK(roles_in("put -n h:1 user:1 user:2") == "h:1||user:1,user:2");
  CHECK(roles_in("put k -n h:1 v") == "h:1||k,v");
  CHECK(roles_in("mget -n h:1 a user:1") == "h:1||a,user:1");
}

TEST_CASE("several values after one flag still work where no argument could be meant") {
  CHECK(roles_in("export out -b a c") == "|a,c|out");
  CHECK(roles_in("export -b a -b c") == "|a,c|");
  CHECK(roles_in("restore -b a c friday") == "|a,c|friday");
  CHECK(roles_in("-n h:1 h:2 put k v") == "h:1,h:2||k,v");
  CHECK(roles_in("status -n h:1 h:2") == "h:1,h:2||");
}

TEST_CASE("a word that could be a value or an argument is refused") {
  CHECK(roles_in("export -b users orders").starts_with("'orders' could be another value of --bucket, or an argument"));
  CHECK(roles_in("mget -n h:1 user:1").starts_with("'user:1' could be another value of --node"));
  CHECK(roles_in("put k -n h:1 h:2").starts_with("'h:2' could be"));
}

}  // namespace starling::cli
