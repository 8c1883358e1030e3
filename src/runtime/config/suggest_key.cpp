#include "runtime/config/suggest_key.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/spelling.hpp"
#include "runtime/config/settings_keys.hpp"

namespace starling::runtime {

namespace {

/// Other stores' names and common abbreviations for our keys, normalized.
constexpr auto key_aliases = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"advertise", "announce.peer"},
    {"advertiseaddr", "announce.peer"},
    {"advertiseclienturls", "announce.client"},
    {"appendfsync", "storage.durability"},
    {"address", "listen.client"},
    {"addr", "listen.client"},
    {"az", "node.zone"},
    {"bind", "listen.client"},
    {"bindaddr", "listen.client"},
    {"broadcastaddress", "announce.peer"},
    {"cachesize", "storage.cache"},
    {"certfile", "security.certificate"},
    {"clientport", "listen.client"},
    {"clusterport", "listen.peer"},
    {"consistency", "quorum.read"},
    {"d", "node.data_dir"},
    {"data", "node.data_dir"},
    {"datacenter", "node.zone"},
    {"datadirectory", "node.data_dir"},
    {"datafiledirectories", "node.data_dir"},
    {"db", "node.data_dir"},
    {"dbpath", "node.data_dir"},
    {"dc", "node.zone"},
    {"debug", "log.level"},
    {"dir", "node.data_dir"},
    {"directory", "node.data_dir"},
    {"fsync", "storage.durability"},
    {"gossipport", "listen.peer"},
    {"host", "listen.client"},
    {"hostname", "node.name"},
    {"id", "node.name"},
    {"initialadvertisepeerurls", "announce.peer"},
    {"initialcluster", "cluster.seeds"},
    {"join", "cluster.seeds"},
    {"keyfile", "security.private_key"},
    {"listen", "listen.client"},
    {"listenaddress", "listen.client"},
    {"listenclienturls", "listen.client"},
    {"listenpeerurls", "listen.peer"},
    {"loglevel", "log.level"},
    {"maxmemory", "storage.cache"},
    {"memory", "storage.cache"},
    {"n", "cluster.replicas"},
    {"nodename", "node.name"},
    {"nodes", "cluster.seeds"},
    {"nval", "cluster.replicas"},
    {"p", "listen.client"},
    {"path", "node.data_dir"},
    {"peers", "cluster.seeds"},
    {"peerport", "listen.peer"},
    {"port", "listen.client"},
    {"rack", "node.zone"},
    {"region", "node.zone"},
    {"replication", "cluster.replicas"},
    {"replicationfactor", "cluster.replicas"},
    {"ringsize", "cluster.partitions"},
    {"seed", "cluster.seeds"},
    {"sync", "storage.durability"},
    {"tls", "security.cluster_key"},
    {"v", "log.level"},
    {"verbose", "log.level"},
    {"vnodes", "cluster.partitions"},
});

/// Lowercases a name and drops separators, so that data-dir, dataDir and data_dir compare equal.
std::string normalized(std::string_view name) {
  std::string letters;
  for (const char c : name) {
    if (c >= 'A' && c <= 'Z')
      letters += static_cast<char>(c - 'A' + 'a');
    else if (c != '-' && c != '_' && c != '.')
      letters += c;
  }
  return letters;
}

}  // namespace

std::vector<std::string_view> suggested_keys(std::string_view name) {
  const std::string_view last = name.substr(name.rfind('.') + 1);  // the whole name if it has no dot
  const std::string whole = normalized(name);
  const std::string part = normalized(last);
  std::vector<std::string_view> suggestions;
  for (const Key& key : known_keys()) {
    if (normalized(key.name) == whole) return {key.name};
    if (normalized(key.key()) == part) suggestions.push_back(key.name);
  }
  // Several sections have this key: choose the closest spelling.
  if (suggestions.size() > 1 && last != name) return {nearest_key(name)};
  for (const auto& [other, ours] : key_aliases)
    if (other == whole || (other == part && suggestions.empty())) suggestions.push_back(ours);
  if (!suggestions.empty()) return suggestions;
  const std::string_view nearest = nearest_key(name);
  if (edits(name, nearest) <= name.size() / 3 + 1) return {nearest};
  for (const Key& key : known_keys())
    if (last == name && edits(part, normalized(key.key())) <= 1 + part.size() / 5) suggestions.push_back(key.name);
  return suggestions;
}

std::string key_suggestion(std::string_view name) {
  const auto suggestions = suggested_keys(name);
  if (suggestions.empty()) return "; `kvnode --help` lists all";
  return fmt::format("; did you mean '{}'?", fmt::join(suggestions, "' or '"));
}

}  // namespace starling::runtime
