#include "admin/change/ring_changes.hpp"

#include <algorithm>
#include <utility>

#include "admin/plan/placement.hpp"
#include "admin/plan/takeover.hpp"
#include "transfer/report.hpp"

namespace starling::admin {

namespace {

/// Returns an empty string for the first request, also after a restart with other settings.
std::string why_held(const health::Roster& roster, const wire::JoinAsk& ask, Instant now) {
  if (std::ranges::count(roster.waiting(now), member_of(ask), member_of) == 0) return {};
  const auto held = held_joins(roster, now);
  const auto found = std::ranges::find(held, ask.node, &topology::HeldJoin::node);
  return found == held.end() ? std::string() : topology::as_message(found->problem);
}

}  // namespace

wire::ChangeReport RingChanges::own_report(const port::View& view) const { return report_change(transfer_, view); }

topology::Situation RingChanges::situation(const port::View& view) const {
  auto join = automatic_join(roster_, view.now);
  const health::Impairments impairments = roster_.impairments(view.now);
  return {.view = view,
          .own = own_report(view),
          .joiners = std::move(join.come),
          .relabelled = std::move(join.relabelled),
          .replaced = std::move(join.go),
          .impaired = impairments.members(),
          .unknown = impairments.unknown,
          .joiner_lost = is_joiner_lost(roster_, view.now)};
}

void RingChanges::start(const port::View& view, port::Outbox& out) { conductor_.on_ring(situation(view), out); }

void RingChanges::on_ring(const port::View& view, port::Outbox& out) {
  joiners_.on_ring(view.ring, record_, roster_.contacts(), out);
  conductor_.on_ring(situation(view), out);
}

void RingChanges::on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out) {
  conductor_.on_timer(ticket, situation(view), out);
}

void RingChanges::on_join_ask(NodeId from, const wire::JoinAsk& ask, const port::View& view, port::Outbox& out) {
  ensure(roster_.is_member(), "only a member answers a node that asks to join");
  joiners_.on_message(from, ask, roster_.ring(), record_, roster_.contacts(), view.now, out,
                      why_held(roster_, ask, view.now));
}

void RingChanges::look(const port::View& view, port::Outbox& out) { conductor_.look(situation(view), out); }

void RingChanges::on_report(NodeId from, const wire::ChangeReport& report, const port::View& view, port::Outbox& out) {
  // A member waits for us, perhaps with partitions that were ours before.
  if (report.reply_wanted && roster_.ring().settled()) transfer_.forgo_grace();
  if (report.epoch < roster_.book.epoch()) out.send(from, wire::RingIs::of(encode(roster_.ring())));
  conductor_.on_report(from, report, situation(view), out);
}

void RingChanges::ask_around(const port::View& view, port::Outbox& out) {
  if (roster_.ring().settled()) return;
  conductor_.listen(situation(view), out);
}

void RingChanges::after_step(const port::View& view, port::Outbox& out) {
  const std::size_t arriving = transfer_.arrivals().missing();
  const std::size_t kept = transfer_.leftovers().kept();
  const bool further =
      std::exchange(arriving_, arriving) != arriving || (std::exchange(leftovers_, kept) != kept && kept == 0);
  if (further) look(view, out);
  if (conductor_.awaited().contains(roster_.self) && roster_.ring().settled()) transfer_.forgo_grace();
}

}  // namespace starling::admin
