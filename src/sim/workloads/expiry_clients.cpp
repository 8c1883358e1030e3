#include "sim/workloads/expiry_clients.hpp"

#include <algorithm>

#include "causal/visibility.hpp"
#include "sim/world/keys.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {
namespace {

constexpr std::size_t expiry_clients = 3;
constexpr std::int64_t turns_per_set = 12;

std::vector<causal::Object> stored_rows(World& world, const ring::Key& key) {
  std::vector<causal::Object> rows;
  const auto ring = ring_of(world);
  for (HostIndex host = 0; ring && host < world.hosts(); ++host) {
    const PartitionId partition = ring->partition_of(key.token);
    if (!world.host(host).ready() || !ring->owns(world.host(host).id(), partition)) continue;
    if (const auto row = world.host(host).disk().look(storage::Get{partition, key}))
      rows.push_back(std::get<storage::GetAnswer>(*row).object);
  }
  return rows;
}

/// Returns whether a value of the row lives beyond `due` at the site, because only one of the two has a touch.
bool has_extended(World& site, const ring::Key& key, const causal::Object& row, WallTime due) {
  const auto has_other_touch = [](const causal::Object& one, const causal::Object& other) {
    return std::ranges::any_of(one.siblings, [&](const causal::Sibling& sibling) {
      return causal::is_touch(sibling) && !other.context.covers(sibling.dot);
    });
  };
  return std::ranges::any_of(stored_rows(site, key), [&](const causal::Object& theirs) {
    const auto lives_on = [&](const causal::Sibling& one) {
      return causal::is_value(one) && row.find(one.dot) != nullptr && !causal::has_expired(theirs, one, due.unix_ms);
    };
    return (has_other_touch(theirs, row) || has_other_touch(row, theirs)) &&
           std::ranges::any_of(theirs.siblings, lives_on);
  });
}

}  // namespace

void ExpiryClients::start(Instant until, bool only_majorities) {
  began_ = world_.now();
  until_ = until;
  const Habits habits{.attempts = static_cast<std::uint32_t>(1 + random_.below(3))};
  weak_percent_ = random_.chance(1, 3) && !only_majorities ? 20 : 0;
  if (random_.chance(1, 3)) {
    const ring::PolicyChange change{.kind = ring::PolicyChange::Kind::set_bucket,
                                    .bucket = {.bucket = Bytes(latest_bucket), .replace = true}};
    administer(world_.host(0), "bucket.set", port::PolicyRequest{change});
  }
  for (std::size_t client = 0; client < expiry_clients; ++client) schedule(clients_.add_client(habits));
}

/// Clients act at the same moments, so that their writes are concurrent.
void ExpiryClients::schedule(std::size_t client) {
  const Duration turn = std::max<Duration>((until_ - began_) / (key_sets * turns_per_set), 1ms);
  const Instant next = began_ + ((world_.now() - began_) / turn + 1) * turn + 1us * random_.below(1000);
  if (next < until_) world_.agenda().at(next, [this, client] { act(client); });
}

void ExpiryClients::act(std::size_t client) {
  const auto set = static_cast<std::size_t>((world_.now() - began_) * key_sets / (until_ - began_));
  while (keys_.size() < (set + 1) * key_uses) keys_.insert(first_key_ + keys_.size());
  const std::size_t key = first_key_ + set * key_uses + random_.below(key_uses);
  const auto next = [this, client] { schedule(client); };
  Op read{.kind = Op::Kind::get, .client = client, .key = key, .strength = draw_strength()};
  if (random_.chance(1, 40)) {
    std::set<std::size_t> of_bucket = keys_;
    std::erase_if(of_bucket, [&](std::size_t other) { return plain_key(other).bucket() != plain_key(key).bucket(); });
    return clients_.then(clients_.scan(client, clients_.draw_host(client), of_bucket, read.strength), next);
  }
  if (random_.chance(1, 2)) {
    if (is_item(key) && random_.chance(3, 4)) return next();  // queries read them
    if (random_.chance(2, 3)) read.key = first_key_ + random_.below(keys_.size());
    return clients_.then(clients_.submit(read, clients_.draw_host(client)), next);
  }
  Op write = draw_write(client, key);
  const auto submit = [=, this](Op op, bool blind) {
    op.unread = op.kind == Op::Kind::remove && blind;
    clients_.then(clients_.submit(std::move(op), clients_.draw_host(client), blind), next);
  };
  if (write.kind == Op::Kind::touch || random_.chance(write.kind == Op::Kind::remove ? 2 : 4, 5))
    return submit(write, true);
  if (random_.chance(1, 4)) return submit(write, false);
  clients_.then(clients_.submit(read, clients_.draw_host(client)), [=] { submit(write, false); });
}

Op::Strength ExpiryClients::draw_strength() {
  return random_.chance(weak_percent_, 100) ? Op::Strength::one : Op::Strength::majority;
}

Op ExpiryClients::draw_write(std::size_t client, std::size_t key) {
  const std::uint64_t choice = random_.below(10);
  const auto kind = choice == 0 ? Op::Kind::remove : choice <= 2 ? Op::Kind::touch : Op::Kind::put;
  Op op{.kind = kind, .client = client, .key = key, .strength = draw_strength()};
  if (kind != Op::Kind::remove && random_.chance(2, 3))
    op.ttl = 1ms * (1 + random_.below(random_.chance(1, 2) ? 1500 : 12'000));
  if (kind != Op::Kind::put) return op;
  op.replace = key % key_uses == overwritten || (key % key_uses == mixed_use && random_.chance(1, 2));
  op.sloppy = random_.chance(weak_percent_, 100);
  return op;
}

std::optional<std::size_t> ExpiryClients::find_expired_row(WallTime due, const std::vector<World*>& other_sites) {
  for (const std::size_t number : keys_) {
    for (const causal::Object& row : stored_rows(world_, plain_key(number))) {
      const std::uint64_t expiry = causal::next_expiry(row);
      const auto extends = [&](World* site) { return has_extended(*site, plain_key(number), row, due); };
      if (expiry != 0 && expiry <= due.unix_ms && std::ranges::none_of(other_sites, extends)) return number;
    }
  }
  return std::nullopt;
}

void ExpiryClients::verify(Duration within, const std::vector<World*>& other_sites, Verdict& verdict) {
  if (keys_.empty() || !ring_of(world_)) return;
  const WallTime due = world_.host(0).clock().wall();
  for (const Instant end = world_.now() + within; world_.now() < end && find_expired_row(due, other_sites);)
    world_.run_for(1s);
  verdict.coverage.judge("nothing left", keys_.size());
  if (const auto key = find_expired_row(due, other_sites))
    verdict.report("nothing left", *key, "a replica still stores a value long after its deadline");
  for (const std::size_t key : keys_)
    clients_.get(Clients::no_habits, clients_.draw_host(Clients::no_habits), key, Op::Strength::majority);
  world_.run_until([&] { return clients_.idle(); }, within);
}

}  // namespace starling::sim
