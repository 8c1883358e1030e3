#include "gateway/redis/info.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace starling::gateway::redis {

namespace {

constexpr std::uint32_t sample_keys = 100;
constexpr Duration sample_life = 10s;

bool is_selected(std::string_view section, const Words& words) {
  return words.size() == 1 || std::ranges::any_of(Operands(words).subspan(1), [&](const Bytes& word) {
           const Bytes name = lowercase(word);
           return name == lowercase(section) || name == "default" || name == "all" || name == "everything";
         });
}

std::string memory_figures(const wire::Usage& usage) {
  return fmt::format(
      "used_memory:{0}\r\nused_memory_human:{1:.2f}M\r\nused_memory_rss:{0}\r\ntotal_system_memory:{2}\r\n",
      usage.memory_bytes, static_cast<double>(usage.memory_bytes) / (1 << 20), usage.memory_limit_bytes);
}

std::string traffic_figures(const Server& server) {
  const Server::Counters& counted = server.counters;
  return fmt::format(
      "total_connections_received:{}\r\ntotal_commands_processed:{}\r\ninstantaneous_ops_per_sec:{}\r\n"
      "total_net_input_bytes:{}\r\ntotal_net_output_bytes:{}\r\nkeyspace_hits:{}\r\nkeyspace_misses:{}\r\n"
      "evicted_keys:0\r\nunsupported_commands:{}\r\n",
      counted.opened, counted.commands, server.commands_per_second(), counted.input_bytes, counted.output_bytes,
      counted.hits, counted.misses, counted.unsupported);
}

/// Shows the node's figures only to monitors.
Bytes info_reply(Connection& connection, const Words& words, const std::optional<std::string>& keyspace) {
  const Server& server = connection.server;
  const bool monitors = connection.channel.guard().may_monitor();
  std::string text;
  const auto add = [&](std::string_view section, std::string_view facts, std::string_view figures = {}) {
    if (is_selected(section, words))
      text += fmt::format("{}# {}\r\n{}{}", text.empty() ? "" : "\r\n", section, facts, monitors ? figures : "");
  };
  add("Server",
      fmt::format("redis_version:{}\r\nredis_mode:standalone\r\nserver_name:starling\r\nstarling_version:{}\r\n",
                  redis_version, STARLING_VERSION),
      fmt::format("uptime_in_seconds:{}\r\nuptime_in_days:{}\r\n", server.usage.uptime_seconds,
                  server.usage.uptime_seconds / 86'400));
  add("Clients", "blocked_clients:0\r\n",
      fmt::format("connected_clients:{}\r\nmaxclients:{}\r\n", server.counters.opened - server.counters.closed,
                  server.gateway.users.limits.node_connections));
  add("Memory", "maxmemory:0\r\nmaxmemory_policy:noeviction\r\n", memory_figures(server.usage));
  add("Persistence", "loading:0\r\n");
  add("Stats", "", traffic_figures(server));
  add("Replication", connection.is_master() ? "role:master\r\nconnected_slaves:0\r\n"
                                            : "role:slave\r\nslave_read_only:1\r\nconnected_slaves:0\r\n");
  add("Cluster", "cluster_enabled:0\r\n");
  if (keyspace) add("Keyspace", *keyspace);
  return resp::verbatim(connection.version, text);
}

/// Takes the number of keys from the replicas' counters, and their deadlines from a sample.
class Info final : public Job {
 public:
  Info(Connection& connection, Words words) : Job(connection, &method), words_(std::move(words)) {}

  /// Clients send INFO as they connect, so it never fails.
  Bytes error_reply(const Error&) override { return reply(); }

 private:
  /// The sample shows no name, so it needs no permission to read.
  static constexpr Method method{.name = "info", .permission = Permission::login};

  void advance() override {
    if (sizes_ || !idle() || !is_selected("keyspace", words_)) return;
    measure([this](const Sizes& sizes) {
      sizes_ = sizes;
      for (int database = 0; database < databases; ++database)
        if (sizes.at(database).keys > 0) refresh_sample(database);
    });
  }

  void refresh_sample(int database) {
    Server::Sample& sample = connection_.server.samples.at(database);
    const Instant now = connection_.server.gateway.now();
    if (sample.taken && now - *sample.taken < sample_life) return;
    sample.taken = now;
    submit({.bucket = bucket_of(database), .limit = sample_keys, .atomic = true}, [&sample](port::ScanReply& page) {
      sample = {sample.taken, page.items.size()};
      for (const auto& item : page.items)
        for (const std::uint64_t ttl_ms : item.ttls_ms) {
          sample.expiring += ttl_ms != 0;
          sample.ttl_ms_sum += ttl_ms;
        }
    });
  }

  Bytes reply() override {
    if (!sizes_) return info_reply(connection_, words_, std::nullopt);
    std::string keyspace;
    for (int database = 0; database < databases; ++database) {
      const Server::Sample& sample = connection_.server.samples.at(database);
      const bool expires = sample.expiring > 0;
      if (const std::uint64_t keys = sizes_->at(database).keys; keys > 0)
        keyspace += fmt::format("db{}:keys={},expires={},avg_ttl={}\r\n", database, keys,
                                expires ? keys * sample.expiring / sample.keys : 0,
                                expires ? sample.ttl_ms_sum / sample.expiring : 0);
    }
    return info_reply(connection_, words_, keyspace);
  }

  Words words_;
  std::optional<Sizes> sizes_;
};

}  // namespace

Result<std::unique_ptr<Job>> gather_info(Connection& connection, const Words& words) {
  return std::make_unique<Info>(connection, words);
}

Result<Bytes> local_info(Connection& connection, const Words& words) {
  return info_reply(connection, words, std::nullopt);
}

}  // namespace starling::gateway::redis
