#include "topology/new_lineage.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "ring/lineage.hpp"
#include "topology/revoked_tokens.hpp"

namespace starling::topology {

namespace {

std::string ids_of(const auto& nodes) {
  std::string ids;
  for (const NodeId node : nodes) ids += (ids.empty() ? "" : ", ") + to_string(node);
  return ids;
}

bool is_one_of(std::span<const NodeId> nodes, NodeId node) { return std::ranges::find(nodes, node) != nodes.end(); }

/// Of those who are named, whom we can reach all the same, or may be able to in a moment.
std::vector<NodeId> alive(std::span<const NodeId> gone, const port::View& view) {
  std::vector<NodeId> alive;
  std::ranges::copy_if(gone, std::back_inserter(alive), [&](NodeId node) { return view.peers.reachable(node); });
  return alive;
}

Result<> check_loss(std::span<const NodeId> gone, const port::View& view, const Obstacles& obstacles) {
  const auto voters = view.ring.voters();
  std::vector<NodeId> suspected;
  std::ranges::copy_if(voters, std::back_inserter(suspected), [&](NodeId node) {
    return view.peers.reachable(node) && view.peers.suspected(node);  // its connection is not known to be broken
  });
  if (!suspected.empty())
    return fail(ErrorCode::unavailable,
                fmt::format("node {} does not answer, but is only suspected so far: try again in half a minute",
                            ids_of(suspected)));
  const auto there = std::ranges::count_if(
      voters, [&](NodeId node) { return view.peers.reachable(node) && !obstacles.unadmitted.contains(node); });
  const ring::Losses lost = ring::losses(view.ring, gone);
  if (static_cast<std::size_t>(there) >= voters.size() / 2 + 1 && obstacles.conflicts.empty() &&
      lost.gone + lost.incomplete == 0)
    return fail(ErrorCode::invalid,
                fmt::format("{} of {} members can be reached, which is a majority: {}", there, voters.size(),
                            gone.empty() ? "they can vote, so there is nothing to recover"
                                         : "'kvcli cluster remove' without --force loses nothing"));
  if (const auto found = alive(gone, view); !found.empty())
    return fail(
        ErrorCode::invalid,
        fmt::format("node {} can be reached: it is not gone for good. Name only those that are", ids_of(found)));
  return {};
}

Result<> check_survivors(std::span<const NodeId> gone, const port::View& view) {
  std::vector<NodeId> away;
  for (const ring::Member& member : view.ring.members())
    if (!is_one_of(gone, member.id) && !view.peers.reachable(member.id)) away.push_back(member.id);
  if (away.empty()) return {};
  if (gone.empty())
    return fail(ErrorCode::unavailable,
                fmt::format("node {} cannot be reached, and all members have to agree: start it again, or if it is "
                            "gone for good, use 'kvcli cluster remove --force'",
                            ids_of(away)));
  return fail(ErrorCode::unavailable,
              fmt::format("node {} is not named and cannot be reached. All that are left have to agree: start it "
                          "again, or name it too, if it is gone for good",
                          ids_of(away)));
}

std::vector<NodeId> gone_in(const ring::Ring& next, const ring::Ring& ring) {
  std::vector<NodeId> gone;
  for (const ring::Member& member : ring.members())
    if (next.find(member.id) == nullptr) gone.push_back(member.id);
  return gone;
}

}  // namespace

Result<ring::Ring> NewLineage::forecast(std::span<const NodeId> gone, const port::View& view,
                                        const Obstacles& obstacles) {
  if (auto lost = check_loss(gone, view, obstacles); !lost) return std::unexpected(std::move(lost.error()));
  if (auto here = check_survivors(gone, view); !here) return std::unexpected(std::move(here.error()));
  if (is_one_of(gone, self_)) return fail(ErrorCode::invalid, "this node is not gone: name only the lost nodes");
  return ring::begin_lineage(view.ring, gone, {random_.nonzero()});
}

void NewLineage::begin(port::ClientToken client, std::span<const NodeId> gone, Instant deadline, const port::View& view,
                       port::Outbox& out, const Obstacles& obstacles, std::uint64_t incarnation) {
  auto ring = attempt_ || outcome_ ? fail(ErrorCode::unavailable, "the same forced removal is already in progress")
                                   : forecast(gone, view, obstacles);
  if (!ring) return out.answer(client, port::Failure{.error = std::move(ring.error()), .acked = {}});
  std::set<NodeId> silent;
  for (const ring::Member& member : ring->members())
    if (member.id != self_) silent.insert(member.id);
  attempt_ = {.client = client,
              .request = {random_.nonzero()},
              .base = view.ring.epoch(),
              .ring = *std::move(ring),
              .silent = std::move(silent),
              .deadline = deadline,
              .incarnations = {{self_, incarnation}}};
  ask(view.now, out);
}

void NewLineage::ask(Instant now, port::Outbox& out) {
  for (const NodeId node : attempt_->silent)
    out.send(node, wire::LineageAsk{attempt_->request, attempt_->base, encode(attempt_->ring)});
  timer_ = tickets_.next();
  out.arm(timer_, now + ask_period);
}

/// An older ring than ours, or one that we have missed, is not what we answer about: either side then learns of
/// the newer one.
void NewLineage::on_message(NodeId from, const wire::LineageAsk& ask, const port::View& view, port::Outbox& out,
                            const Obstacles& obstacles, std::uint64_t incarnation,
                            const std::vector<std::uint64_t>& revoked) const {
  const bool yields = obstacles.conflicts.contains(from);
  const auto reply = [&](std::string refusal) {
    out.send(from, wire::LineageReply{ask.request, std::move(refusal), incarnation,
                                      yields ? revoked : std::vector<std::uint64_t>()});
  };
  if (!yields && ask.base > view.ring.epoch()) return out.send(from, wire::RingFetch{});
  if (!yields && ask.base < view.ring.epoch()) {
    out.send(from, wire::RingIs::of(encode(view.ring)));
    return reply("already uses a newer ring: check the status and try again");
  }
  const auto next = ring::decode_ring(ask.ring);
  if (!next || !(yields || ring::begins_lineage(view.ring, *next)) || next->find(self_) == nullptr)
    return reply("uses another ring");
  if (attempt_) return reply("is already taking part in a forced removal");
  if (const auto found = alive(gone_in(*next, view.ring), view); !yields && !found.empty())
    return reply(fmt::format("{} node {}, which is named as gone",
                             view.peers.suspected(found.front()) ? "is still probing" : "can reach", ids_of(found)));
  reply({});
}

void NewLineage::on_message(NodeId from, const wire::LineageReply& reply) {
  if (!attempt_ || attempt_->decided || reply.request != attempt_->request) return;
  attempt_->incarnations[from] = reply.incarnation;
  attempt_->revoked.insert(attempt_->revoked.end(), reply.revoked.begin(), reply.revoked.end());
  if (reply.refusal.empty())
    attempt_->silent.erase(from);
  else if (attempt_->silent.contains(from))
    end(fail(ErrorCode::unavailable, fmt::format("node {} does not agree: it {}", to_string(from), reply.refusal)));
}

std::optional<ring::Ring> NewLineage::take_decided() {
  if (!attempt_ || attempt_->decided || !attempt_->silent.empty()) return std::nullopt;
  attempt_->decided = true;
  ring::RingParts parts = attempt_->ring.parts();
  for (ring::Member& member : parts.members) member.incarnation = attempt_->incarnations.at(member.id);
  revoke(parts.policy, attempt_->revoked);
  attempt_->ring = ring::Ring::make(std::move(parts)).value();
  return attempt_->ring;
}

void NewLineage::on_ring(const ring::Ring& before, const ring::Ring& ring) {
  if (!attempt_) return;
  if (ring == attempt_->ring) return end(ChangeBegun{before, ring});
  end(fail(ErrorCode::unavailable, "the ring has changed meanwhile: check the status and try again"));
}

/// What is decided is being saved, and may be the ring already should we stop here.
void NewLineage::on_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  if (!attempt_ || attempt_->decided || ticket != timer_) return;
  if (now < attempt_->deadline) return ask(now, out);
  end(fail(ErrorCode::unavailable, fmt::format("node {} does not answer. All that are left have to agree: start it "
                                               "again, or name it too, if it is gone for good",
                                               ids_of(attempt_->silent))));
}

void NewLineage::give_up(Error why) {
  if (attempt_ && attempt_->decided) end(std::unexpected(std::move(why)));
}

void NewLineage::end(Result<ChangeBegun> result) {
  outcome_ = {attempt_->client, std::move(result)};
  attempt_.reset();
}

}  // namespace starling::topology
