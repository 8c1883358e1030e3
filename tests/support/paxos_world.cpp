#include "paxos_world.hpp"

#include <algorithm>

#include "causal/codec.hpp"
#include "redis/program.hpp"
#include "ring/change.hpp"
#include "storage/boot.hpp"

namespace starling::atomic::test {

namespace {
constexpr NodeId forwarder{99};
constexpr Duration request_timeout = 5s;
}  // namespace

wire::AtomicOperation query(const std::vector<BytesView>& words) {
  Bytes unit;
  redis::append_command(unit, words);
  return {.kind = Kind::query,
          .value = redis::encode_program(redis::resp::Version::resp2, std::array{BytesView(unit)})};
}

PaxosWorld::PaxosWorld() {
  set_replicas({a, b, c});
  for (const NodeId node : {a, b, c, d}) restart(node);
  skip(2min);
}

void PaxosWorld::restart(NodeId node, const std::set<NodeId>& reaches) {
  Host& one = host(node);
  std::erase_if(effects_, [&](const auto& effect) {
    return effect.first == node && !std::holds_alternative<port::SendMessage>(effect.second);
  });
  auto boot = storage::boot(one.disk, random_, storage::Durability::full).value();
  boot.node = node;
  one.shard.emplace(storage::Shard::open(one.disk, random_.fork(), {.digests = 16, .replaced = 16}).value());
  one.service.emplace(boot, one.recovering, now_);
  one.batch.emplace(*one.service);
  one.reaches = reaches;
  act(node, [&](Service& service, auto& view, auto& out) {
    for (const NodeId peer : reaches)
      if (peer != node) service.on_connected(peer, view, out);
    service.on_ready(view, out);
  });
  run_for(600ms);
}

void PaxosWorld::disconnect(NodeId node, NodeId peer) {
  host(node).reaches.erase(peer);
  act(node, [&](Service& service, auto& view, auto& out) { service.on_peer_lost(peer, view, out); });
  settle();
}

void PaxosWorld::set_upgraded(bool finished) {
  policy.upgrade = finished ? ring::Upgrade::to_0_5 : ring::Upgrade::to_0_4;
  ring_ = ring::with_policy(*ring_, policy);
  for (const NodeId node : {a, b, c, d}) announce_ring(node);
}

void PaxosWorld::admit(NodeId node) {
  ring_ = ring::with_incarnation(*ring_, node, random_.nonzero());
  host(node).admitted = true;
}

void PaxosWorld::set_replicas(const ring::PreferenceList& present, const ring::PreferenceList& next) {
  ring::RingParts parts{.cluster = ClusterId{1}, .epoch = Epoch{ring_ ? ring_->epoch().value + 1 : 1}, .replicas = 4};
  for (const NodeId node : {a, b, c, d}) parts.members.push_back({.id = node, .weight = 1});
  if (!next.empty()) parts.stage = ring::Stage::read_old;
  parts.present = {present};
  if (!next.empty()) parts.next = {next};
  parts.policy = policy;
  ring_ = ring::Ring::make(std::move(parts)).value();
}

const Outcome& PaxosWorld::ask(NodeId node, wire::AtomicOperation operation, std::optional<std::uint64_t> watched) {
  return submit(node, {key, std::move(operation), request_timeout, watched});
}

const Outcome& PaxosWorld::ask_again(NodeId node, wire::AtomicOperation operation, const wire::AtomicResult& earlier) {
  return submit(node, {key, std::move(operation), request_timeout, {}, {earlier.digest, earlier.expires}});
}

const Outcome& PaxosWorld::submit(NodeId node, port::AtomicRequest request) {
  const port::ClientToken client{outcomes_.size()};
  outcomes_.emplace_back(fail(ErrorCode::connection_lost, "unanswered"));
  act(node, [&](Service& service, auto& view, auto& out) { service.on_client(client, std::move(request), view, out); });
  settle();
  return outcomes_.back();
}

const Outcome& PaxosWorld::propose(NodeId node, NodeId peer, wire::AtomicOperation operation) {
  host(node).reaches = {peer};
  const wire::AtomicForward forward{
      {outcomes_.size()}, ring_of(node).version({}), key.bytes, std::move(operation), request_timeout};
  outcomes_.emplace_back(fail(ErrorCode::connection_lost, "unanswered"));
  effects_.emplace_back(forwarder, port::SendMessage{node, forward});
  settle();
  return outcomes_.back();
}

void PaxosWorld::strand(NodeId node, NodeId peer, wire::AtomicOperation operation) {
  delay<wire::AtomicAccept>(node);
  propose(node, peer, std::move(operation));
  std::erase_if(effects_, [](const auto& effect) { return std::holds_alternative<port::SendMessage>(effect.second); });
  disconnect(node, peer);
  release();
}

void PaxosWorld::sweep(NodeId node, const std::set<NodeId>& reaches, Duration after) {
  skip(after);
  host(node).reaches = reaches;
  act(node, [&](Service& service, auto& view, auto& out) { service.sweep(key, view, out); });
  run_for(100ms);
}

void PaxosWorld::sweep_batch(NodeId node, const std::set<NodeId>& reaches, Duration after) {
  skip(after);
  host(node).reaches = reaches;
  act_on_batch(node, [&](auto& batch, auto& step) { batch.begin({{key, row(node)}}, step); });
  run_for(100ms);
}

void PaxosWorld::act_on_batch(NodeId node, const std::function<void(expiry::Batch&, port::Step&)>& action) {
  act(node, [&](Service&, auto& view, auto& out) {
    port::Step step{view, node, tickets_, last_request_, out};
    action(*host(node).batch, step);
  });
}

bool PaxosWorld::carry_out_for_batch(NodeId node, port::Effect& effect) {
  if (auto* send = std::get_if<port::SendMessage>(&effect)) {
    const auto deliver = [&](const auto* message) {
      if (message) act_on_batch(send->to, [&](auto& batch, auto& step) { batch.on_message(node, *message, step); });
      return message != nullptr;
    };
    const auto* merge = std::get_if<wire::ExpiryMerge>(&send->message);
    return (merge && loses_batch_merges) || deliver(merge) || deliver(std::get_if<wire::ExpiryCheck>(&send->message)) ||
           deliver(std::get_if<wire::ExpiryReply>(&send->message));
  }
  if (auto* store = std::get_if<port::Store>(&effect); store && store->ticket.room == port::Room::node) {
    const auto answer = execute(node, store->command);
    act_on_batch(node, [&](auto& batch, auto& step) { batch.on_stored(store->ticket, answer, step); });
    return true;
  }
  const auto* timer = std::get_if<port::ArmTimer>(&effect);
  if (timer == nullptr || timer->ticket.room != port::Room::node) return false;
  act_on_batch(node, [&](auto& batch, auto& step) { batch.on_timer(timer->ticket, step); });
  return true;
}

void PaxosWorld::pull(NodeId from, NodeId to) {
  wire::PullReply page{.rows = {{key.bytes, causal::encode(row(from))}}};
  bool held = false;
  act(to, [&](Service& service, auto& view, auto& out) { held = service.hold(from, page, view, out); });
  settle();
  if (held) page = host(to).service->take_pages().at(0).second;
  for (const wire::Row& pulled : page.rows) execute(to, storage::Merge{{}, key, pulled.object}).value();
}

causal::Object PaxosWorld::row(NodeId node) {
  return std::get<storage::GetAnswer>(execute(node, storage::Get{{}, key}).value()).object;
}

void PaxosWorld::release() {
  delayed_ = nullptr;
  for (Host& one : hosts_) one.disk_stalled = one.reads_stalled = false;
  run_for(100ms);
}

void PaxosWorld::skip(Duration span, NodeId frozen) {
  for (const Instant end = now_ + span; now_ < end; settle()) {
    const Duration step = std::min<Duration>(end - now_, 1s);
    now_ = now_ + step;
    set_time(now_ms() + step / 1ms);
    for (const NodeId node : {a, b, c, d})
      if (node != frozen) act(node, &Service::poll);
  }
}

void PaxosWorld::announce_ring(NodeId node) {
  act(node, &Service::on_ring);
  settle();
}

void PaxosWorld::run_for(Duration length) {
  for (const Instant end = now_ + length; now_ < end; now_ = now_ + 10ms) {
    if (now_.since_start % 500ms < 10ms)
      for (const NodeId node : {a, b, c, d}) act(node, &Service::poll);
    settle();
  }
}

void PaxosWorld::act(NodeId node, const std::function<void(Service&, const port::View&, port::Outbox&)>& action) {
  Host& one = host(node);
  if (!one.service) return;
  port::Outbox out;
  action(*one.service, {.ring = ring_of(node), .peers = one, .now = now_, .time = time, .admitted = one.admitted}, out);
  if (one.service->take_rollback()) one.recovering.insert(PartitionId{});
  for (port::Effect& effect : out.effects()) effects_.emplace_back(node, std::move(effect));
}

bool PaxosWorld::is_delayed(NodeId node, const port::Effect& effect) {
  if (const auto* send = std::get_if<port::SendMessage>(&effect)) return delayed_ && delayed_(node, send->message);
  if (const auto* timer = std::get_if<port::ArmTimer>(&effect)) return now_ < timer->at;
  const auto* store = std::get_if<port::Store>(&effect);
  return store != nullptr && (storage::is_read(store->command) ? host(node).reads_stalled : host(node).disk_stalled);
}

void PaxosWorld::settle() {
  for (;;) {
    const auto next = std::ranges::find_if(effects_, [&](auto& one) { return !is_delayed(one.first, one.second); });
    if (next == effects_.end()) return;
    auto [node, effect] = std::move(*next);
    effects_.erase(next);
    if (!carry_out_for_batch(node, effect)) carry_out(node, effect);
  }
}

void PaxosWorld::carry_out(NodeId node, port::Effect& effect) {
  if (auto* send = std::get_if<port::SendMessage>(&effect)) {
    ++messages;
    prepares += std::holds_alternative<wire::AtomicPrepare>(send->message) ? 1 : 0;
    if (send->to == forwarder) {
      const auto& outcome = std::get<wire::AtomicOutcome>(send->message);
      outcomes_[outcome.request.value] = outcome.error ? std::unexpected(*outcome.error) : Outcome(outcome.result);
    } else if (const auto* merge = std::get_if<wire::MergeRequest>(&send->message)) {
      if (host(node).reachable(send->to)) execute(send->to, storage::Merge{{}, key, merge->object}).value();
    } else {
      act(send->to,
          [&](Service& service, auto& view, auto& out) { service.on_message(node, send->message, view, out); });
    }
  } else if (auto* store = std::get_if<port::Store>(&effect)) {
    act(node, [&](Service& service, auto& view, auto& out) {
      service.on_storage(store->ticket.number, execute(node, store->command), view, out);
    });
  } else if (auto* answer = std::get_if<port::AnswerClient>(&effect)) {
    const auto* failure = std::get_if<port::Failure>(&answer->reply);
    outcomes_[answer->token.value] =
        failure != nullptr ? std::unexpected(failure->error) : Outcome(std::get<port::AtomicReply>(answer->reply));
  } else if (const auto* timer = std::get_if<port::ArmTimer>(&effect)) {
    act(node, [&](Service& service, auto& view, auto& out) { service.on_timer(timer->ticket.number, view, out); });
  }
}

Result<storage::Answer> PaxosWorld::execute(NodeId node, storage::Command command) {
  reads += storage::is_any_of<storage::Get>(command) ? 1 : 0;
  writes += storage::is_any_of<storage::Put, storage::Merge>(command) ? 1 : 0;
  return host(node).shard->run({&command, 1}).front();
}

}  // namespace starling::atomic::test
