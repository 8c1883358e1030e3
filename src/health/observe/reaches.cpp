#include "health/observe/reaches.hpp"

#include <algorithm>

namespace starling::health {

namespace {

constexpr Duration ask_again = 1s;
constexpr Duration report_lifetime = 5s;
constexpr Duration survey_timeout = 800ms;

bool can_report(NodeId node, const port::View& view) {
  return view.ring.find(node) != nullptr && view.peers.reachable(node) &&
         view.peers.supports(node, ring::Feature::reach_reports);
}

}  // namespace

bool Reaches::is_impaired() const {
  const auto is_silent = [](const wire::LinkReport& link) { return link.silent_ms > 0; };
  return !recovering_.empty() || !own_.limitation.empty() || std::ranges::any_of(own_.links, is_silent);
}

wire::Reach Reaches::report(const port::View& view, bool reply_wanted, std::uint64_t survey) {
  reported_impairment_ |= is_impaired();
  const auto missed = unreachable_members(view.ring, view.peers);
  wire::Reach message = own_;
  message.missed.assign(missed.begin(), missed.end());
  message.reply_wanted = reply_wanted;
  message.lost_rows = own_lost_rows(view.now);
  message.recovering.assign(recovering_.begin(), recovering_.end());
  message.epoch = view.ring.epoch();
  message.survey = survey;
  message.events_digest = event_log_.digest();
  return message;
}

void Reaches::send_with_events(NodeId to, wire::Reach message, port::Outbox& out) const {
  const auto theirs = told_.find(to);
  if (theirs == told_.end() || theirs->second.report.events_digest != event_log_.digest())
    message.events = event_log_.events();
  out.send(to, std::move(message));
}

std::set<NodeId> Reaches::send_to_all(const wire::Reach& message, const port::View& view, port::Outbox& out) const {
  std::set<NodeId> receivers;
  for (const ring::Member& member : view.ring.members())
    if (member.id != self_ && view.peers.reachable(member.id)) receivers.insert(member.id);
  for (const NodeId receiver : receivers) {
    // Only a reply would tell that the events have arrived, so announcements would repeat them every second.
    if (message.reply_wanted)
      send_with_events(receiver, message, out);
    else
      out.send(receiver, message);
  }
  return receivers;
}

void Reaches::ask(const port::View& view, port::Outbox& out) {
  if (view.now < next_question_) return;
  next_question_ = view.now + ask_again;
  send_to_all(report(view, true), view, out);
}

void Reaches::survey(const port::View& view, port::Outbox& out, Then then) {
  const port::Ticket timer = tickets_.next();
  auto awaited = send_to_all(report(view, true, timer.number), view, out);
  surveys_[timer.number] = {std::move(awaited), view.now + survey_timeout, std::move(then)};
  out.arm(timer, view.now + survey_timeout);
}

void Reaches::on_message(NodeId from, const wire::Reach& reach, const port::View& view, port::Outbox& out,
                         std::vector<wire::TokenUse> token_uses) {
  if (view.ring.find(from) == nullptr) return;
  told_[from] = {reach, view.now};
  event_log_.merge(std::exchange(told_[from].report.events, {}));
  unknown_.erase(from);
  if (reach.reply_wanted) {
    wire::Reach reply = report(view, false, reach.survey);
    reply.token_uses = std::move(token_uses);
    return send_with_events(from, std::move(reply), out);
  }
  // A report that was sent before a survey began could hide a later failure. Older releases do not number theirs.
  for (auto& [number, survey] : surveys_)
    if (reach.survey == number || !view.peers.supports(from, ring::Feature::health_reports)) survey.awaited.erase(from);
}

void Reaches::on_connected(NodeId peer, const port::View& view, port::Outbox& out) {
  if (is_impaired() || unknown_.contains(peer)) send_with_events(peer, report(view, unknown_.contains(peer)), out);
}

void Reaches::on_peer_lost(NodeId peer) {
  told_.erase(peer);
  if (peer != self_) unknown_.insert(peer);
}

void Reaches::after_step(const port::View& view, port::Outbox& out) {
  if (is_impaired() ? view.now >= next_announcement_ : std::exchange(reported_impairment_, false)) {
    next_announcement_ = is_impaired() ? view.now + ask_again : Instant();
    send_to_all(report(view, false), view, out);
  }
  if (view.now >= next_retry_) {
    next_retry_ = view.now + ask_again;
    std::erase_if(unknown_, [&](NodeId node) { return view.ring.find(node) == nullptr; });
    for (const NodeId node : unknown_)
      if (can_report(node, view)) send_with_events(node, report(view, true), out);
  }

  const auto is_over = [&](const Survey& survey) {
    return view.now >= survey.deadline ||
           std::ranges::none_of(survey.awaited, [&](NodeId node) { return can_report(node, view); });
  };
  while (!surveys_.empty() && is_over(surveys_.begin()->second)) {
    const Survey survey = std::move(surveys_.extract(surveys_.begin()).mapped());
    for (const ring::Member& member : view.ring.members())
      if (survey.awaited.contains(member.id) || report_of(member.id, view.now) == nullptr) on_peer_lost(member.id);
    survey.then(view, out);
  }
}

const wire::Reach* Reaches::report_of(NodeId node, Instant now) const {
  if (node == self_) return &own_;
  const auto found = told_.find(node);
  const bool is_valid = found != told_.end() && now - found->second.at <= report_lifetime;
  return is_valid ? &found->second.report : nullptr;
}

std::vector<port::Reach> Reaches::told(const port::View& view) const {
  std::vector<port::Reach> lately;
  for (const ring::Member& member : view.ring.members())
    if (const wire::Reach* theirs = report_of(member.id, view.now); theirs != nullptr && member.id != self_)
      lately.push_back({member.id, theirs->missed});
  return lately;
}

Impairments Reaches::impairments(const port::View& view) const {
  Impairments found{.down = unreachable_members(view.ring, view.peers)};
  if (!recovering_.empty()) found.recovering[self_] = recovering_;
  if (!own_.limitation.empty()) found.limited[self_] = own_.limitation;
  for (const auto& [node, told] : told_) {
    if (view.now - told.at > report_lifetime || view.ring.find(node) == nullptr) continue;
    const wire::Reach& theirs = told.report;
    if (!theirs.recovering.empty()) found.recovering[node].insert(theirs.recovering.begin(), theirs.recovering.end());
    if (!theirs.limitation.empty()) found.limited[node] = theirs.limitation;
  }
  for (const NodeId node : unknown_)
    if (can_report(node, view)) found.unknown.insert(node);
  for (const NodeId node : found.unknown) found.limited[node] = "does not answer";
  // It may not know that yet.
  for (const ring::Member& member : view.ring.members())
    if (member.fenced_at) found.limited[member.id] = "has to resync after its absence";
  return found;
}

void Reaches::on_row_lost(Instant now, port::Outbox& out) {
  lost_rows_ = own_lost_rows(now) + 1;
  lost_rows_until_ = now + 1h;
  out.notice(port::NoticeKind::row_lost, lost_rows_ == 1 ? port::Severity::warning : port::Severity::count, {},
             "another replica has lost a row without noticing; the value is kept and sent back. See 'kvcli status'");
}

std::uint64_t Reaches::lost_rows(Instant now) const {
  std::uint64_t sum = own_lost_rows(now);
  for (const auto& [node, told] : told_)
    if (now - told.at <= report_lifetime) sum += told.report.lost_rows;
  return sum;
}

}  // namespace starling::health
