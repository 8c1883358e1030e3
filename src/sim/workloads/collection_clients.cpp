#include "sim/workloads/collection_clients.hpp"

#include <algorithm>
#include <memory>

namespace starling::sim {
namespace {

using Ranged = Op::Ranged;

/// The timeout of a watch that is to find nothing.
constexpr Duration brief_wait = 100ms;

gateway::Operation next_request(const Query& query, Duration wait) {
  const ring::Key any = plain_key(query.keys.begin()->second);
  ring::ItemRange range{ring::collection_prefix(any.bucket(), any.collection()), query.start, query.end, query.reverse};
  range.keep_prefix(query.prefix);
  const Bytes cursor = query.pages.empty() ? Bytes() : query.pages.back().cursor;
  if (query.kind == Ranged::remove)
    return {&gateway::method_named("item.delete_range"), {}, gateway::op::DeleteRange{range, cursor}};
  if (query.kind == Ranged::watch)
    return {&gateway::method_named("item.watch"),
            {.timeout = wait, .keys_only = query.names_only},
            gateway::op::WatchItems{range, cursor, query.from_now && query.pages.empty(), query.limit}};
  using Shows = gateway::op::Query::Shows;
  const bool counts = query.kind == Ranged::count;
  return {&gateway::method_named(counts ? "item.count" : "item.query"),
          {.keys_only = query.names_only},
          gateway::op::Query{.range = range,
                             .cursor = cursor,
                             .limit = query.limit,
                             .shows = counts ? Shows::count : Shows::values,
                             .packs = true}};
}

}  // namespace

void CollectionClients::start(Instant until, bool only_majorities) {
  until_ = until;
  pace_ = std::max<Duration>((until - world_.now()) / 30, 1ms);
  writers_.start(until, only_majorities);
  for (const bool is_late : {false, true}) {
    browse(clients_.add_client({.attempts = 2}));
    after_pause(is_late ? 25 * pace_ : pace_, [this] { follow(draw(Ranged::watch, clients_.add_client({}))); });
  }
}

void CollectionClients::after_pause(Duration longest, std::function<void()> next) {
  const Instant at = world_.now() + Duration(random_.below(static_cast<std::uint64_t>(longest.count())));
  if (at < until_) world_.agenda().at(at, std::move(next));
}

void CollectionClients::browse(std::size_t client) {
  after_pause(pace_, [this, client] {
    const std::uint64_t choice = random_.below(30);
    follow(draw(choice == 0 ? Ranged::remove : choice <= 4 ? Ranged::count : Ranged::query, client));
  });
}

Bytes CollectionClients::draw_name(std::size_t among) { return sort_key_of(first_item_key + random_.below(among)); }

Query& CollectionClients::draw(Ranged kind, std::size_t client) {
  Query query{.kind = kind, .client = client};
  query.strength = random_.chance(1, 12) && kind != Ranged::watch ? Op::Strength::all : writers_.draw_strength();
  if (random_.chance(1, 4)) query.start = draw_name(items);
  if (random_.chance(1, 4)) query.end = draw_name(items);
  if (!query.end.empty() && query.end < query.start) std::swap(query.start, query.end);
  if (random_.chance(1, kind == Ranged::remove ? 2 : 5)) query.prefix = draw_name(items / 4);
  if (kind == Ranged::query || kind == Ranged::watch) {
    (kind == Ranged::query ? query.reverse : query.from_now) = random_.chance(1, 3);
    query.limit = static_cast<std::uint32_t>(random_.below(5));
    query.names_only = random_.chance(1, 4);
  }
  return open(std::move(query), static_cast<KeyUse>(random_.below(key_uses)));
}

Query& CollectionClients::open(Query query, KeyUse use) {
  for (std::size_t key = first_item_key; key < first_item_key + items; ++key)
    if ((key % key_uses == overwritten) == (use == overwritten)) query.keys.emplace(sort_key_of(key), key);
  return queries_.emplace_back(std::move(query));
}

/// Some pauses between pages are long enough for writes, faults and ring changes.
void CollectionClients::follow(Query& query) {
  const Duration wait = 1s + 1ms * static_cast<int>(random_.below(2000));
  const OpId id = advance(query, clients_.draw_host(query.client), wait);
  clients_.then(id, [this, &query, id] {
    const bool failed = history_.ops[id].outcome != Outcome::done;
    const bool gives_up = failed && (query.kind == Ranged::remove || random_.chance(1, 2));
    if (!failed && world_.now() < until_ && random_.chance(1, 10)) write_listed(query);
    if (query.kind != Ranged::watch && (query.finished() || gives_up)) return browse(query.client);
    const bool pauses = failed || random_.chance(1, query.kind == Ranged::watch ? 2 : 8);
    after_pause(pauses ? 2 * pace_ : pace_ / 20, [this, &query] { follow(query); });
  });
}

void CollectionClients::write_listed(const Query& query) {
  const std::vector<Query::Item>& listed = query.pages.back().items;
  if (listed.empty()) return;
  const Query::Item& item = listed[random_.below(listed.size())];
  if (item.values.empty() || !query.keys.contains(item.name)) return;
  const std::size_t key = query.keys.at(item.name);
  clients_.learn_listed(query.client, key, {item.name, item.values, item.context});
  const Op write = writers_.draw_write(query.client, key);
  clients_.then(clients_.submit(write, clients_.draw_host(query.client), write.kind == Op::Kind::touch), {});
}

OpId CollectionClients::advance(Query& query, HostIndex host, Duration wait) {
  const Op op{
      .client = query.client, .key = query.keys.begin()->second, .strength = query.strength, .ranged = query.kind};
  if (query.kind == Ranged::remove) return delete_range(query, op, host, next_request(query, wait));
  return clients_.submit_ranged(op, host, next_request(query, wait),
                                [this, &query](OpId id, const auto& outcome) { record_page(query, id, outcome); });
}

void CollectionClients::record_page(Query& query, OpId request, const gateway::Outcome& outcome) {
  const auto* reply = std::get_if<port::ScanReply>(&outcome);
  const auto* failure = std::get_if<port::Failure>(&outcome);
  Query::Page page{.request = request, .more = true, .restarts = true};
  if (reply != nullptr) {
    page = {.request = request, .count = reply->count, .cursor = reply->cursor, .more = reply->more};
    for (const auto& item : reply->items) page.items.push_back({item.key, item.values, item.context, item.deleted});
    for (std::size_t i = 0; reply->packed && i < reply->packed->size(); ++i) {
      const format::ItemPage& items = *reply->packed;
      page.items.push_back({Bytes(items[i].sort_key), {Bytes(items[i].value)}, Bytes(items.context(i))});
    }
  } else if (failure == nullptr || failure->error.code != ErrorCode::position_expired) {
    return;
  }
  if (query.kind == Ranged::watch && find_disturbance) page.disturbance = find_disturbance(history_.ops[request]);
  query.pages.push_back(std::move(page));
}

/// The result does not name the deleted items, so this observes the pages that the gateway reads. Each of their items
/// counts as deleted without a context, and the rest of the range as found absent.
OpId CollectionClients::delete_range(Query& query, const Op& op, HostIndex host, const gateway::Operation& request) {
  const auto deletes = std::make_shared<std::vector<std::pair<OpId, Query::Item>>>();
  const auto observe = [=, this, &query, began = world_.now()](const port::ClientReply& reply) {
    const auto* page = std::get_if<port::ScanReply>(&reply);
    if (page == nullptr) return;
    for (const auto& item : page->items) {
      const OpId id = record_delete({.kind = Op::Kind::remove,
                                     .client = op.client,
                                     .key = query.keys.at(item.key),
                                     .strength = op.strength,
                                     .began = began,
                                     .attempts = {{.host = host, .began = began}}});
      deletes->emplace_back(id, Query::Item{.name = item.key, .deleted = item.deleted});
    }
  };
  const auto conclude = [this, &query, deletes](OpId id, const gateway::Outcome& outcome) {
    const auto* failure = std::get_if<port::Failure>(&outcome);
    if (failure && failure->error.code == ErrorCode::in_doubt) return;
    record_page(query, id, outcome);
    for (const auto& [one, item] : *deletes) {
      Op& write = history_.ops[one];
      write.covers.clear();
      write.unread = true;
      write.ended = write.attempts[0].ended = world_.now();
      write.outcome = write.attempts[0].outcome = failure ? Outcome::refused : Outcome::done;
      if (!failure) query.pages.back().items.push_back(item);
    }
  };
  return clients_.submit_ranged(op, host, request, conclude, observe);
}

/// Records a delete as in doubt. Its context has been read, so it can cover no later put.
OpId CollectionClients::record_delete(Op op) {
  op.ended = world_.now();
  op.site = world_.config().site;
  op.outcome = Outcome::in_doubt;
  for (OpId id = 0; id < history_.ops.size(); ++id)
    if (const Op& put = history_.ops[id];
        put.key == op.key && put.kind == Op::Kind::put && put.outcome != Outcome::refused)
      op.covers.insert(id);
  history_.ops.push_back(std::move(op));
  return history_.ops.size() - 1;
}

std::vector<HostIndex> CollectionClients::ready_hosts() {
  std::vector<HostIndex> hosts;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.host(host).ready() && world_.host(host).policy()->allows(ring::Feature::collections))
      hosts.push_back(host);
  return hosts;
}

