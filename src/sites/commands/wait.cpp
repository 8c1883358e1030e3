#include "sites/commands/wait.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/byte_stream.hpp"
#include "sites/replicas/problem.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {
namespace {

constexpr Duration wait_reply_max = 4s;
constexpr Duration wait_poll_interval = 200ms;

/// One direction between this site and another.
struct Direction {
  ClusterId site;
  bool consumer{};

  std::map<PartitionId, wire::Confirmation> progress{};
  std::map<NodeId, Problem> problems{};  ///< a refusal is `invalid`
};

/// What a wait carries from one request to the next. It has no wall time, because that may be set back.
struct WaitCursor {
  std::vector<Direction> directions;
  /// The first wire::Moment that each process of this site has reported, by its `boot`. The wait had begun by then.
  std::map<std::uint64_t, std::uint64_t> began_ms{};
};

Bytes encode_cursor(const WaitCursor& cursor) {
  ByteWriter out(0);
  out.varint(cursor.directions.size());
  for (const Direction& direction : cursor.directions) {
    out.fixed64(direction.site.value);
    out.byte(direction.consumer ? 1 : 0);
  }
  for (const auto& [boot, ms] : cursor.began_ms) {
    out.fixed64(boot);
    out.varint(ms);
  }
  return std::move(out).take();
}

Result<WaitCursor> decode_cursor(BytesView bytes) {
  WaitCursor cursor;
  ByteReader in(bytes);
  const std::uint64_t directions = in.varint();
  in.require(directions > 0 && directions <= ring::links_max + ring::consumers_max);
  while (!in.failed() && cursor.directions.size() < directions)
    cursor.directions.push_back({ClusterId{in.fixed64()}, in.byte() != 0});
  while (!in.rest().empty()) cursor.began_ms.insert({in.fixed64(), in.varint()});
  if (!in.finished()) return fail(ErrorCode::invalid, "the cursor is not one that link.wait has returned");
  return cursor;
}

Result<WaitCursor> first_cursor(const std::string& name, const ring::Sites& sites) {
  WaitCursor cursor;
  const auto is_named = [&](const std::string& other) { return name.empty() || name == other; };
  for (const ring::Link& link : sites.links)
    if (is_named(link.name)) cursor.directions.push_back({link.cluster, false});
  for (const ring::Consumer& consumer : sites.consumers)
    if (consumer.is_site() && is_named(consumer.name)) cursor.directions.push_back({consumer.cluster, true});
  if (cursor.directions.empty()) return no_such_link(name);
  return cursor;
}

/// Fails if waiting for the direction is in vain.
Result<> check_direction(const Direction& direction, const ring::Sites& sites) {
  const std::string name = sites.name_of(direction.site);
  const ring::Link* link = direction.consumer ? nullptr : sites.find_link(direction.site);
  const ring::Consumer* consumer = direction.consumer ? sites.find_consumer(direction.site) : nullptr;
  if (link == nullptr && consumer == nullptr) return no_such_link(name);
  const auto stays_paused = [](const auto& entry) { return entry.paused && !entry.resume.is_pending(); };
  if (link != nullptr ? stays_paused(*link) : stays_paused(*consumer))
    return fail(ErrorCode::invalid, fmt::format("the link {0} {1} is paused: run 'kvcli link resume {1}'",
                                                direction.consumer ? "to" : "from", name));
  return {};
}

class Waiter : public std::enable_shared_from_this<Waiter> {
 public:
  Waiter(Runner& runner, WaitCursor cursor, Callback<port::LinkWaitReply> then)
      : runner_(runner), cursor_(std::move(cursor)), then_(std::move(then)) {}

  void poll() {
    if (!then_) return;
    for (const Direction& direction : cursor_.directions)
      if (auto checked = check_direction(direction, sites()); !checked) return finish(std::unexpected(checked.error()));
    if (reply().pending.empty()) return finish(reply());
    runner_.request<port::MembersReply>(port::MembersRequest{},
                                        std::bind_front(&Waiter::ask_nodes, shared_from_this()));
    runner_.after(wait_poll_interval, std::bind_front(&Waiter::poll, shared_from_this()));
  }

