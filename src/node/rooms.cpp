#include "node/rooms.hpp"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include "port/own_request.hpp"

namespace starling::node {

namespace {

constexpr Duration stop_patience = 5s;

topology::FoundingConfig founding_config(const Config& config, const storage::BootRecord& boot,
                                         const port::SecretSource& secrets) {
  return {.node = boot.node,
          .name = config.name,
          .zone = config.zone,
          .machine = config.machine,
          .weight = config.weight,
          .peer = config.peer,
          .replicas = config.replicas.value_or(3),
          .partitions = config.partitions,
          .expected_nodes = config.expected_nodes,
          .speaks = config.speaks,
          .secrets = std::ref(secrets),
          .announces_name = config.announces_name,
          .takes_over = config.join_at_once,
          .installation = config.installation,
          .node_count = config.node_count};
}

wire::MemberUpdate self_update(const Config& config, const storage::BootRecord& boot) {
  return {.node = boot.node,
          .generation = boot.generation,
          .nonce = boot.nonce,
          .name = config.name,
          .zone = config.zone,
          .weight = config.weight,
          .peer = config.peer,
          .client = config.client,
          .speaks = config.speaks,
          .release = config.release,
          .machine = config.machine};
}

/// Of the command that asks for it, not of its answer: by then the request may have been given up, and
/// storage keeps the hint all the same.
bool leaves_hint(const storage::Command& command) {
  const auto* put = std::get_if<storage::Put>(&command);
  return (put && !put->hinted.empty()) || std::holds_alternative<storage::KeepHint>(command) ||
         std::holds_alternative<storage::KeepPayload>(command) || std::holds_alternative<storage::MoveHints>(command);
}

}  // namespace

Rooms::Rooms(Config configured, storage::BootRecord booted, Random chance, port::SecretSource source)
    : config(std::move(configured)),
      boot(std::move(booted)),
      random(chance),
      secrets(std::move(source)),
      memory(recall(boot)),
      founding(founding_config(config, boot, secrets), memory.cluster, random.fork()),
      votes(boot.node, random.fork()),
      membership(config.gossip, self_update(config, boot), random.fork()),
      boot_id_check(boot, config.peer, tickets),
      recovering(boot) {}

void Rooms::after_step(std::size_t effects_before, Instant now, port::Outbox& out) {
  if (!cluster) start.find_ring(*this, now, out);
  if (cluster) {
    update_time(now, out);
    cluster->after_step(now, out);
    if (disk.is_short_of_space()) cluster->transfer.forgo_grace();
    stranger.after_step(*this, *cluster, now, out);
    start.take_place(*this, *cluster, now, out);
    cluster->handle_lost_peers(now, out);
    cluster->policy_age.after_step(now, wall);
    cluster->reaches.set_limitation(limitation());
    cluster->reaches.set_ring_pending(votes.is_pending());
    cluster->reaches.after_step(cluster->view(now), out);
    cluster->change_requests.after_step(cluster->view(now), out);
  }
  see_to_requests(effects_before, now, out);
  if (life == Life::stopping) finish_stop(now, out);
}

void Rooms::see_to_requests(std::size_t effects_before, Instant now, port::Outbox& out) {
  if (cluster) cluster->handle_refused_hints(now, out);
  if (cluster) cluster->token_uses.poll(cluster->ring().policy(), out);
  const bool hint_left = heed_effects(effects_before, now, out);
  if (hint_left) cluster->handoff.on_hint_left(cluster->view(now), out);
}

/// True if a hint was left, which only rooms of a cluster do.
bool Rooms::heed_effects(std::size_t effects_before, Instant now, port::Outbox& out) {
  bool hint_left = false;
  for (port::Effect& effect : std::span(out.effects()).subspan(effects_before)) {
    const auto* store = std::get_if<port::Store>(&effect);
    auto* answer = std::get_if<port::AnswerClient>(&effect);
    if (store && cluster) cluster->slow_disks.on_submitted(*store, now);
    if (store)
      hint_left = hint_left || leaves_hint(store->command);
    else if (answer != nullptr)
      troubles.record(*answer, now);
    else if (std::holds_alternative<port::Halt>(effect))
      life = Life::halted;
    if (answer != nullptr && cluster) cluster->entry.on_answered(*answer, now);
    if (answer != nullptr && answer->token.value >= port::first_core_token)
      effect = cluster->local_site.runner().take_answer(std::move(*answer), now);
  }
  return hint_left;
}

void Rooms::stop(Instant now, port::Outbox& out) {
  if (life == Life::stopping) return;
  life = Life::stopping;
  out.notice(port::NoticeKind::leaving, port::Severity::info, {}, "is stopping: finishing requests in flight");
  membership.leave(now, out);
  if (cluster) cluster->on_stop(now, out);
  stop_deadline_ = now + stop_patience;
  stop_timer_ = tickets.next();
  out.arm(stop_timer_, stop_deadline_);
}

void Rooms::finish_stop(Instant now, port::Outbox& out) {
  const bool idle =
      !cluster || (cluster->coordinator.idle() && cluster->atomic.idle() && cluster->replica.in_flight() == 0 &&
                   cluster->flow.idle() && !cluster->entry.has_waiting());
  if (now < stop_deadline_ && !(idle && membership.departed())) return;
  life = Life::halted;
  out.add(port::Halt{.failed = false, .why = {}});
}

void Rooms::halt(std::string why, port::Outbox& out) {
  life = Life::halted;
  out.add(port::Halt{.failed = true, .why = std::move(why)});
}

/// Also while this node is asking itself: a whole cluster may be starting.
void Rooms::on_life_call(Address from, const wire::BootIdQuery& call, Instant now, port::Outbox& out) {
  if (!call.asks) return boot_id_check.on_answer(call, now, out);
  if (!memory.cluster || call.cluster != memory.cluster->cluster) return;
  const auto answer = [&](const wire::MemberUpdate* known) {
    out.send_datagram(from, wire::encode(recovery::answer_to(call, boot.node, known)));
  };
  if (cluster) return answer(membership.find(call.node));
  const auto members = known_members(boot, *memory.cluster);
  const auto known = std::ranges::find(members, call.node, &wire::MemberUpdate::node);
  if (call.node != boot.node) answer(known == members.end() ? nullptr : &*known);
}

void Rooms::on_node_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  boot_id_check.on_timer(ticket, now, out);
  disk.on_timer(ticket, tickets, out);
  if (cluster) cluster->on_node_timer(ticket, now, out);
}

void Rooms::on_node_stored(port::Ticket ticket, Result<storage::Answer>& answer, Instant now, port::Outbox& out) {
  if (cluster)
    cluster->on_node_stored(ticket, answer, now, out);
  else
    start.on_stored(*this, ticket, answer, now, out);
}

std::string_view Rooms::limitation() const {
  if (life != Life::ready) return life == Life::stopping ? "is stopping" : "is starting";
  if (!votes.admitted()) return "has lost state and may not vote yet";
  if (recovering.is_storage_behind()) return "is recovering";
  return disk.full() ? "has a full disk" : "";
}

std::string Rooms::waiting() const {
  switch (life) {
    case Life::waiting:
      if (cluster && cluster->stranger()) return stranger.waits_for(*cluster);
      return memory.ring && !cluster ? "it has just started and is confirming its identity with the other members; try "
                                       "again in a few seconds"
                                     : founding.waiting_for();
    case Life::confirming:
      return "it has just started and is confirming its write counters; other replicas coordinate its writes meanwhile";
    case Life::stopping:
    case Life::halted: return "it is stopping; ask another node";
    case Life::ready: break;
  }
  return {};
}

}  // namespace starling::node
