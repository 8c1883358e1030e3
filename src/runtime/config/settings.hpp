#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "node/config.hpp"
#include "port/notice.hpp"
#include "runtime/log/log.hpp"
#include "storage/engine.hpp"

namespace starling::runtime {

enum class EngineKind : std::uint8_t { sqlite, memory, log };
enum class GossipPace : std::uint8_t { lan, wan, local };

inline constexpr std::uint32_t node_count_max = 64;

/// Everything that an operator decides about one node: the defaults, then a file, then flags.
struct Settings {
  bool restored{};  ///< kvnode --restored; not a configuration key
  struct {
    std::string name;  ///< empty: the host's name and the client port
    std::filesystem::path data_dir = "starling-data";
    std::string zone;
    std::string machine;
    std::optional<std::uint32_t> count = 1;    ///< none: "auto"
    std::optional<std::uint32_t> per_machine;  ///< none: the kvnode services are counted
    std::uint32_t weight = 1;
  } node;
  struct {
    std::string client = "127.0.0.1:4701";  ///< a host name is looked up at each start
    std::string peer = "127.0.0.1:4702";
    std::string http = "127.0.0.1:4703";  ///< empty: nowhere
    std::string text;                     ///< likewise
    std::string redis;                    ///< likewise
    bool insecure = false;                ///< allows plain connections beyond loopback, or despite a cluster key
  } listen;
  struct {
    std::filesystem::path cluster_key;  ///< empty: the node is open
    std::filesystem::path certificate;
    std::filesystem::path private_key;
    std::filesystem::path client_ca;
    std::string text_user;
    std::filesystem::path audit_log;  ///< empty: the node's log
    std::optional<Duration> stale_after;
  } security;
  struct {
    std::optional<std::uint32_t> user_connections;
    std::uint32_t user_requests = 10'000;
    std::optional<std::uint64_t> user_bytes;  ///< none: "auto"
    std::optional<std::uint32_t> user_rate;
  } limits;
  struct {
    bool smaller_stores = true;
    Duration idempotency_window = 1h;
    std::vector<std::string> allowed_hosts;
  } http;
  struct {
    bool multi_per_key = false;
    bool pipeline_per_key = false;
  } redis;
  struct {
    std::string client;  ///< where others reach what is listened on; empty: there
    std::string peer;
    std::string http;
  } announce;
  struct {
    node::InitMode init = node::InitMode::automatic;
    bool join_at_once = true;        ///< else an operator says `kvcli cluster join`
    std::vector<std::string> seeds;  ///< HOST:PORT; names are resolved again and again
    std::string installation;
    std::optional<std::uint32_t> replicas;
    std::optional<std::uint32_t> partitions;
    std::optional<std::uint32_t> expected_nodes;
    std::string fork;  ///< copies of all directories of a cluster become one of their own, by this name
  } cluster;
  struct {
    port::QuorumLevel read{port::QuorumLevel::Kind::quorum, 0};
    port::QuorumLevel write{port::QuorumLevel::Kind::quorum, 0};
    Duration timeout = 2s;
  } quorum;
  struct {
    EngineKind engine = EngineKind::log;
    storage::Durability durability = storage::Durability::full;
    bool send_before_sync = false;
    std::optional<std::uint64_t> cache_bytes;  ///< none: "auto"
  } storage;
  struct {
    std::uint32_t hints_max = 1'000'000;  ///< kept for nodes that were away, all together
  } handoff;
  struct {
    Duration interval = 10min;
    std::uint64_t rate_bytes = 10ULL << 20;  ///< per second
  } repair;
  struct {
    Duration period = 24h * 7;
  } scrub;
  struct {
    Duration within = 24h * 14;
  } erasure;
  struct {
    std::uint64_t rate_bytes = 100ULL << 20;  ///< per second
    Duration grace = 1h;                      ///< a former owner keeps what it has handed over for so long
  } transfer;
  struct {
    std::uint64_t busy_rate_bytes = 16ULL << 20;
  } large_values;
  struct {
    Duration suspend_after = 3h;
  } link;
  struct {
    GossipPace pace = GossipPace::lan;
    std::optional<Duration> probe_period;  ///< the profile's, unless said otherwise
    std::optional<Duration> probe_timeout;
  } gossip;
  struct {
    port::Severity level = port::Severity::info;
    LogFormat format = LogFormat::text;
  } log;

  membership::Profile gossip_profile() const;
};

}  // namespace starling::runtime
