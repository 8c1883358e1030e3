#include "sim/expiry_clients.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/request_name.hpp"
#include "causal/visibility.hpp"
#include "sim/check/expiry_rules.hpp"
#include "sim/rings.hpp"

namespace starling::sim {
namespace {

constexpr std::size_t expiry_clients = 3;
/// A run has this many sets of keys, which are written one after the other.
constexpr std::int64_t key_sets = 8;
constexpr std::int64_t turns_per_set = 12;
constexpr BytesView latest_bucket = "latest";
constexpr BytesView expiring_bucket = "expiring";
/// Tells these values from those of the other clients.
constexpr char value_mark = 'e';

/// Each set has one key of each use.
enum KeyUse : std::uint8_t { overwritten, with_siblings, mixed_use, key_uses };

ring::Key expiry_key(std::size_t key) {
  return *ring::Key::make(key % key_uses == overwritten ? latest_bucket : expiring_bucket, History::key_name(key));
}

}  // namespace

Ending judge_clocks(World& world) {
  // A probe may take a second, both when a deadline is set and when it is tested.
  Ending ending{.losses = world.losses(), .clock_error = 2100ms};
  std::size_t wrong = 0;
  for (HostIndex host = 0; host < world.hosts(); ++host) {
    const Clock& clock = world.host(host).clock();
    ending.clock_error += 2 * clock.largest_offset() + (clock.ever_drifted() ? 2s : 0s);
    if (clock.largest_offset() > 0s) wrong += clock.ever_drifted() ? 2 : 1;
  }
  ending.wrong_clocks = wrong > (world.config().hosts == 1 ? 0 : 1);
  return ending;
}

bool ExpiryClients::owns(const ring::Key& key) {
  return key.bucket() == latest_bucket || key.bucket() == expiring_bucket;
}

void ExpiryClients::start(Instant until) {
  began_ = world_.now();
  until_ = until;
  attempts_max_ = 1 + random_.below(3);
  weak_percent_ = random_.chance(1, 3) ? 20 : 0;
  if (random_.chance(1, 3)) {
    const ring::PolicyChange change{.kind = ring::PolicyChange::Kind::set_bucket,
                                    .bucket = {.bucket = Bytes(latest_bucket), .replace = true}};
    world_.host(0).ask(port::PolicyRequest{change}, [](const auto&) {});
  }
  for (std::size_t client = 0; client < expiry_clients; ++client) schedule(client);
}

/// Clients act at the same moments, so that their writes are concurrent.
void ExpiryClients::schedule(std::size_t client) {
  const Duration turn = std::max<Duration>((until_ - began_) / (key_sets * turns_per_set), 1ms);
  const Instant next = began_ + ((world_.now() - began_) / turn + 1) * turn + 1us * random_.below(1000);
  if (next < until_) world_.agenda().at(next, [this, client] { act(client); });
}

void ExpiryClients::act(std::size_t client) {
  const auto set = static_cast<std::size_t>((world_.now() - began_) * key_sets / (until_ - began_));
  keys_ = (set + 1) * key_uses;
  const std::size_t key = set * key_uses + random_.below(key_uses);
  const Then next = [this, client](OpId, const Bytes&) { schedule(client); };
  Op read{.kind = Op::Kind::get, .client = client, .key = key, .strength = draw_strength()};
  if (random_.chance(1, 2)) {
    if (random_.chance(2, 3)) read.key = random_.below(keys_);
    return run(std::move(read), {}, next);
  }
  Op write = draw_write(client, key);
  write.unread = write.kind == Op::Kind::remove;
  if (write.kind == Op::Kind::touch || random_.chance(write.unread ? 1 : 4, 5)) return run(std::move(write), {}, next);
  run(std::move(read), {}, [this, write, next](OpId id, const Bytes& context) mutable {
    write.unread = false;
    write.covers = history_.ops[id].values;
    write.covers.empty() ? next(id, {}) : run(write, context, next);
  });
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

void ExpiryClients::run(Op op, const Bytes& context, const Then& then) {
  op.began = world_.now();
  history_.ops.push_back(std::move(op));
  attempt(history_.ops.size() - 1, context, then);
}

void ExpiryClients::attempt(OpId id, const Bytes& context, const Then& then) {
  HostIndex index = random_.below(world_.hosts());
  const auto serves = [&] { return world_.in_service(index) && world_.host(index).ready(); };
  for (std::size_t tried = 0; tried < world_.hosts() && !serves(); ++tried) index = (index + 1) % world_.hosts();
  if (!serves()) {
    if (history_.ops[id].attempts.empty()) history_.ops[id].outcome = Outcome::refused;
    return then(id, {});
  }
  const std::size_t number = history_.ops[id].attempts.size();
  history_.ops[id].attempts.push_back({.host = index, .began = world_.now()});
  const Host::Answered answered = [=, this](const std::optional<port::ClientReply>& reply) {
    const Op& op = history_.ops[id];
    if (op.attempts[number].outcome != Outcome::pending) return;
    record(id, reply);
    if (op.outcome != Outcome::done && op.attempts.size() < attempts_max_ && world_.now() < until_)
      return attempt(id, context, then);
    const auto* got = reply ? std::get_if<port::GetReply>(&*reply) : nullptr;
    then(id, got != nullptr ? got->context : Bytes());
  };
  Host& host = world_.host(index);
  // The client gives up on a frozen node, which runs the request when it wakes.
  if (host.frozen()) world_.agenda().after(300ms, [answered] { answered(std::nullopt); });
  host.ask(request_of(id, context, host), answered);
}

port::ClientRequest ExpiryClients::request_of(OpId id, const Bytes& context, const Host& host) const {
  const Op& op = history_.ops[id];
  const ring::Key key = expiry_key(op.key);
  const QuorumLevel level{op.strength == Op::Strength::one ? QuorumLevel::Kind::one : QuorumLevel::Kind::quorum};
  const auto ttl_ms = static_cast<std::uint64_t>(op.ttl.value_or(0s) / 1ms);
  const std::uint64_t request = single_write | std::uint64_t{value_mark} << 32 | id;
  if (op.kind == Op::Kind::get) return port::GetRequest{.key = key, .r = level};
  if (op.kind == Op::Kind::touch)
    return port::TouchRequest{.key = key, .ttl_ms = ttl_ms, .w = level, .request_id = request};
  port::PutRequest put{.key = key, .context = context, .w = level, .request_id = request, .sloppy = op.sloppy};
  put.tombstone = op.kind == Op::Kind::remove;
  if (put.tombstone) return put;
  put.value = value_mark + history_.value_of(id);
  put.ttl_ms = ttl_ms;
  if (!host.policy()->defaults_of(key.bucket()).replace) put.replace = op.replace;
  return put;
}

void ExpiryClients::record(OpId id, const std::optional<port::ClientReply>& reply) {
  Op& op = history_.ops[id];
  Attempt& attempt = op.attempts.back();
  op.ended = attempt.ended = world_.now();
  const auto* failure = reply ? std::get_if<port::Failure>(&*reply) : nullptr;
  if (!reply || failure != nullptr) {
    const bool refused = failure != nullptr && failure->error.code != ErrorCode::in_doubt;
    attempt.outcome = refused || !op.is_write() ? Outcome::refused : Outcome::in_doubt;
    attempt.words = failure != nullptr ? failure->error.message : "no answer";
    op.outcome = outcome_of(op.attempts);
    return;
  }
  op.outcome = attempt.outcome = Outcome::done;
  if (const auto* written = std::get_if<port::PutReply>(&*reply)) {
    op.stood_in = !written->stand_ins.empty();
    op.found = written->siblings > 0;
    return;
  }
  for (const Bytes& value : std::get<port::GetReply>(*reply).values) {
    const auto put = value.starts_with(value_mark) ? history_.writer_of(op.key, value.substr(1)) : std::nullopt;
    if (put)
      op.repeats |= !op.values.insert(*put).second;
    else
      op.phantoms.push_back(value);
  }
}

std::optional<std::size_t> ExpiryClients::find_expired_row(const ring::Ring& ring, WallTime due) {
  for (std::size_t number = 0; number < keys_; ++number) {
    const ring::Key key = expiry_key(number);
    const PartitionId partition = ring.partition_of(key.token);
    for (HostIndex host = 0; host < world_.hosts(); ++host) {
      if (!world_.host(host).ready() || !ring.owns(world_.host(host).id(), partition)) continue;
      const auto row = world_.host(host).disk().look(storage::Get{partition, key});
      const std::uint64_t expiry = row ? causal::next_expiry(std::get<storage::GetAnswer>(*row).object) : 0;
      if (expiry != 0 && expiry <= due.unix_ms) return number;
    }
  }
  return std::nullopt;
}

std::vector<Violation> ExpiryClients::verify(const Ledger& ledger, Duration within) {
  const auto ring = keys_ > 0 ? ring_of(world_) : std::nullopt;
  if (!ring) return {};
  Verdict verdict;
  const WallTime due = world_.host(0).clock().wall();
  for (const Instant end = world_.now() + within; world_.now() < end && find_expired_row(*ring, due);)
    world_.run_for(1s);
  if (const auto key = find_expired_row(*ring, due))
    verdict.report("expired rows go", *key, "a replica still stores a value long after its deadline");

  for (std::size_t key = 0; key < keys_; ++key)
    run({.kind = Op::Kind::get, .key = key, .strength = Op::Strength::majority}, {}, [](OpId, const Bytes&) {});
  world_.run_for(100ms);

  std::vector<std::vector<OpId>> by_key(keys_);
  for (OpId id = 0; id < history_.ops.size(); ++id) by_key[history_.ops[id].key].push_back(id);
  for (const auto& [key, value] : ledger.reissued())
    if (owns(key)) by_key[*History::key_of(key.key())].clear();
  const Ending ending = judge_clocks(world_);
  const Promises promises(ending.replicas, ending.losses, {});
  for (const auto& ids : by_key) check_expiry(history_, ids, promises, ending, verdict);
  return verdict.take();
}

}  // namespace starling::sim
