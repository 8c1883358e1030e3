#include "erasure/service.hpp"

#include <algorithm>
#include <utility>

#include "membership/node_names.hpp"
#include "port/rest.hpp"

namespace starling::erasure {
namespace {

/// A new node first gets its partitions.
constexpr Duration start_delay = 15min;
/// With a shorter bound, a pass has no time to wait for the usual rounds of anti-entropy and of the chunk sweep.
constexpr Duration unhurried_bound_min = 24h * 3;
/// A time that lies further ahead was taken from a wrong clock.
constexpr std::uint64_t clock_error_ms = 60'000;

}  // namespace

Service::Service(Parts parts, const storage::BootRecord& boot, const Duration& within, port::Tickets& tickets,
                 Instant now)
    : parts_(parts),
      within_(within),
      tickets_(tickets),
      started_(now),
      is_new_(boot.fresh),
      schedule_(Schedule::decode(boot.record(Schedule::record_name))) {
  if (!boot.damage.empty()) schedule_.doubt_marks();
  rows_ms_ = schedule_.last().rows_ms;
}

Step Service::step(const port::View& view, port::Outbox& out) const {
  const bool hurries = has_open_order() || within_ < unhurried_bound_min;
  return {view, parts_.roster.self, tickets_, out, parts_.coordinator, parts_.atomic, hurries};
}

bool Service::is_active(Instant now) const {
  return schedule_.began_ms != 0 || schedule_.ordered_ms != 0 ||
         now >= started_ + std::min(start_delay, within_ / int{Schedule::periods});
}

void Service::poll(const port::View& view, port::Outbox& out) {
  if (!parts_.roster.is_member()) return pass_.reset();
  erases_before_exit_ = false;
  if (!view.time.latest) return;
  const Step now = step(view, out);
  forget_future(now);
  if (parts_.handoff.owes_nothing()) delivered_ms_ = now.now_ms();
  // Another member's rows may come here, and are only as clean as those of the whole cluster.
  if (!view.ring.settled()) rows_ms_ = schedule_.last().rows_ms;
  std::erase_if(reports_, [&](const auto& entry) { return view.ring.find(entry.first) == nullptr; });
  const Conditions known = conditions(view);
  if (is_active(view.now)) {
    if (view.ring.policy().allows(ring::Feature::erasure)) poll_rows(known, now);
    poll_files(now);
  }
  if (const auto known_ms = cluster_files_ms(view); std::exchange(schedule_.cluster_ms, known_ms) != known_ms)
    save(now);
  publish(known, now);
}

void Service::forget_future(const Step& step) {
  const std::uint64_t limit_ms = step.view.time.latest->unix_ms + clock_error_ms;
  if (std::max({schedule_.last().taken_ms, schedule_.ordered_ms, rows_ms_}) <= limit_ms) return;
  schedule_ = {};
  rows_ms_ = 0;
  pass_.reset();
  rewrite_.reset();
  reports_.clear();
}

Result<std::uint64_t> Service::order(const port::View& view, port::Outbox& out) {
  if (!view.ring.policy().allows(ring::Feature::erasure))
    return std::unexpected(ring::refusal_of(ring::Feature::erasure));
  if (!view.time.latest)
    return fail(ErrorCode::not_ready, "this node has not yet compared its clock with the other members'; try again");
  // No earlier pass may count for it, whatever the clocks have done.
  std::uint64_t reached_ms = std::max(schedule_.ordered_ms, rows_ms_);
  for (const auto& [node, report] : reports_) reached_ms = std::max({reached_ms, report.ordered_ms, report.rows_ms});
  schedule_.ordered_ms = std::max(view.time.latest->unix_ms, reached_ms + 1);
  save(step(view, out));
  next_question_ = view.now;
  return schedule_.ordered_ms;
}

bool Service::erase_before_exit(const port::View& view, port::Outbox& out) {
  if (!std::exchange(erases_before_exit_, true))
    rewrite_ = Rewrite{.is_urgent = true, .awaited = step(view, out).store(storage::MarkFiles{})};
  return !rewrite_;
}

void Service::on_stop() {
  pass_.reset();
  rewrite_.reset();
}

void Service::on_report(NodeId from, const wire::Reach& reach, const port::View& view) {
  const wire::ErasureReport& report = reach.erasure;
  if (view.ring.find(from) == nullptr || !view.time.latest) return;
  if (std::max({report.ordered_ms, report.rows_ms, report.delivered_ms}) > view.time.latest->unix_ms + clock_error_ms)
    return;
  reports_[from] = {report, reach.epoch};
  if (report.ordered_ms > cluster_files_ms(view))
    schedule_.ordered_ms = std::max(schedule_.ordered_ms, report.ordered_ms);
}

// --- Rows -------------------------------------------------------------------------------------

Conditions Service::conditions(const port::View& view) const {
  const transfer::Leftovers& leftovers = parts_.transfer.leftovers();
  Conditions known{.delivered_ms = lowest(&Report::delivered_ms, delivered_ms_, view),
                   .own_delivered_ms = delivered_ms_,
                   .has_former_partitions = !leftovers.known_by_now() || leftovers.kept() > 0};
  if (!parts_.recovering.empty()) known.disturbance = {"recovery", "recovers its partitions"};
  if (!view.ring.settled()) known.disturbance = {"ring_change", "waits for the ring change to end"};
  for (const ring::Member& member : view.ring.members())
    if (member.fenced_at || !view.peers.reachable(member.id))
      known.disturbance = {"member", "waits for " + full_name_of(parts_.roster.membership, member.id)};
  return known;
}

std::uint64_t Service::lowest(std::uint64_t wire::ErasureReport::*time, std::uint64_t own,
                              const port::View& view) const {
  for (const ring::Member& member : view.ring.members()) {
    if (member.id == parts_.roster.self) continue;
    const auto found = reports_.find(member.id);
    own = found == reports_.end() || found->second.epoch != view.ring.epoch() ? 0 : std::min(own, found->second.*time);
  }
  return own;
}

/// All members begin their passes at about the same time, so that none waits long for the others' results.
std::uint64_t Service::wanted_ms(std::uint64_t now_ms) const {
  return std::max(schedule_.ordered_ms, now_ms / period_ms() * period_ms());
}

void Service::poll_rows(const Conditions& conditions, const Step& step) {
  const std::uint64_t wanted_ms = this->wanted_ms(step.now_ms());
  // A pass for an order is not given up for the next order, or a series of them would never erase anything.
  const bool gives_way =
      pass_ && (pass_->until_ms() < schedule_.ordered_ms ? !is_pass_ordered_ || pass_->is_stalled(step)
                                                         : !has_open_order() && pass_->is_stalled(step));
  if (pass_ ? gives_way && pass_->until_ms() < wanted_ms : rows_ms_ < wanted_ms) {
    pass_.emplace(std::max(schedule_.ordered_ms, step.now_ms()), parts_.repair, step.view.now);
    is_pass_ordered_ = has_open_order();
  }
  if (!pass_) return;
  if (step.hurries && !pass_->is_stalled(step)) {
    parts_.early_repair.hurry(step.view.now);
    parts_.transfer.forgo_grace();
  }
  pass_->poll(conditions, step);
  if (!pass_->is_done()) return;
  rows_ms_ = pass_->until_ms();
  pass_.reset();
  next_question_ = step.view.now;
}

void Service::on_swept(port::ChunksSwept swept, const port::View& view, port::Outbox& out) {
  if (pass_) pass_->on_swept(std::move(swept), step(view, out));
}

// --- Files ------------------------------------------------------------------------------------

bool Service::have_all_done_what_they_can(const Step& step) const {
  const std::uint64_t ordered_ms = schedule_.ordered_ms;
  const auto has_done = [&](const ring::Member& member) {
    if (member.id == step.self) return rows_ms_ >= ordered_ms || (pass_ && pass_->is_stalled(step));
    const auto found = reports_.find(member.id);
    if (!step.view.peers.reachable(member.id)) return pass_.has_value() || step.view.now >= all_reached_ + 1min;
    if (found == reports_.end()) return false;
    const Report& report = found->second;
    return report.rows_ms >= ordered_ms ? report.epoch == step.view.ring.epoch()
                                        : report.stalled && report.ordered_ms == ordered_ms;
  };
  return std::ranges::all_of(step.view.ring.members(), has_done);
}

void Service::poll_files(const Step& step) {
  if (health::unreachable_members(step.view.ring, step.view.peers).empty()) all_reached_ = step.view.now;
  if (rewrite_) return;
  const Schedule::Mark& last = schedule_.last();
  const std::uint64_t ordered_ms = schedule_.ordered_ms;
  const std::uint64_t rows_ms = step.view.ring.settled() ? lowest(&Report::rows_ms, rows_ms_, step.view) : 0;
  const bool serves_order =
      (last.rows_ms < ordered_ms && rows_ms >= ordered_ms) || (has_open_order() && have_all_done_what_they_can(step));
  const bool is_due = rows_ms > last.rows_ms || step.now_ms() >= last.taken_ms + period_ms() ||
                      schedule_.due(step.now_ms(), within_ms()) != 0;
  const bool is_urgent = serves_order || (has_open_order() && rows_ms > last.rows_ms);
  if (is_urgent || (is_due && step.view.now >= next_rewrite_))
    rewrite_ = {rows_ms, serves_order ? ordered_ms : 0, is_urgent, step.store(storage::MarkFiles{})};
}

void Service::on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out) {
  if (pass_) pass_->on_timer(ticket, step(view, out));
  if (!rewrite_ || ticket != rewrite_->awaited) return;
  rewrite_->step_began = view.now;
  rewrite_->awaited = step(view, out).store(rewrite_->command);
}

