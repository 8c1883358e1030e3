#include "runtime/config/settings_keys.hpp"

#include <algorithm>
#include <vector>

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
          .get = [form, of](const Settings& settings) { return form.write(of(settings)); }};
}

std::vector<Key> node_keys() {
  return {
      key(
          "node.name", TextForm{.word = "NAME", .bytes_max = 64}, [](auto& s) -> auto& { return s.node.name; },
          "What people call this node. If left out, the host's name and the client port.", "a"),
      key(
          "node.data_dir", TextForm{.word = "DIRECTORY", .may_be_empty = false},
          [](auto& s) -> auto& { return s.node.data_dir; },
          "Where the data and the node's identity live. A node is its directory: move it, and the node has moved. A "
          "copy of it is no other node; see cluster.fork."),
      key(
          "node.zone", TextForm{.word = "NAME", .bytes_max = 64}, [](auto& s) -> auto& { return s.node.zone; },
          "Replicas of a key are spread over as many zones (racks, rooms, regions) as there are."),
      key(
          "node.weight", NumberForm{1, 1000}, [](auto& s) -> auto& { return s.node.weight; },
          "This node's share of the partitions, relative to the others'."),
  };
}

std::vector<Key> address_keys() {
  const TextForm address{.word = "HOST:PORT"};
  return {
      key(
          "listen.client", address, [](auto& s) -> auto& { return s.listen.client; },
          "Where clients are served, with MessagePack-RPC. The host is an IP address or a host name of this machine, "
          "which is looked up at the start: the node waits until it is known."),
      key(
          "listen.peer", address, [](auto& s) -> auto& { return s.listen.peer; },
          "Where the other nodes are listened to, with TCP and UDP. Another port than that for clients."),
      key(
          "listen.http", address, [](auto& s) -> auto& { return s.listen.http; },
          "Where HTTP is served, for curl, browsers and health checks. \"\" is nowhere. Where another node of this "
          "machine has the standard port already, this one does without."),
      key(
          "listen.text", address, [](auto& s) -> auto& { return s.listen.text; },
          "Where a plain socket is served, for nc: one GET KEY, DEL KEY, or PUT KEY and a value. Nowhere, unless it is "
          "set.",
          "127.0.0.1:4704"),
      key(
          "listen.insecure", ChoiceForm<bool, KeyKind::flag>{{"true", true}, {"false", false}},
          [](auto& s) -> auto& { return s.listen.insecure; },
          "Nothing is encrypted or authenticated yet, so other addresses than loopback are refused, unless this says "
          "that all who can reach them may read and change all data."),
      key(
          "announce.client", address, [](auto& s) -> auto& { return s.announce.client; },
          "Where clients reach this node, if that is not where it listens: in a container, or behind address "
          "translation. If left out, the host of announce.peer with the port of listen.client.",
          "db-1.example:4701"),
      key(
          "announce.peer", address, [](auto& s) -> auto& { return s.announce.peer; },
          "Where the other nodes reach this one, likewise. If left out, where it listens; for 0.0.0.0 that is the "
          "machine's own address, if it has only one.",
          "db-1.example:4702"),
  };
}

std::vector<Key> http_keys() {
  return {
      key(
          "http.smaller_stores", ChoiceForm<bool, KeyKind::flag>{{"true", true}, {"false", false}},
          [](auto& s) -> auto& { return s.http.smaller_stores; },
          "Whether HTTP has the paths of smaller stores too: /put, /get, /set, /fetch and /query."),
  };
}

std::vector<Key> cluster_keys() {
  using node::InitMode;
  return {
      key(
          "cluster.init",
          ChoiceForm<InitMode>{{"auto", InitMode::automatic}, {"true", InitMode::always}, {"false", InitMode::never}},
          [](auto& s) -> auto& { return s.cluster.init; },
          "Whether a node in no cluster founds one. \"auto\": without seeds, a cluster of one; with seeds, it waits "
          "to be founded with others, or joins. true: a cluster of one. false: it waits until `kvcli cluster init` "
          "names it."),
      key(
          "cluster.join", ChoiceForm<bool>{{"auto", true}, {"manual", false}},
          [](auto& s) -> auto& { return s.cluster.join_at_once; },
          "What a node does that has seeds and is in no cluster. \"auto\": it asks the seeds' cluster to take it in, "
          "at once. \"manual\": it asks, and waits for `kvcli cluster join`."),
      while_running(key(
          "cluster.seeds", ListForm{.word = "HOST:PORT,..."}, [](auto& s) -> auto& { return s.cluster.seeds; },
          "Peer addresses of other nodes, where this one looks for the cluster. Host names are looked up again and "
          "again.")),
      key(
          "cluster.replicas", NumberForm{1, 16}, [](auto& s) -> auto& { return s.cluster.replicas; },
          "Copies of each key, for a cluster that is founded here. It does not change later."),
      key(
          "cluster.partitions", NumberForm{1, ring::partitions_max},
          [](auto& s) -> auto& { return s.cluster.partitions; },
          "Slices of the hash space, for a cluster that is founded here. It does not change later."),
      key(
          "cluster.fork", TextForm{.word = "NAME", .bytes_max = 64}, [](auto& s) -> auto& { return s.cluster.fork; },
          "For copies of the data directories of all nodes of a cluster, say as a test environment: with a name "
          "here, the same for all of them, they become a cluster of their own, which knows nothing of the original. "
          "Leave it in; it is done once."),
  };
}

