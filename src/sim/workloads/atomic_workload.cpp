#include "sim/workloads/atomic_workload.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "atomic/retention.hpp"
#include "base/compression.hpp"
#include "base/ensure.hpp"
#include "sim/check/linearizability.hpp"
#include "sim/workloads/redis_client.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

using AtomicKind = AtomicOp::Kind;

constexpr std::size_t counter_key = 0;
constexpr std::size_t limiter_key = 1;
constexpr std::size_t lock_key = 2;
constexpr std::size_t register_key = 3;
/// The other keys take turns, and rest long enough to be swept in between.
constexpr std::size_t first_name_key = 4;

constexpr std::size_t atomic_client_count = 5;
constexpr Duration atomic_retry_pause = 250ms;
constexpr Duration atomic_hang_up = 5s;

/// Reads and writes every key in the end. It never sends Redis commands, which cannot be retried.
constexpr std::size_t last_client = 0;

}  // namespace

AtomicWorkload::AtomicWorkload(World& world, std::uint64_t seed, Verdict& verdict)
    : world_(world),
      random_(~seed * 29),
      clients_(world, seed % 2 == 0 ? redis_bucket : "", atomic_client_count - (seed % 2 == 0 ? 2 : 0)),
      verdict_(verdict) {}

std::optional<std::pair<HostIndex, std::size_t>> AtomicWorkload::find_row(Coverage& coverage) {
  const auto ring = ring_of(world_);
  for (std::size_t number = 0; number < keys; ++number) {
    const ring::Key key = clients_.key_numbered(number);
    const PartitionId partition = ring->partition_of(key.token);
    std::vector<HostIndex> owners;
    for (HostIndex host = 0; host < world_.hosts(); ++host)
      if (world_.in_service(host) && ring->owns(world_.host(host).id(), partition)) owners.push_back(host);
    if (owners.size() < ring->preference_list(partition).size()) {
      coverage.excuse("nothing left", Exemption::replica_down);
      continue;
    }
    coverage.judge("nothing left");
    for (const HostIndex host : owners) {
      const auto answer = world_.host(host).disk().look(storage::Get{partition, key});
      if (!answer || !std::get<storage::GetAnswer>(*answer).object.siblings.empty()) return std::pair(host, number);
    }
  }
  return std::nullopt;
}

void AtomicWorkload::start(Instant until) {
  until_ = until;
  period_ = (until - world_.now()) / (50 << random_.below(3));
  favourite_ = random_.below(first_name_key + 1);
  homes_.resize(random_.below(atomic_client_count + 1));
  for (HostIndex& home : homes_) home = draw_host(atomic_client_count);
  active_ = atomic_client_count;
  for (std::size_t client = 0; client < atomic_client_count; ++client) schedule(client);
  if (clients_.uses_items()) {
    ++active_;
    follow_items();
  }
}

void AtomicWorkload::follow_items() {
  world_.agenda().after(std::min<Duration>(period_ * 16 / (1 << random_.below(9)), 20s), [this] {
    if (world_.now() >= until_)
      --active_;
    else
      clients_.watch(draw_host(atomic_client_count), [this] { follow_items(); });
  });
}

/// Clients act in common bursts, so that few operations make many conflicts.
void AtomicWorkload::schedule(std::size_t client) {
  const Duration to_burst = period_ - world_.now().since_start % period_;
  const Duration jitter = 1us * (1 + random_.below(3000));  // one draw per expression: compilers differ in their order
  const Duration pause = (random_.chance(1, 4) ? 0ns : to_burst) + jitter;
  world_.agenda().after(pause, [this, client] {
    if (world_.now() >= until_) {
      --active_;
      return;
    }
    if (random_.chance(1, 100)) clients_.list(client, draw_host(client), client % 2 == 0);
    AtomicOp op = draw(client);
    op.client = client;
    if (op.kind == AtomicKind::get && !clients_.uses_redis(client) && random_.chance(1, 4))
      op.watched_version = known_[{client, op.key}].answer.version;
    op.has_request_id = op.kind != AtomicKind::get && !clients_.uses_redis(client) && random_.chance(3, 4);
    const std::size_t attempts = op.has_request_id ? 1 + random_.below(5) : 1;
    pursue(clients_.record(std::move(op)), attempts);
  });
}

