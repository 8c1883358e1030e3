#include "sim/workloads/atomic_clients.hpp"

#include <algorithm>
#include <array>

#include "base/ensure.hpp"
#include "sim/workloads/redis_client.hpp"

namespace starling::sim {

namespace {

constexpr Duration watch_timeout = 200ms;

AtomicAnswer answer_to(const AtomicOp& op, const port::AtomicReply& reply) {
  AtomicAnswer answer{.applied = reply.applied, .found = reply.found(), .version = reply.version};
  // The gateway shows no value for these either.
  const bool hides_value = op.kind == (reply.applied ? AtomicOp::Kind::put : AtomicOp::Kind::add);
  if (reply.found() && !hides_value) answer.value = reply.value;
  if (!reply.applied) answer.expires = reply.ttl_ms != 0;
  return answer;
}

using AtomicOutcome = std::optional<Result<AtomicAnswer>>;  ///< nothing: there was no answer

void record_outcome(AtomicOp& op, const Result<AtomicAnswer>& answer) {
  Attempt& attempt = op.attempts.back();
  if (!answer) {
    attempt.error = answer.error().code;
    attempt.words = answer.error().message;
    attempt.outcome = attempt.error == ErrorCode::in_doubt ? Outcome::in_doubt : Outcome::refused;
    return;
  }
  attempt.outcome = Outcome::done;
  op.answer = *answer;
}

AtomicOutcome read_outcome(const AtomicOp& op, const std::optional<Results>& results) {
  if (!results) return std::nullopt;
  if (const auto* failure = std::get_if<port::Failure>(&results->outcome)) return std::unexpected(failure->error);
  return answer_to(op, std::get<port::AtomicReply>(results->outcome));
}

AtomicOutcome read_outcome(const AtomicOp& op, const std::optional<RedisReply>& reply) {
  if (!reply) return std::nullopt;
  if (!reply->error) return redis_answer(op, *reply);
  if (reply->error->message.contains("not an integer")) return AtomicAnswer{.found = true};
  return std::unexpected(*reply->error);
}

const port::ScanReply* page_in(const std::optional<Results>& results) {
  return results ? std::get_if<port::ScanReply>(&results->outcome) : nullptr;
}

AtomicListing listing_of(const port::ScanReply& page, Instant began, Instant ended) {
  AtomicListing listing{began, ended};
  for (const auto& item : page.items)
    listing.items[History::key_of(item.key).value()] = {
        .found = !item.deleted,
        .value = item.values.empty() ? std::nullopt : std::optional(item.values[0]),
        .version = item.version};
  return listing;
}

constexpr BytesView atomic_collection = "registers";

}  // namespace

ring::Key AtomicClients::key_numbered(std::size_t key) const {
  if (uses_items()) return ring::Key::make_item(bucket_, atomic_collection, History::key_name(key))->atomic_item();
  return *ring::Key::make_atomic(bucket_, History::key_name(key));
}

void AtomicClients::use_items() {
  const ring::PolicyChange change{.kind = ring::PolicyChange::Kind::set_bucket,
                                  .bucket = {.bucket = bucket_, .atomic_items = true}};
  const auto reply = world_.ask(0, port::PolicyRequest{change});
  const auto* declared = reply ? std::get_if<port::PolicyReply>(&*reply) : nullptr;
  if (declared != nullptr && declared->unaware.empty()) range_ = {ring::collection_prefix(bucket_, atomic_collection)};
}

void AtomicClients::watch(HostIndex host, std::function<void()> then) {
  const auto ended = std::make_shared<bool>();
  const auto end = [=, this, began = world_.now()](const std::optional<Results>& results) {
    if (std::exchange(*ended, true)) return;
    const auto* failure = results ? std::get_if<port::Failure>(&results->outcome) : nullptr;
    if (failure != nullptr && failure->error.code == ErrorCode::position_expired) {
      position_.clear();
      copy_.clear();
    } else if (const auto* page = page_in(results)) {
      position_ = page->cursor;
      listings_.emplace_back(listing_of(*page, began, world_.now())).partial = true;
      for (const auto& [key, item] : listings_.back().items) copy_[key] = item.version.value();
    }
    then();
  };
  world_.agenda().after(3s, [end] { end(std::nullopt); });
  const gateway::op::WatchItems request{.range = range_.value(), .position = position_, .limit = 5};
  if (world_.host(host).up())
    call(world_.host(host), {&gateway::method_named("item.watch"), {.timeout = watch_timeout}, request}, end);
}

bool AtomicClients::copy_equals(const AtomicListing& listing) const {
  auto rest = copy_;
  for (const auto& [key, item] : listing.items)
    if (std::exchange(rest[key], 0) != item.version) return false;
  return std::ranges::all_of(rest, [](const auto& entry) { return entry.second == 0; });
}

OpId AtomicClients::record(AtomicOp op) {
  op.site = world_.config().site;
  history_.push_back(std::move(op));
  return history_.size() - 1;
}

gateway::Operation AtomicClients::request_of(OpId id) const {
  using enum wire::AtomicOperation::Kind;
  constexpr std::array methods{std::pair{"atomic.get", get}, std::pair{"atomic.put", put},
                               std::pair{"atomic.delete", remove}, std::pair{"atomic.add", add}};
  const AtomicOp& op = history_[id];
  const auto [method, kind] = methods.at(static_cast<std::size_t>(op.kind));
  wire::AtomicOperation operation{.kind = kind, .value = op.value, .addend = op.addend, .if_version = op.if_version};
  if (op.ttl) operation.ttl_ms = *op.ttl / 1ms;
  operation.keep_ttl = op.keep_ttl;
  operation.request_id = op.has_request_id ? id + 1 : 0;
  if (op.has_request_id && op.client % 2 == 1) {
    operation.session = op.client;
    operation.sequence = id + 1;
  }
  if (op.watched_version)
    return {&gateway::method_named("atomic.watch"),
            {.timeout = watch_timeout},
            gateway::op::Atomic{.key = key_numbered(op.key), .watched_version = op.watched_version}};
  if (op.has_request_id && std::ranges::count(op.attempts, Outcome::in_doubt, &Attempt::outcome) > 0)
    operation.retry_age_ms = (world_.now() - op.began()) / 1ms;
  return {&gateway::method_named(method), {}, gateway::op::Atomic{key_numbered(op.key), std::move(operation)}};
}

void AtomicClients::attempt(OpId id, HostIndex host, Duration hang_up, std::function<void()> then) {
  const std::size_t number = history_[id].attempts.size();
  history_[id].attempts.push_back({.host = host, .began = world_.now(), .hung_up = hang_up < 1s});
  const bool listens = world_.host(host).up();
  const auto finish = [=, this, then = std::move(then)](const AtomicOutcome& answer) {
    Attempt& attempt = history_[id].attempts[number];
    if (attempt.outcome != Outcome::pending) return;
    attempt.ended = world_.now();
    if (answer) {
      record_outcome(history_[id], *answer);
    } else {
      attempt.outcome = listens ? Outcome::in_doubt : Outcome::refused;
      attempt.words = listens ? "no answer" : "connection refused";
    }
    if (then) then();
  };
  const auto on_reply = [=, this](const auto& reply) { finish(read_outcome(history_[id], reply)); };
  if (listens && uses_redis(history_[id].client))
    call_redis(world_.host(host), redis_commands(history_[id], id % 2 == 0), on_reply);
  else if (listens)
    call(world_.host(host), request_of(id), on_reply);
  world_.agenda().after(listens ? hang_up : 100us, [finish] { finish(std::nullopt); });
}

void AtomicClients::hang_up(OpId id) {
  Attempt& attempt = history_[id].attempts.back();
  if (attempt.outcome != Outcome::pending) return;
  attempt.ended = world_.now();
  attempt.outcome = Outcome::in_doubt;
  attempt.words = "no answer";
}

void AtomicClients::list(std::size_t client, HostIndex host, bool keys_only) {
  const auto add_item = [](AtomicListing& listing, BytesView name, AtomicAnswer item) {
    const auto key = History::key_of(name);
    ensure(key && listing.items.emplace(*key, std::move(item)).second, "a listing has each atomic key once");
  };
  const Instant began = world_.now();
  if (uses_redis(client))
    return call_redis(world_.host(host), {"KEYS *"}, [=, this](const std::optional<RedisReply>& reply) {
      if (!reply || reply->error) return;
      AtomicListing& listing = listings_.emplace_back(AtomicListing{began, world_.now()});
      for (const auto& name : reply->items) add_item(listing, name.value_or(""), {.found = true});
    });
  if (uses_items())
    return call(world_.host(host),
                {&gateway::method_named("item.query"), {.keys_only = keys_only}, gateway::op::Query{*range_}},
                [=, this](const std::optional<Results>& results) {
                  if (const auto* page = page_in(results); page != nullptr && page->cursor.empty())
                    listings_.push_back(listing_of(*page, began, world_.now()));
                });
  const gateway::op::Scan scan{.bucket = bucket_, .limit = 5, .atomic = true};
  call(world_.host(host), {&gateway::method_named("atomic.scan"), {.keys_only = keys_only, .all_pages = true}, scan},
       [=, this](const std::optional<Results>& results) {
         if (!results || !std::holds_alternative<gateway::Done>(results->outcome)) return;
         AtomicListing listing{began, world_.now()};
         for (const auto& [index, page] : results->parts) {
           if (std::holds_alternative<port::Failure>(page)) return;
           for (const auto& item : std::get<port::ScanReply>(page).items) {
             ensure(item.values.size() == (keys_only ? 0 : 1), "an atomic key has one value");
             const auto value = keys_only ? std::nullopt : std::optional(item.values[0]);
             add_item(listing, item.key, {.found = true, .value = value, .version = item.version});
           }
         }
         listings_.push_back(std::move(listing));
       });
}

}  // namespace starling::sim
