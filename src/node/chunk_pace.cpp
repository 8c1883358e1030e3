#include "node/chunk_pace.hpp"

#include <algorithm>
#include <utility>

#include "ring/reserved_bucket.hpp"

namespace starling::node {

void ChunkPace::on_served(BytesView key, Instant now) {
  if (key.starts_with(ring::reserved_bucket) || ++requests_ < requests_min) return;
  if (now - counted_from_ <= lately) serves_until_ = now + lately;
  requests_ = 0;
  counted_from_ = now;
}

bool ChunkPace::holds_back(port::ClientAsked& asked, std::uint64_t rate, port::Tickets& tickets, Instant now,
                           port::Outbox& out) {
  Instant turn = now;
  if (const auto* get = std::get_if<port::GetRequest>(&asked.request))
    turn = turn_of(get->key.bytes, get->timeout, rate, now);
  else if (const auto* put = std::get_if<port::PutRequest>(&asked.request))
    turn = turn_of(put->key.bytes, put->timeout, rate, now);
  if (turn <= now) return false;
  const port::Ticket ticket = tickets.next();
  held_.emplace(ticket, std::move(asked));
  out.arm(ticket, turn);
  return true;
}

/// A client's piece has several chunks, which may wait one after the other: each gets a small part of its time.
Instant ChunkPace::turn_of(BytesView key, std::optional<Duration> timeout, std::uint64_t rate, Instant now) {
  on_served(key, now);
  if (now >= serves_until_ || !ring::is_chunk(key)) return now;
  const Instant turn = std::clamp(next_turn_, now, now + wait_max);
  next_turn_ = turn + Duration(1'000'000'000 * ring::chunk_bytes / rate);
  return timeout ? std::min(turn, now + *timeout / 16) : turn;
}

std::optional<port::ClientAsked> ChunkPace::on_timer(port::Ticket ticket) {
  auto held = held_.extract(ticket);
  if (!held) return std::nullopt;
  return std::move(held.mapped());
}

}  // namespace starling::node
