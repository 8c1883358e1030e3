#include "sim/workloads/clients.hpp"

#include <algorithm>

#include "base/request_name.hpp"
#include "sim/world/keys.hpp"

namespace starling::sim {

namespace {

/// A client hangs up then; what it asked for may still happen.
constexpr Duration hangs_up = 5s;
/// Or sooner, from a frozen node, which runs the request when it wakes.
constexpr Duration hangs_up_early = 300ms;
constexpr Duration back_off = 500ms;
/// Who moves on uses one of so many keys at a time.
constexpr std::size_t keys_in_use_of = 8;
/// Two to five siblings are all that a key may have (storage/sibling_limits.hpp).
constexpr std::size_t large_min = 3 * 1024 * 1024;
constexpr std::size_t large_max = 8 * 1024 * 1024 - 100;
/// A call that nobody takes, or a connection that breaks, is noticed so soon.
constexpr Duration notices = 100us;

port::QuorumLevel level(Op::Strength strength) {
  using Kind = port::QuorumLevel::Kind;
  switch (strength) {
    case Op::Strength::one: return {.kind = Kind::one};
    case Op::Strength::majority: return {.kind = Kind::quorum};
    case Op::Strength::all: return {.kind = Kind::all};
  }
  return {};
}

/// Returns the method with this verb for the key's kind.
const gateway::Method* method_for(std::size_t key, const char* verb) {
  return &gateway::method_named(std::string(is_item(key) ? "item." : "kv.") + verb);
}

/// Of the kind that the client libraries make.
std::uint64_t library_request_id(std::uint64_t random) { return single_write | random >> 12; }

}  // namespace

Clients::Clients(World& world, Workload workload, History& history)
    : world_(world),
      workload_(workload),
      history_(history),
      random_(world.random().fork()),
      habits_(draw_habits(workload, world.hosts(), random_)) {}

std::size_t Clients::add_client(Habits habits) {
  habits_.push_back(habits);
  return habits_.size() - 1;
}

void Clients::start(Instant until) {
  started_ = world_.now();
  for (std::size_t client = 0; client < workload_.clients; ++client) act(client, until);
}

void Clients::act(std::size_t client, Instant until) {
  const Duration think(random_.below(static_cast<std::uint64_t>(workload_.think_max.count())) + 1);
  world_.agenda().after(think, [this, client, until] {
    if (stopped_ || world_.now() >= until) return;
    const std::size_t key = draw_key(until);
    then(act_on(client, draw_host(client), key), [this, client, until] { act(client, until); });
  });
}

void Clients::then(OpId id, std::function<void()> next) {
  const Op& op = history_.ops[id];
  pursuits_[id].attempts_left = op.is_write() ? habits(op.client).attempts - 1 : 0;
  pursuits_[id].then = std::move(next);
}

OpId Clients::act_on(std::size_t client, HostIndex host, std::size_t key) {
  const Strength strength = draw_strength();
  if (!workload_.has_large_key() && random_.chance(1, 200))
    return scan(client, host, first_keys(workload_.keys), strength);
  if (random_.chance(workload_.gets_percent, 100)) return get(client, host, key, strength);
  const bool sloppy = workload_.sloppy_percent != 0 && random_.chance(workload_.sloppy_percent, 100);
  if (key >= workload_.counters && random_.chance(workload_.deletes_percent, 100))
    return random_.chance(workload_.unread_percent, 100) ? remove_unread(client, host, key, strength)
                                                         : remove(client, host, key, strength, sloppy);
  return put(client, host, key, strength, random_.chance(workload_.blind_percent, 100), sloppy);
}

Op::Strength Clients::draw_strength() {
  const std::uint64_t drawn = random_.below(100);
  if (drawn >= 100 - workload_.strong_percent) return Strength::all;
  if (drawn < workload_.weak_percent) return Strength::one;
  return Strength::majority;
}

std::size_t Clients::draw_key(Instant until) {
  if (workload_.has_large_key() && random_.chance(workload_.large_per_mille, 1000)) return workload_.keys - 1;
  const std::size_t keys = workload_.keys - (workload_.has_large_key() ? 1 : 0);
  if (!workload_.moves_on) return random_.chance(workload_.hot_percent, 100) ? 0 : random_.below(keys);
  const std::size_t in_use = 1 + keys / keys_in_use_of;
  const auto passed = (world_.now() - started_) / 1ms;
  const auto all = (until - started_) / 1ms + 1;
  const auto first = static_cast<std::size_t>(passed) * (keys - in_use) / static_cast<std::size_t>(all);
  return first + random_.below(in_use);
}

HostIndex Clients::draw_host(std::size_t client) {
  if (habits(client).settled) return habits_[client].home;
  for (;;) {
    const HostIndex host = random_.below(world_.hosts());
    if (world_.in_service(host)) return host;
  }
}

Habits Clients::habits(std::size_t client) const { return client < habits_.size() ? habits_[client] : Habits{}; }

OpId Clients::get(std::size_t client, HostIndex host, std::size_t key, Strength strength) {
  const OpId id = note({.kind = Op::Kind::get, .client = client, .key = key, .strength = strength});
  return pursue(id, host,
                {method_for(key, "get"),
                 {.r = level(strength), .timeout = habits(client).patience},
                 gateway::op::Get{plain_key(key)}});
}

OpId Clients::put(std::size_t client, HostIndex host, std::size_t key, Strength strength, bool blind, bool sloppy) {
  Op op{.kind = Op::Kind::put, .client = client, .key = key, .strength = strength, .sloppy = sloppy};
  if (workload_.is_large(key)) op.bytes = large_min + random_.below(large_max - large_min);
  return submit(std::move(op), host, blind);
}

OpId Clients::remove(std::size_t client, HostIndex host, std::size_t key, Strength strength, bool sloppy) {
  return submit({.kind = Op::Kind::remove, .client = client, .key = key, .strength = strength, .sloppy = sloppy}, host,
                false);
}

OpId Clients::remove_unread(std::size_t client, HostIndex host, std::size_t key, Strength strength) {
  return submit({.kind = Op::Kind::remove, .client = client, .key = key, .strength = strength, .unread = true}, host);
}

OpId Clients::submit(Op op, HostIndex host, bool blind) {
  const Known over = blind ? Known{} : known(op.client, op.key);
  const bool deletes_nothing = op.kind == Op::Kind::remove && !op.unread && over.context.empty();
  if (!op.is_write() || deletes_nothing) return get(op.client, host, op.key, op.strength);
  return write(std::move(op), host, over);
}

OpId Clients::scan(std::size_t client, HostIndex host, const std::set<std::size_t>& keys, Strength strength) {
  const OpId first = history_.ops.size();
  for (const std::size_t key : keys)
    note({.kind = Op::Kind::get, .client = client, .key = key, .strength = strength, .scanned = true});
  pursuits_[first].scanned_keys = keys.size();
  return pursue(first, host,
                {method_for(*keys.begin(), "scan"),
                 {.r = level(strength), .timeout = habits(client).patience, .all_pages = true},
                 gateway::op::Scan{
                     .bucket = Bytes(plain_key(*keys.begin()).bucket()), .limit = 3, .items = is_item(*keys.begin())}});
}

OpId Clients::submit_ranged(Op op, HostIndex host, gateway::Operation request,
                            std::function<void(OpId, const gateway::Outcome&)> on_result, ReplyObserver observer) {
  request.options.r = request.options.w = level(op.strength);
  const OpId id = note(std::move(op));
  history_.ops[id].patience = request.options.timeout;
  pursuits_[id].on_result = std::move(on_result);
  pursuits_[id].observer = std::move(observer);
  return pursue(id, host, std::move(request));
}

void Clients::learn_listed(std::size_t client, std::size_t key, const port::ScanReply::Item& item) {
  Op read{.client = client, .key = key};
  for (const Bytes& value : item.values) history_.record_value(read, value);
  learn(read, {.context = item.context, .covers = read.values});
}

void Clients::again(OpId write, HostIndex host) {
  ++waiting_;
  attempt(write, host);
}

void Clients::hang_up(OpId id) {
  const Op& op = history_.ops[id];
  on_outcome(id, op.attempts.size() - 1, op.is_write() ? Outcome::in_doubt : Outcome::refused, "there was no answer");
}

OpId Clients::note(Op op) {
  op.began = world_.now();
  op.site = world_.config().site;
  op.patience = habits(op.client).patience;
  history_.ops.push_back(std::move(op));
  return history_.ops.size() - 1;
}

OpId Clients::write(Op op, HostIndex host, const Known& over) {
  op.covers = over.covers;
  gateway::op::Put request{.key = plain_key(op.key), .tombstone = op.kind == Op::Kind::remove};
  gateway::Options options{.w = level(op.strength), .timeout = habits(op.client).patience, .sloppy = op.sloppy};
  if (!over.context.empty()) request.context = over.context;
  if (habits(op.client).attempts > 1) {
    const bool own_id =
        !op.replaces_all() && op.kind != Op::Kind::touch && !habits(op.client).uses_library && random_.chance(1, 4);
    options.request_id = own_id ? random_.nonzero() : library_request_id(random_.next());
    if (own_id && !request.context) op.unrecognised = Exemption::own_request_id;
  }
  if (op.ttl) options.ttl_ms = *op.ttl / 1ms;
  if (op.kind == Op::Kind::touch)
    return pursue(note(op), host,
                  {method_for(op.key, "touch"), options, gateway::op::Touch{request.key, options.ttl_ms.value_or(0)}});
  const bool counts = op.kind == Op::Kind::put && op.key < workload_.counters;
  if (counts) op.adds = over.adds;
  const OpId id = note(std::move(op));
  if (counts) history_.ops[id].adds.join(Adds(id));
  if (!request.tombstone) request.value = history_.value_of(id);
  const gateway::Method& method = *method_for(history_.ops[id].key, request.tombstone ? "delete" : "put");
  return pursue(id, host, {&method, options, std::move(request)});
}

Clients::Known Clients::known(std::size_t client, std::size_t key) const {
  const auto found = known_.find({client, key});
  return found == known_.end() ? Known{} : found->second;
}

OpId Clients::pursue(OpId id, HostIndex host, gateway::Operation request) {
  ++waiting_;
  pursuits_[id].request = std::move(request);
  attempt(id, host);
  return id;
}

void Clients::attempt(OpId id, HostIndex host) {
  Op& op = history_.ops[id];
  const std::size_t number = op.attempts.size();
  op.attempts.push_back({.host = host, .began = world_.now()});
  const Outcome unknown = op.is_write() ? Outcome::in_doubt : Outcome::refused;
  if (!world_.host(host).up())
    return world_.agenda().after(notices,
                                 [=, this] { on_outcome(id, number, Outcome::refused, "nobody listens there"); });
  const ring::Policy& policy = *world_.host(host).policy();
  if (!policy.allows(ring::Feature::policy) && !op.unrecognised) op.unrecognised = Exemption::unfinished_upgrade;
  gateway::Operation request = pursuits_[id].request;
  if (op.replace && !policy.defaults_of(plain_key(op.key).bucket()).replace) request.options.replace = true;
  if (request.options.request_id != 0 && std::ranges::count(op.attempts, Outcome::in_doubt, &Attempt::outcome) > 0)
    request.options.retry_age_ms = std::chrono::ceil<std::chrono::milliseconds>(world_.now() - op.began).count();
  const Duration long_poll = op.ranged == Op::Ranged::watch ? op.patience.value() : 0s;
  const Duration waits = world_.host(host).frozen() && random_.chance(1, 2) ? hangs_up_early : hangs_up + long_poll;
  const auto on_reply = [=, this](const std::optional<Results>& reply) {
    reply ? on_answer(id, number, *reply) : on_outcome(id, number, unknown, "the connection broke");
  };
  call(world_.host(host), std::move(request), on_reply, {}, pursuits_[id].observer);
  world_.agenda().after(waits, [=, this] { on_outcome(id, number, unknown, "there was no answer"); });
}

void Clients::on_answer(OpId id, std::size_t number, const Results& results) {
  if (history_.ops[id].attempts[number].outcome != Outcome::pending) return;  // nobody waits for it any more
  const gateway::Outcome* last = &results.outcome;
  for (const auto& [index, page] : results.parts)
    if (std::holds_alternative<port::Failure>(page)) last = &page;
  const gateway::Outcome& reply = *last;
  if (pursuits_[id].on_result) pursuits_[id].on_result(id, reply);
  if (const auto* failure = std::get_if<port::Failure>(&reply)) {
    history_.ops[id].attempts[number].error = failure->error.code;
    return on_outcome(id, number, failure->error.code == ErrorCode::in_doubt ? Outcome::in_doubt : Outcome::refused,
                      std::string(name_of(failure->error.code)) + " " + failure->error.message);
  }
  if (const auto* read = std::get_if<port::GetReply>(&reply)) on_read(id, *read);
  if (const auto* written = std::get_if<port::PutReply>(&reply)) on_written(id, *written);
  if (history_.ops[id].scanned) on_scanned(id, results);
  history_.ops[id].attempts[number].pages = results.parts.size();
  on_outcome(id, number, Outcome::done, {});
}

void Clients::on_scanned(OpId first, const Results& results) {
  for (const auto& [index, page] : results.parts)
    for (const auto& item : std::get<port::ScanReply>(page).items)
      for (Op& read : std::span(history_.ops).subspan(first, pursuits_[first].scanned_keys))
        if (const ring::Key key = plain_key(read.key); key.key() == item.key && key.collection() == item.collection)
          for (const Bytes& value : item.values) history_.record_value(read, value);
}

void Clients::on_outcome(OpId id, std::size_t number, Outcome outcome, std::string words) {
  Op& op = history_.ops[id];
  Attempt& attempt = op.attempts[number];
  if (attempt.outcome != Outcome::pending) return;
  attempt.ended = world_.now();
  attempt.outcome = outcome;
  attempt.words = std::move(words);
  if (on_attempt_over) on_attempt_over(id);
  Pursuit& pursuit = pursuits_[id];
  if (outcome != Outcome::done && op.client < habits_.size() && !habits_[op.client].loyal)
    habits_[op.client].home = random_.below(world_.hosts());  // a settled client looks for another node
  if (outcome == Outcome::done || pursuit.attempts_left == 0) return conclude(id);
  --pursuit.attempts_left;
  const Duration pause(1 + random_.below(static_cast<std::uint64_t>(back_off.count())));
  world_.agenda().after(pause, [this, id] { this->attempt(id, draw_host(history_.ops[id].client)); });
}

void Clients::conclude(OpId id) {
  for (Op& op : std::span(history_.ops).subspan(id, std::max<std::size_t>(pursuits_[id].scanned_keys, 1))) {
    op.attempts = history_.ops[id].attempts;
    op.ended = world_.now();
    op.outcome = outcome_of(op.attempts);
    op.words = op.attempts.back().words;
  }
  --waiting_;
  if (const auto then = std::exchange(pursuits_[id].then, nullptr)) then();
}

void Clients::on_read(OpId id, const port::GetReply& reply) {
  Op& op = history_.ops[id];
  Adds adds;
  for (const Bytes& value : reply.values) history_.record_value(op, value);
  for (const OpId writer : op.values) adds.join(history_.ops[writer].adds);
  op.empty_context = reply.context.empty();
  learn(op, {.context = reply.context, .covers = op.values, .adds = std::move(adds)});
}

void Clients::on_written(OpId id, const port::PutReply& reply) {
  Op& op = history_.ops[id];
  op.stood_in |= !reply.stand_ins.empty();
  op.found = reply.siblings > 0;
  if (reply.context.empty() || op.kind == Op::Kind::touch) return;
  Known now{.context = reply.context, .covers = op.covers, .adds = op.adds};
  if (op.kind == Op::Kind::put) now.covers.insert(id);
  learn(op, std::move(now));
}

void Clients::learn(const Op& op, Known known) {
  known.since = world_.now();
  const auto [found, fresh] = known_.try_emplace({op.client, op.key}, known);
  if (!fresh && found->second.since + habits(op.client).holds <= world_.now()) found->second = std::move(known);
}

}  // namespace starling::sim
