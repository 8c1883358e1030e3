#include "feed/partition_pass.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "base/planted.hpp"
#include "causal/abbreviation.hpp"

namespace starling::feed {

namespace {

/// As WatchPosition::reached: the pass has begun, and has not come to a key yet. No key has these bytes.
constexpr BytesView before_all_keys{"\0", 1};

/// Returns dots that the replicas of a read had certainly seen.
causal::Seen seen_by_readers(const port::StatesReply& read, const PartitionNames& names) {
  causal::Seen seen(read.base);
  for (const ReplicaNames& answer : names.answers)
    if (std::ranges::count(read.replicas, answer.node) != 0) seen.join(answer.seen);
  // Dots that a reference stands for would pile up in the position.
  if (!causal::has_references(names.held))
    for (const causal::Dot& dot : read.dots) seen.add(dot);
  return seen;
}

}  // namespace

void NamedPage::shorten(std::size_t count) {
  ensure(count > 0, "a page advances");
  if (keys.size() <= count) return;
  keys.resize(count);
  if (!planted(Bug::feed_skips_unread)) reached = keys.back();
}

Bytes PartitionPass::last_key() const { return position.reached == before_all_keys ? Bytes() : position.reached; }

wire::NameSearch PartitionPass::search(std::uint32_t names_max, const ring::Ring& ring) const {
  wire::NameSearch wanted{.partition = id,
                          .version = ring.version(id),
                          .since = position.covered,
                          .after = last_key(),
                          .names_max = names_max,
                          .unsettled = position.unsettled};
  if (!position.covered.covers(position.known)) wanted.known = position.known;
  return wanted;
}

bool PartitionPass::check(const PartitionNames& names, const port::View& view) {
  if (!names.has_majority()) {
    error = Error{ErrorCode::unavailable, fmt::format("{} of {} replicas of partition {} must answer, and too few can",
                                                      names.majority, names.replicas, id.value)};
    return false;
  }
  was_searched = true;
  const LineageId lineage = view.ring.lineages().empty() ? LineageId{} : view.ring.lineages().back();
  const bool lacks_deletes = names.answers.front().lacks_deletes && !planted(Bug::feed_ignores_reaping);
  const auto holders = static_cast<std::size_t>(std::ranges::count_if(names.answers, &ReplicaNames::holds_unsettled));
  const auto cause = position.check({.history = {.lineage = lineage, .version = names.search.version},
                                     .time = view.time.earliest,
                                     .holds_known = names.held.covers(position.known),
                                     .heard_all = names.answers.size() == names.replicas,
                                     .lacks_deletes = lacks_deletes,
                                     .holds_unsettled = holders >= names.majority});
  if (cause) error = expired(*cause);
  return !cause;
}

void PartitionPass::end_unchanged() {
  ensure(!is_over() && !has_backlog(), "only a position between two passes can be unchanged");
  has_ended_ = is_current_ = true;
  has_advanced = position.is_behind;  // which ends now
}

void PartitionPass::skip_to_now(const PartitionNames& names) { advance({.seen = names.seen_by_majority()}); }

void PartitionPass::open(const PartitionNames& names) {
  ensure(position.is_new(), "only a first pass is opened");
  position.advance(before_all_keys, names.held);
}

std::optional<NamedPage> PartitionPass::take_names(PartitionNames names) {
  NamedPage page;
  for (ReplicaNames& answer : std::span(names.answers).first(names.majority)) {
    std::ranges::move(std::exchange(answer.keys, {}), std::back_inserter(page.keys));
    const bool ends_earlier = page.reached.bytes.empty() || answer.complete_to < page.reached;
    if (!answer.complete_to.bytes.empty() && ends_earlier) page.reached = answer.complete_to;
    // A replica that has forgotten deletes does not speak for all that it has seen.
    if (position.first_pass || !answer.lacks_deletes || planted(Bug::feed_ignores_reaping)) page.seen.join(answer.seen);
  }
  std::ranges::sort(page.keys);
  page.keys.erase(std::ranges::unique(page.keys).begin(), page.keys.end());
  if (!page.reached.bytes.empty()) page.keys.erase(std::ranges::upper_bound(page.keys, page.reached), page.keys.end());
  page.names = std::move(names);
  if (!page.keys.empty()) return page;
  advance(page);
  return std::nullopt;
}

port::StatesRequest PartitionPass::states_request(const NamedPage& page) const {
  port::StatesRequest request{.keys = page.keys};
  if (!last_key().empty()) request.after = ring::Key::from_bytes(last_key()).value();
  for (const ReplicaNames& answer : std::span(page.names.answers).first(page.names.majority))
    request.replicas.push_back(answer.node);
  return request;
}

void PartitionPass::take_states(NamedPage page, port::StatesReply read, bool all_deletes) {
  ensure(read.complete_to.bytes.empty() == (read.states.size() == page.keys.size()),
         "the position never passes a key that was not read");
  if (!read.complete_to.bytes.empty()) page.reached = read.complete_to;
  const causal::Seen seen = seen_by_readers(read, page.names);
  position.add_known(seen);
  position.add_unsettled(read.unsettled);
  // These states may be older than some that the reader has. Those are then to be delivered again.
  position.covered = position.covered.intersection(seen);
  page.seen = page.seen.intersection(seen);  // a replica of the first round may have failed
  for (const causal::Dot& dot : read.dots) {
    if (!seen.contains(dot)) continue;
    page.seen.add(dot);  // perhaps written since the first round
    position.add_delivered(dot);
  }
  for (port::KeyState& state : read.states)
    if (!state.deleted || !position.first_pass || all_deletes) changes.push_back(std::move(state));
  advance(page);
}

void PartitionPass::advance(const NamedPage& page) {
  ensure(!is_over(), "a pass that has ended takes no further page");
  position.advance(page.reached.bytes, page.seen);
  has_advanced = true;
  has_ended_ = page.reached.bytes.empty();
  is_current_ = has_ended_ && (began_here_ || position.covered.covers(page.names.held));
}

}  // namespace starling::feed
