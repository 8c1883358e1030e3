#include "sites/commands/collisions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "causal/abbreviation.hpp"
#include "sites/compare/digest_walk.hpp"
#include "sites/pull/page_batch.hpp"

namespace starling::sites {
namespace {

constexpr Duration collision_search_time = 10s;
constexpr std::size_t indexed_writes_max = 200'000;

/// Finds a dot that names two writes.
struct WriteIndex {
  std::map<PartitionId, std::map<causal::Dot, std::uint64_t>> writes;  ///< a hash of key and time
  std::size_t size{};
  bool has_collision{};

  void add(PartitionId partition, const std::vector<wire::RowDigest>& rows) {
    for (const wire::RowDigest& row : rows)
      for (const wire::WriteDigest& write : row.writes) {
        const std::uint64_t hash = hash_words(hash64(row.key), write.hlc);
        const auto [known, is_new] = writes[partition].try_emplace({write.actor, write.n}, hash);
        size += is_new ? 1 : 0;
        has_collision |= known->second != hash;
      }
  }

  void forget(PartitionId partition) {
    size -= writes[partition].size();
    writes.erase(partition);
  }
};

/// Returns the partitions in which the sites share an actor.
Result<Spans> related_partitions(const std::vector<wire::PartitionDots>& here,
                                 const std::vector<wire::PartitionDots>& there, const ring::Ring& ring) {
  if (here.size() != there.size()) return fail(ErrorCode::invalid, "the other site has not described each partition");
  Spans related;
  for (std::size_t i = 0; i < here.size(); ++i) {
    if (auto checked = check_fork_mark(here[i].seen, "this cluster"); !checked) return std::unexpected(checked.error());
    if (auto checked = check_fork_mark(there[i].seen, "the other site"); !checked)
      return std::unexpected(checked.error());
    // The actors of a restored cluster may be known only by an abbreviation.
    const auto is_shared = [&](ActorId actor) { return there[i].seen.max(actor) != 0; };
    if (here[i].seen.empty() || there[i].seen.empty()) continue;
    if (std::ranges::any_of(here[i].seen.actors_above({}), is_shared) || causal::has_references(here[i].seen) ||
        causal::has_references(there[i].seen))
      related.push_back(whole_partition(here[i].partition, ring));
  }
  return related;
}

void compare_writes(Runner& runner, const homes::Source& source, Spans related, const Callback<bool>& then) {
  const auto index = std::make_shared<WriteIndex>();
  const Instant ends_at = runner.now() + collision_search_time;
  const auto visit = [&runner, index, ends_at](PartitionId partition, const DigestPair& pair) {
    index->add(partition, pair.here);
    index->add(partition, pair.there);
    if (pair.reached == runner.ring().last_token(partition)) index->forget(partition);
    return !index->has_collision && index->size < indexed_writes_max && runner.now() < ends_at;
  };
  const auto on_walked = [index, then](const Result<Spans>& rest) {
    if (!rest) return then(std::unexpected(rest.error()));
    if (!index->has_collision) return then(rest->empty());
    then(fail(ErrorCode::invalid,
              "the two clusters have different writes with the same id, as after a rollback or a copy of data "
              "directories, so a link would lose some: link an empty cluster instead, and bring over what it needs of "
              "this one's data with 'kvcli export' and 'kvcli import'"));
  };
  walk_digests(runner, {sides_of_link(source.endpoint, source.id), std::move(related), visit}, on_walked);
}

}  // namespace

void survey_all(LocalSite& local, Callback<std::vector<wire::PartitionDots>> then) {
  std::vector<PartitionId> all;
  for (std::uint32_t id = 0; id < local.runner().ring().partitions(); ++id)
    all.push_back({static_cast<std::uint16_t>(id)});
  local.survey(
      all,
      [count = all.size(), then = std::move(then)](std::vector<Surveyed> surveyed) {
        if (surveyed.size() < count)
          return then(
              fail(ErrorCode::unavailable, "some partitions lack a majority: see 'kvcli status' at both sites"));
        std::vector<wire::PartitionDots> seen;
        for (Surveyed& one : surveyed) seen.push_back({one.partition, std::move(one.by_any)});
        then(std::move(seen));
      },
      /*closes_gaps=*/true);
}

void check_for_collisions(LocalSite& local, const homes::Source& source, std::vector<wire::PartitionDots> its_seen,
                          Callback<bool> then) {
  survey_all(local, [&runner = local.runner(), source, there = std::move(its_seen),
                     then = std::move(then)](const Result<std::vector<wire::PartitionDots>>& here) {
    auto related = here ? related_partitions(*here, there, runner.ring()) : std::unexpected(here.error());
    if (!related) return then(std::unexpected(related.error()));
    compare_writes(runner, source, *std::move(related), then);
  });
}

}  // namespace starling::sites
