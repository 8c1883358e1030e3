#include "gateway/http/codecs/cluster_metrics.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>

#include "protocol/results/presence.hpp"
#include "protocol/results/status.hpp"

namespace starling::gateway::http {

namespace {

using port::Metric;
using port::RepairStatusReply;

constexpr std::array states{wire::MemberState::alive, wire::MemberState::suspect, wire::MemberState::dead,
                            wire::MemberState::left};

double seconds(Duration time) { return std::chrono::duration<double>(time).count(); }
double number(std::uint64_t value) { return static_cast<double>(value); }

Metric members_by_state(const port::StatusReply& status) {
  Metric members{"starling_members", "Cluster members by state, as this node sees them.", Metric::Type::gauge, {}};
  for (const wire::MemberState state : states) {
    const auto count = std::ranges::count_if(
        status.members, [&](const port::MemberInfo& member) { return member.in_ring && member.update.state == state; });
    members.samples.push_back(
        {{{"state", std::string(word_of(protocol::results::MemberState(), state))}}, static_cast<double>(count)});
  }
  return members;
}

void append_link_metrics(std::vector<Metric>& metrics, const std::vector<port::LinkStatus>& links) {
  Metric lag{"starling_link_lag_seconds",
             "All older writes have crossed the link, in the partitions that this node reports on.",
             Metric::Type::gauge,
             {}};
  Metric bytes{"starling_link_lag_bytes",
               "Estimated data that has yet to cross the link, in the partitions that this node reports on.",
               Metric::Type::gauge,
               {}};
  Metric suspended{"starling_link_suspended", "1 while the link is suspended or paused.", Metric::Type::gauge, {}};
  Metric state{
      "starling_link_state", "1 for the state of the link, as far as this node knows it.", Metric::Type::gauge, {}};
  Metric skew{"starling_link_clock_skew_seconds",
              "The clocks of this site are at least so far ahead of the source's, or behind if negative.",
              Metric::Type::gauge,
              {}};
  for (const port::LinkStatus& link : links) {
    const std::string direction(word_of(protocol::results::LinkDirection(), link.direction));
    const Metric::Labels labels{{"link", link.name}, {"direction", direction}};
    lag.samples.push_back({labels, number(link.own.lag_ms) / 1000});
    bytes.samples.push_back({labels, number(link.own.lag_bytes)});
    suspended.samples.push_back({labels, number(link.suspended ? 1 : 0)});
    if (!link.is_consumer()) skew.samples.push_back({labels, static_cast<double>(link.skew_ms) / 1000});
    if (!link.lag_ms) continue;  // this node reports on no partition
    state.samples.push_back({labels, 1});
    state.samples.back().labels.emplace_back("state", word_of(protocol::results::LinkState(), link.state));
  }
  metrics.insert(metrics.end(), {lag, bytes, suspended, state, skew});
  metrics.push_back(port::gauge("starling_discarded_writes", "1 at one node while discarded atomic writes are kept.",
                                std::ranges::any_of(links, &port::LinkStatus::has_discarded) ? 1 : 0));
}

void append_erasure_metrics(std::vector<Metric>& metrics, const port::Erasure& erasure) {
  metrics.push_back(port::gauge("starling_erased_until_seconds",
                                "No member's files hold data that was deleted before this Unix time; 0 if unknown.",
                                number(erasure.erased_ms.value_or(0)) / 1000));
  const std::string reason = erasure.delays.empty() ? "nothing" : erasure.delays.front().waits_for;
  metrics.push_back({"starling_erasure_overdue_seconds",
                     "By how much the cluster misses erasure.within, and what it waits for.",
                     Metric::Type::gauge,
                     {{{{"waits_for", reason}}, number(erasure.overdue_ms) / 1000}}});
}

void append_age_metrics(std::vector<Metric>& metrics, const port::Age& age) {
  metrics.push_back(port::gauge("starling_actors", "Present and former writers of the partition that has had the most.",
                                number(age.actors)));
  metrics.push_back(port::gauge("starling_context_entries", "Actors that the largest context of this node lists.",
                                number(age.context_entries)));
  metrics.push_back(port::gauge("starling_baseline_bytes",
                                "Size of the records that keep former actors out of contexts.",
                                number(age.baseline_bytes)));
}

std::string name_of_peer(const RepairStatusReply::Peer& peer) {
  return peer.name.empty() ? to_string(peer.node) : peer.name;
}

}  // namespace

void append_metrics(std::vector<Metric>& metrics, const port::StatusReply& status) {
  metrics.push_back(port::gauge("starling_ready", "1 while /readyz succeeds.", status.passes_probe() ? 1 : 0));
  if (status.failures_tolerated)
    metrics.push_back(
        port::gauge("starling_failures_tolerated",
                    "How many more machines (nodes, if all share one) can fail before a key loses its majority.",
                    number(*status.failures_tolerated)));
  metrics.push_back(port::gauge("starling_problems", "Number of problems that kvcli status reports.",
                                number(status.problems.size())));
  metrics.push_back(port::gauge("starling_ring_epoch", "Version of the ring, which increases with each change.",
                                number(status.epoch.value)));
  metrics.push_back(port::gauge("starling_ring_changing", "1 while a ring change, such as a join, is in progress.",
                                status.change ? 1 : 0));
  if (status.users_age_ms)
    metrics.push_back(port::gauge("starling_users_age_seconds", "Time since a majority confirmed the list of users.",
                                  number(*status.users_age_ms) / 1000));
  if (status.backup_age_ms)
    metrics.push_back(port::gauge("starling_backup_age_seconds", "Time since the last complete backup began.",
                                  number(*status.backup_age_ms) / 1000));
  if (status.age) append_age_metrics(metrics, *status.age);
  append_erasure_metrics(metrics, status.erasure);
  if (!status.links.empty()) append_link_metrics(metrics, status.links);
  if (!status.homes.empty())
    metrics.push_back(port::gauge("starling_homes_moving",
                                  "1 while some atomic keys take no writes, because their home moves.",
                                  std::ranges::any_of(status.homes, &port::HomeStatus::moving) ? 1 : 0));
  metrics.push_back(members_by_state(status));
  Metric garbage{"starling_garbage",
                 "Rows on this node, and chunk bytes in the cluster, that wait to be reclaimed.",
                 Metric::Type::gauge,
                 {}};
  for (const port::Garbage& one : status.garbage)
    garbage.samples.push_back({{{"kind", one.kind}, {"waits_for", one.waits_for}}, number(one.own)});
  metrics.push_back(std::move(garbage));
  const auto tombstones = std::ranges::find(status.garbage, "tombstones", &port::Garbage::kind);
  metrics.push_back(port::gauge("starling_tombstones",
                                "Tombstones on this node. Each is kept until every replica has seen the delete.",
                                tombstones == status.garbage.end() ? 0 : number(tombstones->own)));
  metrics.push_back({"starling_partitions_short",
                     "Partitions with replicas that are unreachable or recovering.",
                     Metric::Type::gauge,
                     {{{{"left", "majority"}}, number(status.partitions_degraded)},
                      {{{"left", "minority"}}, number(status.partitions_below_quorum)}}});
}

void append_metrics(std::vector<Metric>& metrics, const RepairStatusReply& repair) {
  Metric owed{"starling_hints", "Hints that this node has yet to deliver, by target node.", Metric::Type::gauge, {}};
  Metric owed_for{"starling_hints_oldest_seconds",
                  "How long this node has had undelivered hints, by target node.",
                  Metric::Type::gauge,
                  {}};
  for (const RepairStatusReply::Peer& peer : repair.peers) {
    const Metric::Labels labels{{"node", name_of_peer(peer)}};
    owed.samples.push_back({labels, number(peer.hints_owed)});
    owed_for.samples.push_back({labels, seconds(peer.owed_for.value_or(Duration::zero()))});
  }
  metrics.push_back(std::move(owed));
  metrics.push_back(std::move(owed_for));

  Duration oldest{};
  std::uint64_t differing = 0;
  for (const RepairStatusReply::Partition& partition : repair.partitions) {
    for (const RepairStatusReply::Copy& copy : partition.copies) {
      oldest = std::max(oldest, copy.verified.value_or(repair.kept_for));
      differing += copy.differs ? 1 : 0;
    }
  }
  metrics.push_back(port::gauge(
      "starling_repair_oldest_verified_seconds",
      "Longest time since anti-entropy last found a replica in sync. An unverified replica counts from startup.",
      seconds(oldest)));
  metrics.push_back(port::gauge("starling_repair_differing_copies",
                                "Partition replicas that were out of sync at their last anti-entropy comparison.",
                                number(differing)));
  metrics.push_back(port::counter("starling_repair_rows_fetched_total",
                                  "Rows fetched from other replicas by anti-entropy.", number(repair.rows_pulled)));
  metrics.push_back(port::counter("starling_repair_fetched_bytes_total",
                                  "Bytes fetched from other replicas by anti-entropy.", number(repair.bytes_pulled)));
  metrics.push_back(port::counter("starling_repair_sent_bytes_total", "Bytes sent to other replicas by anti-entropy.",
                                  number(repair.bytes_sent)));
}

}  // namespace starling::gateway::http
