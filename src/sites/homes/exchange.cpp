#include "sites/homes/exchange.hpp"

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "format/receipts.hpp"
#include "sites/homes/drain.hpp"

namespace starling::sites::homes {

namespace {

std::unexpected<Error> homes_not_agreed() {
  return fail(ErrorCode::denied,
              "the two sites have not agreed on the homes of atomic keys: run 'kvcli link add' again");
}

wire::SiteHomesReply homes_reply(const Runner& runner, std::uint64_t known) {
  Bytes homes = ring::encode(own_homes(runner));
  if (hash64(homes) == known) homes.clear();
  const ClusterTime& time = runner.view().time;
  return {std::move(homes), runner.ring().epoch(), time.earliest.unix_ms, time.latest.value_or(WallTime()).unix_ms,
          runner.ring().policy().sites.failovers.last_crossed_ms};
}

/// Returns the record for homes that come from another site.
ring::Failover failover_heard_of(const Runner& runner, std::uint64_t crossed_ms) {
  constexpr std::uint64_t change_ms = 15'000;  // writes go on until the policy has changed
  const auto& now = runner.view().time.latest;
  return {crossed_ms, now ? now->unix_ms + change_ms : format::undated};
}

/// Returns the least skew that explains the reply to a request, given this site's time before and after the call.
std::int64_t skew_of(const wire::SiteHomesReply& reply, const ClusterTime& before, const ClusterTime& after) {
  if (reply.time_ms == 0 || !after.latest) return 0;
  const std::uint64_t theirs_at_most = std::max(reply.time_ms, reply.latest_ms);
  if (before.earliest.unix_ms > theirs_at_most)
    return static_cast<std::int64_t>(before.earliest.unix_ms - theirs_at_most);
  return -static_cast<std::int64_t>((reply.time_ms - std::min(reply.time_ms, after.latest->unix_ms)) % format::undated);
}

Result<ring::HomesChange> decode_change(BytesView homes, const std::optional<Bytes>& expected) {
  const auto next = ring::decode_homes(homes);
  if (!next) return std::unexpected(next.error());
  if (!next->is_shared()) return homes_not_agreed();
  if (!expected) return ring::HomesChange{*next};
  const auto present = ring::decode_homes(*expected);
  if (!present) return std::unexpected(present.error());
  return ring::HomesChange{*next, *present};
}

void change_policy(Runner& runner, ring::SitesChange change, std::string author,
                   std::optional<ring::Requester> requester, Callback<port::PolicyReply> then) {
  change.kind = ring::SitesChange::Kind::set_homes;
  runner.request(
      port::PolicyRequest{ring::policy_change(std::move(change)), {}, std::move(requester), std::move(author)},
      std::move(then));
}

void answer_homes(Runner& runner, const Caller& caller, const wire::SiteHomes& request,
                  const Callback<wire::SiteHomesReply>& then) {
  // The terms of sites that have written on their own say nothing about each other. Only choose_homes() relates them.
  const bool is_consumer = !caller.consumer.empty();
  if (!request.adds_link && !(is_consumer && own_homes(runner).is_shared())) return then(homes_not_agreed());
  if (!request.homes) {
    wire::SiteHomesReply reply = homes_reply(runner, request.known);
    if (is_consumer) reply.pending_resume = runner.ring().policy().sites.find_consumer(caller.site)->resume.id;
    return then(std::move(reply));
  }
  if (!is_consumer) return then(homes_not_agreed());
  auto change = decode_change(*request.homes, request.expected);
  if (!change) return then(std::unexpected(change.error()));
  const auto on_changed = [&runner, known = request.known, then](const Result<port::PolicyReply>& done) {
    if (!done) return then(std::unexpected(done.error()));
    then(homes_reply(runner, known));
  };
  if (request.adds_link) return change_policy(runner, {.homes = *std::move(change)}, caller.author(), {}, on_changed);
  drain_writes(runner, *change,
               [&runner, change, crossed_ms = request.crossed_ms, author = caller.author(), on_changed] {
                 change_homes(runner, *change, failover_heard_of(runner, crossed_ms), author, {}, on_changed);
               });
}

void reconcile(Runner& runner, const Source& source, const Result<SourceHomes>& theirs,
               const Callback<SourceHomes>& then) {
  const ring::Homes& own = own_homes(runner);
  if (!theirs || theirs->homes == own) return then(theirs);
  if (!own.is_shared()) return then(homes_not_agreed());
  const auto again = [&runner, source, then](const Result<SourceHomes>& next) {
    reconcile(runner, source, next, then);
  };
  if (ring::merged(own, theirs->homes) == own) return call_homes(runner, source, {.homes = ring::encode(own)}, again);
  change_homes(runner, {theirs->homes}, failover_heard_of(runner, theirs->crossed_ms), "site " + source.name, {},
               [again, theirs](Result<port::PolicyReply> done) {
                 if (!done) return again(std::unexpected(done.error()));
                 again(theirs);
               });
}

}  // namespace

void change_homes(Runner& runner, ring::HomesChange change, std::optional<ring::Requester> requester,
                  Callback<port::PolicyReply> then) {
  change_policy(runner, {.homes = std::move(change)}, {}, std::move(requester), std::move(then));
}

void change_homes(Runner& runner, ring::HomesChange change, ring::Failover failover, std::string author,
                  std::optional<ring::Requester> requester, Callback<port::PolicyReply> then) {
  change_policy(runner, {.homes = std::move(change), .failover = failover}, std::move(author), std::move(requester),
                std::move(then));
}

void call_homes(Runner& runner, const Source& source, wire::SiteHomes request, Callback<SourceHomes> then) {
  constexpr Duration policy_wait = 10s;
  const Bytes known = ring::encode(own_homes(runner));
  request.known = hash64(known);
  request.crossed_ms = runner.ring().policy().sites.failovers.last_crossed_ms;
  const port::SiteRoute route{.endpoint = source.endpoint, .wait = request.homes ? policy_wait : Duration()};
  runner.call(
      route, source.id, std::move(request),
      [&runner, known, before = runner.view().time, then](Result<wire::SiteHomesReply> reply) {
        if (!reply) return then(std::unexpected(reply.error()));
        auto homes = ring::decode_homes(reply->homes.empty() ? known : reply->homes);
        if (!homes) return then(std::unexpected(homes.error()));
        then(SourceHomes{*std::move(homes), reply->epoch, reply->time_ms, reply->crossed_ms,
                         skew_of(*reply, before, runner.view().time), reply->latest_ms == 0, reply->pending_resume});
      });
}

void exchange_homes(Runner& runner, const Source& source, Callback<SourceHomes> then) {
  call_homes(runner, source, {},
             [&runner, source, then](const Result<SourceHomes>& theirs) { reconcile(runner, source, theirs, then); });
}

void serve_homes(LocalSite& local) {
  local.serve_sites<wire::SiteHomes>(std::bind_front(answer_homes, std::ref(local.runner())));
}

}  // namespace starling::sites::homes
