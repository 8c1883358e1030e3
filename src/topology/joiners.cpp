#include "topology/joiners.hpp"

#include "topology/intent.hpp"

namespace starling::topology {

namespace {

wire::JoinWelcome welcome(const ring::Ring& ring, const ClusterRecord& cluster,
                          const std::vector<wire::FoundingPropose::Contact>& contacts,
                          const std::string& installation) {
  return {encode(ring), cluster.secret, cluster.founder, contacts, {}, installation};
}

}  // namespace

void Joiners::on_message(NodeId from, const wire::JoinAsk& ask, const ring::Ring& ring, const ClusterRecord& cluster,
                         const std::vector<wire::FoundingPropose::Contact>& contacts, Instant now, port::Outbox& out,
                         const std::string& held) {
  std::erase_if(asked_, [&](const auto& entry) { return now >= entry.second.at + forgotten_after; });
  if (ask.node != from) return;
  if (ask.installation != installation_) return out.send(from, wire::JoinWelcome{{}, {}, {}, {}, {}, installation_});
  // An earlier node at this address has ended, and a change must not wait for it.
  std::erase_if(asked_, [&](const auto& entry) {
    return entry.first != from && ask.peer && entry.second.ask.peer == ask.peer && entry.second.ask.name == ask.name;
  });
  if (ring.find(from)) {
    asked_.erase(from);
    return out.send(from, welcome(ring, cluster, contacts, installation_));
  }
  if (asked_.size() < ring::members_max || asked_.contains(from)) {
    const Instant since = asked_.contains(from) ? asking_since(from) : now;
    if (asked_.insert_or_assign(from, Asked{ask, now, since}).second && !may_join(ask, ring))
      out.notice(port::NoticeKind::join_refused, port::Severity::warning, from, too_old_to_join(ask.name));
  }
  out.send(
      from,
      wire::JoinWelcome{
          .ring = {}, .secret = {}, .founder = {}, .contacts = contacts, .held = held, .installation = installation_});
}

void Joiners::on_ring(const ring::Ring& ring, const ClusterRecord& cluster,
                      const std::vector<wire::FoundingPropose::Contact>& contacts, port::Outbox& out) {
  std::erase_if(asked_, [&](const auto& entry) {
    if (!ring.find(entry.first)) return false;
    out.send(entry.first, welcome(ring, cluster, contacts, installation_));
    return true;
  });
}

std::vector<wire::JoinAsk> Joiners::waiting(const ring::Ring& ring, Instant now) const {
  std::vector<wire::JoinAsk> waiting;
  for (const auto& [node, asked] : asked_)
    if (now < asked.at + forgotten_after && !ring.find(node)) waiting.push_back(asked.ask);
  return waiting;
}

}  // namespace starling::topology
