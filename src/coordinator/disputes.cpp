#include "coordinator/disputes.hpp"

#include <algorithm>
#include <utility>

#include "atomic/round.hpp"
#include "base/planted.hpp"
#include "coordinator/in_flight.hpp"

namespace starling::coordinator {
namespace {

constexpr std::size_t readers_max = 64;

/// A proposal in one replica's page.
struct Copy {
  causal::Dot dot;
  std::uint32_t flags{};
  NodeId holder;
};

std::vector<Copy> copies_in(const std::vector<storage::ScanAnswer>& pages, std::span<const NodeId> replicas) {
  std::vector<Copy> copies;
  for (std::size_t i = 0; i < pages.size(); ++i)
    for (const auto& [key, row] : pages[i].rows)
      for (const causal::Sibling& proposal : row.siblings)
        if (ring::is_register(key.kind)) copies.push_back({proposal.dot, proposal.flags, replicas[i]});
  return copies;
}

/// Replaces the proposals in a register's row by the result of a linearizable read.
void set_chosen(causal::Object& row, wire::AtomicResult state) {
  const bool has_expired = !state.found() && atomic::top_of(row).value_or(atomic::Register()).has_expired;
  row.siblings.clear();
  if (has_expired) row.siblings.push_back(atomic::tombstone_of({.has_expired = true}, 0));
  if (!state.found()) return;
  row.siblings.push_back(
      atomic::to_sibling({.version = state.version,
                          .value = std::move(state.value),
                          .expires = state.expires,
                          .receipts = format::decode_receipts(state.receipts).value_or(format::Receipts()),
                          .type = state.type}));
}

/// Returns false if a listing below a majority, which is meant for rescuing data, has no way to ask one.
bool may_settle(std::size_t answers, PartitionId partition, const Step& step) {
  const auto list = step.view.ring.preference_list(partition);
  const auto reachable = std::ranges::count_if(list, [&](NodeId node) { return step.reachable(node); });
  return 2 * std::max(answers, static_cast<std::size_t>(reachable)) > list.size();
}

}  // namespace

Disputes::Disputes(std::vector<storage::ScanAnswer> pages, std::span<const NodeId> replicas, const Options& options,
                   Step& step)
    : state_(step.requests.disputes().add({options, step.view.ring.version(options.partition), step.number})) {
  std::vector<Copy> copies = copies_in(pages, replicas);
  State& state = *state_;
  state.page = join_pages(std::move(pages), options.order);
  if (copies.empty() || planted(Bug::unchosen_row_listed)) return;

  std::ranges::stable_sort(copies, {}, &Copy::dot);
  const atomic::Tally tally(step.view.ring, options.partition);
  const bool settles = may_settle(replicas.size(), options.partition, step);
  for (std::size_t index = 0; index < state.page.rows.size(); ++index) {
    const auto& [key, row] = state.page.rows[index];
    const causal::Sibling* top = ring::is_register(key.kind) ? atomic::top_sibling(row) : nullptr;
    if (top == nullptr) continue;
    const auto of_top = std::ranges::equal_range(copies, top->dot, {}, &Copy::dot);
    std::uint32_t flags = 0;
    for (const Copy& copy : of_top) flags |= copy.flags;
    if (atomic::are_majority(flags, *top, tally, state.version)) continue;
    state.keys.insert(key);
    // A proposer always reads its own row, so a read at the holder cannot miss the proposal.
    if (settles && (!options.is_shown || options.is_shown(key.kind)))
      state.disputes.push_back({index, of_top.front().holder});
  }
  for (; state.readers < std::min(readers_max, state.disputes.size()); ++state.readers)
    step.requests.start_part(DisputedRead(state), step.deadline);
}

Result<storage::ScanAnswer> Disputes::take_page() {
  ensure(!is_open(), "a page is taken when its reads have ended");
  storage::ScanAnswer page = std::move(state_->page);
  const auto open = std::ranges::find(state_->disputes, false, &Dispute::is_settled);
  if (open == state_->disputes.end()) return page;
  if (open == state_->disputes.begin()) return std::unexpected(state_->error.value());
  page.rows.resize(open->row);
  page.complete_to = page.rows.back().key;
  return page;
}

Progress DisputedRead::begin(Step& step) {
  Disputes::State* state = step.requests.disputes().find(id_);
  if (state == nullptr || state->error || state->next == state->disputes.size() ||
      (state->next > 0 && step.view.now >= state->options.until))
    return end({}, step);
  index_ = state->next++;
  reader_ = state->disputes[index_].reader;
  wire::AtomicForward read{step.request(),
                           state->version,
                           state->page.rows[state->disputes[index_].row].key.bytes,
                           {.wants_receipts = state->options.receipts},
                           step.ttl()};
  if (reader_ == step.self)
    step.out.send_locally(std::move(read));
  else
    step.out.send(reader_, std::move(read));
  return Progress::waiting;
}

Progress DisputedRead::on_message(NodeId from, wire::AtomicOutcome read, Step& step) {
  if (from != reader_) return Progress::waiting;
  Disputes::State* state = step.requests.disputes().find(id_);
  if (state == nullptr || read.error) return end(std::move(read.error), step);
  if (state->options.names_only) read.result.value.clear();
  set_chosen(state->page.rows[state->disputes[index_].row].object, std::move(read.result));
  state->disputes[index_].is_settled = true;
  return Progress::next_stage;
}

Progress DisputedRead::on_peer_lost(NodeId peer, Step& step) {
  if (peer != reader_) return Progress::waiting;
  return end(Error{ErrorCode::not_ready, "a replica has stopped answering"}, step);
}

Progress DisputedRead::end(std::optional<Error> error, Step& step) {
  if (Disputes::State* state = step.requests.disputes().find(id_)) {
    if (!state->error) state->error = std::move(error);
    if (--state->readers == 0) step.requests.end_part(state->request);
  }
  return Progress::finished;
}

}  // namespace starling::coordinator
