#include "sites/homes/exchange.hpp"

#include <utility>

#include "base/hash.hpp"

namespace starling::sites::homes {

namespace {

std::unexpected<Error> homes_not_agreed() {
  return fail(ErrorCode::denied,
              "the two sites have not agreed on the homes of atomic keys: run 'kvcli link add' again");
}

wire::SiteHomesReply homes_reply(const Runner& runner, std::uint64_t known) {
  Bytes homes = ring::encode(own_homes(runner));
  if (hash64(homes) == known) homes.clear();
  return {std::move(homes), runner.ring().epoch(), runner.view().time.earliest.unix_ms};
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

void answer_homes(Runner& runner, const Caller& caller, const wire::SiteHomes& request,
                  const Callback<wire::SiteHomesReply>& then) {
  // The terms of sites that have written on their own say nothing about each other. Only choose_homes() relates them.
  const bool is_consumer = !caller.consumer.empty();
  if (!request.adds_link && !(is_consumer && own_homes(runner).is_shared())) return then(homes_not_agreed());
  if (!request.homes) return then(homes_reply(runner, request.known));
  if (!is_consumer) return then(homes_not_agreed());
  auto change = decode_change(*request.homes, request.expected);
  if (!change) return then(std::unexpected(change.error()));
  change_homes(runner, *std::move(change), {}, [&runner, known = request.known, then](Result<port::PolicyReply> done) {
    if (!done) return then(std::unexpected(done.error()));
    then(homes_reply(runner, known));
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
  change_homes(runner, {theirs->homes}, {}, [again, theirs](Result<port::PolicyReply> done) {
    if (!done) return again(std::unexpected(done.error()));
    again(theirs);
  });
}

}  // namespace

void change_homes(Runner& runner, ring::HomesChange change, std::optional<ring::Requester> requester,
                  Callback<port::PolicyReply> then) {
  port::PolicyRequest request{
      .change = ring::policy_change({.kind = ring::SitesChange::Kind::set_homes, .homes = std::move(change)}),
      .requester = std::move(requester)};
  runner.request(std::move(request), std::move(then));
}

void call_homes(Runner& runner, const Source& source, wire::SiteHomes request, Callback<SourceHomes> then) {
  constexpr Duration policy_wait = 10s;
  const Bytes known = ring::encode(own_homes(runner));
  request.known = hash64(known);
  const port::SiteRoute route{.endpoint = source.endpoint, .wait = request.homes ? policy_wait : Duration()};
  runner.call(route, source.id, std::move(request), [known, then](Result<wire::SiteHomesReply> reply) {
    if (!reply) return then(std::unexpected(reply.error()));
    auto homes = ring::decode_homes(reply->homes.empty() ? known : reply->homes);
    if (!homes) return then(std::unexpected(homes.error()));
    then(SourceHomes{*std::move(homes), reply->epoch, reply->time_ms});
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