void Service::on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const port::View& view,
                        port::Outbox& out) {
  const Step now = step(view, out);
  if (pass_) pass_->on_stored(ticket, answer, now);
  if (!rewrite_ || ticket != rewrite_->awaited) return;
  if (!answer) return rewrite_.reset();
  if (const auto* marked = std::get_if<storage::MarkFilesAnswer>(&*answer)) {
    const std::uint64_t now_ms = std::max<std::uint64_t>(now.now_ms(), 1);
    schedule_.add(marked->position, now_ms, rewrite_->rows_ms, rewrite_->is_urgent);
    save(now);
    const std::uint64_t due = schedule_.due(now_ms, within_ms());
    const bool has_other_copies = parts_.recovering.empty() && view.ring.preference_list({0}).size() > 1;
    rewrite_->command = {due, due != 0 && has_other_copies};
    rewrite_->awaited = now.wait({});
  } else if (const auto& erased = std::get<storage::EraseFilesAnswer>(*answer); erased.done) {
    on_erased(erased, now);
  } else {
    rewrite_->awaited = now.wait(view.quiet() ? Duration() : port::rest_after(view.now - rewrite_->step_began));
  }
}

void Service::on_erased(const storage::EraseFilesAnswer& erased, const Step& step) {
  const Rewrite rewrite = *std::exchange(rewrite_, std::nullopt);
  obstacle_ = erased.erased_through < rewrite.command.through ? erased.obstacle : "";
  next_rewrite_ = step.view.now + (obstacle_.empty() ? Duration() : std::min<Duration>(1ms * period_ms(), 10min));
  schedule_.on_erased(erased.erased_through);
  schedule_.tried_ms = std::max(schedule_.tried_ms, rewrite.order_ms);
  save(step);
  has_news_ = true;
}

