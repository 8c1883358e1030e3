#include <array>

#include "base/address_kind.hpp"
#include "fuzz.hpp"
#include "runtime/config/advertised.hpp"
#include "runtime/config/config.hpp"
#include "runtime/config/settings_keys.hpp"

/// A configuration file, then flags, one on each line.
namespace starling::fuzz::config_fuzzer {

namespace {

using runtime::Settings;

/// What the rest of the node takes for granted of an operator's wishes.
void check_bounds(const Settings& settings) {
  ensure(settings.node.name.size() <= 64 && settings.node.zone.size() <= 64, "a name over its bound");
  ensure(!settings.node.data_dir.empty(), "no data directory");
  ensure(settings.node.weight >= 1 && settings.node.weight <= 1000, "a weight out of bounds");
  ensure(settings.cluster.replicas != 0U && settings.cluster.replicas <= 16U, "replicas out of bounds");
  ensure(settings.cluster.partitions != 0U && settings.cluster.partitions.value_or(1) <= 4096,
         "partitions out of bounds");
  ensure(settings.quorum.timeout >= 10ms && settings.quorum.timeout <= 10min, "a time-out out of bounds");
  ensure(!settings.storage.cache_bytes || *settings.storage.cache_bytes >= 1 << 20, "a cache out of bounds");
  const auto profile = settings.gossip_profile();
  ensure(profile.probe_period >= 50ms && profile.probe_timeout >= 10ms, "gossip out of bounds");
}

void check_accepted(const Settings& settings) {
  // Every name stands for one address that is this machine's, and not for loopback.
  const Address host = *parse_address("192.0.2.1:1");
  runtime::Hosts hosts;
  for (const std::string& name : runtime::endpoint_host_names(settings)) hosts[name] = {host};
  if (const auto endpoints = runtime::resolve_endpoints(settings, hosts, std::array{host})) {
    const auto& [client, peer, http, text, redis] = *endpoints;
    ensure(client.listens && peer.listens, "an address that nobody can listen at");
    ensure(client.announced && peer.announced, "an address that nobody can reach");
    ensure(!is_wildcard(client.announced) && !is_wildcard(peer.announced), "no address of one node");
    ensure(settings.listen.insecure || !settings.security.cluster_key.empty() ||
               (is_loopback(client.listens) && is_loopback(peer.listens) && (!http || is_loopback(http)) &&
                (!text || is_loopback(text)) && (!redis || is_loopback(redis))),
           "a listener beyond loopback without a key or listen.insecure");
  } else {
    ensure(!endpoints.error().message.empty(), "an error without words");
  }
  ensure(settings.gossip_profile().probe_timeout <= settings.gossip_profile().probe_period, "a probe without end");
}

std::vector<std::string> lines_of(BytesView text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

}  // namespace

void try_input(BytesView input) {
  const std::size_t end_of_file = std::min(input.find('\0'), input.size());
  Settings settings;
  const auto file = runtime::read_toml(settings, input.substr(0, end_of_file), "kvnode.toml");
  ensure(file || !file.error().message.empty(), "an error without words");
  check_bounds(settings);
  const auto flags = runtime::read_flags(settings, lines_of(input.substr(std::min(end_of_file + 1, input.size()))));
  ensure(flags || !flags.error().message.empty(), "an error without words");
  check_bounds(settings);
  if (runtime::check(settings)) check_accepted(settings);
}

const Fuzzer fuzzer("config", try_input);

}  // namespace starling::fuzz::config_fuzzer
