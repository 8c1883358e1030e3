#include "repair/baseline_exchange.hpp"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

#include "storage/transient_records.hpp"

namespace starling::repair {

namespace {

/// A young partition gets no baseline. Later, each takes in at least two new actors, which bounds their number.
constexpr std::size_t first_actors_min = 6;
constexpr std::size_t new_actors_min = 2;
/// A member that is cut off takes writes only with contexts that it can read, so it is awaited up to this size.
constexpr std::size_t differences_without_member = 32;
/// About 50 KB. A cluster that has more to add takes several updates.
constexpr std::size_t update_entries_max = 4096;
constexpr std::size_t requested_updates_max = 32;
constexpr Duration fetch_timeout = 10s;
constexpr Duration rebase_period = 5s;

auto records_of(BytesView update) { return storage::baseline_records_of(causal::Baselines::name_of(update)); }

/// Returns the entries of a partition's vector that exceed its baseline, if they are worth a new one.
std::vector<causal::Dot> entries_to_add(const causal::VersionVector& vector, const causal::BaselinePtr& baseline) {
  if (!baseline) return vector.size() >= first_actors_min ? vector.entries() : std::vector<causal::Dot>();
  const bool is_rebased = vector.baseline() && vector.baseline()->name == baseline->name;
  std::vector<causal::Dot> raised = is_rebased ? std::ranges::to<std::vector>(vector.differences()) : vector.entries();
  std::erase_if(raised, [&](causal::Dot entry) { return entry.n <= (*baseline)[entry.actor]; });
  const auto is_new = [&](causal::Dot entry) { return (*baseline)[entry.actor] == 0; };
  if (std::cmp_less(std::ranges::count_if(raised, is_new), new_actors_min)) raised.clear();
  return raised;
}

}  // namespace

BaselineExchange::BaselineExchange(storage::BootRecord& boot, port::Tickets& tickets)
    : self_(boot.node), tickets_(tickets) {
  const auto is_update = [](const auto& record) { return record.first.starts_with(storage::baseline_prefix); };
  for (const auto& [name, update] : boot.records | std::views::filter(is_update)) {
    const auto is_stored = [&](const std::string& copy) { return boot.records.contains(copy); };
    if (baselines_.add(update) && !std::ranges::all_of(records_of(update), is_stored))
      to_store_again_.push_back(update);
  }
  std::erase_if(boot.records, is_update);
}

void BaselineExchange::poll(const port::View& view, port::Outbox& out) {
  if (view.ring.policy().allows(ring::Feature::baselines)) exchange(view, out);
  if (!rebasing_ && view.now >= age_due_) out.store(*(rebasing_ = tickets_.next()), storage::Rebase{});
}

void BaselineExchange::exchange(const port::View& view, port::Outbox& out) {
  for (Bytes& update : std::exchange(to_store_again_, {})) store(std::move(update), 0, out);
  if (view.now >= fetched_at_ + fetch_timeout && storing_.empty()) wanted_.clear();  // the holders name them again
  for (const ring::Member& member : view.ring.members()) {
    const auto known = digests_.find(member.id);
    const bool agrees = known != digests_.end() && known->second == stored_digest();
    if (member.id != self_ && !agrees && view.peers.reachable(member.id)) tell(member.id, true, out);
  }
  advance(view, out);
}

void BaselineExchange::on_ring(const port::View& view, port::Outbox& out) {
  rebase_due_ = view.now;
  advance(view, out);
}

void BaselineExchange::on_connected(NodeId peer, const port::View& view, port::Outbox& out) {
  if (view.ring.policy().allows(ring::Feature::baselines)) tell(peer, true, out);
}

void BaselineExchange::on_peer_lost(NodeId peer) {
  digests_.erase(peer);
  std::erase_if(wanted_, [peer](const auto& one) { return one.second.holder == peer; });
}

std::uint64_t BaselineExchange::stored_digest() const {
  return baselines_.digest() - std::ranges::fold_left(unstored_, std::uint64_t{}, std::plus());
}

void BaselineExchange::tell(NodeId peer, bool reply_wanted, port::Outbox& out) const {
  wire::BaselinesHeld held{.digest = stored_digest(), .reply_wanted = reply_wanted};
  if (const auto known = digests_.find(peer); known != digests_.end() && known->second != held.digest)
    for (const auto& [name, update] : baselines_.updates()) held.names.push_back(name);
  out.send(peer, std::move(held));
}

// --- Fetching ---

void BaselineExchange::on_message(NodeId from, const wire::BaselinesHeld& held, const port::View& view,
                                  port::Outbox& out) {
  digests_[from] = held.digest;
  if (wanted_.empty()) fetched_at_ = view.now;
  for (const std::uint64_t name : held.names)
    if (!baselines_.updates().contains(name)) wanted_.try_emplace(name, from);
  if (held.reply_wanted) tell(from, false, out);
  fetch(out);
  advance(view, out);
}

void BaselineExchange::fetch(port::Outbox& out) {
  std::size_t requested = std::ranges::count(wanted_ | std::views::values, true, &Wanted::is_requested);
  if (2 * requested > requested_updates_max) return;
  std::map<NodeId, wire::BaselinesRequest> requests;
  for (auto& [name, wanted] : wanted_) {
    if (requested == requested_updates_max || std::exchange(wanted.is_requested, true)) continue;
    requests[wanted.holder].names.push_back(name);
    ++requested;
  }
  for (auto& [holder, request] : requests) out.send(holder, std::move(request));
}

void BaselineExchange::on_message(NodeId from, const wire::BaselinesRequest& request, const port::View&,
                                  port::Outbox& out) {
  for (const std::uint64_t name : request.names | std::views::take(requested_updates_max))
    if (const auto found = baselines_.updates().find(name); found != baselines_.updates().end())
      out.send(from, wire::BaselinesReply{found->second});
}

void BaselineExchange::on_message(NodeId, const wire::BaselinesReply& reply, const port::View& view,
                                  port::Outbox& out) {
  if (!wanted_.contains(causal::Baselines::name_of(reply.update))) return;
  fetched_at_ = view.now;
  store(reply.update, 0, out);
}

// --- Storing ---

void BaselineExchange::store(Bytes update, std::size_t copy, port::Outbox& out) {
  const port::Ticket ticket = tickets_.next();
  out.store(ticket, storage::SaveRecord{records_of(update).at(copy), update});
  storing_.emplace(ticket, Storing{std::move(update), copy});
}

void BaselineExchange::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const port::View& view,
                                 port::Outbox& out) {
  if (auto stored = storing_.extract(ticket)) {
    if (answer && stored.mapped().copy == 0) return store(std::move(stored.mapped().update), 1, out);
    on_update_stored(stored.mapped(), answer.has_value(), view, out);
  } else if (ticket == rebasing_) {
    rebasing_.reset();
    age_due_ = view.now + 2 * rebase_period;
    if (!answer) return;
    const auto& found = std::get<storage::RebaseAnswer>(*answer);
    age_ = {found.actors, found.differences, baselines_.bytes()};
    create_update(found, view, out);
  }
}

