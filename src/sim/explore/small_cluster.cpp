#include "sim/explore/small_cluster.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "sim/check/checker.hpp"
#include "sim/check/linearizability.hpp"
#include "sim/dump.hpp"

namespace starling::sim {
namespace {

constexpr std::size_t nodes = 3;
/// A client then sends its next attempt. The node has more time for the request.
constexpr Duration attempt_timeout = 1s;
constexpr Duration convergence_timeout = 60s;

/// Returns a world in which the key's preference list is n0, n1, n2. The seed decides that.
WorldConfig small_world() {
  static const WorldConfig found = [] {
    WorldConfig config{.hosts = nodes, .engine = EngineKind::memory};
    config.node.partitions = 1;
    for (;; ++config.seed) {
      World world(config);
      world.start_all();
      if (world.found() &&
          replicas_of(world, 0) == std::vector{world.host(0).id(), world.host(1).id(), world.host(2).id()})
        return config;
    }
  }();
  return found;
}

template <class... Messages>
bool is_one_of(const wire::Message& message) {
  return (std::holds_alternative<Messages>(message) || ...);
}

/// Returns nothing for a message that is not about the key.
std::string_view purpose_of(const wire::Message& message) {
  using namespace wire;  // NOLINT(google-build-using-namespace)
  if (is_one_of<ReadRequest, ScanRequest, AtomicConfirm>(message)) return "a read";
  if (is_one_of<ReadReply, ScanReply, AtomicConfirmed>(message)) return "the reply to a read";
  if (is_one_of<MergeRequest, AtomicAccept>(message)) return "a write";
  if (is_one_of<MergeReply, AtomicAccepted>(message)) return "an acknowledgement";
  if (is_one_of<ForwardWrite, AtomicForward>(message)) return "a client's request";
  if (is_one_of<ForwardReply, AtomicOutcome>(message)) return "a client's answer";
  if (is_one_of<AtomicPrepare>(message)) return "a prepare";
  return is_one_of<AtomicPromise>(message) ? "a promise" : "";
}

}  // namespace

SmallCluster::SmallCluster(Deviations& deviations)
    : deviations_(deviations),
      world_(small_world()),
      clients_(world_, {.clients = 0, .keys = 1}, history_),
      atomics_(world_, "", SIZE_MAX),
      client_(clients_.add_client({.attempts = 2, .uses_library = true})) {
  for (HostIndex host = 0; host < nodes; ++host)
    world_.host(host).disk().on_committed = std::bind_front(&Ledger::on_committed, &ledger_);
  world_.network().weather().late_per_mille = 0;
  world_.network().on_send = [this](HostIndex from, NodeId to, const wire::Message& message) {
    for (HostIndex host = 0; may_deviate_ && host < nodes; ++host)
      if (world_.host(host).id() == to) on_send(from, host, message);
  };
  world_.start_all();
  ensure(world_.found(), "three nodes found a cluster");
  world_.run_for(500ms);  // they compare their clocks
  may_deviate_ = true;
}

void SmallCluster::undisturbed(const std::function<void()>& steps) {
  may_deviate_ = false;
  steps();
  may_deviate_ = true;
}

// --- Operations ---

SmallCluster& SmallCluster::submit(HostIndex host, Op op, bool blind) {
  op.client = client_;
  if (op.is_write()) may_freeze(host, "before a client's write");
  const OpId id = clients_.submit(std::move(op), host, blind);
  pending_.push_back({id, false, host, history_.ops[id].is_write() ? attempts_ - 1 : 0});
  return *this;
}

SmallCluster& SmallCluster::get(HostIndex host, Strength strength) {
  return submit(host, {.kind = Op::Kind::get, .strength = strength});
}

SmallCluster& SmallCluster::put(HostIndex host, std::optional<Duration> ttl) {
  return submit(host, {.kind = Op::Kind::put, .strength = Strength::majority, .ttl = ttl});
}

SmallCluster& SmallCluster::overwrite(HostIndex host) {
  return submit(host, {.kind = Op::Kind::put, .strength = Strength::majority, .replace = true}, true);
}

SmallCluster& SmallCluster::remove(HostIndex host) {
  return submit(host, {.kind = Op::Kind::remove, .strength = Strength::majority});
}

SmallCluster& SmallCluster::remove_all(HostIndex host) {
  return submit(host, {.kind = Op::Kind::remove, .strength = Strength::majority, .unread = true}, true);
}

SmallCluster& SmallCluster::touch(HostIndex host, Duration ttl) {
  return submit(host, {.kind = Op::Kind::touch, .strength = Strength::majority, .ttl = ttl}, true);
}

SmallCluster& SmallCluster::atomic(HostIndex host, AtomicOp op) {
  const bool writes = op.kind != AtomicOp::Kind::get;
  if (writes) may_freeze(host, "before a client's write");
  const OpId id = atomics_.record(std::move(op));
  atomics_.attempt(id, host, attempt_timeout);
  pending_.push_back({id, true, host, writes ? attempts_ - 1 : 0});
  return *this;
}

SmallCluster& SmallCluster::list(HostIndex host) {
  const std::size_t before = atomics_.listings().size();
  atomics_.list(0, host, false);
  world_.run_until([&] { return atomics_.listings().size() > before; }, attempt_timeout);
  return *this;
}

template <class Reply>
SmallCluster& SmallCluster::read_with(HostIndex host, port::ClientRequest request,
                                      const std::function<std::optional<AtomicAnswer>(const Reply&)>& find_key) {
  const Instant began = world_.now();
  const auto reply = world_.ask(host, std::move(request));
  if (const auto* page = reply ? std::get_if<Reply>(&*reply) : nullptr) {
    AtomicListing listing{began, world_.now()};
    if (auto shown = find_key(*page)) listing.items.emplace(0, *std::move(shown));
    atomics_.record(listing.read_of(0));
  }
  return *this;
}

SmallCluster& SmallCluster::read_feed(HostIndex host) {
  return read_with<port::FeedReply>(host, port::FeedRequest{.timeout = 1ms}, [](const auto& page) {
    if (page.changes.empty() || page.changes[0].deleted) return std::optional<AtomicAnswer>();
    const port::KeyState& state = page.changes[0];
    return std::optional(AtomicAnswer{.found = true, .value = state.values.at(0), .version = state.version});
  });
}

SmallCluster& SmallCluster::back_up(HostIndex host) {
  const port::BackupScanRequest scan{.timeout = attempt_timeout, .ranges = {{Token{}, Token{UINT64_MAX}}}};
  return read_with<port::BackupReply>(host, scan, [](const auto& page) {
    if (page.items.empty() || page.items[0].live == 0) return std::optional<AtomicAnswer>();
    const auto saved = format::decode_saved_register(page.items[0].states.at(0)).value();
    return std::optional(AtomicAnswer{.found = true, .value = Bytes(saved.value), .version = saved.version});
  });
}

const Attempt& SmallCluster::last_attempt(const Pending& pending) const {
  return (pending.is_atomic ? atomics_.history()[pending.id].attempts : history_.ops[pending.id].attempts).back();
}

void SmallCluster::hang_up(const Pending& pending) {
  pending.is_atomic ? atomics_.hang_up(pending.id) : clients_.hang_up(pending.id);
}

bool SmallCluster::pursue(Pending& pending) {
  if (world_.now() >= last_attempt(pending).began + attempt_timeout) hang_up(pending);
  const Outcome outcome = last_attempt(pending).outcome;
  if (outcome == Outcome::pending) return false;
  if (outcome == Outcome::done || pending.attempts_left == 0) return true;
  --pending.attempts_left;
  pending.host = (pending.host + 1) % nodes;
  if (pending.is_atomic)
    atomics_.attempt(pending.id, pending.host, attempt_timeout);
  else
    clients_.again(pending.id, pending.host);
  return false;
}

SmallCluster& SmallCluster::then() {
  while (!pending_.empty()) {
    world_.agenda().step(unbounded);
    std::vector<Pending> open;
    for (Pending& pending : pending_)
      if (!pursue(pending)) open.push_back(pending);
    pending_ = std::move(open);
  }
  world_.run_for(5ms);  // the replicas that the answer did not wait for
  return *this;
}

void SmallCluster::compare_replicas() {
  for (HostIndex host = 0; host < nodes; ++host) world_.host(host).ask(port::RepairNowRequest{}, [](const auto&) {});
  world_.run_for(200ms);
}

SmallCluster& SmallCluster::repair() {
  compare_replicas();
  world_.run_for(world_.host(0).config().repair.settle);  // rows are fetched at the second look
  return *this;
}

void SmallCluster::wait() {
  then();
  const auto ends = [this](const Ending& ending) { return ending.after_step == step_; };
  for (const Ending& ending : endings_)
    if (ends(ending)) ending.undo();
  ++step_;
  const bool were_down = !world_.all_ready();
  if (std::erase_if(endings_, [this](const Ending& ending) { return ending.after_step < step_; }) > 0)
    world_.run_for(were_down ? 2s : 500ms);
}

// --- Deviations ---

void SmallCluster::may_freeze(HostIndex host, std::string_view when) {
  Host& node = world_.host(host);
  if (!may_deviate_ || !node.up() || node.frozen()) return;
  if (!deviations_.take([&] { return fmt::format("step {}: n{} freezes {}", step_, host, when); })) return;
  node.freeze();
  until_next_step([&node] { node.thaw(); });
}

void SmallCluster::on_send(HostIndex from, HostIndex to, const wire::Message& message) {
  const std::string_view purpose = purpose_of(message);
  if (purpose.empty()) return;
  const auto deviates = [&](std::string_view how) {
    return deviations_.take(
        [&] { return fmt::format("step {}: {} as n{} sends {} to n{}", step_, how, from, purpose, to); });
  };
  // The sender is in the middle of a reaction.
  const auto afterwards = [this](Agenda::Action action) { world_.agenda().after(0ns, std::move(action)); };
  Network& network = world_.network();
  Host& sender = world_.host(from);

  if (const std::pair now(from, world_.now()); std::exchange(last_sender_, now) != now) {
    if (deviates("the sender restarts")) {
      afterwards([&network, &sender, from] {
        network.break_connections(from);
        sender.kill();
      });
      return until_next_step([&sender] { sender.start(); });
    }
    for (const Pending& pending : pending_)
      if (pending.attempts_left > 0 && pending.host == from && deviates("its client retries"))
        afterwards([this, pending] { hang_up(pending); });
  }
  if (!world_.host(to).up()) return;
  if (deviates("the connection is reset"))
    return afterwards([&network, from, to] { network.break_connection(from, to); });
  if (network.links().blocked(from, to) || world_.host(to).frozen()) return;
  if (deviates("the link is held")) {
    world_.cut(from, to);
    return until_next_step([&network, from, to] {
      network.links().unblock(from, to);
      network.links().unblock(to, from);
    });
  }
  may_freeze(to, fmt::format("as n{} sends it {}", from, purpose));
}

// --- The end ---

bool SmallCluster::converge() {
  for (const Instant end = world_.now() + convergence_timeout; world_.now() < end;) {
    compare_replicas();
    const auto is_busy = [this](HostIndex host) { return world_.host(host).owes() > 0; };
    if (!world_.all_ready() || is_busy(0) || is_busy(1) || is_busy(2)) continue;
    if (const Dump all = dump(world_, 1); converged(all) && all.violations.empty()) return true;
  }
  return false;
}

std::vector<Violation> SmallCluster::judge(Duration pause) {
  then();
  may_deviate_ = false;
  world_.heal();
  if (!converge()) return {{"convergence", "the replicas still differ long after the last deviation"}};
  world_.run_for(pause);
  for (HostIndex host = 0; host < nodes; ++host) {
    if (!history_.ops.empty()) get(host);
    if (!atomics_.history().empty()) atomic(host, {});
    then();
  }

  Dump all = dump(world_, 1);
  std::vector<Violation> found;
  const auto add = [&](const std::vector<Violation>& more) { found.insert(found.end(), more.begin(), more.end()); };
  ledger_.annotate(history_);
  add(check(history_, {.holdings = std::move(all.holdings), .at = all.at}));
  add(ledger_.violations());
  for (const AtomicListing& listing : atomics_.listings()) atomics_.record(listing.read_of(0));
  add(check_linearizable(atomics_.history()));
  return found;
}

Case case_of(std::function<void(SmallCluster&)> script, Duration pause) {
  return [script = std::move(script), pause](Deviations& deviations) {
    SmallCluster cluster(deviations);
    script(cluster);
    return cluster.judge(pause);
  };
}

}  // namespace starling::sim
