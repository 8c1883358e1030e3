#include "sim/workloads/marked_data.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "base/printable.hpp"
#include "sim/workloads/redis_client.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {
namespace {

constexpr BytesView marked_bucket = "marked";
constexpr std::size_t small_chunk_bytes = 512;
constexpr QuorumLevel of_all{QuorumLevel::Kind::all};
constexpr QuorumLevel of_majority{QuorumLevel::Kind::quorum};

port::PutRequest overwrite(ring::Key key, Bytes value) {
  return {.key = std::move(key), .value = std::move(value), .w = of_all, .replace = true};
}

}  // namespace

HostIndex MarkedData::any_host() {
  HostIndex host = hosts_[random_.below(hosts_.size())];
  while (!world_.host(host).up()) host = hosts_[random_.below(hosts_.size())];
  return host;
}

std::optional<port::ClientReply> MarkedData::ask(const port::ClientRequest& request) {
  std::string error = "no answer";
  for (int attempt = 0; attempt < 60 && failure_.empty(); ++attempt, world_.run_for(1s)) {
    auto reply = world_.ask(any_host(), request);
    const auto* failure = reply ? std::get_if<port::Failure>(&*reply) : nullptr;
    if (reply && failure == nullptr) return reply;
    if (failure != nullptr) error = failure->error.message;
  }
  if (failure_.empty()) failure_ = "a request for marked data keeps failing: " + error;
  return std::nullopt;
}

/// Leaves the loser in the row.
void MarkedData::overwrite_concurrently(const ring::Key& key) {
  const Bytes values[] = {fmt::format("<race {}a>", ++marks_), fmt::format("<race {}b>", marks_)};
  for (const Bytes& value : values) world_.host(any_host()).ask(overwrite(key, value), [](const auto&) {});
  world_.run_for(3s);
  const auto read = ask(port::GetRequest{key, of_all});
  if (!read || std::get<port::GetReply>(*read).values.size() != 1) return;
  kept_[key] = std::get<port::GetReply>(*read).values.front();
  losers_.push_back(values[kept_[key] == values[0] ? 1 : 0]);
}

void MarkedData::put_large(const ring::Key& key, const Bytes& value) {
  const auto is_done = std::make_shared<bool>();
  gateway::Operation put{&gateway::method_named("kv.put"), {}, gateway::op::Put{.key = key, .read_first = true}};
  put.streamed = value.size();
  Host& host = world_.host(any_host());
  host.gateway()->chunk_bytes = host.gateway()->inline_bytes_max = small_chunk_bytes;
  call(
      host, std::move(put), [is_done](const auto&) { *is_done = true; }, value);
  world_.run_until([&] { return *is_done; }, 1min);
}

void MarkedData::run_redis(const std::vector<Bytes>& commands) {
  for (int attempt = 0; attempt < 60; ++attempt, world_.run_for(1s)) {
    const auto replies = std::make_shared<std::optional<std::vector<RedisReply>>>();
    send_pipeline(world_.host(any_host()), commands, {}, [replies](auto all) { *replies = std::move(all); });
    world_.run_until([&] { return replies->has_value(); }, 1min);
    const auto has_failed = [](const RedisReply& reply) { return reply.error.has_value(); };
    if (*replies && (*replies)->size() == commands.size() && std::ranges::none_of(**replies, has_failed)) return;
  }
  failure_ = "Redis commands for marked data keep failing";
}

