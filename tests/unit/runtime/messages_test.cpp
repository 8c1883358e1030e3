#include <doctest/doctest.h>

#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "runtime/config/config.hpp"

using namespace starling;
using namespace starling::runtime;
using namespace std::string_literals;

/// Configuration mistakes get messages that name the cause and the remedy.

namespace {

std::string error_of_file(std::string_view toml) {
  Settings settings;
  auto read = read_toml(settings, toml, "node.toml");
  if (read) read = check(settings);
  return read ? "" : read.error().message;
}

std::string error_of_flags(std::vector<std::string> flags) {
  const auto loaded = load_settings({}, flags);
  return loaded ? "" : loaded.error().message;
}

using Cases = std::vector<std::pair<std::string, std::string>>;

}  // namespace

TEST_CASE("what other stores call a key leads to ours, with the value that was given") {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases{
      {{"--data", "/srv/kv"}, "unknown key 'data'; did you mean 'node.data_dir'? Write --node.data_dir /srv/kv"},
      {{"--data-dir=/srv/kv"}, "Write --node.data_dir /srv/kv"},
      {{"--port", "4711"}, "unknown key 'port'; did you mean 'listen.client'? Write --listen.client 127.0.0.1:4711"},
      {{"-p", "4711"}, "Write --listen.client 127.0.0.1:4711"},
      {{"--seeds", "a:4702,b:4702"}, "Write --cluster.seeds a:4702,b:4702"},
      {{"--join", "a:4702"}, "did you mean 'cluster.join' or 'cluster.seeds'? Write --cluster.seeds a:4702"},
      {{"--rate", "1MiB"}, "did you mean 'repair.rate' or 'transfer.rate'?"},
      {{"--log-level", "debug"}, "Write --log.level debug"},
      {{"--verbose"}, "did you mean 'log.level'?"},
      {{"--xyzzy", "1"}, "unknown key 'xyzzy'; `kvnode --help` lists all"},
      {{"-c", "node.toml"}, "write --config node.toml"},
      {{"node.toml"}, "'node.toml' is not a flag: write --config node.toml"},
      {{"/"}, "'/' is not a flag: write --node.data_dir /"},
      {{"start"}, "'start' is not a flag: write --section.key VALUE"},
  };
  for (const auto& [flags, expected] : cases) {
    const std::string error = error_of_flags(flags);
    CHECK_MESSAGE(error.find(expected) != error.npos, flags.front() << ": " << error);
  }
}

TEST_CASE("a flag that is true or false is true without a value, and no key is taken for a value") {
  Settings settings;
  REQUIRE(read_flags(settings, std::vector{"--listen.insecure"s, "--node.name"s, "a"s}));
  CHECK(settings.listen.insecure);
  CHECK(settings.node.name == "a");
  CHECK(error_of_flags({"--node.name", "--listen.insecure"}) == "--node.name needs a value");
}

TEST_CASE("a directory is written out, as only a shell knows what ~ and $ stand for") {
  REQUIRE(setenv("HOME", "/home/ann", 1) == 0);
  CHECK(error_of_file("node.data_dir = '~/kv'") ==
        "node.data_dir: '~/kv' is taken literally here: write the whole path, \"/home/ann/kv\", or \"./~/kv\" if a "
        "directory of that name is meant");
  CHECK(error_of_flags({"--node.data_dir=$DATA/kv"}).find("write the whole path, or \"./$DATA/kv\"") !=
        std::string::npos);
  CHECK(error_of_file("node.data_dir = './~/kv'").empty());
}

TEST_CASE("a quantity with another unit is answered with the right one") {
  const Cases cases{{"quorum.timeout = '2 secs'", "write \"2s\""},  {"quorum.timeout = '2'", "write \"2s\""},
                    {"quorum.timeout = '3 Sec'", "write \"3s\""},   {"quorum.timeout = 2", "write \"2s\""},
                    {"scrub.period = '7 days'", "write \"7d\""},    {"storage.cache = '1GB'", "write \"1GiB\""},
                    {"storage.cache = '512m'", "write \"512MiB\""}, {"repair.rate = '2 MB/s'", "is not a size like"}};
  for (const auto& [toml, expected] : cases) {
    const std::string error = error_of_file(toml);
    CHECK_MESSAGE(error.find(expected) != error.npos, toml << ": " << error);
  }
}

TEST_CASE("a line that lacks its quotes is answered with them") {
  const Cases cases{
      {"[quorum]\ntimeout = 2s", "node.toml:2: this is no TOML: write timeout = \"2s\""},
      {"[log]\nlevel = info # quiet", "write level = \"info\""},
      {"[log]\nlevel = \u201cinfo\u201d", "write level = \"info\""},
      {"[node]\ndata_dir: /srv/kv", "write data_dir = \"/srv/kv\""},
      {"[listen]\r\ninsecure = True\r\n", "node.toml:2: this is no TOML: write insecure = true"},
      {"[listen]\nclient = 127.0.0.1:4701", "write client = \"127.0.0.1:4701\""},
      {"[cluster]\nseeds = a:1, b:2", "write seeds = [\"a:1\", \"b:2\"]"},
      {"[node]\nweight = 2\nweight = 2", "node.toml:3: Error while parsing key-value pair: cannot redefine"}};
  for (const auto& [toml, expected] : cases) {
    const std::string error = error_of_file(toml);
    CHECK_MESSAGE(error.find(expected) != error.npos, toml << ": " << error);
  }
}

TEST_CASE("files of Windows tools are read, or refused by their encoding") {
  CHECK(error_of_file("\xEF\xBB\xBF[node]\r\nname = \"a\"\r\n").empty());
  CHECK(error_of_file("\xFF\xFE[\0n\0"s) == "node.toml: it is saved as UTF-16: save it as UTF-8");
  CHECK(error_of_file("\xFE\xFF\0[\0n"s) == "node.toml: it is saved as UTF-16: save it as UTF-8");
  CHECK(error_of_file("[\0n\0o\0"s) == "node.toml: it is saved as UTF-16: save it as UTF-8");
  CHECK(error_of_file("[node]\nname = \"Orl\xE9"
                      "ans\"") == "node.toml:2: a character is not in UTF-8: save the file as UTF-8");
}
