#include "feed/polls.hpp"

#include <algorithm>
#include <utility>

#include "sites/replicas/write_signal.hpp"

namespace starling::feed {

namespace {

/// A poll reads this often without a write. It thus notices a ring change, or a replica that hangs.
constexpr Duration idle_interval = 10s;
/// The same for one with Poll::on_idle, whose lag the status shows.
constexpr Duration confirming_interval = 2s;
/// A timer cannot be cancelled, and most waits end early. So a longer one gets its timer from poll().
constexpr Duration timer_delay_max = 1500ms;
constexpr Duration replica_wait = 30s;
/// A client that has only closed its own direction must not get empty answers in a tight loop.
constexpr Duration abandoned_wait = 1s;
constexpr Duration unused_watch_life = 1min;
constexpr std::size_t unused_watches_max = 64;
/// An account's further reads at the same time get small batches, which bounds the memory that it takes.
constexpr std::size_t full_reads_max = 4;
constexpr std::uint32_t small_batch_bytes = 64 * 1024;

/// Returns whether a reply would tell the reader nothing that it waits for.
bool is_idle(const PartitionPass& pass) {
  return pass.changes.empty() && pass.is_current() && !pass.was_first_pass && !pass.position.is_behind;
}

}  // namespace

Result<> Polls::admit(const Poll::Account& account) {
  if (polls_.size() < places) return {};
  std::map<Poll::Account, std::vector<std::uint64_t>> by_account;
  std::optional<std::uint64_t> ended;
  std::size_t taken = 0;
  for (const auto& [number, poll] : polls_) {
    if (poll.account.is_site != account.is_site) continue;
    ++taken;
    by_account[poll.account].push_back(number);
    if (poll.is_abandoned) ended = number;
  }
  if (taken < places) return {};
  const auto& most =
      std::ranges::max_element(by_account, {}, [](const auto& one) { return one.second.size(); })->second;
  if (!ended && most.size() > by_account[account].size() + 1) ended = most.back();
  const Error refusal{ErrorCode::overloaded, std::string(port::feed_share_exceeded)};
  if (!ended) return std::unexpected(refusal);
  finish(*ended, std::unexpected(refusal));
  return {};
}

std::shared_ptr<Polls::Watch> Polls::watch_of(const wire::ChangeFilter& filter) {
  std::shared_ptr<Watch>& watch = watches_[WriteScope::of(filter)];
  if (!watch) watch = std::make_shared<Watch>(filter, std::make_shared<ReplicaReports>(runner_.ring().partitions()));
  return watch;
}

void Polls::start(Poll poll, Instant not_before) {
  auto watch = watch_of(poll.options.filter);
  polls_.emplace(++last_poll_, Running{std::move(poll), std::move(watch), not_before});
  wait(last_poll_);
}

void Polls::wait(std::uint64_t number) {
  Running& poll = polls_.at(number);
  ReplicaReports& reports = *poll.watch->reports;
  for (const ring::Member& member : runner_.ring().members())
    if (reports.has_heard(member.id) && !runner_.view().peers.reachable(member.id)) reports.forget(member.id);
  const bool has_news = std::ranges::any_of(poll.partitions, [&](const PartitionPass& pass) {
    return reports.has_changed(pass.id, poll.serial) &&
           (pass.error || pass.position.is_behind || !reports.is_unchanged(pass.id, pass.position, runner_.view()));
  });
  const Duration longest = std::min(poll.deadline - runner_.now(), poll.on_idle ? confirming_interval : idle_interval);
  if (has_news || longest <= search_interval) return wake_after(has_news ? Duration() : longest, number);
  poll.serial = reports.serial();
  poll.watch->waiting.insert(number);
  ask_replicas(poll.watch);
  wake_after(longest, number);
}

void Polls::wake_after(Duration delay, std::uint64_t number) {
  Running& poll = polls_.at(number);
  ++poll.waits;
  poll.wakes_at = delay > timer_delay_max ? std::optional(runner_.now() + delay) : std::nullopt;
  if (poll.wakes_at) return;
  runner_.after(std::max({delay, poll.not_before - runner_.now(), Duration()}), [this, number, waits = poll.waits] {
    if (polls_.contains(number) && polls_.at(number).waits == waits) read(number);
  });
}

void Polls::ask_replicas(const std::shared_ptr<Watch>& watch) {
  const port::View& view = runner_.view();
  for (const ring::Member& member : view.ring.members()) {
    const NodeId node = member.id;
    if (watch->asked.contains(node) || !watch->reports->has_heard(node)) continue;
    watch->asked.insert(node);
    const auto on_reply = [this, watch, node] {
      watch->asked.erase(node);
      if (!watch->waiting.empty() && !std::exchange(watch->will_wake, true))
        runner_.after(sites::batch_delay, [this, watch] { wake_concerned(watch); });
    };
    if (node != runner_.self() && !view.peers.supports(node, ring::Feature::site_messages_2)) {
      const wire::AwaitWrite request{watch->reports->write_stamp(node), replica_wait, watch->filter.registers_only};
      const auto on_write = [watch, on_reply](const Result<wire::Acknowledged>&) {
        watch->reports->suspect_all();
        on_reply();
      };
      runner_.ask(node, request, on_write, replica_wait);
      continue;
    }
    const ReplicaReports::Asked asked{runner_.now(), watch->reports->known(node)};
    const auto on_report = [watch, node, asked, on_reply](const Result<wire::FindNamesReply>& reply) {
      reply ? watch->reports->add(node, asked, *reply) : watch->reports->forget(node);
      on_reply();
    };
    runner_.ask(node, wire::FindNames{.filter = watch->filter, .known = asked.known, .wait = replica_wait}, on_report,
                replica_wait);
  }
}

void Polls::wake_concerned(const std::shared_ptr<Watch>& watch) {
  watch->will_wake = false;
  for (const std::uint64_t number : std::set(watch->waiting)) {
    const Running& poll = polls_.at(number);
    const auto has_changed = [&](const PartitionPass& pass) {
      return watch->reports->has_changed(pass.id, poll.serial);
    };
    if (std::ranges::none_of(poll.partitions, has_changed)) continue;
    watch->waiting.erase(number);
    runner_.now() < poll.not_before ? wake_after({}, number) : read(number);
  }
  ask_replicas(watch);  // also for the polls that have woken: their next request will wait again
}

void Polls::read(std::uint64_t number) {
  Running& poll = polls_.at(number);
  ++poll.waits;
  poll.wakes_at.reset();
  poll.watch->waiting.erase(number);
  poll.serial = poll.watch->reports->serial();
  poll.not_before = runner_.now() + search_interval;
  ReadOptions options = poll.options;
  if (++reads_[poll.account] > full_reads_max && !poll.account.is_site) {
    options.bytes_max = small_batch_bytes;
    options.pages_at_once = 1;
  }
  read_changes(runner_, std::exchange(poll.partitions, {}), options, poll.watch->reports,
               [this, number, account = poll.account](Batch batch) {
                 if (--reads_.at(account) == 0) reads_.erase(account);
                 on_batch(number, std::move(batch));
               });
}

void Polls::on_batch(std::uint64_t number, Batch batch) {
  if (!polls_.contains(number)) return;
  Running& poll = polls_.at(number);
  if (!std::ranges::all_of(batch.partitions, is_idle)) return finish(number, std::move(batch));
  if (auto may_wait = poll.on_idle ? poll.on_idle(batch.time_ms) : Result<>(); !may_wait)
    return finish(number, std::unexpected(std::move(may_wait.error())));
  if (std::max(runner_.now(), poll.not_before) >= poll.deadline) return finish(number, std::move(batch));
  for (PartitionPass& pass : batch.partitions)
    poll.partitions.emplace_back(pass.id, std::move(pass.position)).was_searched = pass.was_searched;
  wait(number);
}

void Polls::finish(std::uint64_t number, Result<Batch> result) {
  const auto ended = polls_.extract(number);
  Watch& watch = *ended.mapped().watch;
  watch.waiting.erase(number);
  watch.used_at = runner_.now();
  ended.mapped().reply(std::move(result));
}

void Polls::abandon(std::uint64_t number) {
  Running& poll = polls_.at(number);
  if (std::exchange(poll.is_abandoned, true)) return;
  poll.deadline = std::min(poll.deadline, runner_.now() + abandoned_wait);
  if (poll.watch->waiting.contains(number)) wake_after(poll.deadline - runner_.now(), number);
}

void Polls::on_client_gone(port::ClientToken client) {
  for (const auto& [number, poll] : polls_)
    if (poll.client == client) abandon(number);
}

void Polls::end_soon(const Poll::Account& account) {
  for (const auto& [number, poll] : polls_)
    if (poll.account == account) abandon(number);
}

void Polls::fail_all(const Error& error) {
  while (!polls_.empty()) finish(polls_.begin()->first, std::unexpected(error));
}

void Polls::poll() {
  if (watches_.empty()) return;
  for (const auto& [number, poll] : polls_) {
    poll.watch->used_at = runner_.now();
    if (poll.wakes_at) wake_after(*poll.wakes_at - runner_.now(), number);
  }
  const Duration life = watches_.size() > unused_watches_max + polls_.size() ? Duration() : unused_watch_life;
  std::erase_if(watches_, [&](const auto& entry) { return entry.second->used_at + life < runner_.now(); });
}

}  // namespace starling::feed