  /// A refusal counts only now, because the operator may have removed its cause a moment ago.
  void on_timeout() {
    for (const Direction& direction : cursor_.directions)
      for (const auto& [member, error] : direction.problems)
        if (error.code == ErrorCode::invalid)
          return finish(fail(ErrorCode::invalid, fmt::format("the link from {} is refused: {}",
                                                             sites().name_of(direction.site), error.message)));
    finish(reply());
  }

 private:
  const ring::Sites& sites() const { return runner_.ring().policy().sites; }

  /// Also asks those outside the ring, since any node may answer a consumer's checkpoints.
  void ask_nodes(const Result<port::MembersReply>& known) {
    if (!known) return;
    for (const port::MemberInfo& member : known->members) {
      if (!member.in_ring && member.update.speaks < ring::Feature::links.since.protocol) continue;
      for (Direction& direction : cursor_.directions)
        runner_.ask(member.update.node, wire::LinkProgress{direction.site, direction.consumer},
                    std::bind_front(&Waiter::on_progress, shared_from_this(), std::ref(direction), member.update.node));
    }
  }

  void on_progress(Direction& direction, NodeId member, const Result<wire::LinkProgressReply>& answer) {
    direction.problems.erase(member);
    if (!answer) return;
    cursor_.began_ms.try_emplace(answer->now.boot, answer->now.ms);
    if (!answer->problem.empty())
      direction.problems[member] = {{answer->refused ? ErrorCode::invalid : ErrorCode::unavailable, answer->problem},
                                    answer->key};
    for (const wire::Confirmation& one : answer->partitions)
      if (wire::Confirmation& known = direction.progress[one.partition]; !has_crossed(known)) known = one;
  }

  bool has_crossed(const wire::Confirmation& progress) const {
    if (!progress.delivered_at) return false;
    const auto began = cursor_.began_ms.find(progress.delivered_at->boot);
    return began != cursor_.began_ms.end() && progress.delivered_at->ms > began->second;
  }

  port::LinkWaitReply reply() const {
    port::LinkWaitReply result;
    WaitCursor next{{}, cursor_.began_ms};
    for (const Direction& direction : cursor_.directions) {
      port::LinkWaitReply::Pending pending{sites().name_of(direction.site), direction.consumer,
                                           runner_.ring().partitions()};
      for (const auto& [id, known] : direction.progress) {
        if (has_crossed(known))
          --pending.partitions;
        else
          pending.bytes += known.bytes_left;
      }
      if (pending.partitions == 0) continue;
      if (!direction.problems.empty()) {
        pending.problem = direction.problems.begin()->second.message;
        pending.key = direction.problems.begin()->second.key;
      }
      result.pending.push_back(std::move(pending));
      next.directions.push_back({direction.site, direction.consumer});
    }
    if (!result.pending.empty()) result.cursor = encode_cursor(next);
    return result;
  }

  void finish(Result<port::LinkWaitReply> result) {
    if (then_) std::exchange(then_, nullptr)(std::move(result));
  }

  Runner& runner_;
  WaitCursor cursor_;
  Callback<port::LinkWaitReply> then_;  ///< null once it was called
};

}  // namespace

void wait_for_links(Runner& runner, const port::LinkWaitRequest& request, Callback<port::LinkWaitReply> then) {
  auto cursor =
      request.cursor.empty() ? first_cursor(request.name, runner.ring().policy().sites) : decode_cursor(request.cursor);
  if (!cursor) return then(std::unexpected(cursor.error()));
  const auto waiter = std::make_shared<Waiter>(runner, *std::move(cursor), std::move(then));
  const Duration longest = request.timeout.value_or(2 * wait_reply_max) * 3 / 4;
  runner.after(std::min(longest, wait_reply_max), std::bind_front(&Waiter::on_timeout, waiter));
  waiter->poll();
}

}  // namespace starling::sites
