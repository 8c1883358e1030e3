#include <algorithm>
#include <utility>

#include "storage/bucket_index.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"

/// The commands of a shard about the Merkle trees of its partitions. Trees are kept in memory, built from the rows
/// or their summaries, and dropped whenever a batch has failed: then their sums are not known any more.
namespace starling::storage {

namespace {

/// Adds about so many further rows to the tree, without reading the disk.
void add_summaries(const Engine& engine, PartitionIndex& index, std::size_t rows_max) {
  ring::Key at = index.read_to();
  std::size_t rows = 0;
  bool more = false;
  engine.scan_summaries(at.token, index.tree().partition().last, [&](Token token, BytesView, const RowSummary& row) {
    more = ++rows > rows_max && token != at.token;
    at.token = token;
    if (!more) index.add(at, row.share(token));
    return more ? Engine::Visit::stop : Engine::Visit::go_on;
  });
  more ? index.read_up_to(std::move(at)) : index.read_all();
}

}  // namespace

/// One of a partition with damaged rows is to be built anew, so that the damage is met again.
KeptTrees Shard::trees() const {
  KeptTrees trees;
  for (std::size_t i = 0; i < slots_.size(); ++i)
    if (const Slot& slot = slots_[i]; slot.index && slot.index->built() && !slot.damaged && !slot.going)
      trees.emplace(PartitionId{static_cast<std::uint16_t>(i)}, slot.index->tree());
  return trees;
}

std::uint64_t Shard::count_keys() const {
  std::uint64_t values = 0;
  for (const Slot& slot : slots_) values += slot.index ? slot.index->tree().live() : 0;
  const std::uint64_t indexed = engine_->index_usage().rows;
  const std::uint64_t live = indexed == 0 ? values : indexed - std::min(indexed, count_tombstones());
  const BucketIndex* buckets = engine_->buckets().value_or(nullptr);
  if (buckets == nullptr) return live;
  std::uint64_t records = 0;
  for (const BytesView prefix : {ring::idempotency_prefix, ring::copy_position_prefix})
    if (const auto space = buckets->find(ring::join_names(ring::reserved_bucket, prefix)))
      records += buckets->spaces()[*space].totals.keys;
  return live - std::min(live, records);
}

std::uint64_t Shard::count_tombstones() const {
  std::uint64_t tombstones = 0;
  for (const Slot& slot : slots_) tombstones += slot.index ? slot.index->tree().spent() : 0;
  return tombstones;
}

Shard::Outcome<Answer> Shard::execute(const Survey& survey) {
  SurveyAnswer answer;
  answer.partitions.reserve(survey.partitions.size());
  for (const PartitionId partition : survey.partitions) {
    const Slot& slot = this->slot(partition);
    PartitionSurvey& found = answer.partitions.emplace_back();
    found.partition = partition;
    found.seen = slot.state.seen();
    found.damaged = slot.damaged;
    found.unverified = verification_.stamp(partition);
    found.recovering = unread_.contains(partition);
    if (!slot.index || !slot.index->built()) continue;
    const MerkleTree& tree = slot.index->tree();
    found.root = tree.root();
    found.live = tree.live();
    found.tombstones = tree.spent();
    found.tree_built = true;
    found.unstripped = slot.unstripped.is_due(found.seen, found.live);
  }
  return answer;
}

/// Damaged rows count nothing, so that the tree is unlike those of the other replicas.
Shard::Outcome<Answer> Shard::execute(const BuildTree& build) {
  if (auto may = may_be_used(build.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  std::optional<PartitionIndex>& index = slot(build.partition).index;
  const TokenRange tokens{build.first, build.last};
  if (!index || index->tree().partition() != tokens || index->outgrown()) index.emplace(tokens);
  if (index->built()) return BuildTreeAnswer{true};
  if (engine_->has_summaries() && !slot(build.partition).scrubs) {
    constexpr std::size_t summaries_per_read = 16;  // in the same time
    add_summaries(*engine_, *index, summaries_per_read * tree_rows_);
    return BuildTreeAnswer{index->built()};
  }
  const RowPage page{.first = build.first,
                     .last = build.last,
                     .after = index->read_to(),
                     .rows_max = tree_rows_,
                     .damage = RowPage::Damage::passed_over,
                     .damage_met = &slot(build.partition).damaged};
  constexpr std::size_t step_bytes = 1024 * 1024;  // requests wait for each step
  std::size_t bytes = 0;
  std::vector<std::pair<Token, RowShare>> shares;  // the page may be deferred, and read again
  auto read_to =
      page.read(*engine_, &baselines_, [&](const ring::Key& key, const causal::Object& object, std::size_t row_bytes) {
        if (std::exchange(bytes, bytes + row_bytes) >= step_bytes) return RowPage::Verdict::no_room;
        slot(build.partition).unstripped.add(object);
        shares.emplace_back(key.token, share_of(key.token, object));
        return RowPage::Verdict::taken;
      });
  if (!read_to) return std::unexpected(std::move(read_to.error()));
  for (const auto& [token, share] : shares) index->add({.bytes = {}, .token = token}, share);
  slot(build.partition).scrubs = !(*read_to)->bytes.empty();
  if ((*read_to)->bytes.empty())
    index->read_all();
  else
    index->read_up_to(**std::move(read_to));
  return BuildTreeAnswer{index->built()};
}

Shard::Outcome<Answer> Shard::execute(const DropTree& drop) {
  slot(drop.partition).index.reset();
  slot(drop.partition).scrubs = true;
  return Done{};
}

Shard::Outcome<Answer> Shard::execute(const SumLeaves& sum) {
  const std::optional<PartitionIndex>& index = slot(sum.partition).index;
  if (!index || !index->built()) return SumLeavesAnswer{};
  const MerkleTree& tree = index->tree();
  return SumLeavesAnswer{.built = true, .bits = std::min(sum.bits, tree.bits()), .sums = tree.fold(sum.bits)};
}

}  // namespace starling::storage
