#include "atomic/acceptor.hpp"

#include <algorithm>
#include <utility>

#include "atomic/round.hpp"
#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "port/step.hpp"

namespace starling::atomic {

namespace {

/// A disk that has not answered for so long takes no prepares, so that routers move on to another proposer.
constexpr Duration disk_hang = 3s;
constexpr std::size_t closed_slots = 65'536;
constexpr std::size_t open_keys_max = 65'536;

std::uint64_t round_of(const Acceptor::Request& request) {
  return std::visit([](const auto& one) { return one.round; }, request);
}

Epoch epoch_of(const Acceptor::Request& request) {
  return std::visit([](const auto& one) { return one.epoch; }, request);
}

/// Returns the key and leaves only its token, which is all that work in storage needs.
ring::Key take_name(ring::Key& key) { return {std::move(key.bytes), key.token, key.kind}; }

/// Returns the dot under which the proposer has stored its proposal.
std::optional<causal::Dot> dot_of(const wire::AtomicAccept& accept) {
  ByteReader in(accept.object);
  for (std::uint64_t left = causal::skip_to_siblings(in); left > 0 && !in.failed(); --left) {
    BytesView value;
    const causal::Sibling sibling = causal::read_sibling(in, value);
    if (!sibling.tombstone && sibling.hlc == accept.round && !in.failed()) return sibling.dot;
  }
  return std::nullopt;
}

void send_verdict(NodeId to, const Acceptor::Request& request, std::optional<Error>&& error, Step& step,
                  std::uint64_t outbid = 0, std::uint64_t floor = 0) {
  if (const auto* accept = std::get_if<wire::AtomicAccept>(&request))
    return step.send(to, wire::AtomicAccepted{accept->request, std::move(error), outbid, floor});
  wire::AtomicPromise refusal{std::get<wire::AtomicPrepare>(request).request, std::move(error), outbid};
  if (to != step.self) return step.send(to, std::move(refusal));
  step.own_replies.emplace_back(OwnPromise{std::move(refusal)});
}

}  // namespace

void Acceptor::on_request(NodeId from, Request&& request, Step& step) {
  if (planted(Bug::former_round_continued)) std::visit([&](auto& one) { one.epoch = step.view.ring.epoch(); }, request);
  auto key = std::visit([&](auto& one) { return step.owned_key(std::move(one.key), one.epoch); }, request);
  if (!key) return send_verdict(from, request, key.error(), step);
  admit({from, *std::move(key), std::move(request)}, step);
}

void Acceptor::prepare_own(const ring::Key& key, wire::AtomicPrepare&& prepare, Step& step) {
  admit({step.self, key, std::move(prepare)}, step);
}

void Acceptor::admit(Work&& work, Step& step) {
  const auto* accept = std::get_if<wire::AtomicAccept>(&work.request);
  work.bytes = work.key.bytes.size() + (accept != nullptr ? accept->object.size() : 0);
  if (auto taken = budget_.take(work.bytes, step.out); !taken)
    return send_verdict(work.from, work.request, taken.error(), step);
  begin(std::move(work), step);
}

/// Decides a request. One that has to wait comes here again, so all checks hold at the moment of submit().
void Acceptor::begin(Work&& work, Step& step) {
  const PartitionId partition = step.partition_of(work.key);
  if (epoch_of(work.request) != step.version_of(work.key))  // it has waited
    return reply(work, Error{ErrorCode::stale_ring, "the replicas of the key have changed; try again"}, 0, step);
  if (auto may = sync_.may_vote(partition, step.view); !may) return abstain(std::move(work), may.error(), step);
  if (hangs(step.view.now) && std::holds_alternative<wire::AtomicPrepare>(work.request))
    return reply(work, disk_hangs(), 0, step);
  const std::uint64_t round = round_of(work.request);
  ceiling_.observe(round, step);
  // A promise must survive a restart, and only the ceiling does.
  if (round > ceiling_.durable()) return above_ceiling_.push_back(std::move(work));

  auto* accept = std::get_if<wire::AtomicAccept>(&work.request);
  // P1a for an accept. A prepare must exceed the promise, so no two proposers win one round. A read always passes.
  const bool is_outbid = accept != nullptr
                             ? !may_accept(work.key.token, round, accept->reused) && !planted(Bug::accept_unguarded)
                             : round != 0 && round <= promised(work.key.token);
  if (is_outbid) return reply(work, std::nullopt, ceiling_.highest_round(), step);

  if (accept != nullptr) {
    if (const auto dot = dot_of(*accept); dot && !planted(Bug::proposal_not_witnessed))
      sync_.witness(work.from, accept->epoch, {partition, dot->actor, dot->n});
    retired_.accept(accept->receipts, step);
    const wire::RequestId request = step.next_request();
    step.store(request, storage::Merge{.partition = partition,
                                       .key = take_name(work.key),
                                       .object = std::move(accept->object),
                                       .may_use_reserve = accept->may_use_reserve,
                                       .flags = vote_flags(step.view.ring, partition, work.from, step.self)});
    return submit(request, std::move(work), step);
  }
  // P2c: a promise reports every proposal accepted before it, also one that is still on its way to the disk.
  if (Open& key = open(work.key.token); key.writes > 0 && !planted(Bug::prepare_overtakes_accept))
    return key.waiting.push_back(std::move(work));
  for (const NodeId node : std::get<wire::AtomicPrepare>(work.request).subscribers)
    subscriptions_.add(work.key.token, node);
  read_row(std::move(work), step);
}

void Acceptor::read_row(Work&& work, Step& step) {
  const wire::RequestId request = step.next_request();
  step.store(request, storage::Get{step.partition_of(work.key), take_name(work.key)});
  submit(request, std::move(work), step);
}

/// Refuses to vote. A node that starts after a crash adds its row, see Promises::miss_proposal().
void Acceptor::abstain(Work&& work, Error reason, Step& step) {
  auto* prepare = std::get_if<wire::AtomicPrepare>(&work.request);
  if (prepare == nullptr || work.from == step.self || !sync_.starts_after_crash())
    return reply(work, std::move(reason), 0, step);
  prepare->round = 0;  // a read promises nothing
  work.refusal = std::move(reason);
  read_row(std::move(work), step);
}

bool Acceptor::accept_own(const wire::AtomicAccept& accept, storage::Put&& put, Step& step) {
  ensure(put.sibling.hlc == accept.round, "a proposal is stored under the round that P1a is checked for");
  // The checks of begin(): any of them may have changed since this node's promise.
  if (!may_accept(put.key.token, accept.round, accept.reused) && !planted(Bug::own_accept_unguarded)) return false;
  if (accept.round > ceiling_.durable()) return false;
  if (!sync_.may_vote(put.partition, step.view) || accept.epoch != step.version_of(put.key)) return false;
  retired_.accept(accept.receipts, step);
  put.sibling.flags |= vote_flags(step.view.ring, put.partition, step.self, step.self);
  Work work{{},
            {.bytes = {}, .token = put.key.token, .kind = put.key.kind},
            wire::AtomicAccept{accept.request, accept.epoch, {}, accept.round}};
  submit(accept.request, std::move(work), step);
  step.store(accept.request, std::move(put));
  return true;
}

void Acceptor::submit(wire::RequestId request, Work&& work, Step& step) {
  ensure(round_of(work.request) <= ceiling_.durable(), "a restart keeps every promise");
  Open& key = open(work.key.token);
  work.submitted = step.view.now;
  // P1a holds from here, before the row is read, so no lower accept gets between that read and the reply. An accept
  // raises the promise too, and nothing lowers it, not even a failed command.
  work.promised_before = std::exchange(key.promised, std::max(key.promised, round_of(work.request)));
  ++(std::holds_alternative<wire::AtomicPrepare>(work.request) ? key.reads : key.writes);
  stored_.emplace(request, std::move(work));
}

void Acceptor::on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step) {
  const Work* done = stored_.find(request);
  if (done == nullptr) return;
  const Work& work = *done;
  Open& key = open_.at(work.key.token);
  const bool is_prepare = std::holds_alternative<wire::AtomicPrepare>(work.request);
  std::uint32_t& in_storage = is_prepare ? key.reads : key.writes;
  ensure(in_storage > 0, "a key counts its commands in storage");
  --in_storage;
  if (!answer) {
    reply(work, answer.error(), 0, step);
  } else if (is_prepare) {
    promise(work, key, port::expect<storage::GetAnswer>(*answer), step);
  } else {
    key.stored = std::max(key.stored, round_of(work.request));
    // P1a for a reused ballot. may_accept() saw only the open promises. A closed one has left its proposal in the row,
    // or a successor of it, and this proposal is then not the only sibling.
    const bool outranked = std::get<wire::AtomicAccept>(work.request).reused &&
                           !port::expect<storage::MergeAnswer>(*answer).sole && !planted(Bug::reused_ballot_unguarded);
    reply(work, std::nullopt, outranked ? ceiling_.highest_round() : 0, step);
    notify(work.key.token, step);
  }
  stored_.erase(request, work);
  resume(key, step);
}

