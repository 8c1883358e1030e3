#include "runtime/config/config.hpp"

#include <doctest/doctest.h>

#include "runtime/config/settings_keys.hpp"
#include "runtime/config/units.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

std::string error_of(std::string_view toml) {
  Settings settings;
  auto read = read_toml(settings, toml, "node.toml");
  if (read) read = check(settings);
  return read ? "" : read.error().message;
}

}  // namespace

TEST_CASE("a file sets what it names and leaves the rest at its defaults") {
  Settings settings;
  const auto read = read_toml(settings, R"(
    [node]
    name = "a"
    [cluster]
    init = false
    join = "manual"
    seeds = ["127.0.0.1:4702", "seed.example:4702"]
    [quorum]
    read = 1
    timeout = "500ms"
    [storage]
    cache = "64MiB"
    [handoff]
    max_hints = 5
    [repair]
    interval = "1m"
    rate = "1MiB"
    [scrub]
    period = "2h"
    [transfer]
    rate = "2MiB"
    grace = "5m"
  )",
                              "node.toml");
  REQUIRE(read);
  CHECK(settings.node.name == "a");
  CHECK(settings.cluster.init == node::InitMode::never);
  CHECK_FALSE(settings.cluster.join_at_once);
  CHECK(settings.cluster.seeds == std::vector<std::string>{"127.0.0.1:4702", "seed.example:4702"});
  CHECK(settings.quorum.read.kind == port::QuorumLevel::Kind::number);
  CHECK(settings.quorum.read.number == 1);
  CHECK(settings.quorum.write.kind == port::QuorumLevel::Kind::quorum);
  CHECK(settings.quorum.timeout == 500ms);
  CHECK(settings.storage.cache_bytes == 64ULL << 20);
  CHECK(settings.handoff.hints_max == 5);
  CHECK(settings.repair.interval == 1min);
  CHECK(settings.repair.rate_bytes == 1ULL << 20);
  CHECK(settings.scrub.period == 2h);
  CHECK(settings.transfer.rate_bytes == 2ULL << 20);
  CHECK(settings.transfer.grace == 5min);
  CHECK(settings.listen.client == "127.0.0.1:4701");
  CHECK(check(settings));
}

TEST_CASE("an unknown key is refused with its line and the nearest known key") {
  const std::string error = error_of("[node]\nname = \"a\"\ndata_dri = \"x\"\n");
  CHECK(error.contains("node.toml:3"));
  CHECK(error.contains("node.data_dri"));
  CHECK(error.contains("node.data_dir"));
}

TEST_CASE("an unknown section is refused as its keys are") {
  CHECK(error_of("[listne]\nclient = \"127.0.0.1:1\"\n").contains("'listen.client'"));
}

TEST_CASE("a node joins by itself unless it is told to wait for an operator") {
  CHECK(Settings{}.cluster.join_at_once);
  CHECK(error_of("[cluster]\njoin = \"later\"\n").contains("\"auto\", \"manual\""));
}

TEST_CASE("a node chooses the size of its cache unless it is given one") {
  Settings settings;
  CHECK_FALSE(settings.storage.cache_bytes);
  REQUIRE(read_toml(settings, "storage.cache = '256MiB'", "node.toml"));
  CHECK(settings.storage.cache_bytes == 256ULL << 20);
  REQUIRE(read_toml(settings, "storage.cache = 'auto'", "node.toml"));
  CHECK_FALSE(settings.storage.cache_bytes);
  CHECK(error_of("storage.cache = '1KiB'").contains("at least 1MiB"));
}

TEST_CASE("keys of what is not served yet are unknown") {
  CHECK(error_of("[listen]\ntls = \"127.0.0.1:4703\"\n").contains("unknown key 'listen.tls'"));
}

TEST_CASE("a wrong type is refused with the line and the type that is wanted") {
  CHECK(error_of("[cluster]\n\nreplicas = \"3\"\n")
            .contains("node.toml:3: cluster.replicas: the value must be a whole number"));
  CHECK(error_of("[node]\nname = 5\n").contains("string"));
  CHECK(error_of("[cluster]\nseeds = \"127.0.0.1:1\"\n").contains("list"));
  CHECK(error_of("[listen]\ninsecure = \"yes\"\n").contains("true or false"));
  CHECK(error_of("[storage]\ncache = 1000\n").contains("string"));
}

TEST_CASE("a value out of bounds is refused with the bounds") {
  CHECK(error_of("[cluster]\nreplicas = 0\n").contains("from 1 to 16"));
  CHECK(error_of("[cluster]\npartitions = 4097\n").contains("from 1 to 4096"));
  CHECK(error_of("[cluster]\nreplicas = -1\n").contains("-1"));
  CHECK(error_of("[quorum]\ntimeout = \"1ms\"\n").contains("from 10ms to 10m"));
  CHECK(error_of("[storage]\nengine = \"rocks\"\n").contains("\"sqlite\", \"memory\""));
}

