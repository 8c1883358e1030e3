#include "sites/commands/wait.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/byte_stream.hpp"
#include "sites/commands/calls.hpp"

namespace starling::sites {
namespace {

constexpr Duration wait_reply_max = 4s;
constexpr Duration wait_poll_interval = 200ms;
/// The bounds of the time that two nodes of one site derive can be as far apart as their good clocks.
constexpr std::uint64_t clock_margin_ms = 100;

/// One direction between this site and another.
struct Direction {
  ClusterId site;
  bool consumer{};
  std::uint64_t target_ms{};  ///< by the clocks of its source; 0: not known yet

  bool awaits_time{};
  std::map<PartitionId, wire::Confirmation> progress{};
  std::map<NodeId, Error> problems{};  ///< a refusal is `invalid`
};

Bytes encode_directions(const std::vector<const Direction*>& directions) {
  ByteWriter out(0);
  for (const Direction* direction : directions) {
    out.fixed64(direction->site.value);
    out.byte(direction->consumer ? 1 : 0);
    out.varint(direction->target_ms);
  }
  return std::move(out).take();
}

Result<std::vector<Direction>> directions_of(const port::LinkWaitRequest& request, const ring::Sites& sites) {
  std::vector<Direction> directions;
  if (!request.cursor.empty()) {
    ByteReader in(request.cursor);
    while (!in.rest().empty() && directions.size() < ring::links_max + ring::consumers_max)
      directions.push_back({ClusterId{in.fixed64()}, in.byte() != 0, in.varint()});
    if (!in.finished()) return fail(ErrorCode::invalid, "the cursor is not one that link.wait has returned");
    return directions;
  }
  const auto is_named = [&](const std::string& name) { return request.name.empty() || request.name == name; };
  for (const ring::Link& link : sites.links)
    if (is_named(link.name)) directions.push_back({link.cluster, false});
  for (const ring::Consumer& consumer : sites.consumers)
    if (consumer.is_site() && is_named(consumer.name)) directions.push_back({consumer.cluster, true});
  if (directions.empty()) return no_such_link(request.name);
  return directions;
}

/// Fails if waiting for the direction is in vain.
Result<> check_direction(const Direction& direction, const ring::Sites& sites) {
  const std::string name = sites.name_of(direction.site);
  const ring::Link* link = direction.consumer ? nullptr : sites.find_link(direction.site);
  const ring::Consumer* consumer = direction.consumer ? sites.find_consumer(direction.site) : nullptr;
  if (link == nullptr && consumer == nullptr) return no_such_link(name);
  if (link != nullptr ? link->paused : consumer->paused)
    return fail(ErrorCode::invalid, fmt::format("the link {0} {1} is paused: run 'kvcli link resume {1}'",
                                                direction.consumer ? "to" : "from", name));
  return {};
}

class Waiter : public std::enable_shared_from_this<Waiter> {
 public:
  Waiter(feed::Runner& runner, std::vector<Direction> directions, feed::Callback<port::LinkWaitReply> then)
      : runner_(runner), directions_(std::move(directions)), then_(std::move(then)) {}

  void poll() {
    if (!then_) return;
    for (Direction& direction : directions_)
      if (auto checked = check_direction(direction, sites()); !checked) return finish(std::unexpected(checked.error()));
    if (reply().pending.empty()) return finish(reply());
    for (Direction& direction : directions_) {
      if (direction.target_ms == 0) ask_time(direction);
      ask_members(direction);
    }
    runner_.after(wait_poll_interval, std::bind_front(&Waiter::poll, shared_from_this()));
  }

  /// Returns whether a source that seems to work has yet to tell its time.
  bool awaits_time() const {
    return std::ranges::any_of(directions_,
                               [](const Direction& one) { return one.awaits_time && one.problems.empty(); });
  }

  /// A refusal counts only now, because the operator may have removed its cause a moment ago.
  void on_timeout() {
    for (const Direction& direction : directions_)
      for (const auto& [member, error] : direction.problems)
        if (error.code == ErrorCode::invalid)
          return finish(fail(ErrorCode::invalid, fmt::format("the link from {} is refused: {}",
                                                             sites().name_of(direction.site), error.message)));
    finish(reply());
  }

 private:
  const ring::Sites& sites() const { return runner_.ring().policy().sites; }

  void ask_time(Direction& direction) {
    if (direction.consumer) {
      direction.target_ms = runner_.view().time.latest.value_or(WallTime()).unix_ms;
    } else if (!std::exchange(direction.awaits_time, true)) {
      const auto on_hello = [self = shared_from_this(), &direction](const Result<wire::SiteHelloReply>& hello) {
        direction.awaits_time = false;
        if (hello) direction.target_ms = hello->latest_ms;
      };
      runner_.call({endpoint_of(*sites().find_link(direction.site))}, direction.site, wire::SiteHello{}, on_hello);
    }
  }

  void ask_members(Direction& direction) {
    for (const ring::Member& member : runner_.ring().members())
      runner_.ask(member.id, wire::LinkProgress{direction.site, direction.consumer},
                  std::bind_front(&Waiter::on_progress, shared_from_this(), std::ref(direction), member.id));
  }

  void on_progress(Direction& direction, NodeId member, const Result<wire::LinkProgressReply>& answer) {
    direction.problems.erase(member);
    if (!answer) return;
    if (!answer->problem.empty())
      direction.problems[member] = {answer->refused ? ErrorCode::invalid : ErrorCode::unavailable, answer->problem};
    for (const wire::Confirmation& one : answer->partitions)
      if (wire::Confirmation& known = direction.progress[one.partition]; one.delivered_ms >= known.delivered_ms)
        known = one;
  }

  port::LinkWaitReply reply() const {
    port::LinkWaitReply result;
    std::vector<const Direction*> unfinished;
    for (const Direction& direction : directions_) {
      port::LinkWaitReply::Pending pending{sites().name_of(direction.site), direction.consumer,
                                           runner_.ring().partitions()};
      for (const auto& [id, known] : direction.progress) {
        if (direction.target_ms != 0 && known.delivered_ms > direction.target_ms + clock_margin_ms)
          --pending.partitions;
        else
          pending.bytes += known.bytes_left;
      }
      if (pending.partitions == 0) continue;
      if (!direction.problems.empty()) pending.problem = direction.problems.begin()->second.message;
      result.pending.push_back(std::move(pending));
      unfinished.push_back(&direction);
    }
    result.cursor = encode_directions(unfinished);
    return result;
  }

  void finish(Result<port::LinkWaitReply> result) {
    if (then_) std::exchange(then_, nullptr)(std::move(result));
  }

  feed::Runner& runner_;
  std::vector<Direction> directions_;
  feed::Callback<port::LinkWaitReply> then_;  ///< null once it was called
};

}  // namespace

void wait_for_links(feed::Runner& runner, const port::LinkWaitRequest& request,
                    feed::Callback<port::LinkWaitReply> then) {
  auto directions = directions_of(request, runner.ring().policy().sites);
  if (!directions) return then(std::unexpected(directions.error()));
  const auto waiter = std::make_shared<Waiter>(runner, *std::move(directions), std::move(then));
  // On a full, narrow link the source's time may take longer than a usual reply. The next request would only ask again.
  const Duration longest = request.timeout.value_or(2 * wait_reply_max) * 3 / 4;
  runner.after(std::min(longest, wait_reply_max), [waiter] {
    if (!waiter->awaits_time()) waiter->on_timeout();
  });
  runner.after(std::min(longest, 5 * wait_reply_max), std::bind_front(&Waiter::on_timeout, waiter));
  waiter->poll();
}

}  // namespace starling::sites
