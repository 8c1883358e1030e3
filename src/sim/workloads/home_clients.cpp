#include "sim/workloads/home_clients.hpp"

#include <fmt/format.h>

#include <utility>

namespace starling::sim {

HomeClients::HomeClients(LinkedWorlds& worlds, std::uint64_t seed) : worlds_(worlds), random_(~seed * 131) {
  for (SiteIndex site = 0; site < worlds.sites(); ++site) clients_.emplace_back(worlds.world(site), bucket, 1);
}

void HomeClients::start(Instant until, std::size_t writing_sites) {
  for (SiteIndex site = 0; site < worlds_.sites(); ++site) act(site, until, site < writing_sites);
}

void HomeClients::act(SiteIndex site, Instant until, bool writes) {
  worlds_.agenda().after(1ms * static_cast<int>(random_.below(500)), [=, this] {
    if (worlds_.now() >= until) return;
    AtomicOp op{.key = random_.below(keys)};
    if (writes && random_.chance(1, 2)) {
      op.kind = random_.chance(1, 4) ? AtomicOp::Kind::remove : AtomicOp::Kind::put;
      const AtomicHistory& own = clients_[site].history();
      if (!own.empty() && own.back().answer.version > 0U && random_.chance(1, 2)) {
        op.key = own.back().key;
        op.if_version = own.back().answer.version;
      }
    }
    attempt(site, std::move(op), [=, this] { act(site, until, writes); });
  });
}

OpId HomeClients::attempt(SiteIndex site, AtomicOp op, std::function<void()> then) {
  World& world = worlds_.world(site);
  HostIndex host = random_.below(world.hosts());
  while (!world.in_service(host)) host = (host + 1) % world.hosts();
  if (op.kind == AtomicOp::Kind::put) op.value = fmt::format("v{}", ++values_);
  op.has_request_id = false;
  const OpId id = clients_[site].record(std::move(op));
  clients_[site].attempt(id, host, 5s, std::move(then));
  return id;
}

AtomicOp HomeClients::run(SiteIndex site, AtomicOp op) {
  bool has_ended = false;
  const OpId id = attempt(site, std::move(op), [&] { has_ended = true; });
  while (!has_ended) worlds_.agenda().step(unbounded);
  worlds_.world(site).run_for(1ms);
  return clients_[site].history()[id];
}

void HomeClients::promote(SiteIndex site, bool force, const LinkedWorlds::Done& done, std::optional<Duration> timeout) {
  promotions_.push_back({site, worlds_.now(), force});
  const auto on_reply = [this, done, index = promotions_.size() - 1](const Result<port::ClientReply>& reply) {
    if (!reply) return done(std::unexpected(reply.error()));
    const auto& promoted = std::get<port::PromoteReply>(*reply);
    promotions_[index].forced = promoted.forced;
    if (promoted.changed) promotions_[index].moved_by = worlds_.now();
    done({});
  };
  worlds_.ask(site, port::PromoteRequest{.buckets = {Bytes(bucket)}, .force = force, .timeout = timeout}, on_reply);
}

Result<> HomeClients::compare(Route route) {
  for (std::size_t key = 0; key < keys; ++key) {
    const AtomicOp original = run(route.from, {.key = key});
    const AtomicOp copy = run(route.to, {.key = key});
    for (const AtomicOp* read : {&original, &copy})
      if (read->outcome() != Outcome::done) return fail(ErrorCode::unavailable, read->attempts.back().words);
    if (original.answer.value != copy.answer.value || original.answer.version != copy.answer.version)
      return fail(ErrorCode::invalid, fmt::format("atomic key {} is {} at site {}, and {} at site {}", key,
                                                  original.answer.value.value_or("absent"), route.from,
                                                  copy.answer.value.value_or("absent"), route.to));
  }
  return {};
}

AtomicHistory HomeClients::history() const {
  AtomicHistory all;
  for (const AtomicClients& site : clients_) all.insert(all.end(), site.history().begin(), site.history().end());
  return all;
}

}  // namespace starling::sim
