#include "runtime/serve.hpp"

#include <fmt/format.h>

#include <csignal>

#include "base/words.hpp"
#include "runtime/auth/secured_mark.hpp"
#include "runtime/config/environment.hpp"
#include "runtime/config/units.hpp"
#include "runtime/disk/old_copies.hpp"
#include "runtime/disk/open_storage.hpp"
#include "runtime/disk/storage_location.hpp"
#include "runtime/driver.hpp"
#include "runtime/net/address_watch.hpp"
#include "runtime/net/resolver.hpp"
#include "runtime/net/wait_for_addresses.hpp"
#include "runtime/process/hang_up.hpp"
#include "runtime/process/process.hpp"
#include "runtime/process/start_job.hpp"
#include "runtime/sibling.hpp"
#include "security/random.hpp"
#include "storage/boot.hpp"
#include "storage/disk_space.hpp"
#include "storage/shard.hpp"

namespace starling::runtime {

namespace {

Secret system_secret() {
  Secret secret{};
  security::fill_random(secret);
  return secret;
}

/// Adds the machine's other nodes to the seeds, if they have no other way to meet or may found a cluster together.
std::vector<std::string> seeds_of(const Settings& settings, const Endpoints& endpoints, const Launch* launch) {
  std::vector<std::string> seeds = effective_seeds(settings, endpoints.peer);
  if (launch != nullptr && (seeds.empty() || settings.cluster.init == node::InitMode::always))
    for (const Address& sibling : launch->siblings(endpoints.peer.announced)) seeds.push_back(to_string(sibling));
  return seeds;
}

/// Only the first of a machine's nodes founds a cluster, and only after the others have answered that they are in none.
node::InitMode init_mode_of(const Settings& settings, const Launch* launch) {
  using enum node::InitMode;
  if (launch == nullptr) return settings.cluster.init;
  if (settings.cluster.init == never || launch->layout.is_surplus(launch->number)) return never;
  if (launch->number > 1) return automatic;
  return settings.cluster.seeds.empty() ? always : settings.cluster.init;
}

node::Config node_config(const Settings& settings, const Endpoints& endpoints, const Launch* launch) {
  const std::vector<std::string> all_seeds = seeds_of(settings, endpoints, launch);
  std::vector<Address> seeds = numeric_seeds(all_seeds);
  const bool seeds_named = seeds.size() < all_seeds.size();
  return {.name = node_name(settings),
          .zone = settings.node.zone,
          .machine = settings.node.machine,
          .node_count = launch != nullptr ? launch->layout.count : 1,
          .weight = settings.node.weight,
          .release = STARLING_VERSION,
          .peer = endpoints.peer.announced,
          .client = endpoints.client.announced,
          .init = init_mode_of(settings, launch),
          .join_at_once = settings.cluster.join_at_once,
          .seeds = std::move(seeds),
          .installation = settings.cluster.installation,
          .seeds_named = seeds_named,
          .seeds_configured = all_seeds.size(),
          .announces_name = !parse_address(endpoints.peer.configured),
          .durable =
              settings.storage.durability == storage::Durability::full && settings.storage.engine != EngineKind::memory,
          .replicas = settings.cluster.replicas,
          .partitions = settings.cluster.partitions,
          .expected_nodes = settings.cluster.expected_nodes,
          .read = settings.quorum.read,
          .write = settings.quorum.write,
          .timeout = settings.quorum.timeout,
          .large_rate = settings.large_values.busy_rate_bytes,
          .users_stale_after = settings.security.stale_after,
          .gossip = settings.gossip_profile(),
          .transfer = {.rate = settings.transfer.rate_bytes, .leftover_grace = settings.transfer.grace},
          .repair = {.interval = settings.repair.interval,
                     .rate = settings.repair.rate_bytes,
                     .scrub_period = settings.scrub.period},
          .siblings = launch != nullptr ? launch->siblings(endpoints.peer.announced) : std::vector<Address>(),
          .surplus = launch != nullptr && launch->layout.is_surplus(launch->number),
          .link_suspend_after = settings.link.suspend_after,
          .erase_within = settings.erasure.within};
}

/// Names a lack of inodes, which the system reports as a lack of space.
Error with_inode_advice(Error error, const Settings& settings) {
  const auto disk = storage::measure_disk(settings.node.data_dir);
  if (disk && disk->out_of_inodes && !error.message.contains("inodes"))
    error.message += ". The disk has no free inodes: remove unused files from its file system";
  return error;
}

void report_boot(const Settings& settings, const storage::BootRecord& boot, bool left_alone, Log& log) {
  std::error_code ignored;
  const std::string directory =
      std::filesystem::weakly_canonical(std::filesystem::absolute(settings.node.data_dir, ignored), ignored);
  if (settings.storage.engine == EngineKind::memory)
    log.info("the data is in memory only: this is a new node");
  else if (boot.fresh)
    log.info("the data directory is new: this is a new node. Its data is in " + directory);
  else
    log.info("the data is in " + directory);
  if (left_alone)
    log.info("this node was an empty single-node cluster and cluster.seeds names others: joining them as a new node");
  if (boot.restored_last_write)
    log.warning("the last write before the crash was torn or damaged, and has been restored from its second copy");
  if (!boot.uncertain.empty())
    log.warning(
        "the last write before the crash was torn or damaged, and may have held a vote on an atomic key: its "
        "partitions recover from all other replicas");
  else if (boot.unclean_stop && boot.damage.empty())
    log.info(
        "the last process of this node did not end cleanly: it was killed, or the machine lost power. "
        "Nothing has to be done");
  for (const std::string& damage : boot.damage) log.warning(damage);
}

void report_memory_share(const Settings& settings, Log& log) {
  if (const std::uint32_t nodes = memory_parts(settings.node.per_machine); nodes > 1)
    log.info(
        fmt::format("{} nodes share this machine's memory, and this one uses up to {}. Restart any that started when "
                    "there were fewer",
                    nodes, bytes_in_words(memory_max(settings.node.per_machine))));
}

/// Where others reach the node, if that is not where it listens.
void report_endpoints(const Endpoints& endpoints, const Launch* launch, Log& log) {
  const auto tell = [&](const Endpoint& endpoint, std::string_view others, std::string_view key) {
    if (to_string(endpoint.listens).starts_with("127.0.1.1:") && !parse_address(endpoint.configured))
      log.warning(
          fmt::format("/etc/hosts maps {} to loopback, so {} cannot connect from other machines. Listen on 0.0.0.0:{} "
                      "and put the name into {}",
                      endpoint.configured, others, endpoint.listens.port, key));
    else if (endpoint.inferred)
      log.info(fmt::format("{} are told that this node is at {}. If they reach it at another address, set {}", others,
                           to_string(endpoint.announced), key));
    else if (endpoint.announced != endpoint.listens)
      log.info(
          fmt::format("{} are told that this node is at {}{}", others, to_string(endpoint.announced),
                      endpoint.configured == to_string(endpoint.announced) ? "" : ", which is " + endpoint.configured));
  };
  tell(endpoints.client, "clients", "announce.client");
  tell(endpoints.peer, "other nodes", "announce.peer");
  if (endpoints.http && is_loopback(endpoints.http) && !is_loopback(endpoints.client.listens))
    log.info(
        fmt::format("the HTTP API, the status page and the metrics are on loopback only. For other machines, set "
                    "listen.http = \"0.0.0.0:{}\"",
                    launch != nullptr ? launch->http.address.port : endpoints.http.port));
}

gateway::http::Settings http_settings(const Settings& settings) {
  std::vector<std::string> own_names = endpoint_host_names(settings);
  own_names.push_back(this_host());
  if (!settings.announce.http.empty()) own_names.push_back(settings.announce.http);
  own_names.insert(own_names.end(), settings.http.allowed_hosts.begin(), settings.http.allowed_hosts.end());
  return {.hosts = std::move(own_names),
          .smaller_stores = settings.http.smaller_stores,
          .idempotency_window = settings.http.idempotency_window};
}

/// Several nodes may share a machine, and none of them has asked for the standard port.
/// Returns whether the node serves HTTP.
Result<bool> listen_http(const Settings& settings, const Endpoints& endpoints, Driver& driver, Log& log) {
  if (!endpoints.http) return false;
  auto listening = driver.listen_http(endpoints.http, http_settings(settings));
  if (!listening && settings.listen.http != Settings{}.listen.http) return std::unexpected(listening.error());
  log.info(listening
               ? fmt::format("serves HTTP on {}", to_string(endpoints.http))
               : fmt::format("serves no HTTP: {} is taken, and listen.http names no other", to_string(endpoints.http)));
  return listening.has_value();
}

/// While the node lives, the log calls others by their names.
class NamesInLog {
 public:
  NamesInLog(Log& log, const node::Node& node) : log_(log) {
    log.name_nodes_by([&node](NodeId other) { return node.name_of(other); });
  }
  ~NamesInLog() { log_.name_nodes_by({}); }
  NamesInLog(const NamesInLog&) = delete;
  NamesInLog& operator=(const NamesInLog&) = delete;

