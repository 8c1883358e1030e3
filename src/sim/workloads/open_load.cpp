#include "sim/workloads/open_load.hpp"

#include <fmt/format.h>

#include <cstring>
#include <string>

#include "base/request_name.hpp"
#include "sim/workloads/http_client.hpp"
#include "sim/workloads/redis_client.hpp"
#include "sim/world/connection.hpp"

namespace starling::sim {
namespace {

constexpr std::size_t load_pipeline_reads = 4;
constexpr std::size_t load_collections = 7;

template <class Reply>
std::optional<Error> error_in(const Reply& reply) {
  const auto* failure = std::get_if<port::Failure>(&reply);
  return failure != nullptr ? std::optional(failure->error) : std::nullopt;
}

Error node_has_ended() { return {ErrorCode::connection_lost, "the node has ended"}; }

/// Recovers the code of an error that a text protocol has named.
Error error_named_in(const std::string& text) {
  const auto says = [&](ErrorCode code) { return text.contains(name_of(code)); };
  for (const ErrorCode code : {ErrorCode::in_doubt, ErrorCode::overloaded, ErrorCode::unavailable})
    if (says(code)) return {code, text.substr(0, text.find("(wait"))};
  return {ErrorCode::timed_out, text};
}

}  // namespace

Duration OpenLoad::draw_gap(std::uint64_t per_second) {
  return Duration(random_.below(static_cast<std::uint64_t>(Duration(2s).count()) / per_second));
}

void OpenLoad::offer(std::uint64_t per_second, Duration length) {
  for (const Instant end = world_.now() + length; world_.now() < end; begin()) world_.run_for(draw_gap(per_second));
}

void OpenLoad::offer_meanwhile(std::uint64_t per_second, Duration length) {
  for (Duration at = draw_gap(per_second); at < length; at += draw_gap(per_second))
    world_.agenda().after(at, [this] { begin(); });
}

void OpenLoad::drain() {
  world_.run_until([this] { return waiting_ == 0; }, 10 * config_.timeout);
}

Bytes OpenLoad::draw_value() {
  Bytes value(config_.value_bytes, '\0');
  for (std::size_t at = 0; at + sizeof(std::uint64_t) <= value.size(); at += sizeof(std::uint64_t)) {
    const std::uint64_t word = random_.next() | 0x4040'4040'4040'4040;  // valid in an inline Redis command
    std::memcpy(&value[at], &word, sizeof word);
  }
  return value;
}

ring::Key OpenLoad::key_of(std::size_t number) const {
  number %= config_.keys;
  const std::string name = "load" + std::to_string(number);
  if (config_.shape == Shape::collection)
    return *ring::Key::make_item("", std::to_string(number % load_collections), name);
  if (config_.shape == Shape::redis) return *ring::Key::make_atomic(redis_bucket, name);
  const bool is_atomic = config_.atomic || config_.shape == Shape::lease;
  return *(is_atomic ? ring::Key::make_atomic(config_.bucket, name) : ring::Key::make(config_.bucket, name));
}

port::ClientRequest OpenLoad::read_of(const ring::Key& key, QuorumLevel r) const {
  if (key.kind == ring::KeyKind::atomic) return port::AtomicRequest{key, {}, config_.timeout};
  return port::GetRequest{key, r, config_.timeout};
}

port::ClientRequest OpenLoad::core_request(const ring::Key& key) {
  enum class Kind : std::uint8_t { put, read, overwrite, touch, remove, kinds };
  const std::uint64_t turn = config_.mixed ? requests_.size() % static_cast<std::uint64_t>(Kind::kinds) : 0;
  const Kind kind = config_.reads ? Kind::read : static_cast<Kind>(turn);
  if (kind == Kind::read) return read_of(key, {});
  if (key.kind == ring::KeyKind::atomic) {
    if (idle_sessions_.empty()) idle_sessions_.push_back({random_.nonzero()});
    wire::AtomicOperation put{.kind = wire::AtomicOperation::Kind::put,
                              .value = draw_value(),
                              .request_id = random_.nonzero(),
                              .session = idle_sessions_.back().id,
                              .sequence = idle_sessions_.back().sequence + 1};
    idle_sessions_.pop_back();
    if (config_.shape == Shape::lease) {
      put.if_version = lease_versions_[key.bytes];
      put.ttl_ms = 60'000;
    }
    return port::AtomicRequest{key, std::move(put), config_.timeout};
  }
  const std::uint64_t id = single_write | random_.next() >> 12;
  if (kind == Kind::touch)
    return port::TouchRequest{.key = key, .ttl_ms = 60'000, .timeout = config_.timeout, .request_id = id};
  if (kind == Kind::remove) return port::PutRequest{.key = key, .tombstone = true, .timeout = config_.timeout};
  return port::PutRequest{.key = key,
                          .value = draw_value(),
                          .timeout = config_.timeout,
                          .request_id = id,
                          .replace = kind == Kind::overwrite || config_.shape == Shape::overwrite};
}

gateway::Operation OpenLoad::gateway_operation(const ring::Key& key) {
  namespace op = gateway::op;
  const auto make = [&](std::string_view method, gateway::Action action) {
    const std::uint64_t id = config_.reads ? 0 : single_write | random_.next() >> 12;
    return gateway::Operation{&gateway::method_named(method),
                              {.timeout = config_.timeout, .request_id = id, .large = true},
                              std::move(action)};
  };
  if (config_.shape == Shape::batch) {
    op::Batch batch;
    for (std::size_t item = 0; item < config_.batch_keys; ++item) {
      const ring::Key next = key_of((requests_.size() - 1) * config_.batch_keys + item);
      config_.reads ? batch.items.emplace_back(op::Get{next}) : batch.items.emplace_back(op::Put{next, draw_value()});
    }
    return make(config_.reads ? "kv.mget" : "kv.mput", std::move(batch));
  }
  if (!config_.reads) return make(config_.shape == Shape::scan ? "kv.put" : "item.put", op::Put{key, draw_value()});
  if (config_.shape == Shape::scan) return make("kv.scan", op::Scan{.limit = 40});
  const Bytes collection = ring::collection_prefix("", key.collection());
  if (!config_.watches) return make("item.query", op::Query{.range = {collection}, .packs = true});
  // Equal watches would share their reads.
  return make("item.watch", op::WatchItems{.range = {collection, fmt::format("a{}", requests_.size())}});
}

void OpenLoad::begin() {
  if (waiting_ >= config_.connections) return;
  Request& request = requests_.emplace_back(key_of(requests_.size()), world_.now());
  ++waiting_;
  const Done done = [this, &request](std::optional<Error> error) {
    --waiting_;
    request.ended = world_.now();
    request.error = std::move(error);
  };
  Host& host = world_.host(config_.hosts[requests_.size() % config_.hosts.size()]);
  if (config_.shape <= Shape::lease) return ask_core(host, request.key, done);
  if (config_.shape == Shape::redis) return ask_redis(host, done);
  if (config_.shape == Shape::http) return ask_http(host, request.key, done);
  call(host, gateway_operation(request.key), [done](const std::optional<Results>& results) {
    if (!results) return done(node_has_ended());
    for (const auto& [index, part] : results->parts)
      if (const auto error = error_in(part)) return done(error);
    done(error_in(results->outcome));
  });
}

void OpenLoad::ask_core(Host& host, const ring::Key& key, Done done) {
  port::ClientRequest request = core_request(key);
  const auto* atomic = std::get_if<port::AtomicRequest>(&request);
  const Session session =
      atomic != nullptr ? Session{atomic->operation.session, atomic->operation.sequence} : Session{};
  const auto on_reply = [this, &key, session, done = std::move(done)](const std::optional<port::ClientReply>& reply) {
    if (!reply) return done(node_has_ended());
    const auto error = error_in(*reply);
    if (session.id != 0 && !(error && error->code == ErrorCode::in_doubt)) idle_sessions_.push_back(session);
    if (config_.shape == Shape::lease && !error)
      lease_versions_[key.bytes] = std::get<port::AtomicReply>(*reply).version;
    done(error);
  };
  host.ask(std::move(request), on_reply, {.user = config_.user});
}

void OpenLoad::ask_redis(Host& host, Done done) {
  std::vector<Bytes> commands;
  const std::size_t number = requests_.size() - 1;
  if (!config_.reads) commands.push_back(fmt::format("SET {} {}", key_of(number).key(), draw_value()));
  for (std::size_t read = 0; config_.reads && read < load_pipeline_reads; ++read)
    commands.push_back(fmt::format("GET {}", key_of(number * load_pipeline_reads + read).key()));
  send_pipeline(host, commands, {}, [done = std::move(done), sent = commands.size()](const auto& replies) {
    for (const RedisReply& reply : replies)
      if (reply.error) return done(error_named_in(reply.error->message));
    done(replies.size() == sent ? std::nullopt : std::optional(node_has_ended()));
  });
}

void OpenLoad::ask_http(Host& host, const ring::Key& key, Done done) {
  const std::string target =
      fmt::format("/v2/{}/{}?timeout={}ms", config_.reads ? "raw" : "kv", key.key(), config_.timeout / 1ms);
  const HttpRequest request = config_.reads ? HttpRequest{"GET", target} : HttpRequest{"PUT", target, draw_value()};
  send_http(host, request, [this, done = std::move(done)](const HttpResponse& response) {
    if (response.status == 0) return done(node_has_ended());
    if (response.status >= 300) return done(error_named_in(response.body));
    const bool is_whole = !config_.reads || response.body.size() == config_.value_bytes;
    done(is_whole ? std::nullopt : std::optional(Error{ErrorCode::timed_out, "the download was cut short"}));
  });
}

std::optional<bool> OpenLoad::exists(const Request& request) {
  const auto reply = world_.ask(0, read_of(request.key, {QuorumLevel::Kind::all}));
  if (const auto* plain = reply ? std::get_if<port::GetReply>(&*reply) : nullptr) return !plain->values.empty();
  if (const auto* atomic = reply ? std::get_if<port::AtomicReply>(&*reply) : nullptr) return atomic->found();
  return std::nullopt;
}

}  // namespace starling::sim