void AtomicWorkload::pursue(OpId id, std::size_t attempts_left) {
  const std::size_t client = history()[id].client;
  // Clients that give up within a round make retries race with their first attempts.
  const bool hasty = random_.chance(1, 8);
  const Duration hang_up = hasty ? Duration(1us * (1 + random_.below(3000))) : atomic_hang_up;
  clients_.attempt(id, draw_host(history()[id].attempts.empty() ? client : atomic_client_count), hang_up, [=, this] {
    if (on_attempt_over) on_attempt_over(id);
    const AtomicOp& op = history()[id];
    const bool has_put = op.answer.applied && op.kind == AtomicKind::put;
    if (op.outcome() == Outcome::done) known_[{client, op.key}] = {op.answer, has_put ? op.value : op.answer.value};
    if (op.outcome() == Outcome::done || attempts_left == 1) return schedule(client);
    world_.agenda().after(period_ * 4 / (1 << random_.below(11)), [=, this] { pursue(id, attempts_left - 1); });
  });
}

HostIndex AtomicWorkload::draw_host(std::size_t client) {
  if (client < homes_.size() && world_.in_service(homes_[client])) return homes_[client];
  for (;;)
    if (const HostIndex host = random_.below(world_.hosts()); world_.in_service(host)) return host;
}

Bytes AtomicWorkload::fresh_value() const { return fmt::format("v{}", history().size()); }

AtomicOp AtomicWorkload::draw(std::size_t client) {
  const std::size_t use = random_.chance(1, 2) ? favourite_ : random_.below(first_name_key + 1);
  const auto turn = static_cast<std::size_t>(world_.now().since_start / 1500ms) % (keys - first_name_key);
  const std::size_t key = use == first_name_key ? first_name_key + turn : use;
  if (random_.chance(1, 3)) return {.kind = AtomicKind::get, .key = key};
  if (key == counter_key) return {.kind = AtomicKind::add, .key = key, .addend = 1};
  if (key == limiter_key) return {.kind = AtomicKind::add, .key = key, .addend = 1, .ttl = draw_ttl()};
  if (key == lock_key) return draw_lock(client);
  if (key == register_key) return draw_register(client, key);
  if (random_.chance(1, 2)) return {.kind = AtomicKind::remove, .key = key};
  return {.kind = AtomicKind::put, .key = key, .value = fresh_value(), .if_version = 0};
}

void AtomicWorkload::expect_known(AtomicOp& op, std::size_t client) {
  const Known& known = known_[{client, op.key}];
  if (clients_.uses_redis(client))
    op.if_value = known.value;
  else
    op.if_version = known.answer.version;
}

/// Acquires the lock, or renews or releases a lease that may have ended.
AtomicOp AtomicWorkload::draw_lock(std::size_t client) {
  const Known& last = known_[{client, lock_key}];
  const bool held = last.answer.applied && last.value;
  AtomicOp op = held && random_.chance(1, 2)
                    ? AtomicOp{.kind = AtomicKind::remove, .key = lock_key}
                    : AtomicOp{.kind = AtomicKind::put, .key = lock_key, .value = fresh_value(), .ttl = draw_ttl()};
  if (held)
    expect_known(op, client);
  else
    op.if_version = 0;
  return op;
}

AtomicOp AtomicWorkload::draw_register(std::size_t client, std::size_t key) {
  if (random_.chance(1, 12)) return {.kind = AtomicKind::add, .key = key, .addend = -1};
  AtomicOp op{.kind = random_.chance(1, 5) ? AtomicKind::remove : AtomicKind::put, .key = key};
  if (random_.chance(2, 3)) expect_known(op, client);
  if (op.kind == AtomicKind::remove) return op;
  op.value = fresh_value() + Bytes(history().size() % 4 == 3 ? compressible_bytes_min : 0, '.');
  if (random_.chance(1, 8)) op.ttl = draw_ttl();
  op.keep_ttl = !op.ttl && random_.chance(1, 4);
  return op;
}