const Op& CollectionClients::await_page(Query& query, HostIndex host) {
  const OpId id = advance(query, host, brief_wait);
  world_.run_until([&] { return history_.ops[id].outcome != Outcome::pending; }, 1min);
  return history_.ops[id];
}

/// The expiry sweep still writes, so only an unchanged item is a repeat.
std::optional<std::string> CollectionClients::catch_up(Query& watch, Duration within) {
  const std::vector<HostIndex> hosts = ready_hosts();
  const Instant end = world_.now() + within;
  std::vector<Query::Item> delivered;
  std::ptrdiff_t before_waiting = 0;  // so many of these
  for (std::size_t turn = 0, quiet = 0; quiet < hosts.size(); ++turn) {
    const Op& op = await_page(watch, hosts[turn % hosts.size()]);
    if (world_.now() >= end) return "a watch of a quiet collection never catches up. " + op.words;
    if (op.attempts.back().error == ErrorCode::position_expired) {
      delivered.clear();
      before_waiting = 0;
    }
    if (op.outcome == Outcome::done) {
      for (const Query::Item& item : watch.pages.back().items) {
        if (std::count(delivered.begin(), delivered.begin() + before_waiting, item) > 0)
          return "a watch of a quiet collection repeats an item";
        delivered.push_back(item);
      }
    }
    const bool waited = op.outcome == Outcome::done && watch.pages.back().items.empty() && !watch.pages.back().more;
    quiet = waited ? quiet + 1 : 0;
    if (waited) before_waiting = std::ssize(delivered);
  }
  watch.caught_up = world_.now();
  return std::nullopt;
}