std::vector<Key> request_keys() {
  return all_while_running({
      key(
          "quorum.read", LevelForm{}, [](auto& s) -> auto& { return s.quorum.read; },
          "How many replicas must answer a read that does not say: \"one\", \"quorum\" (a majority), \"all\" or a "
          "number. With read + write > replicas, a read sees every write acknowledged before it began."),
      key(
          "quorum.write", LevelForm{}, [](auto& s) -> auto& { return s.quorum.write; },
          "How many replicas must have a write on disk when it does not say, likewise."),
      key(
          "quorum.timeout", DurationForm{10ms, 10min}, [](auto& s) -> auto& { return s.quorum.timeout; },
          "What a request may take when it does not say."),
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
          "\"log\" and \"sqlite\" keep data on disk, each directory with the one that it began with. \"log\" is faster "
          "and takes about 35 bytes of memory for each key, \"sqlite\" next to none. \"memory\" forgets all at the "
          "end: for caches and tests."),
      key(
          "storage.durability", ChoiceForm<Durability>{{"full", Durability::full}, {"normal", Durability::normal}},
          [](auto& s) -> auto& { return s.storage.durability; },
          "\"full\": an acknowledged write survives the loss of power. \"normal\": only the death of the process."),
      key(
          "storage.send_before_sync", ChoiceForm<bool, KeyKind::flag>{{"true", true}, {"false", false}},
          [](auto& s) -> auto& { return s.storage.send_before_sync; },
          "Whether a write goes to the other replicas while this node syncs it. The client then waits for one sync "
          "instead of two, and the write is as durable. Each loss of power then makes contexts about 10 bytes longer, "
          "for good. For the log engine."),
      key(
          "storage.cache", SizeOrAutoForm{{1 << 20}}, [](auto& s) -> auto& { return s.storage.cache_bytes; },
          "Memory for what is read and written often: parts of the log, or pages of SQLite's file. It is taken as the "
          "data grow. \"auto\" is an eighth of the memory of the machine, or of the limit of the node's container or "
          "service."),
      key(
          "storage.shards", OneShard{}, [](auto& s) -> auto& { return s; },
          "Files and disk threads. One, in this version."),
  };
}

std::vector<Key> handoff_keys() {
  return {
      key(
          "handoff.max_hints", NumberForm{0, 1'000'000'000}, [](auto& s) -> auto& { return s.handoff.hints_max; },
          "So many hints are kept for nodes that cannot be reached, for all of them together: the keys that they "
          "missed, and what this node keeps for them in the place of a replica. What they miss beyond that the "
          "replicas find by comparing."),
  };
}

std::vector<Key> healing_keys() {
  return all_while_running({
      key(
          "repair.interval", DurationForm{1s, year}, [](auto& s) -> auto& { return s.repair.interval; },
          "Each partition is compared with every other replica of it within this time, and healed where they differ."),
      key(
          "repair.rate", SizeForm{64 << 10}, [](auto& s) -> auto& { return s.repair.rate_bytes; },
          "So much per second this node has sent to it for that."),
      key(
          "scrub.period", DurationForm{1min, year}, [](auto& s) -> auto& { return s.scrub.period; },
          "Every row is read within this time, so that damage on the disk is found while other replicas are whole."),
      key(
          "transfer.rate", SizeForm{64 << 10}, [](auto& s) -> auto& { return s.transfer.rate_bytes; },
          "When the ring changes, so much per second this node has sent to it of the partitions that it is going to "
          "own."),
      key(
          "transfer.grace", DurationForm{0s, year}, [](auto& s) -> auto& { return s.transfer.grace; },
          "A node keeps what it has handed over for at least so long before it deletes it."),
      key(
          "large_values.busy_rate", SizeForm{1 << 20}, [](auto& s) -> auto& { return s.large_values.busy_rate_bytes; },
          "While this node serves small requests, so much per second of large values goes in and out through it. More "
          "makes these faster and small requests slower."),
  });
}

std::vector<Key> gossip_keys() {
  return {
      key(
          "gossip.profile",
          ChoiceForm<GossipPace>{{"lan", GossipPace::lan}, {"wan", GossipPace::wan}, {"local", GossipPace::local}},
          [](auto& s) -> auto& { return s.gossip.pace; },
          "How often nodes look after each other: \"lan\" in one data centre, \"wan\" between several, \"local\" all "
          "on one machine."),
      key(
          "gossip.probe_period", DurationForm{50ms, 1min}, [](auto& s) -> auto& { return s.gossip.probe_period; },
          "How often another node is asked whether it lives. If left out, the profile's.", "1s"),
      key(
          "gossip.probe_timeout", DurationForm{10ms, 1min}, [](auto& s) -> auto& { return s.gossip.probe_timeout; },
          "How long its answer may take, at most the period. If left out, the profile's.", "500ms"),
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
          "The least severe that is written: \"debug\", \"info\", \"warning\" or \"error\". The log goes to stderr."),
      key(
          "log.format", ChoiceForm<LogFormat>{{"text", LogFormat::text}, {"json", LogFormat::json}},
          [](auto& s) -> auto& { return s.log.format; }, "\"text\" for people, \"json\" for programs."),
  });
}

std::vector<Key> all_keys() {
  std::vector<Key> all;
  for (auto section : {node_keys, address_keys, http_keys, cluster_keys, request_keys, storage_keys, handoff_keys,
                       healing_keys, gossip_keys, log_keys})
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
