#include "sites/pull/page_batch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "causal/fork_mark.hpp"
#include "sites/pull/resync.hpp"

namespace starling::sites {
namespace {

/// A replica stores a piece in one command, for which the requests of clients wait.
constexpr std::size_t piece_bytes_max = 128 * 1024;

struct SortedRows {
  causal::Seen dots;                       ///< of all rows
  std::vector<storage::ScannedRow> large;  ///< filled
};

/// Takes the rows that have new manifests out of the page.
Result<SortedRows> sort_out_rows(wire::PartitionPage& page, Partition& partition, const ring::Ring& ring) {
  SortedRows sorted;
  for (wire::Row& row : std::exchange(page.rows, {})) {
    auto key = ring::Key::from_bytes(row.key);
    auto object = causal::decode_stored_object(row.object);
    if (!key || !object || !ring::holds_plain_values(key->kind) || ring.partition_of(key->token) != page.partition)
      return fail(ErrorCode::malformed, "the other site has sent a row that is invalid or misplaced");
    for (const causal::Sibling& sibling : object->siblings) sorted.dots.add(sibling.dot);
    if (partition.pass_rows) partition.pass_rows->add(key->token, *object);
    const bool is_large = unseen_large_bytes(*object, partition.position.own()) > 0;
    if (is_large) sorted.large.push_back({*std::move(key), causal::fill(*std::move(object), page.seen)});
    if (!is_large || planted(Bug::manifest_before_chunks)) page.rows.push_back(std::move(row));
  }
  return sorted;
}

}  // namespace

Result<> check_fork_mark(const causal::Seen& seen, std::string_view site) {
  if (!seen.contains(causal::fork_mark)) return {};
  return fail(
      ErrorCode::unsupported,
      fmt::format("{} was forked before release 0.5.0, so its writes may have the same ids as another cluster's: "
                  "move its data to a new cluster with 'kvcli export' and 'kvcli import', and link that one",
                  site));
}

Result<> PageBatch::add(const std::shared_ptr<Partition>& partition, wire::PartitionPage page) {
  if (page.error) return std::unexpected(*std::move(page.error));
  if (auto checked = check_fork_mark(page.seen, "the other site"); !checked) return checked;
  const Runner& runner = channel_->local().runner();
  runner.out().count(port::NoticeKind::link_rows, page.rows.size());
  if (!partition->position.is_in_pass()) {
    partition->pass_bytes = bytes_of(page.rows) + page.bytes_left;
    partition->pass_rows = page.resync_held && partition->is_full() ? std::optional(PassRows()) : std::nullopt;
  }
  auto sorted = sort_out_rows(page, *partition, runner.ring());
  if (!sorted) return std::unexpected(sorted.error());
  auto advanced = partition->position.on_page(page, sorted->dots);
  if (!advanced) return std::unexpected(advanced.error());
  std::optional<FinishedPass>& pass = *advanced;
  partition->unread_bytes = pass ? 0 : page.bytes_left;

  if (pass && pass->withholds) partition->on_withheld(runner.now());
  jobs_.push_back({partition, partition->jobs.begin()});
  for (storage::ScannedRow& row : sorted->large)
    large_rows_.add(channel_, partition, std::move(row.key), std::move(row.object));
  wire::PartitionRows& last_piece = add_pieces(page);
  if (pass && pass->absent)
    finish_resync(channel_, partition, *std::move(pass));
  else if (pass)
    last_piece.offer = std::move(pass->offer);
  if (last_piece.rows.empty() && !last_piece.offer) pieces_.pop_back();
  return {};
}

wire::PartitionRows& PageBatch::add_pieces(wire::PartitionPage& page) {
  const wire::PartitionRows empty{.partition = page.partition, .base = page.seen.base()};
  pieces_.push_back(empty);
  std::size_t piece_bytes = 0;
  for (wire::Row& row : page.rows) {
    const std::size_t bytes = row.key.size() + row.object.size();
    if (piece_bytes > 0 && piece_bytes + bytes > piece_bytes_max) {
      pieces_.push_back(empty);
      piece_bytes = 0;
    }
    piece_bytes += bytes;
    pieces_.back().rows.push_back(std::move(row));
  }
  return pieces_.back();
}

void PageBatch::store(std::function<void(bool)> then) && {
  auto on_applied = [&runner = channel_->local().runner(), jobs = std::move(jobs_),
                     then = std::move(then)](const std::vector<FailedPartition>& failed) {
    for (const auto& [partition, number] : jobs) {
      partition->jobs.end(number);
      const auto failure = std::ranges::find(failed, partition->id, &FailedPartition::partition);
      if (failure == failed.end()) {
        partition->on_progress();
        continue;
      }
      const ErrorCode code = failure->error.code;
      const Problem problem({code, "this site cannot store its rows: " + failure->error.message}, failure->error.key);
      // The pass of a full site goes on, so that it gets the deletes that free it.
      if (code == ErrorCode::too_many_siblings || code == ErrorCode::disk_full)
        partition->on_stuck(problem);
      else
        partition->restart(problem, runner.now());
    }
    then(failed.empty());
  };
  channel_->local().apply(channel_->source(), pieces_, std::move(on_applied));
}

}  // namespace starling::sites