void Acceptor::resume(Open& key, Step& step) {
  if (key.writes == 0 && !key.waiting.empty())
    for (Work& waiting : std::exchange(key.waiting, {})) begin(std::move(waiting), step);
  close_if_done(key);
}

bool Acceptor::promise_if_unused(Token key, std::uint64_t round) {
  if (round <= promised(key)) return false;
  Open& state = open(key);
  if (state.reads + state.writes > 0 && !planted(Bug::batch_overtakes_accept)) return false;
  state.promised = round;
  return true;
}

void Acceptor::end_write(Token token, std::uint64_t stored, Step& step) {
  Open& key = open_.at(token);
  ensure(key.writes > 0, "end_write() follows begin_write()");
  --key.writes;
  key.stored = std::max(key.stored, stored);
  notify(token, step);
  resume(key, step);
}

void Acceptor::promise(const Work& work, Open& key, storage::GetAnswer& row, Step& step) {
  const auto& prepare = std::get<wire::AtomicPrepare>(work.request);
  ensure(key.promised >= prepare.round, "a promise is in force when it is reported");
  const causal::Sibling* top = top_sibling(row.object);
  const auto [epoch, round] = top != nullptr ? ballot_of(*top) : Ballot{};
  // The top may be a copy. It is as good as a vote if this node could accept it now, were it not for this prepare: no
  // higher round is promised (P1a), and it is of the present version.
  const std::uint64_t others = key.promised == prepare.round ? work.promised_before : key.promised;
  const bool unchallenged = round >= std::max(others, floor()) || planted(Bug::read_ignores_promise);
  const bool current = epoch == prepare.epoch || planted(Bug::read_ignores_version);
  wire::AtomicPromise message{
      .request = prepare.request, .settled = round == 0 || (unchallenged && current), .verified = row.verified};

  message.error = work.refusal;
  message.after_crash = sync_.may_lack_votes(step.view.now);
  // The next proposal drops the retiring receipts, also if this row is only a copy.
  if (retired_.in_use() && prepare.round != 0 && message.settled)
    retired_.add(retiring_receipts(top_of(row.object).value_or(Register{})), step.view.now);
  message.remembered_ms = retired_.remembered_ms(step.partition_of(work.key), step.view);
  message.cached_ms = retired_.cached_ms(step.view.now);
  for (const std::uint64_t fingerprint : prepare.fingerprints)
    if (const auto* receipt = retired_.find(fingerprint)) message.receipts.push_back(*receipt);
  budget_.release(work.bytes);
  if (work.from == step.self) {
    step.own_replies.emplace_back(std::in_place_type<OwnPromise>, std::move(message), std::move(row.object));
    return;
  }
  if (causal::digest(row.object) == prepare.known)
    for (causal::Sibling& sibling : row.object.siblings) sibling.value.clear();
  message.object = causal::encode_compact(row.object);
  step.send(work.from, std::move(message));
}

