#include "sites/pull/resync.hpp"

#include <utility>

#include "base/planted.hpp"

namespace starling::sites {
namespace {

constexpr Duration earlier_jobs_poll = 100ms;
constexpr Duration resync_retry_delay = 1s;
/// Enough for anti-entropy to bring a puller the writes that only the other replicas have.
constexpr int resync_attempts_max = 10;
/// What one step of the comparison counts as at the disk's gate, in bytes.
constexpr std::uint64_t comparison_work = 64 * 1024;

class ResyncEnd : public std::enable_shared_from_this<ResyncEnd> {
 public:
  ResyncEnd(std::shared_ptr<Channel> channel, std::shared_ptr<Partition> partition, FinishedPass pass)
      : channel_(std::move(channel)),
        runner_(channel_->local().runner()),
        partition_(std::move(partition)),
        job_(partition_->jobs.begin()),
        rows_(std::exchange(partition_->pass_rows, std::nullopt)),
        offer_(std::move(pass.offer)),
        absent_(planted(Bug::resync_skipped) ? causal::Seen() : *std::move(pass.absent)) {
    offer_.compared = true;
    if (planted(Bug::resync_deletes_unseen)) absent_.join(partition_->position.own().without(offer_.seen));
    ++partition_->resyncs;
  }

  /// Waits for all rows of the pass. A value that one of them replaces must not be absent until it arrives.
  void await_rows() {
    if (partition_->is_released) return finish();
    if (partition_->jobs.has_any_before(job_)) return runner_.after(earlier_jobs_poll, bind(&ResyncEnd::await_rows));
    channel_->local().survey({partition_->id}, bind(&ResyncEnd::on_replicas_surveyed));
  }

 private:
  template <class... Arguments>
  std::function<void(Arguments...)> bind(void (ResyncEnd::*step)(Arguments...)) {
    return std::bind_front(step, shared_from_this());
  }

  /// The puller must also have the absent values of the other replicas. Only a tombstone tells a feed of their delete.
  void on_replicas_surveyed(const std::vector<Surveyed>& surveyed) {
    if (surveyed.empty()) return retry({ErrorCode::unavailable, "a partition lacks a majority at this site"});
    needed_ = surveyed.front().by_any.intersection(absent_);
    needed_.join(offer_.required);
    runner_.store<storage::SurveyAnswer>(storage::Survey{{partition_->id}}, bind(&ResyncEnd::on_surveyed));
  }

  void on_surveyed(const Result<storage::SurveyAnswer>& answer) {
    if (!answer) return retry(answer.error());
    compared_to_ = {};
    const causal::Seen& own = answer->partitions.at(0).seen;
    const bool has_rows = own.covers(needed_);
    is_partial_ = !has_rows && rows_ && own.covers(offer_.required.without(rows_->dots));
    if (has_rows || is_partial_) return runner_.admit(comparison_work, bind(&ResyncEnd::compare));
    channel_->local().apply({}, {demand_for(partition_->id, needed_)}, [](const auto&) {});
    retry({ErrorCode::unavailable, "some rows of a resync have not arrived"});
  }

  void compare(const Result<>& admitted) {
    const PartitionId id = partition_->id;
    if (partition_->is_released || !channel_->is_open() || !channel_->local().is_puller(id, channel_->source()))
      return give_up();
    if (!admitted) return retry(admitted.error());
    const storage::RemainingKeys keys{id, runner_.ring().first_token(id), runner_.ring().last_token(id), compared_to_};
    const std::uint64_t hlc = runner_.view().time.earliest.unix_ms << 16;
    if (hlc == 0) return retry({ErrorCode::unavailable, "this node has not checked its clock yet"});
    storage::DeleteAbsent command{keys, absent_, hlc};
    if (is_partial_) {
      command.skipped.assign(rows_->tokens.begin(), rows_->tokens.end());
      if (command.skipped.size() == PassRows::tokens_max) command.keys.last = command.skipped.back();
    }
    runner_.store<storage::DeleteAbsentAnswer>(std::move(command), bind(&ResyncEnd::on_compared));
  }

  void on_compared(Result<storage::DeleteAbsentAnswer> answer) {
    if (!answer) return retry(answer.error());
    offer_.required.join(answer->required);
    compared_to_ = std::move(answer->complete_to);
    wire::PartitionRows page{partition_->id};
    for (storage::UnseenRow& row : answer->rows) page.rows.push_back({std::move(row.key.bytes), std::move(row.object)});
    if (compared_to_.bytes.empty() && !is_partial_) page.offer = offer_;
    if (page.rows.empty() && !page.offer) return on_applied({});
    // The tombstones come from no other site, so all links must carry them.
    channel_->local().apply(ClusterId(), {page}, bind(&ResyncEnd::on_applied));
  }

  void on_applied(const std::vector<FailedPartition>& failed) {
    // A replica also refuses the offer if it has received a value behind the comparison.
    if (!failed.empty()) return retry(failed.front().error);
    if (!compared_to_.bytes.empty()) return runner_.admit(comparison_work, bind(&ResyncEnd::compare));
    if (is_partial_) return give_up();
    runner_.out().notice(port::NoticeKind::link_resynced);
    finish();
  }

  void retry(const Error& error) {
    if (++attempts_ < resync_attempts_max) return runner_.after(resync_retry_delay, bind(&ResyncEnd::await_rows));
    partition_->on_stuck(error);
    give_up();
  }

  void give_up() {
    partition_->position.doubt_deferred();  // they would count as delivered without their deletes
    finish();
  }

  void finish() {
    --partition_->resyncs;
    partition_->jobs.end(job_);
  }

  std::shared_ptr<Channel> channel_;
  Runner& runner_;
  std::shared_ptr<Partition> partition_;
  std::uint64_t job_;
  std::optional<PassRows> rows_;
  causal::Offer offer_;
  causal::Seen absent_;
  causal::Seen needed_;  ///< before the comparison can begin
  ring::Key compared_to_;
  bool is_partial_{};  ///< it leaves out the keys of `rows_`, and ends without an offer
  int attempts_{};
};

}  // namespace

void finish_resync(std::shared_ptr<Channel> channel, std::shared_ptr<Partition> partition, FinishedPass pass) {
  ensure(pass.absent.has_value(), "only a resync lists what the source holds");
  std::make_shared<ResyncEnd>(std::move(channel), std::move(partition), std::move(pass))->await_rows();
}

}  // namespace starling::sites
