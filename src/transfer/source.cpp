#include "transfer/source.hpp"

#include <algorithm>
#include <utility>

#include "causal/codec.hpp"
#include "flow/control.hpp"
#include "wire/object_bytes.hpp"

namespace starling::transfer {

namespace {

constexpr std::uint32_t page_rows_max = 10'000;
constexpr std::uint32_t page_bytes_max = 1024 * 1024;
/// While others have asked something of this node: the node that pulls does not know of them.
constexpr std::uint32_t busy_page_bytes_max = 64 * 1024;

/// A page takes a quarter of the link's window at most, so that requests can pass between two.
std::uint32_t page_bytes_for(NodeId peer, const port::View& view) {
  constexpr std::uint64_t page_bytes_min = 32 * 1024;
  const std::uint64_t bytes = view.quiet() ? page_bytes_max : busy_page_bytes_max * flow::stretch(view, peer);
  const auto window = view.flow != nullptr ? view.flow->background_window(peer) : std::nullopt;
  return static_cast<std::uint32_t>(window ? std::clamp(*window / 4, page_bytes_min, bytes) : bytes);
}

/// A recovering replica waits for all others, and so does a newcomer for it. Where one of them is removed because it is
/// dead, nothing better will come than what is left.
bool replaces_the_dead(PartitionId partition, const port::View& view) {
  return std::ranges::any_of(view.ring.write_lists(partition)[0], [&](NodeId node) {
    return view.ring.find(node)->is_given_up() && !view.peers.reachable(node);
  });
}

}  // namespace

Result<> Source::admit(NodeId from, const wire::PullRequest& pull, const Step& step) const {
  const ring::Ring& ring = step.view.ring;
  const bool ours = pull.partition.value < ring.partitions() && pull.epoch == ring.version(pull.partition) &&
                    (ring.owns(step.self, pull.partition) || leftovers_.has(pull.partition));
  if (!ours || !ring.owns(from, pull.partition))
    return fail(ErrorCode::stale_ring, "the two nodes are not both replicas of that partition in its ring");
  return asked_.has_room();
}

void Source::on_message(NodeId from, wire::PullRequest pull, Step& step) {
  if (auto admitted = admit(from, pull, step); !admitted) return refuse(from, pull, std::move(admitted.error()), step);
  auto seen = causal::decode_seen(pull.seen, step.view.baselines);
  if (!seen) return refuse(from, pull, std::move(seen.error()), step);
  auto after = after_of(pull.after, pull.partition, step.view.ring);
  if (!after) return refuse(from, pull, std::move(after.error()), step);
  const auto tokens = step.tokens_of(pull.partition);
  storage::ScanUnseen scan{
      .partition = pull.partition,
      .first = tokens.first,
      .last = tokens.last,
      .seen = *std::move(seen),
      .after = *std::move(after),
      .rows_max = page_rows_max,
      .bytes_max = std::min(pull.bytes_max, page_bytes_for(from, step.view)),
      .whole = pull.whole && !replaces_the_dead(pull.partition, step.view),
      .lists_held = pull.lists_held,
      .stale_before = pull.stale_before};
  const Duration ttl = pull.ttl;
  asked_.look_up(from, ttl, std::move(pull), std::move(scan), step);
}

bool Source::on_storage(port::Ticket ticket, Result<storage::Answer>& found, Step& step) {
  return asked_.on_storage(ticket, found, step, [&](NodeId from, const wire::PullRequest& pull, storage::Answer& page) {
    answer(from, pull, expect<storage::ScanUnseenAnswer>(page), step);
  });
}

/// A row that is too large for a message is alone in its page. It is brought by handoff, in parts; a node that pulls
/// finds out when he begins again that he has it.
void Source::answer(NodeId from, const wire::PullRequest& pull, storage::ScanUnseenAnswer& page, Step& step) {
  if (!page.rows.empty() && page.rows.front().object.size() > wire::object_bytes_max) {
    step.store(storage::KeepHint{from, pull.partition, std::move(page.rows.front().key)});
    return refuse(from, pull, {ErrorCode::not_ready, "a row is too large for a message, and comes in parts"}, step);
  }
  wire::PullReply reply{.request = pull.request,
                        .error = {},
                        .seen = causal::encode_compact(page.seen),
                        .rows = {},
                        .complete_to = std::move(page.complete_to.bytes),
                        .held = pull.lists_held ? causal::encode(page.held) : Bytes(),
                        .busy = !step.view.quiet(),
                        .reaped = page.reaped ? storage::encode(*page.reaped) : Bytes()};
  if (pull.lists_held && pull.stale_before) reply.old_keys = std::move(page.old_keys);
  reply.rows.reserve(page.rows.size());
  std::uint64_t bytes = 0;
  for (auto& row : page.rows) {
    bytes += row.key.bytes.size() + row.object.size();
    reply.rows.push_back({std::move(row.key.bytes), std::move(row.object)});
  }
  bytes_sent_ += bytes;
  if (bytes > 0) sent_to_[{from, pull.partition}] += bytes;
  step.out.send(from, std::move(reply));
}

std::uint64_t Source::bytes_sent(Share share) const {
  const auto sent = sent_to_.find(share);
  return sent == sent_to_.end() ? 0 : sent->second;
}

}  // namespace starling::transfer