void MarkedData::write_some(std::vector<port::ClientRequest>& removals) {
  using Kind = wire::AtomicOperation::Kind;
  const auto plain = [&](const Bytes& name) { return ring::Key::make(marked_bucket, name).value(); };
  const auto atomic = [&](const Bytes& name) { return ring::Key::make_atomic(marked_bucket, name).value(); };
  const Bytes padding(random_.below(3000), '.');
  const Bytes name = fmt::format("kept {}", ++marks_);

  for (const ring::Key& key : {plain(mark("key")), ring::Key::make(mark("bucket"), "key").value(),
                               ring::Key::make_item(marked_bucket, mark("collection"), mark("item")).value()}) {
    ask(overwrite(key, mark("value") + padding));
    removals.push_back(port::PutRequest{.key = key, .tombstone = true, .w = of_majority});
  }
  ask(overwrite(plain(name), padding + mark("overwritten")));
  removals.push_back(overwrite(plain(name), kept_[plain(name)] = name + padding));
  std::get<port::PutRequest>(removals.back()).w = of_majority;
  ask(port::PutRequest{.key = plain(mark("expiring key")), .value = mark("expired"), .ttl_ms = 1000});
  overwrite_concurrently(plain("raced " + name));

  const ring::Key removed = atomic(mark("atomic key"));
  ask(port::AtomicRequest{removed, {.kind = Kind::put, .value = mark("atomic value")}});
  removals.push_back(port::AtomicRequest{removed, {.kind = Kind::remove}});
  ask(port::AtomicRequest{atomic(mark("lease")), {.kind = Kind::put, .value = mark("holder"), .ttl_ms = 1000}});
  ask(port::AtomicRequest{atomic(name), {.kind = Kind::put, .value = mark("atomic overwritten")}});
  removals.push_back(port::AtomicRequest{atomic(name), {.kind = Kind::put, .value = kept_[atomic(name)] = name}});

  const std::uint64_t number = ++marks_;
  run_redis({fmt::format("DEL marked{}", number), fmt::format("RPUSH marked{} \"{}\" kept", number, mark("element")),
             fmt::format("LPOP marked{}", number), fmt::format("SET swapped{} \"{}\"", number, mark("swapped")),
             fmt::format("GETSET swapped{} kept", number)});

  const ring::Key large = plain(mark("large key"));
  put_large(large, mark("chunk") + Bytes(3 * small_chunk_bytes, '.'));
  removals.push_back(port::PutRequest{.key = large, .tombstone = true, .w = of_majority});
}

/// A clean stop saves the index, which has names.
void MarkedData::restart(HostIndex index) {
  Host& host = world_.host(index);
  host.ask_to_stop();
  world_.run_until([&] { return !host.up(); }, 1min);
  host.kill();
  host.start();
  world_.run_until([&] { return host.ready(); }, 1min);
}

std::string MarkedData::write_and_remove() {
  std::vector<port::ClientRequest> removals;
  for (int round = 0; round < 8; ++round) write_some(removals);
  for (const HostIndex host : hosts_) restart(host);
  world_.run_for(10s);
  // The replica that misses the second half gets it by hints or anti-entropy.
  Host& absent = world_.host(any_host());
  for (std::size_t i = 0; i < removals.size(); ++i) {
    if (i == removals.size() / 2 && ring_of(world_)->preference_list({0}).size() >= 3) absent.kill();
    ask(removals[i]);
  }
  absent.start();
  return failure_;
}

std::string MarkedData::find_removed() const {
  for (const HostIndex host : hosts_) {
    vfs::FileSystem* files = world_.host(host).disk().files();
    if (files == nullptr) continue;
    for (const auto& [name, id] : files->names()) {
      const BytesView bytes = files->file(id).bytes();
      std::size_t at = bytes.find("<gone ");
      for (const Bytes& loser : losers_) at = std::min(at, bytes.find(loser));
      if (at != BytesView::npos)
        return fmt::format("{} of host {} has {}", name, host, printable(bytes.substr(at, 32)));
    }
  }
  return {};
}

std::string MarkedData::check_kept() {
  for (const auto& [key, value] : kept_) {
    const bool is_atomic = ring::is_register(key.kind);
    const auto read = is_atomic ? ask(port::AtomicRequest{key}) : ask(port::GetRequest{key, of_all});
    if (!read) break;
    if (is_atomic ? std::get<port::AtomicReply>(*read).value != value
                  : std::get<port::GetReply>(*read).values != std::vector{value})
      return fmt::format("{} has lost its value", printable(key.bytes));
  }
  return failure_;
}

}  // namespace starling::sim
