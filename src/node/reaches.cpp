#include "node/reaches.hpp"

namespace starling::node {

namespace {

constexpr Duration ask_again = 1s;
constexpr Duration valid = 5s;

std::vector<NodeId> missed_by_us(const port::View& view, NodeId self) {
  std::vector<NodeId> missed;
  for (const ring::Member& member : view.ring.members())
    if (member.id != self && !view.peers.reachable(member.id)) missed.push_back(member.id);
  return missed;
}

}  // namespace

void Reaches::ask(const port::View& view, NodeId self, port::Outbox& out) {
  if (view.now < next_question_) return;
  next_question_ = view.now + ask_again;
  const wire::Reach ours = report(view, self, true);
  for (const ring::Member& member : view.ring.members())
    if (member.id != self && view.peers.reachable(member.id)) out.send(member.id, ours);
}

void Reaches::on_message(NodeId from, const wire::Reach& reach, const port::View& view, NodeId self,
                         port::Outbox& out) {
  if (view.ring.find(from) == nullptr) return;
  told_[from] = {reach.missed, view.now, reach.usage, reach.lost_rows, reach.recovering};
  if (reach.reply_wanted) out.send(from, report(view, self, false));
}

std::vector<port::Reach> Reaches::told(const port::View& view) const {
  std::vector<port::Reach> lately;
  for (const auto& [node, told] : told_)
    if (view.now - told.at <= valid && view.ring.find(node) != nullptr) lately.push_back({node, told.missed});
  return lately;
}

std::map<NodeId, std::set<PartitionId>> Reaches::recovering(NodeId self, Instant now) const {
  std::map<NodeId, std::set<PartitionId>> members;
  if (!recovering_.empty()) members[self] = recovering_;
  for (const auto& [node, told] : told_)
    if (now - told.at <= valid && !told.recovering.empty())
      members[node].insert(told.recovering.begin(), told.recovering.end());
  return members;
}

std::optional<wire::Usage> Reaches::usage_of(NodeId node, Instant now) const {
  const auto found = told_.find(node);
  return found != told_.end() && now - found->second.at <= valid ? found->second.usage : std::nullopt;
}

wire::Reach Reaches::report(const port::View& view, NodeId self, bool reply_wanted) const {
  return {missed_by_us(view, self), reply_wanted, usage_, own_lost_rows(view.now),
          std::vector(recovering_.begin(), recovering_.end())};
}

void Reaches::on_row_lost(Instant now, port::Outbox& out) {
  lost_rows_ = own_lost_rows(now) + 1;
  lost_rows_until_ = now + 1h;
  out.notice(port::NoticeKind::row_lost, lost_rows_ == 1 ? port::Severity::warning : port::Severity::count, {},
             "another replica has lost a row without noticing; the value is kept and sent back. See 'kvcli status'");
}

std::uint64_t Reaches::lost_rows(Instant now) const {
  std::uint64_t sum = own_lost_rows(now);
  for (const auto& entry : told_)
    if (now - entry.second.at <= valid) sum += entry.second.lost_rows;
  return sum;
}

}  // namespace starling::node
