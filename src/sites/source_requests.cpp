#include "sites/source_requests.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/compression.hpp"
#include "causal/closed_mark.hpp"
#include "sites/commands/collisions.hpp"
#include "sites/compare/digests.hpp"
#include "sites/pull/link.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {
namespace {

using OnHello = Callback<wire::SiteHelloReply>;

std::vector<std::string> client_addresses(const port::MembersReply& known, const ring::Ring& ring) {
  std::set<std::string> sorted;
  for (const port::MemberInfo& member : known.members)
    if (member.in_ring && member.update.client != Address()) sorted.insert(to_string(member.update.client));
  if (sorted.size() < ring.members().size()) return {};
  std::vector<std::string> addresses(sorted.begin(), sorted.end());
  addresses.resize(std::min(addresses.size(), ring::link_addresses_max));
  return addresses;
}

void describe_site(LocalSite& local, ClusterId sink, bool with_seen, const OnHello& then) {
  local.runner().request<port::MembersReply>(
      port::MembersRequest{}, [=, &local](const Result<port::MembersReply>& known) {
        if (!known) return then(std::unexpected(known.error()));
        const port::View& view = local.runner().view();
        const ring::Consumer* consumer = view.ring.policy().sites.find_consumer(sink);
        wire::SiteHelloReply reply{.cluster = view.ring.cluster(),
                                   .partitions = view.ring.partitions(),
                                   .consumer = consumer != nullptr ? consumer->name : std::string(),
                                   .members = client_addresses(*known, view.ring),
                                   .buckets = bucket_rules_of(view.ring.policy()),
                                   .neighbours = local.progress().neighbours(view.ring)};
        if (!with_seen) return then(std::move(reply));
        survey_all(local, [reply, then](Result<std::vector<wire::PartitionDots>> seen) mutable {
          if (!seen) return then(std::unexpected(seen.error()));
          reply.seen = *std::move(seen);
          then(std::move(reply));
        });
      });
}

void answer_hello(LocalSite& local, const Caller& caller, wire::SiteHello request, const OnHello& then) {
  if (!request.subscribe) return describe_site(local, caller.site, request.inspect, then);
  const ring::Policy& policy = local.runner().ring().policy();
  const ring::Consumer* consumer = policy.sites.find_consumer(caller.site);
  if (consumer != nullptr && caller.consumer.empty() && policy.find(consumer->user) != nullptr)
    return then(fail(ErrorCode::denied,
                     "the link belongs to another user of the other site: give that user's login, "
                     "or first remove that user there with 'kvcli user remove'"));
  const std::string user = caller.requester ? caller.requester->name : std::string();
  const ring::SitesChange change{
      .kind = ring::SitesChange::Kind::add_consumer, .name = user, .cluster = caller.site, .user = user};
  const auto on_changed = [&local, sink = caller.site, request, then](const Result<port::PolicyReply>& changed) {
    if (!changed) return then(std::unexpected(changed.error()));
    describe_site(local, sink, request.inspect, then);
  };
  local.runner().request<port::PolicyReply>(
      port::PolicyRequest{.change = ring::policy_change(change), .author = caller.author()}, on_changed);
}

bool has_closed_actor(const wire::PartitionDots& partition) {
  return std::ranges::any_of(partition.seen.actors_above({}),
                             [&](ActorId actor) { return partition.seen.max(causal::closed_mark_of(actor)) != 0; });
}

/// Release 0.6.0 does not know the marks of a closed history. Its next resync would delete what was never restored
/// here.
void answer_hello_unless_closed(LocalSite& local, const Caller& caller, wire::SiteHello request, const OnHello& then) {
  if (!caller.is_older_release || (!request.inspect && !request.subscribe))
    return answer_hello(local, caller, request, then);
  survey_all(local, [=, &local](const Result<std::vector<wire::PartitionDots>>& seen) {
    if (!seen) return then(std::unexpected(seen.error()));
    if (std::ranges::none_of(*seen, has_closed_actor)) return answer_hello(local, caller, request, then);
    then(fail(ErrorCode::invalid,
              "the other site has data on which 'kvcli restore --close' was run, and a link from there could delete "
              "keys of this one: first upgrade this site to release 0.7.0, which can check that"));
  });
}

/// Asks one replica first, since a chunk never changes. The chunk is gone only if all replicas lack it.
void read_chunk(Runner& runner, const ring::Key& key, std::size_t misses, const Callback<wire::SiteChunkReply>& then) {
  constexpr std::array levels{QuorumLevel::Kind::one, QuorumLevel::Kind::quorum, QuorumLevel::Kind::all};
  if (misses == levels.size()) return then(fail(ErrorCode::not_found, "a chunk is missing at the other site"));
  const port::GetRequest get{.key = key, .r = {levels[misses], 0}, .hidden = true};
  runner.request<port::GetReply>(get, [&runner, key, misses, then](Result<port::GetReply> read) {
    if (!read) return then(std::unexpected(read.error()));
    if (read->values.empty()) return read_chunk(runner, key, misses + 1, then);
    if (std::ranges::adjacent_find(read->values, std::not_equal_to()) != read->values.end())
      return then(fail(ErrorCode::not_found, "a chunk has different values at the other site"));
    if (auto compressed = compress(read->values.front()))
      return then(wire::SiteChunkReply{*std::move(compressed), true});
    then(wire::SiteChunkReply{std::move(read->values.front())});
  });
}

void answer_chunk(Runner& runner, const Caller&, const wire::SiteChunk& request,
                  const Callback<wire::SiteChunkReply>& then) {
  const auto key = ring::Key::from_bytes(request.key);
  if (!key || key->kind != ring::KeyKind::chunk)
    return then(fail(ErrorCode::invalid, "the key is not that of a chunk"));
  read_chunk(runner, *key, 0, then);
}

template <class Request>
void relay(Runner& runner, const Caller&, wire::Relayed<Request> relayed, Callback<typename Request::Reply> then) {
  const bool is_valid = !relayed.path.empty() && relayed.path.size() <= wire::site_hops_max;
  const ring::Link* link = is_valid ? runner.ring().policy().sites.find_link(relayed.path.front()) : nullptr;
  if (link == nullptr) return then(fail(ErrorCode::unavailable, "a site on the way has no link from the next one"));
  if constexpr (std::same_as<Request, wire::SiteHello>) relayed.request.subscribe = false;
  call_along(runner, {port::endpoint_of(*link), relayed.path}, relayed.request, std::move(then), /*retries=*/0);
}

}  // namespace

void serve_source_requests(LocalSite& local) {
  local.serve_sites<wire::SiteHello>(std::bind_front(answer_hello_unless_closed, std::ref(local)));
  local.serve_sites<wire::SiteChunk>(std::bind_front(answer_chunk, std::ref(local.runner())));
  local.serve_sites<wire::SiteBaselines>([&local](const Caller&, const wire::SiteBaselines& request, auto then) {
    then(missing_updates(*local.runner().view().baselines, request));
  });
  local.serve_sites<wire::SiteDigests>([&local](const Caller&, const wire::SiteDigests& request, auto then) {
    read_digests(local.runner(), request, std::move(then));
  });
  serve_digests(local.runner());
  local.serve_sites<wire::Relayed<wire::SiteHello>>(std::bind_front(relay<wire::SiteHello>, std::ref(local.runner())));
  local.serve_sites<wire::Relayed<wire::SiteDigests>>(
      std::bind_front(relay<wire::SiteDigests>, std::ref(local.runner())));
}

}  // namespace starling::sites