TEST_CASE("a refused value leaves the setting as it was") {
  Settings settings;
  CHECK_FALSE(read_toml(settings, "[gossip]\nprobe_timeout = \"2lans\"\n", "node.toml"));
  CHECK_FALSE(settings.gossip.probe_timeout.has_value());
}

TEST_CASE("a probe must end before the next begins, whatever the order of the keys") {
  const std::string error = error_of("[gossip]\nprobe_timeout = \"2s\"\nprofile = \"local\"\n");
  CHECK(error.contains("gossip.probe_timeout must not be above gossip.probe_period"));
  CHECK(error_of("[gossip]\nprobe_timeout = \"2s\"\nprobe_period = \"3s\"\nprofile = \"local\"\n").empty());
}

TEST_CASE("broken TOML is refused with the line") { CHECK(error_of("[node]\nname = \"a\n").contains("node.toml:2")); }

TEST_CASE("an address beyond loopback is refused unless the operator insists") {
  CHECK(error_of("[listen]\nclient = \"192.0.2.1:4701\"\n").contains("listen.insecure"));
  CHECK(error_of("[listen]\nclient = \"192.0.2.1:4701\"\ninsecure = true\n").empty());
  CHECK(error_of("[listen]\npeer = \"0.0.0.0:4702\"\n").contains("listen.insecure"));
  CHECK(error_of("[listen]\npeer = \"0.0.0.0:4702\"\ninsecure = true\n").empty());
  CHECK(error_of("[listen]\npeer = \"127.0.0.1:4701\"\n").contains("two addresses"));
}

TEST_CASE("an address is judged by what it means, however it is written") {
  CHECK(error_of("[announce]\npeer = \"[0::0]:4702\"\n").contains("others can reach"));
  CHECK(error_of("[announce]\npeer = \"[::ffff:0.0.0.0]:4702\"\n").contains("others can reach"));
  CHECK(error_of("[listen]\npeer = \"[0::0]:4701\"\ninsecure = true\n").contains("two addresses"));
  CHECK(error_of("[listen]\npeer = \"[::ffff:127.0.0.1]:4701\"\n").contains("two addresses"));
}

TEST_CASE("every key is a flag, in both spellings, and flags come after the file") {
  Settings settings;
  const std::vector<std::string> flags{"--node.name",    "b",     "--cluster.seeds=127.0.0.1:1,127.0.0.1:2",
                                       "--cluster.init", "false", "--listen.insecure=true",
                                       "--quorum.write", "all"};
  REQUIRE(read_toml(settings, "[node]\nname = \"a\"\n", "node.toml"));
  REQUIRE(read_flags(settings, flags));
  CHECK(settings.node.name == "b");
  CHECK(settings.cluster.seeds.size() == 2);
  CHECK(settings.cluster.init == node::InitMode::never);
  CHECK(settings.listen.insecure);
  CHECK(settings.quorum.write.kind == port::QuorumLevel::Kind::all);
}

TEST_CASE("a wrong flag is refused in words") {
  const auto error = [](std::vector<std::string> flags) {
    Settings settings;
    const auto read = read_flags(settings, flags);
    return read ? std::string() : read.error().message;
  };
  CHECK(error({"--listen.cleint", "x"}).contains("did you mean 'listen.client'"));
  CHECK(error({"--listen.client"}).contains("needs a value"));
  CHECK(error({"serve"}).contains("not a flag"));
  CHECK(error({"--cluster.replicas", "many"}).contains("whole number"));
}

TEST_CASE("every known key has a name with a section and is found by it") {
  for (const Key& key : known_keys()) {
    CHECK(std::string(key.name).contains("."));
    CHECK(find_key(key.name) == &key);
    CHECK(nearest_key(key.name) == key.name);
  }
}

TEST_CASE("durations and sizes need their units, and must fit") {
  CHECK(parse_duration("250ms") == Duration(250ms));
  CHECK(parse_duration("2h") == Duration(2h));
  CHECK_FALSE(parse_duration("2"));
  CHECK_FALSE(parse_duration("s"));
  CHECK(parse_duration("2 s") == Duration(2s));  // as flags take it
  CHECK_FALSE(parse_duration("9999999999999h"));
  CHECK(parse_size("2GiB") == 2ULL << 30);
  CHECK(parse_size("17") == 17);
  CHECK_FALSE(parse_size("2GB"));
  CHECK_FALSE(parse_size("99999999999999999999"));
  CHECK_FALSE(parse_number("1KiB"));
}

TEST_CASE("a directory is no configuration file") {
  const auto loaded = load_settings("/", {});
  REQUIRE_FALSE(loaded);
  CHECK(loaded.error().message.contains("/ is a directory"));
}