void BaselineExchange::on_update_stored(const Storing& stored, bool has_succeeded, const port::View& view,
                                        port::Outbox& out) {
  const std::uint64_t name = causal::Baselines::name_of(stored.update);
  const bool was_fetched = wanted_.erase(name) != 0 || unstored_.contains(name);
  if (!has_succeeded && was_fetched && baselines_.add(stored.update)) {
    unstored_.insert(name);
    to_store_again_.push_back(stored.update);
  } else if (has_succeeded && baselines_.add(stored.update)) {
    unstored_.erase(name);
    unannounced_.push_back(name);
    rebase_due_ = view.now;
  }
  fetch(out);
  if (!storing_.empty() || is_fetching() || unannounced_.empty()) return;
  const wire::BaselinesHeld held{stored_digest(), std::exchange(unannounced_, {})};
  for (const NodeId peer : digests_ | std::views::keys) out.send(peer, held);
  advance(view, out);
}

// --- Using and creating ---

void BaselineExchange::advance(const port::View& view, port::Outbox& out) {
  std::size_t agreeing = 0;
  bool waits = false;
  for (const ring::Member& member : view.ring.members()) {
    const auto known = digests_.find(member.id);
    const bool agrees = member.id == self_ || (known != digests_.end() && known->second == stored_digest());
    agreeing += agrees ? 1 : 0;
    waits |= !agrees && view.peers.reachable(member.id);
  }
  has_all_ = 2 * agreeing > view.ring.members().size() && !is_fetching();
  if (!has_all_ || waits || !storing_.empty() || rebasing_ || view.now < rebase_due_ ||
      !view.ring.policy().allows(ring::Feature::baselines))
    return;
  const bool all_agree = agreeing == view.ring.members().size();
  storage::Rebase rebase{.partitions = {}, .differences_min = all_agree ? new_actors_min : differences_without_member};
  for (const PartitionId partition : view.ring.partitions_of(self_)) {
    causal::Series series{partition};
    for (std::uint64_t& name : rebase.partitions.emplace_back(partition).baselines) {
      name = baselines_.latest(view.ring.cluster(), series).name;
      ++series.vector;
    }
  }
  rebase_due_ = view.now + rebase_period;
  out.store(*(rebasing_ = tickets_.next()), std::move(rebase));
}

void BaselineExchange::create_update(const storage::RebaseAnswer& found, const port::View& view, port::Outbox& out) {
  if (!storing_.empty() || is_fetching() || !unstored_.empty()) return;
  causal::BaselineUpdate update{view.ring.cluster(), {}};
  std::size_t entries_left = update_entries_max;
  for (const auto& [series, vector] : found.vectors) {
    // If two replicas both do so, one update is wasted.
    const auto replicas = view.ring.preference_list(series.partition);
    const auto first = std::ranges::find_if(replicas, [&](NodeId node) { return view.peers.reachable(node); });
    if (first == replicas.end() || *first != self_ || entries_left < first_actors_min) continue;
    const auto [generation, name] = baselines_.latest(update.cluster, series);
    const causal::BaselinePtr parent = baselines_.find(name);
    std::vector<causal::Dot> raised = entries_to_add(vector, parent);
    if (raised.empty()) continue;
    raised.resize(std::min(raised.size(), entries_left));
    entries_left -= raised.size();
    update.steps.push_back({series, generation + 1, parent ? name : 0, causal::VersionVector(std::move(raised))});
  }
  if (update.steps.empty()) return;
  out.count(port::NoticeKind::baseline_created, update.steps.size());
  store(encode(update), 0, out);
}

}  // namespace starling::repair