void AtomicWorkload::drain() {
  ensure(world_.run_until([&] { return active_ == 0; }, 60s), "every attempt of an atomic client ends");
}

bool AtomicWorkload::insist(AtomicOp op, Duration within) {
  op.client = last_client;
  const OpId id = clients_.record(std::move(op));
  for (const Instant end = world_.now() + within; world_.now() < end; world_.run_for(atomic_retry_pause)) {
    clients_.attempt(id, draw_host(atomic_client_count), atomic_hang_up);
    world_.run_until([&] { return history()[id].attempts.back().outcome != Outcome::pending; }, within);
    if (history()[id].outcome() == Outcome::done) return true;
  }
  verdict_.report(
      "liveness", history()[id].key,
      fmt::format("atomic #{} still fails long after the last fault: {}", id, history()[id].attempts.back().words),
      {id});
  return false;
}

bool AtomicWorkload::verify_listing(Duration within) {
  for (std::size_t key = 0; key < keys; ++key)
    if (!insist({.key = key}, within)) return false;
  const Instant began = world_.now();
  const auto& listings = clients_.listings();
  while (listings.empty() || listings.back().began < began) {
    if (world_.now() > began + within) {
      verdict_.report("liveness", 0, "atomic keys cannot be listed long after the last fault");
      return false;
    }
    clients_.list(last_client, draw_host(atomic_client_count), false);
    world_.run_for(atomic_retry_pause);
  }
  return true;
}

void AtomicWorkload::verify_copy(Duration within) {
  if (!clients_.uses_items()) return;
  verdict_.coverage.judge("watches");
  const auto& listings = clients_.listings();
  for (const Instant end = world_.now() + within; world_.now() < end;) {
    bool has_ended = false;
    clients_.watch(draw_host(atomic_client_count), [&] { has_ended = true; });
    ensure(world_.run_until([&] { return has_ended; }, 10s), "a watch's client hangs up");
    const Instant began = world_.now();
    clients_.list(last_client, draw_host(atomic_client_count), true);
    world_.run_for(atomic_retry_pause);
    if (listings.back().began >= began && !listings.back().partial && clients_.copy_equals(listings.back())) return;
  }
  verdict_.report("watches", 0, "a watch's copy of the atomic items stays wrong");
}

/// Deletes half of the keys and lets the others expire. Then creates them again, to show that versions still grow.
void AtomicWorkload::verify_removal(Duration within) {
  for (std::size_t key = 0; key < keys; ++key) {
    const AtomicOp brief{.kind = AtomicKind::put, .key = key, .value = fresh_value(), .ttl = 10ms};
    if (!insist(random_.chance(1, 2) ? brief : AtomicOp{.kind = AtomicKind::remove, .key = key}, within)) return;
  }
  world_.run_for(1ms * atomic::retry_window_ms);
  Coverage uncounted;
  for (const Instant end = world_.now() + within; world_.now() <= end && find_row(uncounted);) world_.run_for(1s);
  if (const auto row = find_row(verdict_.coverage))
    return verdict_.report("nothing left", row->second,
                           fmt::format("n{} keeps a row of an atomic key that is long gone", row->first));
  for (std::size_t key = 0; key < keys; ++key)
    if (!insist({.kind = AtomicKind::put, .key = key, .value = fresh_value(), .if_version = 0}, within)) return;
}

void AtomicWorkload::verify(Duration within) {
  if (history().empty() || !allows(world_, ring::Feature::atomic_keys)) return;
  if (!verify_listing(within)) return;
  verify_copy(within);
  verify_removal(within);
  verify_copy(within);
}

void AtomicWorkload::check(const AtomicTolerance& tolerance) {
  for (const AtomicListing& listing : clients_.listings())
    for (std::size_t key = 0; key < keys; ++key)
      if (!listing.partial || listing.items.contains(key)) clients_.record(listing.read_of(key));
  check_linearizable(history(), tolerance, verdict_);
}

}  // namespace starling::sim
