#include "expiry/replica.hpp"

#include <optional>

#include "atomic/sweeper.hpp"

namespace starling::expiry {
namespace {

constexpr std::size_t waiting_batches_max = 64;
constexpr Duration ceiling_poll = 2ms;
constexpr Duration ceiling_timeout = 1s;

/// Returns nothing unless this node is a replica of the key, under the sender's ring.
std::optional<ring::Key> replicated_key(Bytes bytes, Epoch epoch, const port::Step& step) {
  const ring::Ring& ring = step.view.ring;
  auto key = ring::Key::from_bytes(std::move(bytes));
  if (!key || epoch != ring.epoch() || !ring.owns(step.self, ring.partition_of(key->token))) return std::nullopt;
  return *std::move(key);
}

}  // namespace

void Replica::on_message(NodeId from, wire::ExpiryCheck check, port::Step& step) {
  storage::GetDigests read;
  read.keys.reserve(check.keys.size());
  for (Bytes& bytes : check.keys) {
    auto key = replicated_key(std::move(bytes), check.epoch, step);
    if (!key || waiting_.size() >= waiting_batches_max) return send(from, {check.request}, step);
    read.keys.push_back({step.view.ring.partition_of(key->token), *std::move(key)});
  }
  Work work{from, {check.request}, 0, step.view.now};
  atomic_.with_sweeper(step.view, step.out, [&](atomic::Sweeper& sweeper) {
    for (std::size_t i = 0; i < read.keys.size(); ++i) {
      if (!ring::is_register(read.keys[i].key.kind)) continue;
      work.round = check.round;
      if (!sweeper.promise(read.keys[i].key, check.round)) work.unpromised.push_back(i);
    }
  });
  waiting_.emplace(step.store(std::move(read)).number, std::move(work));
}

void Replica::on_message(NodeId from, wire::ExpiryMerge merge, port::Step& step) {
  storage::RemoveExpired writes;
  writes.merges.reserve(merge.rows.size());
  for (wire::Row& row : merge.rows) {
    auto key = replicated_key(std::move(row.key), merge.epoch, step);
    if (!key || waiting_.size() >= waiting_batches_max) return send(from, {merge.request}, step);
    writes.merges.push_back({step.view.ring.partition_of(key->token), *std::move(key), std::move(row.object)});
  }
  write(from, merge.request, merge.round, std::move(writes), step);
}

port::Ticket Replica::write(NodeId from, wire::RequestId request, std::uint64_t round, storage::RemoveExpired writes,
                            port::Step& step) {
  ensure(writes.puts.empty() || writes.merges.empty(), "a batch has one coordinator");
  Work work{from, {request}, round, step.view.now};
  atomic_.with_sweeper(step.view, step.out, [&](atomic::Sweeper& sweeper) {
    for (std::size_t i = 0; i < writes.puts.size() + writes.merges.size(); ++i) {
      const ring::Key& key = writes.puts.empty() ? writes.merges[i].key : writes.puts[i].key;
      if (!ring::is_register(key.kind)) continue;
      sweeper.begin_write(key.token);
      work.atomic_writes.emplace_back(i, key.token);
    }
    if (!writes.merges.empty() && !work.atomic_writes.empty())
      sweeper.witness(from, writes.merges[work.atomic_writes.back().first]);
  });
  const port::Ticket ticket = step.store(std::move(writes));
  waiting_.emplace(ticket.number, std::move(work));
  return ticket;
}

void Replica::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Step& step) {
  auto done = waiting_.extract(ticket.number);
  if (!done) return;
  Work& work = done.mapped();
  if (const auto* read = answer ? std::get_if<storage::DigestsAnswer>(&*answer) : nullptr) {
    work.reply.digests = read->digests;
    // No expired row has the digest 0, so a key without this replica's promise stays unconfirmed.
    for (const std::size_t index : work.unpromised) work.reply.digests[index] = 0;
    return finish_check(std::move(work), step);
  }
  atomic_.with_sweeper(step.view, step.out, [&](atomic::Sweeper& sweeper) {
    for (const auto& [index, key] : work.atomic_writes) {
      const bool stored = answer && std::get<storage::RemoveExpiredAnswer>(*answer).succeeded(index);
      sweeper.end_write(key, stored ? work.round : 0);
    }
  });
  send(work.from, std::move(work.reply), step);
}

void Replica::on_timer(port::Ticket ticket, port::Step& step) {
  if (auto due = waiting_.extract(ticket.number)) finish_check(std::move(due.mapped()), step);
}

void Replica::finish_check(Work work, port::Step& step) {
  bool durable = false;
  atomic_.with_sweeper(step.view, step.out,
                       [&](atomic::Sweeper& sweeper) { durable = sweeper.is_durable(work.round); });
  if (durable) return send(work.from, std::move(work.reply), step);
  if (step.view.now >= work.began + ceiling_timeout) return send(work.from, {work.reply.request}, step);
  const port::Ticket timer = step.tickets.next();
  step.out.arm(timer, step.view.now + ceiling_poll);
  waiting_.emplace(timer.number, std::move(work));
}

void Replica::send(NodeId to, wire::ExpiryReply reply, port::Step& step) {
  if (to == step.self)
    own_replies_.push_back(std::move(reply));
  else
    step.out.send(to, std::move(reply));
}

}  // namespace starling::expiry
