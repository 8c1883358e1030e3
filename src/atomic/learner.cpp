#include "atomic/learner.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "port/step.hpp"

namespace starling::atomic {

namespace {

/// Routers leave a slow disk sooner. After this time the acceptor reads too, and so finds out if the disk hangs.
constexpr Duration own_row_timeout = 1s;

bool only_reads(const Job& job) {
  const Operation& operation = job.operation;
  return (operation.kind == Operation::Kind::get || operation.kind == Operation::Kind::query) &&
         operation.queue_ms == 0 && !job.subscribes;
}

bool can_confirm(NodeId peer, const port::View& view) {
  const bool has_slow_link = view.flow != nullptr && view.flow->has_slow_link(view.now);
  return view.peers.reachable(peer) && view.peers.supports(peer, ring::Feature::confirmed_reads) &&
         !(has_slow_link && view.flow->is_saturated(peer, view.now));
}

}  // namespace

// --- The node that reads ---

bool Learner::take(const ring::Key& key, Job& job, port::EarlierRead earlier, Step& step) {
  if (!only_reads(job)) return false;
  // The operations on a busy key share the proposer's rounds, so that a large row is not read for each.
  if (keys_.find(key.token) != nullptr || proposer_.works_on(key) || acceptor_.delays_read(key.token, step.view.now))
    return false;
  const PartitionId partition = step.partition_of(key);
  if (!sync_.may_vote(partition, step.view) && !planted(Bug::learned_without_vote)) return false;
  if (sync_.may_lack_votes(step.view.now) && !planted(Bug::learned_after_crash)) return false;
  const NodeId peer = choose_peer(partition, step);
  if (!peer) return false;

  job.bytes = bytes_of(key, job.operation);
  if (const auto admitted = read_budget_.take(job.bytes, step.out); !admitted) {
    step.reply(job.from, wire::AtomicOutcome{job.request, overload_or_hang(admitted.error(), step.view)});
    return true;
  }
  const wire::RequestId id = step.next_request();
  const Instant deadline = job.deadline;
  reads_.emplace(id, id, key, std::move(job), earlier, step.view.ring.version(partition), peer);
  keys_.emplace(key.token);
  ++reads_by_peer_[peer];
  const port::Ticket ticket{port::Room::atomic, id.value};
  if (earlier.digest != 0)
    flow::submit_read(ticket, storage::GetDigest{partition, key}, deadline, step.out);
  else
    flow::submit_read(ticket, storage::Get{partition, key}, deadline, step.out);
  return true;
}

NodeId Learner::choose_peer(PartitionId partition, const Step& step) const {
  const Tally tally(step.view.ring, partition, step.self, Tally::Quorum::majority);
  const std::uint32_t own_vote = tally.bit(step.self);
  ensure(own_vote != 0, "only a replica reads a key");
  if (tally.voters().size() == 1) return step.self;
  // Under overload all peers are late in turn, and the one that was late last says little.
  const bool is_overloaded = flow::hedge_backoff(step.view) != Duration();
  const auto reads_with = [&](NodeId node) { return reads_by_peer_.contains(node) ? reads_by_peer_.at(node) : 0; };
  NodeId peer;
  for (const NodeId node : tally.voters()) {
    if (node == step.self || !tally.unasked(node) || !can_confirm(node, step.view)) continue;
    if (!tally.suffice(own_vote | tally.bit(node)) && !planted(Bug::learned_from_minority)) continue;
    if (is_overloaded) {
      if (!peer || reads_with(node) < reads_with(peer)) peer = node;
      continue;
    }
    peer = node;
    if (peer != proposer_.slow_peer()) break;
  }
  return peer;
}

bool Learner::on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step) {
  if (Read* read = reads_.find(request)) {
    if (answer) {
      on_own_row(*read, *answer, step);
    } else if (answer.error().code == ErrorCode::overloaded) {  // the proposer would ask the same disk, and others too
      step.reply(read->job.from, wire::AtomicOutcome{read->job.request, overload_or_hang(answer.error(), step.view)});
      end(*read);
    } else {
      give_to_proposer(*read, step);
    }
    return true;
  }
  const Question* question = questions_.find(request);
  if (question == nullptr) return false;
  confirm(*question, answer, step);
  question_budget_.release(question->bytes);
  questions_.erase(request, *question);
  return true;
}

void Learner::on_own_row(Read& read, storage::Answer& answer, Step& step) {
  const Epoch version = step.version_of(read.key);
  if (version != read.version && !planted(Bug::learned_across_versions)) return give_to_proposer(read, step);
  const bool is_repeat = read.earlier.digest != 0;
  bool needs_proof = false;
  if (is_repeat) {  // that read has proved its row chosen
    read.digest = read.earlier.digest;
    if (port::expect<storage::DigestAnswer>(answer).digest != read.digest && !planted(Bug::earlier_read_trusted))
      return give_to_proposer(read, step);
  } else {
    read.row = std::move(port::expect<storage::GetAnswer>(answer).object);
    read.digest = causal::digest(read.row);
    needs_proof = !shows_chosen(read.row) && !planted(Bug::learned_without_proof);
  }
  if (read.peer == step.self) return needs_proof ? give_to_proposer(read, step) : on_confirmed(read, step);
  read.asked = step.view.now;
  step.send(read.peer, wire::AtomicConfirm{read.id, version, read.key.bytes, read.digest, needs_proof, is_repeat});
}

void Learner::on_message(NodeId from, const wire::AtomicConfirmed& reply, Step& step) {
  Read* read = reads_.find(reply.request);
  if (read == nullptr || !read->asked || read->peer != from) return;
  record_latency(step.view.now - *read->asked);
  if (reply.error) proposer_.ask_last(from);
  reply.confirmed ? on_confirmed(*read, step) : give_to_proposer(*read, step);
}