 private:
  Log& log_;
};

/// What an operator gives a node, and may change while it runs.
struct FromOperator {
  const Settings& settings;
  const ReadSettings& again;
  const LogFile& log_file;
  const Launch* launch;
};

/// From the first packet to the last, on an open directory. The disk thread has ended when this returns.
Result<> run(const FromOperator& given, const Endpoints& endpoints, ShardLane& lane, const storage::BootRecord& boot,
             Log& log, Random& random, StartJob& start) {
  const Settings& settings = given.settings;
  const auto seeds = seeds_of(settings, endpoints, given.launch);
  const node::Config config = node_config(settings, endpoints, given.launch);
  Loop loop;
  node::Node node(config, boot, random.fork(), system_secret);
  const NamesInLog names(log, node);
  NodeSecurity security(loop, log);
  if (auto started = security.start(settings, endpoints, boot.node, this_host()); !started) return started;
  Driver driver(loop, log, node, lane, security,
                {.node = boot.node, .generation = boot.generation, .peer = config.peer}, random.fork(),
                settings.node.data_dir, settings.node.per_machine);
  driver.set_limits(settings);
  if (auto listening = driver.listen(endpoints.peer.listens, endpoints.client.listens); !listening)
    return std::unexpected(std::move(listening.error()));
  const auto serves_http = listen_http(settings, endpoints, driver, log);
  if (!serves_http) return std::unexpected(serves_http.error());
  const Address& http = given.launch != nullptr ? given.launch->http.address : endpoints.http;
  if (*serves_http) node.announce_http(announced_http(settings, endpoints, http));
  if (auto listening = driver.update_text_port(endpoints.text); !listening)
    return std::unexpected(std::move(listening.error()));
  const gateway::redis::Settings redis{settings.redis.multi_per_key, settings.redis.pipeline_per_key};
  std::optional<Sibling> sibling;
  if (given.launch != nullptr)
    sibling.emplace(*given.launch, loop, log, node, driver, lane, endpoints.http, http_settings(settings), redis);
  else if (auto listening = driver.listen_redis(endpoints.redis, redis); !listening)
    return listening;
  const auto stop = [&] { sibling ? sibling->stop() : driver.stop(); };
  Resolver resolver(loop, driver, log, seeds, [&](const Address& seed) { return node.is_in_touch_with(seed); });
  Result<> outcome;
  AddressWatch watch(loop, settings, endpoints, [&](const Result<Endpoints>& moved) {
    if (!moved) {
      outcome = std::unexpected(moved.error());
      return stop();
    }
    security.move_to(*moved, this_host());
    driver.move_to({.peer = moved->peer.announced, .client = moved->client.announced});
  });
  StopSignals signals(loop, [&] {
    log.announce("stopping");
    notify_service_manager("STOPPING=1");
    stop();
  });
  Reload reload(settings, given.again, given.log_file, log, [&](const Settings& changed) -> Result<> {
    if (auto updated = security.update(changed); !updated) return updated;
    if (auto listening = driver.update_text_port(endpoints.text); !listening) log.error(listening.error().message);
    driver.set_limits(changed);
    driver.take_over(node_config(changed, endpoints, given.launch));
    resolver.change_to(seeds_of(changed, endpoints, given.launch));
    return {};
  });
  HangUp hang_up(loop, [&] {
    if (given.log_file.terminal_is_gone()) return void(std::raise(SIGTERM));
    security.reopen_audit_log();
    reload.run();
  });
  driver.on_ready([&] {
    if (sibling) sibling->on_ready();
    const std::string serves =
        fmt::format("serves clients on {} and peers on {}", to_string(config.client), to_string(config.peer));
    log.announce(fmt::format("ready: node {} {}", config.name, serves));
    start.over(serves);
  });

  log.announce(fmt::format("node {} ({}) listens for clients on {} and peers on {}", config.name, to_string(boot.node),
                           to_string(endpoints.client.listens), to_string(endpoints.peer.listens)));
  report_endpoints(endpoints, given.launch, log);
  report_memory_share(settings, log);
  driver.start();
  resolver.start();
  const WaitForOperator waiting(loop, start, [&driver] { return driver.in_cluster(); });
  const Watchdog watchdog(loop);
  loop.run();
  if (driver.halted() && driver.halted()->failed) return fail(ErrorCode::storage_failed, driver.halted()->why);
  return outcome;
}

}  // namespace

Result<> check_credentials(const Settings& settings) {
  if (auto loaded = Credentials::load(settings, NodeId{1}, {}); !loaded) return std::unexpected(loaded.error());
  return {};
}

Result<> check_start(const Settings& settings) {
  if (auto allowed = check_secured_mark(settings); !allowed) return allowed;
  return check_credentials(settings);
}

Result<> serve(const Settings& settings, const ReadSettings& again, const Launch* launch) {
  const LogFile log_file;
  prepare_process();
  install_sighup_handler();
  Log waiting_log(settings.log.level, settings.log.format, settings.node.name);
  for (const std::string& warning : variable_warnings(setting_variables())) waiting_log.warning(warning);
  // Before the storage is opened: a start that fails later counts as an unclean stop.
  if (auto usable = check_start(settings); !usable) return usable;
  StartJob start;
  const auto found = wait_for_endpoints(settings, waiting_log);
  if (!found) return std::unexpected(found.error());
  if (!*found) return {};
  const Endpoints& endpoints = **found;
  Random random = seeded_random();
  auto opened = open_storage(settings, random);
  if (!opened) return std::unexpected(with_inode_advice(opened.error(), settings));
  auto& [engine, boot, left_alone] = *opened;
  const Cache cache = cache_of(settings);
  auto shard = storage::Shard::open(
      *engine, random.fork(),
      {.digests = cache.digest_bytes() / storage::DigestCache::entry_bytes,
       .hints_max = settings.handoff.hints_max,
       .clock = [] { return Instant{std::chrono::steady_clock::now().time_since_epoch()}; },
       .erase_old_copies = std::bind_front(erase_old_copies, settings.node.data_dir)},
      std::move(boot.trees));
  if (!shard) {
    doubt_storage(settings);
    return std::unexpected(shard.error());
  }

  Log log(settings.log.level, settings.log.format, to_string(boot.node));
  report_boot(settings, boot, left_alone, log);
  if (!settings.storage.cache_bytes)
    log.info(fmt::format("storage.cache is \"auto\": it grows with the data, up to {}", size_text(cache.bytes)));
  const storage::Sending sending = sending_of(settings);
  if (settings.storage.send_before_sync && sending == storage::Sending::after_sync)
    log.warning("storage.send_before_sync has no effect: it needs the log engine and storage.durability = \"full\"");
  ShardLane lane(*engine, *shard, sending);
  auto ran = run({settings, again, log_file, launch}, endpoints, lane, boot, log, random, start);
  if (shard->poisoned()) {
    doubt_storage(settings);
    return ran;
  }
  if (auto marked = storage::mark_clean_stop(*engine, shard->trees()); !marked && ran) return marked;
  if (ran) log.announce("stopped");
  return ran;
}

}  // namespace starling::runtime
