#include "sites/pull/partition.hpp"

#include <algorithm>
#include <utility>

#include "base/backoff.hpp"
#include "base/ensure.hpp"

namespace starling::sites {
namespace {

constexpr Duration first_read_backoff = 200ms;
constexpr Duration first_adoption_timeout = 2s;
constexpr Duration deferral_min = 10s;

}  // namespace

void Jobs::end(std::uint64_t job) {
  const bool was_running = running_.erase(job) == 1;
  ensure(was_running, "a job ends once");
}

void Failures::add(Problem error) {
  ++count;
  last = std::move(error);
}

void PassRows::add(Token token, const causal::Object& row) {
  tokens.insert(token);
  if (tokens.size() > tokens_max) tokens.erase(std::prev(tokens.end()));
  for (const causal::Sibling& sibling : row.siblings) dots.add(sibling.dot);
}

void Partition::on_surveyed(causal::Seen own, Instant now) {
  position.set_own(std::move(own));
  if (position.deferred().empty() || is_resyncing()) deferred_since_ = now;
  if (position.is_doubted()) {
    expectation_ = {};
  } else if (position.own().covers(expectation_.dots)) {
    expectation_ = {position.coming().without(position.deferred()), jobs.next(), now};
  } else if (jobs.has_any_before(expectation_.next_job)) {
    expectation_.since = now;
  } else if (now >=
             expectation_.since + backoff(first_adoption_timeout, 16 * first_adoption_timeout, stuck_rows_.count)) {
    position.doubt();
    is_stuck_ = false;
    expectation_ = {};
  }
}

void Partition::on_all_reachable(Instant now) {
  if (now >= deferred_since_ + deferral_min) position.doubt_deferred();
}

void Partition::set_behind(bool is_behind, Instant now) {
  behind_since = is_behind ? std::optional(behind_since.value_or(now)) : std::nullopt;
}

void Partition::on_no_news(Instant now) {
  behind_since.reset();
  if (position.is_in_pass())
    return restart(Error{ErrorCode::malformed, "the other site has not continued its pass"}, now);
  position.on_no_news();
  unread_bytes = 0;
  if (!jobs.has_any_before(jobs.next())) on_progress();
}

void Partition::skip_replica(Instant now) {
  ++skipped_replicas;
  skipped_at = now;
}

void Partition::on_withheld(Instant now) {
  skip_replica(now);
  retry_at = std::max(retry_at, now + first_read_backoff);
}

void Partition::back_off(Problem error, Instant now) {
  if (now < retry_at) return;  // several pages have met one fault
  retry_at = now + backoff(first_read_backoff, 16 * first_read_backoff, failures_.count);
  failures_.add(std::move(error));
}

void Partition::restart(Problem error, Instant now) {
  back_off(std::move(error), now);
  position.restart();
  expectation_ = {};
  ++restarts;
}

void Partition::force_resync() {
  position.force_resync();
  ++restarts;
}

void Partition::on_stuck(Problem error) {
  if (!std::exchange(is_stuck_, true)) stuck_rows_.add(std::move(error));
}

void Partition::clear_failures() {
  failures_ = stuck_rows_ = {};
  is_stuck_ = false;
  retry_at = {};
}

std::optional<Problem> Partition::problem() const {
  if (failures_.count >= 4) return failures_.last;
  if (stuck_rows_.count >= 2) return stuck_rows_.last;
  return std::nullopt;
}

std::vector<PartitionId> ids_of(const Partitions& partitions) {
  std::vector<PartitionId> ids;
  for (const auto& [id, partition] : partitions) ids.push_back(id);
  return ids;
}

}  // namespace starling::sites
