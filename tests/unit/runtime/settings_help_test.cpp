#include "runtime/config/settings_help.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "runtime/config/config.hpp"
#include "runtime/config/settings_keys.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

std::string all_values(const Settings& settings) {
  std::string values;
  for (const Key& key : known_keys()) values += std::string(key.name) + "=" + key.get(settings) + "\n";
  return values;
}

}  // namespace

TEST_CASE("configs/kvnode.toml is what the table of keys says") {
  const char* path = std::getenv("CONFIGURATION");
  REQUIRE_MESSAGE(path != nullptr, "CONFIGURATION must name configs/kvnode.toml, as meson.build has it");
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  REQUIRE(file);
  CHECK_MESSAGE(text.str() == commented_configuration({}),
                "the table has changed: kvnode --print-config > configs/kvnode.toml");
}

TEST_CASE("the help has every key with what it takes, its default and its bounds") {
  const std::string help = help_for_keys();
  for (const Key& key : known_keys())
    CHECK(help.contains("  --" + std::string(key.name) + " " + key.word + (key.while_running ? " *\n" : "\n")));
  CHECK(help.contains("The timeout of requests that do not set one. Default: 2s; from 10ms to 10m."));
  CHECK(help.contains("Default: lan."));
}

TEST_CASE("each default and each example is a value that its key takes, and is written as it was given") {
  const Settings defaults;
  for (const Key& key : known_keys()) {
    CAPTURE(key.name);
    CHECK_FALSE(key.help.empty());
    for (const std::string& value : {key.get(defaults), std::string(key.example)}) {
      if (value.empty()) continue;
      Settings settings;
      REQUIRE(key.set(settings, value));
      CHECK(key.get(settings) == value);
    }
  }
}

TEST_CASE("a configuration that is written out says the same when it is read") {
  Settings settings;
  REQUIRE(read_flags(settings, std::vector<std::string>{"--node.name", "Orl\u00e9ans \"1\" \\n", "--cluster.seeds",
                                                        "a:1,b:2", "--cluster.init", "false", "--gossip.probe_timeout",
                                                        "90ms", "--quorum.read", "2", "--storage.cache", "1537KiB",
                                                        "--gossip.profile", "local", "--listen.insecure", "true"}));
  Settings again;
  const auto read = read_toml(again, commented_configuration(settings), "written.toml");
  REQUIRE_MESSAGE(read, read.error().message);
  CHECK(all_values(again) == all_values(settings));
}
