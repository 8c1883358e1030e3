#include "sites/replicas/replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/hash.hpp"
#include "base/planted.hpp"
#include "causal/attempts.hpp"
#include "causal/codec.hpp"
#include "sites/replicas/applier.hpp"
#include "sites/replicas/survey.hpp"
#include "wire/object_bytes.hpp"

namespace starling::sites {
namespace {

/// Returns the key, which may be empty, or fails if it is of another partition.
Result<ring::Key> key_in(PartitionId partition, Bytes bytes, const ring::Ring& ring) {
  if (bytes.empty()) return ring::Key{};
  auto key = ring::Key::from_bytes(std::move(bytes));
  if (key && ring.partition_of(key->token) != partition)
    return fail(ErrorCode::malformed, "a link names a key of another partition");
  return key;
}

wire::PartitionPage too_large_to_cross(PartitionId partition, const storage::UnseenRow& row) {
  Error error{ErrorCode::invalid,
              fmt::format("the siblings of a key have {} MiB, and a link carries at most {} MiB of one key: resolve "
                          "them at the other site",
                          row.object.size() >> 20, wire::object_bytes_max >> 20)};
  return {.partition = partition, .error = std::move(error), .error_key = row.key.bytes};
}

wire::PartitionPage page_for_sink(storage::ChangedRows found, wire::ReplicaBoot replica) {
  wire::PartitionPage page{.partition = found.partition,
                           .error = std::move(found.error),
                           .replica = replica,
                           .seen = std::move(found.seen),
                           .complete_to = std::move(found.complete_to.bytes),
                           .assumed = std::move(found.assumed),
                           .relayed = std::move(found.relayed),
                           .reaped = std::move(found.reaped),
                           .resync_held = found.resync ? std::optional(causal::Seen()) : std::nullopt,
                           .bytes_left = found.bytes_left};
  for (storage::UnseenRow& row : found.rows) {
    if (row.object.size() > wire::object_bytes_max) return too_large_to_cross(found.partition, row);
    if (planted(Bug::tombstones_not_sent) && !causal::decode_object(row.object)->live()) continue;
    causal::strip_replaced_ids(row.object);
    page.rows.push_back({std::move(row.key.bytes), std::move(row.object)});
  }
  return page;
}

Result<storage::MergeLinked::Partition> page_for_storage(wire::PartitionRows page, const ring::Ring& ring) {
  storage::MergeLinked::Partition merge{.partition = page.partition,
                                        .base = std::move(page.base),
                                        .offer = std::move(page.offer),
                                        .unclaimed = std::move(page.unclaimed)};
  for (wire::Row& row : page.rows) {
    auto key = key_in(page.partition, std::move(row.key), ring);
    if (!key) return std::unexpected(std::move(key.error()));
    if (key->bytes.empty() || !ring::holds_plain_values(key->kind))
      return fail(ErrorCode::malformed, "a link carries a row that is neither a plain key nor an item");
    merge.rows.push_back({*std::move(key), std::move(row.object)});
  }
  return merge;
}

}  // namespace

Replica::Replica(Runner& runner, const std::set<PartitionId>& recovering, const WriteSignal& writes,
                 port::SiteProgress& progress)
    : runner_(runner), recovering_(recovering), writes_(writes), progress_(progress) {
  runner.serve<wire::ReplicaRead>(std::bind_front(&Replica::on_read, this));
  runner.serve<wire::ReplicaHeld>(std::bind_front(&Replica::on_held, this));
  runner.serve<wire::ReplicaSurvey>(std::bind_front(&Replica::on_survey, this));
  runner.serve<wire::ReplicaApply>(std::bind_front(&Replica::on_apply, this));
  runner.serve<wire::ConsumerConfirmed>(std::bind_front(&Replica::on_confirmed, this));
  runner.serve<wire::LinkDelivered>(std::bind_front(&Replica::on_delivered, this));
}

Result<> Replica::check_owner(PartitionId partition, std::optional<Epoch> version) const {
  const ring::Ring& ring = runner_.ring();
  const bool is_owner = partition.value < ring.partitions() && ring.owns(runner_.self(), partition);
  if (is_owner && (!version || *version == ring.version(partition))) return {};
  return fail(ErrorCode::stale_ring, fmt::format("the replicas of partition {} are changing", partition.value));
}

Result<> Replica::check_complete(PartitionId partition, std::optional<Epoch> version) const {
  if (auto owner = check_owner(partition, version); !owner) return owner;
  const bool is_read = std::ranges::count(runner_.ring().preference_list(partition), runner_.self()) > 0;
  if (is_read && !recovering_.contains(partition)) return {};
  return fail(ErrorCode::not_ready, fmt::format("partition {} is recovering or moving", partition.value));
}

// --- At the source ---

// The version tells if this node has handed the partition over and got it back.
wire::ReplicaBoot Replica::boot_for(PartitionId partition) const {
  return {runner_.self(), hash_words(runner_.boot_nonce() + losses_, runner_.ring().version(partition).value)};
}

Result<storage::RemainingKeys> Replica::keys_to_read(const wire::PartitionRead& read) const {
  if (auto complete = check_complete(read.partition); !complete) return std::unexpected(complete.error());
  if (!read.after.empty() && read.replica != boot_for(read.partition))
    return fail(ErrorCode::unavailable, "the replica has changed since the first page");
  const ring::Ring& ring = runner_.ring();
  auto after = key_in(read.partition, read.after, ring);
  if (!after) return std::unexpected(after.error());
  return {{read.partition, ring.first_token(read.partition), ring.last_token(read.partition), *std::move(after)}};
}

void Replica::on_read(NodeId, wire::ReplicaRead request, Callback<wire::ReplicaReadReply> then) {
  wire::ReplicaReadReply reply{.write_stamp = writes_.stamp()};
  storage::ReadChanges command{.assumed_sites = std::move(request.assumed_sites), .bytes_max = request.bytes_max};
  struct Pass {
    wire::ReplicaBoot boot;
    bool begins{};
  };
  std::map<PartitionId, Pass> passes;
  for (wire::PartitionRead& read : request.partitions) {
    if (auto keys = keys_to_read(read)) {
      passes[read.partition] = {boot_for(read.partition), read.after.empty()};
      command.partitions.push_back({*std::move(keys), std::move(read.since), read.resync});
    } else {
      reply.found.pages.push_back({read.partition, std::move(keys.error())});
    }
  }
  auto respond = [this, reply = std::move(reply), passes = std::move(passes),
                  then = std::move(then)](Result<storage::ReadChangesAnswer> answer) mutable {
    if (!answer) return then(std::unexpected(std::move(answer.error())));
    for (storage::ChangedRows& found : answer->pages) {
      if (found.actor_retired)
        runner_.out().notice(port::NoticeKind::actor_doubted, port::Severity::warning, {},
                             "a linked site has writes of this node that it has lost: run 'kvcli link verify' there");
      const Pass& pass = passes.at(found.partition);
      const auto boot = pass.begins && found.complete_to.bytes.empty() ? wire::ReplicaBoot() : pass.boot;
      if (found.held) reply.held.push_back({found.partition, *std::move(found.held)});
      reply.found.pages.push_back(page_for_sink(std::move(found), boot));
    }
    reply.found.postponed = std::move(answer->postponed);
    then(std::move(reply));
  };
  runner_.store<storage::ReadChangesAnswer>(std::move(command), std::move(respond));
}

void Replica::on_held(NodeId, const wire::ReplicaHeld& request, Callback<wire::ReplicaHeldReply> then) {
  const PartitionId partition = request.partition;
  if (auto complete = check_complete(partition, request.version); !complete)
    return then(std::unexpected(complete.error()));
  const ring::Ring& ring = runner_.ring();
  const auto after = key_in(partition, request.after, ring);
  const auto last = key_in(partition, request.last, ring);
  if (!after || !last) return then(std::unexpected(after ? last.error() : after.error()));
  const Token end = last->bytes.empty() ? ring.last_token(partition) : last->token;
  const storage::RemainingKeys keys{partition, ring.first_token(partition), end, *after};
  auto list = [this, keys, required = request.required,
               then = std::move(then)](const Result<storage::SurveyAnswer>& own) {
    if (!own) return then(std::unexpected(own.error()));
    if (!own->partitions.at(0).seen.covers(required))
      return then(fail(ErrorCode::not_ready, "the replica has missed deletes that are reaped"));
    list_held(keys, {}, then);
  };
  runner_.store<storage::SurveyAnswer>(storage::Survey{{partition}}, std::move(list));
}

void Replica::list_held(storage::RemainingKeys keys, causal::Seen held, Callback<wire::ReplicaHeldReply> then) {
  auto resume = [this, keys, held = std::move(held),
                 then = std::move(then)](Result<storage::ListHeldAnswer> answer) mutable {
    if (!answer) return then(std::unexpected(std::move(answer.error())));
    if (auto complete = check_complete(keys.partition); !complete) return then(std::unexpected(complete.error()));
    held.join(answer->held);
    if (answer->complete_to.bytes.empty()) return then(wire::ReplicaHeldReply{std::move(held)});
    keys.after = std::move(answer->complete_to);
    list_held(std::move(keys), std::move(held), std::move(then));
  };
  runner_.store<storage::ListHeldAnswer>(storage::ListHeld{std::move(keys)}, std::move(resume));
}

void Replica::on_confirmed(NodeId, wire::ConsumerConfirmed report, const Callback<wire::Acknowledged>& then) {
  if (runner_.ring().policy().sites.find_consumer(report.consumer) != nullptr)
    for (wire::Confirmation& confirmation : report.confirmations)
      if (check_owner(confirmation.partition))
        progress_.confirm(report.consumer, std::move(confirmation), runner_.now(), runner_.view().time.earliest.unix_ms,
                          report.bucket);
  then(wire::Acknowledged{});
}

// --- At both ---

void Replica::on_survey(NodeId, wire::ReplicaSurvey request, Callback<wire::ReplicaSurveyReply> then) {
  std::erase_if(request.partitions, [&](const auto& one) { return !check_complete(one.partition, one.version); });
  storage::Survey command;
  for (const auto& one : request.partitions) command.partitions.push_back(one.partition);
  auto respond = [this, asked = std::move(request.partitions),
                  then = std::move(then)](const Result<storage::SurveyAnswer>& answer) {
    if (!answer) return then(std::unexpected(answer.error()));
    wire::ReplicaSurveyReply reply;
    for (std::size_t i = 0; i < asked.size(); ++i)
      if (const storage::PartitionSurvey& found = answer->partitions[i]; !found.recovering && !found.damaged)
        reply.partitions.push_back({found.partition, reported_dots(found.seen, asked[i].known),
                                    progress_.deliveries(runner_.ring(), found.partition)});
    then(std::move(reply));
  };
  runner_.store<storage::SurveyAnswer>(std::move(command), std::move(respond));
}

// --- At the sink ---

void Replica::on_apply(NodeId from, wire::ReplicaApply request, Callback<wire::ReplicaApplyReply> then) {
  std::uint64_t work = 0;
  for (const auto& one : request.partitions)
    work += flow::write_overhead * one.page.rows.size() + bytes_of(one.page.rows);
  runner_.admit(work, [this, from, request = std::move(request), then = std::move(then)](const Result<>& turn) mutable {
    if (!turn) return then(std::unexpected(turn.error()));
    merge(from, std::move(request), std::move(then));
  });
}

void Replica::merge(NodeId puller, wire::ReplicaApply request, Callback<wire::ReplicaApplyReply> then) {
  wire::ReplicaApplyReply reply;
  storage::MergeLinked command{request.source};
  for (auto& [version, page] : request.partitions) {
    auto& result = reply.partitions.emplace_back(page.partition);
    if (auto owner = check_owner(page.partition, version); !owner)
      result.error = owner.error();
    else if (auto checked = page_for_storage(std::move(page), runner_.ring()); !checked)
      result.error = checked.error();
    else
      command.partitions.push_back(*std::move(checked));
  }
  auto respond = [this, puller, reply = std::move(reply),
                  then = std::move(then)](Result<storage::MergeLinkedAnswer> answer) mutable {
    if (!answer) return then(std::unexpected(std::move(answer.error())));
    auto merged = answer->partitions.begin();
    for (auto& result : reply.partitions) {
      if (result.error) continue;
      result.error = std::move(merged->error);
      result.error_key = std::move(merged->error_key);
      result.lacking = std::move(merged->lacking);
      if (merged->is_behind) note_behind(puller, result.partition);
      ++merged;
    }
    then(std::move(reply));
  };
  runner_.store<storage::MergeLinkedAnswer>(std::move(command), std::move(respond));
}

// The puller has all rows of its link. It can only lack writes that have reached another replica first.
void Replica::note_behind(NodeId puller, PartitionId partition) {
  for (const NodeId owner : runner_.ring().owners(partition))
    if (owner != runner_.self() && (owner == puller || puller == runner_.self())) peers_ahead_.insert(owner);
}

void Replica::on_delivered(NodeId, const wire::LinkDelivered& report, const Callback<wire::Acknowledged>& then) {
  if (runner_.ring().policy().sites.find_link(report.source) == nullptr) return then(wire::Acknowledged{});
  if (report.neighbours) progress_.set_neighbours(report.source, *report.neighbours);
  for (const auto& [partition, time_ms, upstream] : report.partitions)
    if (check_owner(partition)) progress_.deliver(report.source, partition, time_ms, upstream);
  then(wire::Acknowledged{});
}

}  // namespace starling::sites
