#include "node/chunk_pacer.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "format/reserved_bucket.hpp"

namespace starling::node {

namespace {

/// The chunks of one piece may wait in sequence, so each gets only this fraction of the timeout.
constexpr int parts_of_timeout = 16;

Duration time_for_a_chunk(std::uint64_t rate) {
  return std::max(Duration(1), Duration(1'000'000'000 * ring::chunk_bytes / rate));
}

}  // namespace

void ChunkPacer::on_served(ring::KeyKind kind, Instant now) {
  if (kind == ring::KeyKind::chunk) shares_until_ = now + lately;
  count(kind, now);
}

void ChunkPacer::count(ring::KeyKind kind, Instant now) {
  if ((!ring::holds_plain_values(kind) && !ring::is_register(kind)) || ++requests_ < requests_min) return;
  if (now - counted_from_ <= lately) serves_until_ = now + lately;
  requests_ = 0;
  counted_from_ = now;
}

bool ChunkPacer::has_to_wait(ring::KeyKind kind, Instant now) const {
  return now < serves_until_ && kind == ring::KeyKind::chunk;
}

bool ChunkPacer::holds_back(port::ClientAsked& asked, const Step& step) {
  if (const auto* get = std::get_if<port::GetRequest>(&asked.request))
    return hold_until(turn_of(get->key.kind, get->timeout, asked.wall, step), asked, step);
  if (const auto* put = std::get_if<port::PutRequest>(&asked.request))
    return hold_until(turn_of(put->key.kind, put->timeout, asked.wall, step), asked, step);
  return false;
}

Instant ChunkPacer::turn_of(ring::KeyKind kind, std::optional<Duration> timeout, WallTime wall, const Step& step) {
  count(kind, step.now);
  if (!has_to_wait(kind, step.now)) return step.now;
  const Duration wait = timeout ? std::min(wait_max, *timeout / parts_of_timeout) : wait_max;
  const Instant latest = step.now + wait;
  Instant turn = std::min(next_turn(wall, step), latest);
  // Near the deadline, space chunks more closely so that they do not all start at once. They may then overlap with
  // other nodes' slots.
  if (const Duration left = latest - last_turn_; left < wait / 8) turn = std::min(turn, latest - left * 15 / 16);
  last_turn_ = std::max(last_turn_, turn);
  return turn;
}

/// Returns this node's next time slot. Wall time is divided into rounds with one slot per member.
Instant ChunkPacer::next_turn(WallTime wall, const Step& step) const {
  const auto members = step.ring.members();
  const auto sharing = step.now < shares_until_ ? std::ssize(step.ring.preference_list({})) : 1;
  const Duration round = time_for_a_chunk(step.rate) * sharing;
  const auto place = std::ranges::find(members, step.self, &ring::Member::id) - members.begin();
  const Duration own = round * place / std::ssize(members);

  const Instant earliest = std::max(step.now, last_turn_ + round / 2);
  const Duration time_of_day = std::chrono::milliseconds(wall.unix_ms) % 24h + (earliest - step.now);
  return earliest + (own + round - time_of_day % round) % round;
}

/// Delays a replicated chunk so that its replicas store it in preference-list order, before the next chunk.
bool ChunkPacer::holds_back(port::MessageArrived& arrived, const Step& step) {
  const auto* merge = std::get_if<wire::MergeRequest>(&arrived.message);
  if (merge == nullptr || merge->background || !has_to_wait(ring::classify(merge->key), step.now)) return false;
  if (merge->partition.value >= step.ring.partitions()) return false;  // the replica refuses it
  const ring::PreferenceList owners = step.ring.owners(merge->partition);
  const auto copies = std::ssize(owners);
  const auto behind =
      (std::ranges::find(owners, step.self) - std::ranges::find(owners, arrived.from) + copies) % copies;
  const Duration all = std::min({time_for_a_chunk(step.rate), replica_wait_max, merge->ttl / parts_of_timeout});
  return hold_until(step.now + all * behind / (copies + 1), arrived, step);
}

template <class Event>
bool ChunkPacer::hold_until(Instant turn, Event& event, const Step& step) {
  if (turn <= step.now) return false;
  const port::Ticket ticket = step.tickets.next();
  held_.emplace(ticket, std::move(event));
  step.out.arm(ticket, turn);
  return true;
}

void ChunkPacer::on_peer_lost(NodeId peer) {
  std::erase_if(held_, [&](const auto& entry) {
    const auto* arrived = std::get_if<port::MessageArrived>(&entry.second);
    return arrived != nullptr && arrived->from == peer;
  });
}

std::optional<ChunkPacer::Held> ChunkPacer::on_timer(port::Ticket ticket) {
  auto held = held_.extract(ticket);
  if (!held) return std::nullopt;
  return std::move(held.mapped());
}

}  // namespace starling::node
