#include "runtime/config/live_settings.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include "runtime/config/config.hpp"
#include "support/temp_directory.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

Settings with(std::string_view toml) {
  Settings settings;
  REQUIRE(read_toml(settings, toml, "node.toml"));
  return settings;
}

}  // namespace

TEST_CASE("what can be changed while a node runs is, and each key is told of") {
  const Settings before = with("quorum.timeout = '2s'\nnode.zone = 'a'\n");
  const Settings wanted =
      with("quorum.timeout = '5s'\nnode.zone = 'b'\ngossip.probe_period = '2s'\ncluster.seeds = ['db-1:4702']\n");
  const SettingsUpdate taken = update_settings(before, wanted);
  CHECK(taken.settings.quorum.timeout == 5s);
  CHECK(taken.settings.cluster.seeds == std::vector<std::string>{"db-1:4702"});
  CHECK(taken.settings.node.zone == "a");
  CHECK_FALSE(taken.settings.gossip.probe_period.has_value());
  CHECK(taken.messages ==
        std::vector<std::string>{"node.zone = \"b\" needs a restart; until then it is \"a\"",
                                 "cluster.seeds is now [\"db-1:4702\"]; it was []",
                                 "quorum.timeout is now \"5s\"; it was \"2s\"",
                                 "gossip.probe_period = \"2s\" needs a restart; until then it is unset"});

  const SettingsUpdate again = update_settings(taken.settings, wanted);
  CHECK(again.messages.size() == 2);  // the restart is still due
  CHECK(update_settings(wanted, wanted).messages.empty());
}

TEST_CASE("a configuration that came through a pipe is not taken for an empty one when it is read again") {
  const test::TempDirectory place;
  const std::string pipe = place.path() / "kvnode.toml";
  REQUIRE(mkfifo(pipe.c_str(), 0600) == 0);
  const auto again = load_settings_again(pipe, {});
  REQUIRE_FALSE(again);
  CHECK(again.error().message == pipe + " is a pipe, which can be read only once: a change of it needs a restart");
}
