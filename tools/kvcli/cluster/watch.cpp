#include "kvcli/cluster/watch.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/words.hpp"
#include "kvcli/cluster/change_words.hpp"
#include "kvcli/output/member_words.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/session/each_member.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto ask_every = 1s;
/// How long a settled ring is given for the next change of a series while a member is down, for a leaver to exit, and
/// for the members to agree.
constexpr auto settled_patience = 30s;
/// A monitor may not ask whether another change follows, and waits this long for one.
constexpr auto settled_without_plan = 3s;
constexpr auto rate_over = 10s;
constexpr auto rate_over_at_least = 500ms;
constexpr auto stalled_after = 10s;
constexpr auto give_up_after = 30s;  ///< without any answer

const api::Change next_change{.kind = api::Change::Kind::rebalance, .dry_run = true};

/// Returns whether `theirs` shows every live member of `ours` as alive and by its name, as a command needs it.
bool knows_members(const api::Status& theirs, const api::Status& ours) {
  return std::ranges::all_of(ours.members, [&](const api::Member& member) {
    const auto known = std::ranges::find(theirs.members, member.id, &api::Member::id);
    if (!member.in_ring || member.state != "alive") return true;
    return known != theirs.members.end() && known->state == "alive" && known->name == member.name;
  });
}

struct Sum {
  std::uint64_t arrived{};
  std::uint64_t all{};
  std::uint64_t bytes{};
};

Sum sum_of(const api::ChangeStatus& change) {
  Sum sum;
  for (const auto& newcomer : change.newcomers) {
    sum.arrived += newcomer.arrived;
    sum.all += newcomer.arrived + newcomer.arriving;
    sum.bytes += newcomer.bytes;
  }
  return sum;
}

/// If it goes on as on average so far; empty where nothing can be said.
std::string time_left(const api::ChangeStatus& change, const Sum& sum) {
  if (sum.arrived == 0 || sum.arrived == sum.all) return "";
  const double share_left = static_cast<double>(sum.all - sum.arrived) / static_cast<double>(sum.arrived);
  const std::chrono::duration<double> left = change.since * share_left;
  return fmt::format(", {} left", in_words(std::chrono::duration_cast<Duration>(left)));
}

}  // namespace

api::Result<std::optional<api::Status>> Watch::run() {
  for (;;) {
    api::Result<api::Status> status = ask();
    if (!status && Clock::now() - answered_ > give_up_after) {
      progress_.clear();
      return std::unexpected(std::move(status).error());
    }
    if (status && is_over(*status)) {
      progress_.clear();
      return *std::move(status);
    }
    if (status && status->change) show(*status);
    if (!interrupt_.came_within(ask_every)) continue;
    progress_.clear();
    return std::nullopt;
  }
}

/// One that is no member any more may not know how the others are.
api::Result<api::Status> Watch::ask() {
  api::Result<api::Status> status = asked().status();
  const auto no_member = [](const api::Member& member) { return member.self && !member.in_ring; };
  if (status && (others_.empty() || std::ranges::none_of(status->members, no_member))) {
    answered_ = Clock::now();
    remember_others(*status);
    return status;
  }
  if (others_.empty()) return status;
  // They are tried one after the other, the next one next time.
  std::ranges::rotate(others_, others_.begin() + 1);
  api::ClientOptions options = session_.client_options({others_.back()});
  options.timeout = 5s;
  options.cluster = cluster_;
  api::Result<api::Client> opened = api::Client::open(std::move(options));
  if (!opened) return std::unexpected(std::move(opened).error());
  another_ = *std::move(opened);
  api::Result<api::Status> second = another_->status();
  if (second) answered_ = Clock::now();
  return second;
}

void Watch::remember_others(const api::Status& status) {
  std::vector<std::string> others;
  for (const api::Member& member : status.members)
    if (member.in_ring && !member.self && member.state == "alive" && !member.client_address.empty())
      others.push_back(member.client_address);
  if (others.empty()) return;
  others_ = std::move(others);
  cluster_ = status.cluster_id;
}