void Learner::on_confirmed(Read& read, Step& step) {
  const ClusterTime& time = step.view.time;
  if (read.earlier.digest != 0) {
    const bool may_have_expired = read.earlier.expires != 0 && (!time.latest || time.has_passed(read.earlier.expires));
    if (may_have_expired && !planted(Bug::earlier_read_never_expires)) return give_to_proposer(read, step);
    return answer(read, {.digest = read.digest}, step);
  }
  auto result = evaluate(read, step);
  if (!result) return give_to_proposer(read, step);
  if (read.job.from == step.self && read.job.operation.has_program()) result->digest = read.digest;
  answer(read, *std::move(result), step);
}

std::optional<wire::AtomicResult> Learner::evaluate(Read& read, const Step& step) {
  const auto run = [&](Register& state, std::optional<redis::Elements>* elements) -> std::optional<wire::AtomicResult> {
    if (is_outdated(state, step.view.time) && !planted(Bug::learned_expiry)) return std::nullopt;
    read.job.fingerprint = random_.nonzero();  // the seed of a program's choices
    BatchContext context{
        .key = read.key, .promises = no_promises_, .view = step.view, .scripts = scripts_, .decoded = elements};
    auto result = read_one(state, read.job, context);
    return result ? std::optional(*std::move(result)) : std::nullopt;
  };
  Decoding decoding = Decoding::whole;
  if (read.job.operation.has_program() && DecodedRegisters::is_large(read.row)) {
    if (!redis::needs_value(read.job.operation.value)) {
      decoding = Decoding::without_value;
    } else if (auto* entry = decoded_.find_or_decode(read.row)) {
      auto result = run(entry->state, &entry->elements);
      decoded_.trim();
      return result;
    }
  }
  auto state = top_of(read.row, decoding);
  return state ? run(*state, nullptr) : std::nullopt;
}

void Learner::answer(Read& read, wire::AtomicResult&& result, Step& step) {
  send_result(read.job, std::move(result), step);
  end(read);
}

void Learner::give_to_proposer(Read& read, Step& step) {
  proposer_.submit(read.key, Job(read.job), step);
  end(read);
}

void Learner::end(Read& read) {
  read_budget_.release(read.job.bytes);
  keys_.erase(read.key.token);
  --reads_by_peer_[read.peer];
  reads_.erase(read.id, read);
}

void Learner::on_peer_lost(NodeId peer, Step& step) {
  reads_.for_each([&](Read& read) {
    if (read.peer == peer) give_to_proposer(read, step);
  });
}

void Learner::poll(Step& step) {
  const port::View& view = step.view;
  const Duration usual = latency_;
  reads_.for_each([&](Read& read) {
    if (!read.asked) {
      if (view.now >= std::min(read.job.arrived + own_row_timeout, read.job.deadline)) give_to_proposer(read, step);
      return;
    }
    // The delay follows the load and the link, or a busy cluster would make every read twice.
    const Duration round_trip = view.flow != nullptr ? view.flow->round_trip(read.peer) : Duration();
    const Duration delay = 2 * round_trip + hedge_delay(std::max(usual - round_trip, *read.asked - read.job.arrived));
    if (view.now < std::min(*read.asked + delay + flow::hedge_backoff(view), read.job.deadline)) return;
    record_latency(view.now - *read.asked);
    proposer_.ask_last(read.peer);
    give_to_proposer(read, step);
  });
}

// --- The peer that confirms ---

Result<> Learner::may_confirm(PartitionId partition, const Step& step) const {
  if (sync_.may_lack_votes(step.view.now) && !planted(Bug::confirmed_after_crash))
    return fail(ErrorCode::not_ready, "a replica of the key has just restarted after a crash; ask all replicas");
  return planted(Bug::confirmed_without_vote) ? Result<>() : sync_.may_vote(partition, step.view);
}

void Learner::on_message(NodeId from, wire::AtomicConfirm&& question, Step& step) {
  if (planted(Bug::confirmed_across_versions)) question.epoch = step.view.ring.epoch();
  auto key = step.owned_key(std::move(question.key), question.epoch);
  if (!key) return step.send(from, wire::AtomicConfirmed{question.request, std::move(key.error())});
  const PartitionId partition = step.partition_of(*key);
  auto admitted = may_confirm(partition, step);
  if (admitted) admitted = question_budget_.take(key->bytes.size(), step.out);
  if (!admitted) return step.send(from, wire::AtomicConfirmed{question.request, std::move(admitted.error())});
  const wire::RequestId id = step.next_request();
  questions_.emplace(id, from, question.request, question.digest, question.needs_proof, key->bytes.size());
  // Only the whole row shows damage or loss. Its outline does not, nor does a digest from memory.
  if (question.is_repeat)
    step.store(id, storage::GetDigest{partition, *std::move(key)});
  else
    step.store(id, storage::Get{partition, *std::move(key)});
}

void Learner::confirm(const Question& question, Result<storage::Answer>& answer, Step& step) {
  if (!answer) return step.send(question.from, wire::AtomicConfirmed{question.request, answer.error()});
  const auto* row = std::get_if<storage::GetAnswer>(&*answer);
  const std::uint64_t digest =
      row != nullptr ? causal::digest(row->object) : port::expect<storage::DigestAnswer>(*answer).digest;
  const bool is_same = digest == question.digest || planted(Bug::confirmed_other_row);
  const bool is_proved =
      !question.needs_proof || (row != nullptr && shows_chosen(row->object)) || planted(Bug::confirmed_without_proof);
  step.send(question.from, wire::AtomicConfirmed{.request = question.request, .confirmed = is_same && is_proved});
}

}  // namespace starling::atomic
