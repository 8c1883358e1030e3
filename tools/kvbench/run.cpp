#include "kvbench/run.hpp"

#include <utility>

#include "client/answer.hpp"
#include "client/error.hpp"
#include "client/request.hpp"
#include "common/load/process_cpu.hpp"
#include "format/item.hpp"

namespace starling::bench {
namespace {

using namespace std::chrono_literals;

constexpr Duration connecting_max = 10s;
constexpr auto tick_period = 20ms;
/// A look at a connection is a call of the kernel.
constexpr Duration look_period = 50ms;
constexpr Duration ring_period = 1s;
constexpr Duration expiry_period = 100ms;
/// After its own time-out a node has this long to say so.
constexpr Duration grace = 1s;

}  // namespace

Run::Run(const Plan& plan, client::Credentials credentials, std::vector<client::HostPort> nodes, api::RingInfo ring,
         Ledger& ledger)
    : plan_(plan),
      ledger_(ledger),
      mix_(plan),
      next_(mix_.draw()),
      after_next_(mix_.draw()),
      request_ids_(ledger.next_version()),
      lanes_(loop_, *this, std::move(credentials), nodes, plan.connections, plan.pipeline, std::move(ring), plan.atomic() ? "" : plan.zone),
      operations_(plan.in_flight_max()),
      stretches_(plan.stretch, plan.json),
      ticker_(loop_, [this] { on_tick(); }) {
  for (std::size_t slot = operations_.size(); slot > 0; --slot) free_.push_back(slot - 1);
}

Result<Tally> Run::go() {
  begun_ = client::Loop::now();
  ticker_.every(tick_period);
  loop_.run();
  if (!trouble_.empty()) return fail(ErrorCode::connection_lost, trouble_);
  return std::move(tally_);
}

void Run::on_usable(client::Endpoint&) {
  lanes_.map_members();
  if (!pace_ && lanes_.all_usable()) begin();
}

void Run::begin() {
  if (Result<Duration> cpu = cpu_of(plan_.cpu_of)) tally_.nodes_cpu -= *cpu;
  tally_.own_cpu -= own_cpu();
  begun_ = client::Loop::now();
  pace_.emplace(plan_, begun_);
  stretches_.begin(begun_);
  interrupt_.emplace();
  if (plan_.open_loop()) start_rate_timer();
  pump();
}

void Run::start_rate_timer() {
  beats_.reset(new uv_poll_t{});
  uv_poll_init(loop_.raw(), beats_.get(), rate_timer_.descriptor());
  beats_->data = this;
  uv_poll_start(beats_.get(), UV_READABLE, [](uv_poll_t* beats, int, int) {
    auto* self = static_cast<Run*>(beats->data);
    self->rate_timer_.drain();
    self->pump();
  });
  rate_timer_.start(plan_.rate);
}

void Run::on_tick() {
  Instant now = client::Loop::now();
  if (now >= next_look_) {
    lanes_.tick(now);
    next_look_ = now + look_period;
  }
  if (!pace_ && now - begun_ > connecting_max) {
    trouble_ = "not all connections could be made: " + lanes_.why_not();
    return loop_.stop();
  }
  if (!pace_) return;
  if (now >= next_ring_) {
    lanes_.ask_for_ring();
    next_ring_ = now + ring_period;
  }
  if (interrupt_->came()) pace_->end_at(now);
  if (now - last_expiry_ > expiry_period) expire_silent(now);
  stretches_.on_tick(now, tally_);
  pump();
}

void Run::pump() {
  if (ended_) return;  // a stopped loop still runs the other callbacks of its iteration
  Instant now = client::Loop::now();
  while (!free_.empty()) {
    std::optional<Instant> intended = pace_->next(now);
    if (!intended || !lanes_.any_usable()) break;
    std::size_t slot = free_.back();
    free_.pop_back();
    pace_->begun();
    start(slot, *intended, now);
  }
  const bool ended = pace_->ended(now) || (pace_->out_of_time(now) && !lanes_.any_usable());
  if (free_.size() < operations_.size() || !ended) return;
  ended_ = true;
  tally_.elapsed = now - begun_;
  tally_.offered = pace_->offered(now);
  if (Result<Duration> cpu = cpu_of(plan_.cpu_of)) tally_.nodes_cpu += *cpu;
  tally_.own_cpu += own_cpu();
  loop_.stop();
}

void Run::start(std::size_t slot, Instant intended, Instant now) {
  Operation& operation = operations_[slot];
  operation.what = std::exchange(next_, std::exchange(after_next_, mix_.draw()));
  ledger_.expect(next_.key, after_next_.key);
  operation.intended = intended;
  operation.sent = operation.last_sent = now;
  if (operation.what.kind == Kind::query) {
    operation.inserts = inserts_.count();
    operation.found.clear();
    return send_query(slot, {});
  }
  std::string key = key_name(operation.what.key);
  if (plan_.atomic()) return send_atomic(slot, std::move(key));
  bool replaces = operation.what.kind == Kind::update || operation.what.kind == Kind::removal;
  bool knows_enough = operation.what.kind == Kind::insert || (replaces && !ledger_.context(operation.what.key).empty());
  if (knows_enough || (replaces && plan_.replace)) return send_write(slot, key);
  if (replaces) ++tally_.context_reads;
  send_read(slot, key);
}

void Run::send_read(std::size_t slot, const std::string& key) {
  Operation& operation = operations_[slot];
  operation.stage = Stage::reading;
  operation.must_show = plan_.reads_see_writes() ? ledger_.must_show(operation.what.key) : 0;
  const api::ReadOptions options{plan_.bucket, plan_.r};
  if (plan_.collections > 0)
    return send(slot, key, {protocol::method("item.get"), {collection_of(slot), key}, options, {plan_.timeout}});
  send(slot, key, {protocol::method("kv.get"), {key}, options, {plan_.timeout}});
}

void Run::send_write(std::size_t slot, const std::string& key) {
  Operation& operation = operations_[slot];
  operation.stage = Stage::writing;
  operation.version = ledger_.next_version();
  const bool blind = plan_.replace || !plan_.tracks_keys();
  api::WriteOptions options{plan_.bucket, blind ? "" : ledger_.context(operation.what.key), plan_.w, {}};
  options.ttl = plan_.ttl;
  if (plan_.replace) options.replace = true;
  client::RequestTerms terms{plan_.timeout, (request_ids_.next() >> 11) | 1};
  if (plan_.collections > 0) {
    const std::string collection = collection_of(slot);
    if (operation.what.kind == Kind::removal)
      return send(slot, key, {protocol::method("item.delete"), {collection, key}, options, terms});
    const std::string name = plan_.queries() ? inserted_name(operation.what.key, operation.version) : key;
    const std::string& value = ledger_.value_of(operation.version);
    return send(slot, name, {protocol::method("item.put"), {collection, name, value}, options, terms});
  }
  if (operation.what.kind == Kind::removal)
    return send(slot, key, {protocol::method("kv.delete"), {key}, options, terms});
  send(slot, key, {protocol::method("kv.put"), {key, ledger_.value_of(operation.version)}, options, terms});
}

void Run::send_atomic(std::size_t slot, std::string key) {
  Operation& operation = operations_[slot];
  operation.stage = operation.what.kind == Kind::read ? Stage::reading : Stage::writing;
  api::AtomicOptions options{.bucket = plan_.bucket, .ttl = plan_.ttl};
  if (operation.stage == Stage::reading)
    return send(slot, key, {protocol::method("atomic.get"), {key}, options, {plan_.timeout, 0}});
  const client::RequestTerms terms{plan_.timeout};  // never retried, so the node may use a session of its own
  if (plan_.workload == Workload::atomic_add) {
    key.replace(0, 3, "sum");  // the other workloads' values are not numbers
    return send(slot, key, {protocol::method("atomic.add"), {key, std::int64_t{1}}, options, terms});
  }
  if (plan_.workload == Workload::atomic_cas) options.if_version = ledger_.atomic_version(operation.what.key);
  send(slot, key, {protocol::method("atomic.put"), {key, ledger_.value_of(ledger_.next_version())}, options, terms});
}

void Run::send_query(std::size_t slot, std::string_view cursor) {
  Operation& operation = operations_[slot];
  operation.stage = Stage::reading;
  const RangeQuery query = query_of(operation);
  client::Request request(protocol::method("item.query"), {collection_of(slot)},
                          api::ReadOptions{plan_.bucket, plan_.r}, {plan_.timeout});
  if (!query.reverse) request.add(protocol::range_start, key_name(query.key));
  request.add(protocol::reverse, query.reverse);
  request.add(protocol::limit, std::uint64_t{query.limit - operation.found.size()});
  request.add(protocol::cursor, cursor);
  send(slot, {}, request);
}

RangeQuery Run::query_of(const Operation& operation) const {
  return {operation.what.key, operation.what.limit, plan_.workload == Workload::last, plan_.keys, plan_.collections};
}

std::string Run::collection_of(std::size_t slot) const {
  return collection_name(operations_[slot].what.key % plan_.collections);
}

void Run::send(std::size_t slot, std::string_view key, const client::Request& request) {
  Operation& operation = operations_[slot];
  const bool atomic = request.method().target == protocol::Target::proposer;
  Lane* lane = lanes_.choose(plan_.collections > 0
                                 ? ring::token_of(ring::collection_prefix(plan_.bucket, collection_of(slot)))
                                 : (atomic ? client::atomic_token_of : client::token_of)(plan_.bucket, key));
  if (!lane) return fail_with(slot, "CONNECTION_LOST");
  operation.lane = lane;
  ++lane->in_flight;
  lane->endpoint.send(static_cast<std::uint32_t>(operation.generation) << 16 | static_cast<std::uint32_t>(slot + 1),
                      request);
}

void Run::on_answer(client::Endpoint&, const client::Connection::Answer& answer) {
  if (answer.msgid == ring_msgid) return lanes_.on_ring(answer);
  std::size_t slot = (answer.msgid & 0xffffU) - 1;
  if (slot >= operations_.size() || operations_[slot].generation != answer.msgid >> 16) return;
  Operation& operation = operations_[slot];
  if (operation.stage == Stage::free) return;
  --operation.lane->in_flight;
  operation.lane = nullptr;
  if (answer.failed)
    fail_with(slot, api::name_of(client::decode_error(answer.content).code));
  else if (plan_.atomic())
    on_atomic(slot, answer.content);
  else if (operation.what.kind == Kind::query)
    on_page(slot, answer.content);
  else if (operation.stage == Stage::reading)
    on_read(slot, answer.content);
  else
    on_written(slot, answer.content);
  pump();
}

void Run::on_read(std::size_t slot, wire::Reader result) {
  Operation& operation = operations_[slot];
  api::Result<api::Reading> reading = client::decode<api::Reading>(result);
  if (!reading) return fail_with(slot, api::name_of(reading.error().code));
  if (!Ledger::shows(*reading, operation.must_show)) ++tally_.stale;
  note_siblings(reading->values.size());
  if (!reading->found() && operation.what.kind != Kind::update) ++tally_.missing;
  if (operation.what.kind == Kind::read) return finish(slot);
  ledger_.keep_context(operation.what.key, reading->context);
  operation.last_sent = client::Loop::now();
  send_write(slot, key_name(operation.what.key));
}

void Run::on_written(std::size_t slot, wire::Reader result) {
  Operation& operation = operations_[slot];
  api::Result<api::Written> written = client::decode<api::Written>(result);
  if (!written) return fail_with(slot, api::name_of(written.error().code));
  if (plan_.tracks_keys()) {
    ledger_.acknowledged(operation.what.key, operation.version);
    ledger_.keep_context(operation.what.key, written->context);
  } else if (plan_.queries()) {
    inserts_.add(operation.what.key % plan_.collections, inserted_name(operation.what.key, operation.version));
  }
  note_siblings(written->siblings);
  finish(slot);
}

void Run::on_atomic(std::size_t slot, wire::Reader result) {
  if (plan_.workload == Workload::atomic_add) return finish(slot);
  const Operation& operation = operations_[slot];
  const auto state = client::decode<api::AtomicWritten>(result);  // a get has a subset
  if (!state) return fail_with(slot, api::name_of(state.error().code));
  ledger_.atomic_version(operation.what.key) = state->version;
  if (operation.stage == Stage::writing && !state->applied) return fail_with(slot, "NOT_APPLIED");
  if (!state->found()) ++tally_.missing;
  finish(slot);
}

void Run::on_page(std::size_t slot, wire::Reader result) {
  Operation& operation = operations_[slot];
  auto page = client::decode<api::ScanPage>(result);
  if (!page) return fail_with(slot, api::name_of(page.error().code));
  std::size_t siblings = 0;
  bool has_values = true;
  for (api::ScanItem& item : page->items) {
    has_values = has_values && !item.values.empty();
    siblings = std::max(siblings, item.values.size());
    operation.found.push_back(std::move(item.key));
  }
  note_siblings(siblings);
  const RangeQuery query = query_of(operation);
  if (has_values && operation.found.size() < query.limit && !page->cursor.empty()) {
    operation.last_sent = client::Loop::now();
    return send_query(slot, page->cursor);
  }
  tally_.items += operation.found.size();
  if (!has_values || !query.allows(operation.found))
    ++tally_.wrong_ranges;
  else if (!query.has_loaded(operation.found) || !inserts_.shown(query, operation.found, operation.inserts))
    ++(plan_.reads_see_writes() ? tally_.wrong_ranges : tally_.missing);
  finish(slot);
}

void Run::note_siblings(std::size_t count) {
  if (count > 1) ++tally_.siblings;
  tally_.siblings_most = std::max<std::uint64_t>(tally_.siblings_most, count);
}

void Run::finish(std::size_t slot) {
  const Operation& operation = operations_[slot];
  Instant now = client::Loop::now();
  Times& times = operation.what.kind == Kind::read                ? tally_.reads
                 : operation.what.kind == Kind::query             ? tally_.queries
                 : operation.what.kind == Kind::read_modify_write ? tally_.read_modify_writes
                                                                  : tally_.writes;
  times.response.add(now - operation.intended);
  stretches_.add(operation.stage == Stage::reading, now - operation.intended);
  times.service.add(now - operation.sent);
  ++tally_.done;
  release(slot);
}

void Run::fail_with(std::size_t slot, std::string_view error) {
  ++tally_.errors[std::string(error)];
  // What the write left behind is not known: the next one of this key looks first.
  if (operations_[slot].stage == Stage::writing && plan_.tracks_keys())
    ledger_.keep_context(operations_[slot].what.key, {});
  release(slot);
}

void Run::release(std::size_t slot) {
  Operation& operation = operations_[slot];
  if (operation.lane) --operation.lane->in_flight;
  operation.lane = nullptr;
  operation.stage = Stage::free;
  ++operation.generation;
  free_.push_back(slot);
}

void Run::on_unusable(client::Endpoint& endpoint, const std::string&) {
  for (std::size_t slot = 0; slot < operations_.size(); ++slot) {
    const Operation& operation = operations_[slot];
    if (operation.lane && &operation.lane->endpoint == &endpoint) fail_with(slot, "CONNECTION_LOST");
  }
}

void Run::expire_silent(Instant now) {
  last_expiry_ = now;
  for (std::size_t slot = 0; slot < operations_.size(); ++slot) {
    const Operation& operation = operations_[slot];
    if (operation.stage != Stage::free && now - operation.last_sent > plan_.timeout + grace)
      fail_with(slot, "NO_ANSWER");
  }
}

}  // namespace starling::bench