/// As long as a settled ring is not what it could be, a further change follows by itself.
bool Watch::is_over(const api::Status& status) {
  // A short change may begin and end between two polls.
  if (status.change || std::exchange(settled_epoch_, status.epoch) != status.epoch) settled_since_ = Clock::now();
  if (status.change) return false;
  const auto settled_for = Clock::now() - settled_since_;
  const bool overdue = settled_for > settled_patience;
  const auto has_not_ended = [&](const api::Member& member) { return has_yet_to_end(member, status); };
  if (!overdue && std::ranges::any_of(status.members, has_not_ended)) return false;
  const auto what_is_left = asked().change(next_change);
  if (what_is_left && what_is_left->moving > 0) {
    const auto is_down = [](const api::Member& member) { return member.in_ring && member.state != "alive"; };
    return std::ranges::any_of(status.members, is_down) ? overdue : settled_for > cleanup_patience;
  }
  const bool denied = !what_is_left && what_is_left.error().code == api::ErrorCode::denied;
  return overdue || ((what_is_left || (denied && settled_for > settled_without_plan)) && others_agree(status));
}

/// The asked node may not have heard of a change yet, and the next command may go to any member.
bool Watch::others_agree(const api::Status& status) const {
  const auto agrees = [&](api::Client& member) -> api::Result<bool> {
    const auto theirs = member.status();
    if (!theirs) return theirs.error();
    if (!theirs->ready || theirs->change || theirs->epoch != status.epoch || !knows_members(*theirs, status))
      return false;
    // Only the members that a new node has asked know that it is about to join.
    return theirs->waiting.empty() || member.change(next_change).value_or(api::ChangeReport()).moving == 0;
  };
  const auto answers = ask_each_member(session_, status.cluster_id, status.members, 5s, agrees);
  return std::ranges::count(answers, false) == 0;
}

bool Watch::has_yet_to_end(const api::Member& member, const api::Status& status) const {
  // One that a supervisor has restarted asks to join again, once it has handed over its data.
  const auto is_it = [&](const auto& joiner) { return joiner.id == member.id; };
  return !member.in_ring && member.state == "alive" && std::ranges::none_of(status.waiting, is_it) &&
         std::ranges::any_of(leaving_, [&](const auto& words) { return is_named(member, words, status.members); });
}

void Watch::show(const api::Status& status) {
  const api::ChangeStatus& change = *status.change;
  const Sum sum = sum_of(change);
  if (change.stage != "read_old" || sum.all == 0) {
    const std::size_t done = change.stage == "read_old" ? 0 : change.moving;
    progress_.show(done, change.moving, done == 0 ? ", stage 1 of 2" : ", stage 2 of 2");
  } else {
    const std::uint64_t bytes_per_second = rate(sum.bytes);
    progress_.show(sum.arrived, sum.all,
                   fmt::format(", {}, {}/s{}", bytes_in_words(sum.bytes), bytes_in_words(bytes_per_second),
                               bytes_per_second > 0 ? time_left(change, sum) : ""));
  }
  if (const Reached reached{status.epoch, sum.arrived, sum.bytes}; reached != reached_) {
    reached_ = reached;
    moved_ = Clock::now();
  }
  if (Clock::now() - moved_ >= stalled_after) tell_what_stalls(status);
}

void Watch::tell_what_stalls(const api::Status& status) {
  moved_ = Clock::now();  // and again after as long
  progress_.clear();
  say(fmt::format("Nothing has happened for {}.", in_words(stalled_after)));
  for (const auto& newcomer : status.change->newcomers)
    if (!newcomer.waits_for.empty())
      say(fmt::format("{} waits for {}", name_of(status.members, newcomer.id),
                      names_of(status.members, newcomer.waits_for)));
  for (const api::Problem& problem : status.problems) {
    say("! " + problem.what);
    if (!problem.advice.empty()) say("  → " + problem.advice);
  }
}

/// Bytes per second of late. A newcomer counts from none again in the next change.
std::uint64_t Watch::rate(std::uint64_t bytes) {
  const Clock::time_point now = Clock::now();
  if (!samples_.empty() && bytes < samples_.back().bytes) samples_.clear();
  samples_.push_back({now, bytes});
  std::erase_if(samples_, [&](const Sample& sample) { return now - sample.at > rate_over; });
  const std::chrono::duration<double> span = now - samples_.front().at;
  if (span < rate_over_at_least) return 0;
  return static_cast<std::uint64_t>(static_cast<double>(bytes - samples_.front().bytes) / span.count());
}

}  // namespace starling::cli