void Acceptor::on_ceiling(const Result<storage::Answer>& answer, Step& step) {
  for (Work& work : std::exchange(above_ceiling_, {})) {
    if (answer)
      begin(std::move(work), step);
    else
      reply(work, answer.error(), 0, step);
  }
}

void Acceptor::reply(const Work& work, std::optional<Error> error, std::uint64_t outbid, Step& step) {
  if (!work.from) return;
  budget_.release(work.bytes);
  send_verdict(work.from, work.request, std::move(error), step, outbid, outbid != 0 ? floor() : 0);
}

bool Acceptor::may_accept(Token key, std::uint64_t round, bool reused) const {
  if (!reused) return round >= promised(key);
  const Open* found = open_.find(key);
  return round >= floor() && (found == nullptr || round >= found->promised);
}

std::uint64_t Acceptor::promised(Token key) const {
  if (const Open* found = open_.find(key)) return std::max({floor(), found->inherited, found->promised});
  return std::max(floor(), closed_.empty() ? 0 : closed_[key.value % closed_slots]);
}

Acceptor::Open& Acceptor::open(Token key) {
  if (Open* found = open_.find(key)) return *found;
  // A dropped promise raises the floor of all keys. Refusing too much costs a retry, and never breaks P1a.
  if (open_.size() >= open_keys_max)
    open_.for_each([this](const Open& other) {
      if (other.reads + other.writes > 0) return;
      abandoned_ = std::max(abandoned_, other.promised);
      open_.erase(other.token, other);
    });
  closed_.resize(closed_slots);
  return open_.emplace(key, key, closed_[key.value % closed_slots]);
}

void Acceptor::close_if_done(const Open& key) {
  // A promise stays open until the row shows it, because a reused ballot is not checked against `closed_`.
  if (key.reads + key.writes > 0 || key.stored < key.promised) return;
  ensure(key.waiting.empty(), "a prepare waits only for a write");
  std::uint64_t& slot = closed_[key.token.value % closed_slots];
  slot = std::max(slot, key.promised);
  open_.erase(key.token, key);
}

bool Acceptor::hangs(Instant now) const { return !stored_.empty() && now >= stored_.oldest()->submitted + disk_hang; }

bool Acceptor::delays_read(Token key, Instant now) const {
  const Open* found = open_.find(key);
  return (found != nullptr && found->writes > 0) || hangs(now);
}

void Acceptor::notify(Token key, Step& step) {
  subscriptions_.notify(key, [&](NodeId node) { step.reply(node, wire::AtomicChanged{key}); });
}

}  // namespace starling::atomic