// --- Reports ----------------------------------------------------------------------------------

/// A member that is new, or has not reported, holds nothing that the whole cluster had erased before.
std::uint64_t Service::cluster_files_ms(const port::View& view) const {
  std::uint64_t known_ms = schedule_.cluster_ms;
  for (const auto& [node, report] : reports_) known_ms = std::max(known_ms, report.cluster_ms);
  std::uint64_t lowest_ms = UINT64_MAX;
  for (const ring::Member& member : view.ring.members()) {
    const auto found = reports_.find(member.id);
    const std::uint64_t files_ms = member.id == parts_.roster.self ? own_files_ms()
                                   : found != reports_.end()       ? found->second.files_ms
                                                                   : 0;
    lowest_ms = std::min(lowest_ms, files_ms != 0 ? files_ms : known_ms);
  }
  return lowest_ms == never_ms ? 0 : lowest_ms;
}

void Service::publish(const Conditions& conditions, const Step& step) {
  const bool awaits_others = schedule_.last().rows_ms < std::min(rows_ms_, wanted_ms(rows_ms_));
  Delay delay;
  if (!obstacle_.empty())
    delay = {"disk", obstacle_};
  else if (rewrite_ && rewrite_->command.through != 0)
    delay = {"files", "rewrites its files"};
  else if (pass_)
    delay = pass_->delay(conditions);
  else if (awaits_others)
    delay = conditions.disturbance.value_or({"member", "waits for the other members"});
  own_ = {.ordered_ms = schedule_.ordered_ms,
          .delivered_ms = delivered_ms_,
          .rows_ms = rows_ms_,
          .files_ms = own_files_ms(),
          .cluster_ms = schedule_.cluster_ms,
          .tried_ms = schedule_.tried_ms,
          .stalled = pass_ && pass_->is_stalled(step),
          .waits_for = std::move(delay.word),
          .reason = std::move(delay.text)};
  parts_.reaches.set_erasure(own_);

  const bool needs_reports = has_open_order() || awaits_others || (pass_ && pass_->needs_reports());
  if (!std::exchange(has_news_, false) && (!needs_reports || step.view.now < next_question_)) return;
  next_question_ = step.view.now + (step.hurries && !own_.stalled ? 1s : 1min);
  parts_.reaches.ask(step.view, step.out);
}

void Service::save(const Step& step) const {
  step.store(storage::SaveRecord{Schedule::record_name, schedule_.encode()});
}

}  // namespace starling::erasure
