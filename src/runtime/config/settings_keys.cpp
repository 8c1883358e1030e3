#include "runtime/config/settings_keys.hpp"

#include <algorithm>
#include <vector>

#include "base/host_port.hpp"
#include "base/spelling.hpp"
#include "ring/ring.hpp"

namespace starling::runtime {

namespace {

constexpr Duration year = 24h * 365;

/// A running node takes over a change of these.
Key while_running(Key key) {
  key.while_running = true;
  return key;
}
std::vector<Key> all_while_running(std::vector<Key> keys) {
  std::ranges::transform(keys, keys.begin(), while_running);
  return keys;
}

/// `of` names the member of Settings that the key is about.
template <class Form, class Of>
Key key(std::string_view name, Form form, Of of, std::string_view help, std::string_view example = {}) {
  return {.name = name,
          .help = help,
          .example = example,
          .kind = Form::kind,
          .while_running = false,
          .word = form.word,
          .bounds = form.bounds(),
          .set = [form, of](Settings& settings, const std::string& value) { return form.read(of(settings), value); },
          .get = [form, of](const Settings& settings) { return form.write(of(settings)); },
          .copy = [of](Settings& to, const Settings& from) { of(to) = of(from); }};
}

std::vector<Key> node_keys() {
  return {
      key(
          "node.name", TextForm{.word = "NAME", .bytes_max = 64}, [](auto& s) -> auto& { return s.node.name; },
          "The node's name in status output and commands. If unset, the host name and the client port, as in "
          "db-1-4701.",
          "a"),
      key(
          "node.data_dir", TextForm{.word = "DIRECTORY", .may_be_empty = false},
          [](auto& s) -> auto& { return s.node.data_dir; },
          "The directory for the data and the node's identity. Moving it moves the node. A copy cannot run as a second "
          "node; see cluster.fork."),
      key(
          "node.zone", TextForm{.word = "NAME", .bytes_max = 64}, [](auto& s) -> auto& { return s.node.zone; },
          "The node's failure domain, such as a rack or region. A key's replicas are spread over as many zones as "
          "possible."),
      key(
          "node.machine", TextForm{.word = "NAME", .bytes_max = ring::machine_bytes_max},
          [](auto& s) -> auto& { return s.node.machine; },
          "The machine that the node runs on. A key's replicas are placed on different machines. If unset, the "
          "environment variable STARLING_MACHINE, which the systemd services set to the host name.",
          "db-1"),
      key(
          "node.count", NumberOrAutoForm{{1, node_count_max}}, [](auto& s) -> auto& { return s.node.count; },
          "The number of nodes to run, one process each. \"auto\" is one for every two processors, with at least 1 "
          "GiB each, and at most 16. Node 2 is called NAME.2, has the directory kvnode.2 in node.data_dir, and adds "
          "10 to each port. All share listen.http and listen.redis."),
      key(
          "node.per_machine", NumberForm{1, ring::members_max}, [](auto& s) -> auto& { return s.node.per_machine; },
          "The number of nodes that share the memory of this machine or cgroup; each uses an equal part. If unset, "
          "node.count, which a systemd service multiplies by the number of enabled and running kvnode services.",
          "4"),
      key(
          "node.weight", NumberForm{1, 1000}, [](auto& s) -> auto& { return s.node.weight; },
          "This node's share of the partitions, relative to the others'."),
  };
}

std::vector<Key> address_keys() {
  return {
      key(
          "listen.client", AddressForm(standard_client_port), [](auto& s) -> auto& { return s.listen.client; },
          "The listener for MessagePack-RPC clients. The host is an IP address or a name of this machine; startup "
          "waits until the name resolves."),
      key(
          "listen.peer", AddressForm(standard_peer_port), [](auto& s) -> auto& { return s.listen.peer; },
          "The listener for other nodes, TCP and UDP. It must differ from listen.client."),
      key(
          "listen.http", AddressForm(4703), [](auto& s) -> auto& { return s.listen.http; },
          "The listener for the HTTP API, the status page and the metrics; \"\" disables it. If the default address is "
          "in use, the node runs without HTTP."),
      key(
          "listen.text", AddressForm(4704), [](auto& s) -> auto& { return s.listen.text; },
          "The listener for the plain text protocol (GET, PUT and DEL, as with nc). Disabled if unset.",
          "127.0.0.1:4704"),
      key(
          "listen.redis", AddressForm(6379), [](auto& s) -> auto& { return s.listen.redis; },
          "The listener for Redis clients. Disabled if unset.", "127.0.0.1:6379"),
      while_running(key(
          "listen.insecure", ChoiceForm<bool, KeyKind::flag>{{"true", true}, {"false", false}},
          [](auto& s) -> auto& { return s.listen.insecure; },
          "Allows connections without TLS or a login: anyone who can reach a listener can read and change all data. "
          "Needed for listeners beyond loopback without security.cluster_key, and while a running cluster is being "
          "secured.")),
      key(
          "announce.client", AddressForm(standard_client_port), [](auto& s) -> auto& { return s.announce.client; },
          "The address that clients connect to, in a container or behind NAT. If unset, the host of announce.peer with "
          "the port of listen.client.",
          "db-1.example:4701"),
      key(
          "announce.peer", AddressForm(standard_peer_port), [](auto& s) -> auto& { return s.announce.peer; },
          "The address that other nodes connect to. If unset, listen.peer; for 0.0.0.0, the machine's address if it "
          "has only one.",
          "db-1.example:4702"),
      key(
          "announce.http", AddressForm(4703), [](auto& s) -> auto& { return s.announce.http; },
          "The address that HTTP clients discover. If unset, listen.http; for 0.0.0.0, with the host of "
          "announce.client.",
          "db-1.example:4703"),
  };
}

std::vector<Key> security_keys() {
  const SecretForm file;
  return all_while_running({
      key(
          "security.cluster_key", file, [](auto& s) -> auto& { return s.security.cluster_key; },
          "The key file from `kvcli security init`, the same on all nodes. With it, all traffic is encrypted and "
          "clients must log in. The file is reread every two seconds. You can also give the key itself instead of a "
          "path.",
          "/etc/starling/cluster.key"),
      key(
          "security.certificate", file, [](auto& s) -> auto& { return s.security.certificate; },
          "Your own certificate chain for the client ports, in PEM. The file is reread every two seconds. If unset, "
          "the node issues a certificate from the cluster key.",
          "/etc/starling/fullchain.pem"),
      key(
          "security.private_key", file, [](auto& s) -> auto& { return s.security.private_key; },
          "The private key of security.certificate, in PEM without a passphrase.", "/etc/starling/privkey.pem"),
      key(
          "security.client_ca", file, [](auto& s) -> auto& { return s.security.client_ca; },
          "The CA certificates for client logins, in PEM. A client certificate from one of these CAs logs in as the "
          "user in its common name. The file is reread every two seconds.",
          "/etc/starling/client-ca.pem"),
      key(
          "security.text_user", TextForm{.word = "NAME", .bytes_max = 64},
          [](auto& s) -> auto& { return s.security.text_user; },
          "The user whose permissions apply on listen.text, which has no login. A secured node serves that port only "
          "on loopback, and only if this is set.",
          "scripts"),
      key(
          "security.audit_log", file, [](auto& s) -> auto& { return s.security.audit_log; },
          "The file for logins, denials, bulk access and administrative actions, as JSON lines. SIGHUP reopens it. If "
          "unset, they go to the node's log.",
          "audit.log"),
      key(
          "security.stale_after", DurationForm{5s, 24h * 365}, [](auto& s) -> auto& { return s.security.stale_after; },
          "If a majority of the members has not confirmed this node's list of users for this long, the node refuses "
          "all users. If unset, an isolated node keeps serving the users that it knows.",
          "5m"),
  });
}

std::vector<Key> limit_keys() {
  return all_while_running({
      key(
          "limits.user_connections", NumberForm{1, 20'000}, [](auto& s) -> auto& { return s.limits.user_connections; },
          "The maximum number of connections per user on this node. If unset, a user may take 80% of the connections "
          "that other users are not using.",
          "1000"),
      key(
          "limits.user_requests", NumberForm{1, 50'000}, [](auto& s) -> auto& { return s.limits.user_requests; },
          "The maximum number of requests in flight per user on this node. Pipelines and batches slow down at half of "
          "this limit."),
      key(
          "limits.user_bytes", SizeOrAutoForm{{1ULL << 20}}, [](auto& s) -> auto& { return s.limits.user_bytes; },
          "The memory for each user's requests and unread answers. auto is three quarters of what the node has for all "
          "clients."),
      key(
          "limits.user_rate", NumberForm{1, 100'000'000}, [](auto& s) -> auto& { return s.limits.user_rate; },
          "The requests per second that each user may send to this node. Each item of a batch counts. If unset, there "
          "is no limit.",
          "5000"),
  });
}

std::vector<Key> http_keys() {
  return {
      key(
          "http.allowed_hosts", ListForm{.word = "NAME,..."}, [](auto& s) -> auto& { return s.http.allowed_hosts; },
          "Further host names that HTTP answers to, such as a proxy's. *.example.com allows all its subdomains."),
      key(
          "http.smaller_stores", ChoiceForm<bool, KeyKind::flag>{{"true", true}, {"false", false}},
          [](auto& s) -> auto& { return s.http.smaller_stores; },
          "Enables the HTTP routes that are compatible with simpler stores: /put, /get, /set, /fetch and /query."),
      key(
          "http.idempotency_window", DurationForm{1s, 24h * 30},
          [](auto& s) -> auto& { return s.http.idempotency_window; },
          "How long an Idempotency-Key is remembered. Each write that has one stores a small record for this time."),
  };
}

std::vector<Key> redis_keys() {
  return {
      key(
          "redis.multi_key", ChoiceForm<bool>{{"refuse", false}, {"per_key", true}},
          [](auto& s) -> auto& { return s.redis.multi_per_key; },
          "What happens to a MULTI over several keys. With per_key it runs if it has no WATCH, and is atomic only for "
          "each key."),
      key(
          "redis.pipeline", ChoiceForm<bool>{{"ordered", false}, {"per_key", true}},
          [](auto& s) -> auto& { return s.redis.pipeline_per_key; },
          "With per_key a pipeline's commands on different keys overlap. That is much faster for writes, but other "
          "clients may see them in another order.")};
}

std::vector<Key> cluster_keys() {
  using node::InitMode;
  return {
      key(
          "cluster.init",
          ChoiceForm<InitMode>{{"auto", InitMode::automatic}, {"true", InitMode::always}, {"false", InitMode::never}},
          [](auto& s) -> auto& { return s.cluster.init; },
          "Whether a new node creates a cluster of one. \"auto\": only if it has no seeds. true: also if all seeds "
          "answer that they are in none. false: never; it waits for `kvcli cluster join` or `kvcli cluster init`, "
          "unless it replaces a member's lost disk."),
      key(
          "cluster.join", ChoiceForm<bool>{{"auto", true}, {"manual", false}},
          [](auto& s) -> auto& { return s.cluster.join_at_once; },
          "How a new node joins the cluster of its seeds. \"auto\": immediately. \"manual\": after `kvcli cluster "
          "join`."),
      while_running(key(
          "cluster.seeds", AddressListForm(standard_peer_port), [](auto& s) -> auto& { return s.cluster.seeds; },
          "Peer addresses through which this node finds the cluster. Host names are resolved periodically.")),
      key(
          "cluster.installation", TextForm{.word = "NAME", .bytes_max = 64},
          [](auto& s) -> auto& { return s.cluster.installation; },
          "A new node joins or creates a cluster only with nodes that have the same value here. It keeps the node out "
          "of "
          "an earlier installation that still answers at its seeds."),
      key(
          "cluster.replicas", NumberForm{1, 16}, [](auto& s) -> auto& { return s.cluster.replicas; },
          "The replica count of a cluster created on this node; 3 if unset. `kvcli cluster replicas` changes it later.",
          "3"),
      key(
          "cluster.partitions", NumberForm{1, ring::partitions_max},
          [](auto& s) -> auto& { return s.cluster.partitions; },
          "The number of partitions of a cluster created on this node, up to 4096. It cannot be changed later. If "
          "unset, it follows cluster.expected_nodes: with three replicas, 256 for up to 64 nodes.",
          "256"),
      key(
          "cluster.expected_nodes", NumberForm{1, ring::members_max},
          [](auto& s) -> auto& { return s.cluster.expected_nodes; },
          "The number of nodes that a cluster created on this node may grow to, up to 1024. It decides the number of "
          "partitions. If unset, the number of founding members.",
          "100"),
      key(
          "cluster.fork", TextForm{.word = "NAME", .bytes_max = 64}, [](auto& s) -> auto& { return s.cluster.fork; },
          "Turns copies of all data directories of a cluster into an independent cluster, for example for staging. Set "
          "the same name on every copy. It takes effect once and can stay set."),
  };
}

std::vector<Key> request_keys() {
  return all_while_running({
      key(
          "quorum.read", LevelForm{}, [](auto& s) -> auto& { return s.quorum.read; },
          "The default number of replicas that must answer a read: \"one\", \"quorum\" (a majority), \"all\" or a "
          "number. With read + write > replicas, a read sees every write acknowledged before it began."),
      key(
          "quorum.write", LevelForm{}, [](auto& s) -> auto& { return s.quorum.write; },
          "The default number of replicas that must have a write on disk before it is acknowledged."),
      key(
          "quorum.timeout", DurationForm{10ms, 10min}, [](auto& s) -> auto& { return s.quorum.timeout; },
          "The timeout of requests that do not set one."),
  });
}

/// There is no setting behind storage.shards: it is a word for files that name it.
struct OneShard {
  static constexpr KeyKind kind = KeyKind::number;
  std::string word = "1";

  Result<> read(const Settings&, const std::string& value) const {
    if (value == "1") return {};
    return fail(ErrorCode::invalid, "this version keeps one shard per node: 1 is the only value");
  }
  std::string write(const Settings&) const { return "1"; }
  std::string bounds() const { return {}; }
};

std::vector<Key> storage_keys() {
  using storage::Durability;
  return {
      key(
          "storage.engine",
          ChoiceForm<EngineKind>{
              {"log", EngineKind::log}, {"sqlite", EngineKind::sqlite}, {"memory", EngineKind::memory}},
          [](auto& s) -> auto& { return s.storage.engine; },
          "The engine for a new data directory; an existing one keeps its engine. \"log\" is faster and needs about 50 "
          "bytes of memory per key, \"sqlite\" almost none. \"memory\" loses all data on exit and is for caches and "
          "tests."),
      key(
          "storage.durability", ChoiceForm<Durability>{{"full", Durability::full}, {"normal", Durability::normal}},
          [](auto& s) -> auto& { return s.storage.durability; },
          "\"full\": an acknowledged write survives a power failure. \"normal\": it survives only a process crash."),
      key(
          "storage.send_before_sync", ChoiceForm<bool, KeyKind::flag>{{"true", true}, {"false", false}},
          [](auto& s) -> auto& { return s.storage.send_before_sync; },
          "Replicates a write while this node syncs it, so that the client waits for one sync instead of two, with the "
          "same durability. Each power failure then adds about 10 bytes to contexts permanently. Log engine only."),
      key(
          "storage.cache", SizeOrAutoForm{{1 << 20}}, [](auto& s) -> auto& { return s.storage.cache_bytes; },
          "The maximum memory for cached log segments or SQLite pages, allocated as the data grows. \"auto\" is an "
          "eighth of the machine's memory or of the node's cgroup limit. For the log it is at most 64 MiB, and the "
          "page cache holds the rest."),
      key(
          "storage.shards", OneShard{}, [](auto& s) -> auto& { return s; },
          "The number of storage shards. Only 1 is supported."),
  };
}

std::vector<Key> handoff_keys() {
  return {
      key(
          "handoff.max_hints", NumberForm{0, 1'000'000'000}, [](auto& s) -> auto& { return s.handoff.hints_max; },
          "The maximum number of hints kept for all unreachable nodes together, including sloppy writes. Beyond this "
          "limit, missed writes are left to anti-entropy."),
  };
}

std::vector<Key> healing_keys() {
  return all_while_running({
      key(
          "repair.interval", DurationForm{1s, year}, [](auto& s) -> auto& { return s.repair.interval; },
          "Anti-entropy compares and repairs every partition with each of its other replicas within this time."),
      key(
          "repair.rate", SizeForm{64 << 10}, [](auto& s) -> auto& { return s.repair.rate_bytes; },
          "The maximum bytes per second that this node fetches for anti-entropy."),
      key(
          "scrub.period", DurationForm{1min, year}, [](auto& s) -> auto& { return s.scrub.period; },
          "Every row is verified within this time, so that disk damage is found while other replicas are intact."),
      key(
          "erasure.within", DurationForm{1min, 10 * year}, [](auto& s) -> auto& { return s.erasure.within; },
          "Deleted, overwritten and expired data leaves the node's files within this time. That may rewrite them all."),
      key(
          "transfer.rate", SizeForm{64 << 10}, [](auto& s) -> auto& { return s.transfer.rate_bytes; },
          "The maximum bytes per second that this node fetches during a ring change."),
      key(
          "transfer.grace", DurationForm{0s, year}, [](auto& s) -> auto& { return s.transfer.grace; },
          "How long a former owner keeps a partition after handing it over."),
      key(
          "large_values.busy_rate", SizeForm{1 << 20}, [](auto& s) -> auto& { return s.large_values.busy_rate_bytes; },
          "The bytes per second that large values get while the node is busy with small requests; the replicas of a "
          "chunk share them. At other times large values go as fast as they can without delaying small ones."),
      key(
          "link.suspend_after", DurationForm{5s, year}, [](auto& s) -> auto& { return s.link.suspend_after; },
          "A link or feed consumer that lags by this much is suspended, so that no tombstone waits for it."),
  });
}

std::vector<Key> gossip_keys() {
  return {
      key(
          "gossip.profile",
          ChoiceForm<GossipPace>{{"lan", GossipPace::lan}, {"wan", GossipPace::wan}, {"local", GossipPace::local}},
          [](auto& s) -> auto& { return s.gossip.pace; },
          "The timing of failure detection: \"lan\" for one data centre, \"wan\" for several, \"local\" for one "
          "machine."),
      key(
          "gossip.probe_period", DurationForm{50ms, 1min}, [](auto& s) -> auto& { return s.gossip.probe_period; },
          "The interval between failure detection probes. If unset, gossip.profile decides.", "1s"),
      key(
          "gossip.probe_timeout", DurationForm{10ms, 1min}, [](auto& s) -> auto& { return s.gossip.probe_timeout; },
          "The timeout of a probe, at most gossip.probe_period. If unset, gossip.profile decides.", "500ms"),
  };
}

std::vector<Key> log_keys() {
  using port::Severity;
  return all_while_running({
      key(
          "log.level",
          ChoiceForm<Severity>{{"debug", Severity::debug},
                               {"info", Severity::info},
                               {"warning", Severity::warning},
                               {"error", Severity::error}},
          [](auto& s) -> auto& { return s.log.level; },
          "The minimum severity to log: \"debug\", \"info\", \"warning\" or \"error\". The log goes to stderr."),
      key(
          "log.format", ChoiceForm<LogFormat>{{"text", LogFormat::text}, {"json", LogFormat::json}},
          [](auto& s) -> auto& { return s.log.format; }, "\"text\" for people, \"json\" for programs."),
  });
}

std::vector<Key> all_keys() {
  std::vector<Key> all;
  for (auto section : {node_keys, address_keys, security_keys, limit_keys, http_keys, redis_keys, cluster_keys,
                       request_keys, storage_keys, handoff_keys, healing_keys, gossip_keys, log_keys})
    std::ranges::move(section(), std::back_inserter(all));
  return all;
}

}  // namespace

std::span<const Key> known_keys() {
  static const std::vector<Key> keys = all_keys();
  return keys;
}

const Key* find_key(std::string_view name) {
  const auto keys = known_keys();
  const auto found = std::ranges::find(keys, name, &Key::name);
  return found == keys.end() ? nullptr : &*found;
}

std::string_view nearest_key(std::string_view name) {
  return std::ranges::min_element(known_keys(), {}, [&](const Key& key) { return edits(name, key.name); })->name;
}

}  // namespace starling::runtime
