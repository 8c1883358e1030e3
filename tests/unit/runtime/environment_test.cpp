#include "runtime/config/environment.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>

#include "runtime/config/config.hpp"
#include "support/temp_directory.hpp"

using namespace starling;
using namespace starling::runtime;

TEST_CASE("variables set keys of every kind, and an empty one is a value") {
  Settings settings;
  REQUIRE(read_variables(settings, {{"KVNODE_CLUSTER_SEEDS", "a:1,b:2"},
                                    {"KVNODE_LARGE_VALUES_BUSY_RATE", "2MiB"},
                                    {"KVNODE_LISTEN_INSECURE", "true"},
                                    {"KVNODE_LISTEN_HTTP", ""}}));
  CHECK(settings.cluster.seeds == std::vector<std::string>{"a:1", "b:2"});
  CHECK(settings.large_values.busy_rate_bytes == 2U << 20);
  CHECK(settings.listen.insecure);
  CHECK(settings.listen.http.empty());
}

TEST_CASE("no mistaken variable is ignored silently") {
  Settings settings;
  const auto error = [&](const Variables& variables) {
    const auto read = read_variables(settings, variables);
    return read ? std::string() : read.error().message;
  };
  const Variables unknown{{"KVNODE_CLUSTER_SEED", "a:1"}, {"KVNODE_HTTP_PORT", "tcp://10.0.0.1:4703"}};
  CHECK(error(unknown).empty());  // Kubernetes injects the second for a service named kvnode-http
  CHECK(variable_warnings(unknown).size() == 2);
  CHECK(variable_warnings(unknown).at(0).ends_with("did you mean KVNODE_CLUSTER_SEEDS?"));
  CHECK(error({{"KVNODE_NODE_WEIGHT", "heavy"}}).starts_with("KVNODE_NODE_WEIGHT: "));
  const Variables mixed{{"KVNODE_OPTIONS", "-v"}, {"KVNODE_NODE_NAME", "a"}};
  CHECK(error(mixed).empty());
  CHECK(variable_warnings(mixed).size() == 1);
}

TEST_CASE("settings take the addresses and durations that flags and libraries take") {
  Settings settings;
  REQUIRE(read_variables(settings, {{"KVNODE_CLUSTER_SEEDS", "db-1, db-2:7"},
                                    {"KVNODE_LISTEN_CLIENT", "127.0.0.2"},
                                    {"KVNODE_SCRUB_PERIOD", "7d"},
                                    {"KVNODE_TRANSFER_GRACE", "1h30m"}}));
  CHECK(settings.cluster.seeds == std::vector<std::string>{"db-1:4702", "db-2:7"});
  CHECK(settings.listen.client == "127.0.0.2:4701");
  CHECK(settings.scrub.period == 7 * 24h);
  CHECK(settings.transfer.grace == 90min);
  CHECK_FALSE(read_variables(settings, {{"KVNODE_LISTEN_HTTP", "off"}}));
}

TEST_CASE("a variable overrides the file, and a flag overrides both") {
  const test::TempDirectory directory;
  const std::string file = directory.path() / "kvnode.toml";
  std::ofstream(file) << "[node]\nzone = 'file'\n";
  setenv("KVNODE_NODE_ZONE", "a=b", 1);
  CHECK(load_settings(file, {}).value().node.zone == "a=b");
  CHECK(load_settings(file, std::vector<std::string>{"--node.zone=flag"}).value().node.zone == "flag");
  unsetenv("KVNODE_NODE_ZONE");
}