/// An item leaves a query at its deadline, and the copy only with the sweep. So a difference gets time to pass.
std::optional<std::string> CollectionClients::complete_copy(Query& watch, Duration within) {
  for (const Instant end = world_.now() + within;; world_.run_for(2s)) {
    if (auto fault = catch_up(watch, within)) return fault;
    Query all{.client = Clients::no_habits, .keys = watch.keys};
    await_page(all, ready_hosts().front());
    watch.final_items = all.finished() ? std::optional(all.pages.back().items) : std::nullopt;
    if ((watch.final_items && watch.wrong_in_copy().empty()) || world_.now() >= end) return std::nullopt;
  }
}

void CollectionClients::verify(Duration within, const std::vector<World*>& other_sites, Verdict& verdict) {
  if (queries_.empty() || ready_hosts().empty()) return;
  for (Query& query : queries_)
    if (const auto fault = query.kind == Ranged::watch ? complete_copy(query, within) : std::nullopt)
      verdict.report("watches", query.keys.begin()->second, *fault, {history_.ops.size() - 1});
  for (const HostIndex host : ready_hosts())
    for (const KeyUse use : {overwritten, with_siblings}) await_page(open({.client = Clients::no_habits}, use), host);
  writers_.verify(within, other_sites, verdict);
}

}  // namespace starling::sim
