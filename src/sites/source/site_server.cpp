#include "sites/source/site_server.hpp"

#include <fmt/format.h>

#include <utility>

namespace starling::sites {
namespace {

constexpr std::size_t site_requests_max = 4096;

/// Returns whether a site needs the request to become a consumer, or to end a pause.
bool is_introduction(const wire::SiteMessage& request) {
  const auto is_one = []<class T>(const T&) {
    return port::OneOf<T, wire::SiteHello, wire::SiteHomes, wire::AtomicBuckets, wire::SiteDigests,
                       wire::Relayed<wire::SiteHello>, wire::Relayed<wire::SiteDigests>, wire::SiteCompared,
                       wire::SiteBaselines>;
  };
  return std::visit(is_one, request);
}

Result<> check_clusters(const ring::Ring& ring, const wire::SiteHeader& header) {
  if (!header.sink) return fail(ErrorCode::malformed, "the request does not name the cluster that sends it");
  if (header.source && header.source != ring.cluster())
    return fail(ErrorCode::wrong_cluster,
                fmt::format("cluster {} answers at the address, but the link is to cluster {}: correct the address "
                            "with 'kvcli link set', or remove the link and add it again",
                            to_string(ring.cluster()), to_string(header.source)));
  if (header.sink == ring.cluster())
    return fail(ErrorCode::wrong_cluster,
                "the address belongs to the same cluster: give an address of the other site. A copy of this cluster's "
                "directories must first become a cluster of its own with the setting cluster.fork");
  if (!ring.policy().allows(ring::Feature::links))
    return fail(ErrorCode::unsupported,
                "the other site has not finished its upgrade: run 'kvcli cluster upgrade finish' there");
  return {};
}

}  // namespace

Result<Caller> identify_caller(const ring::Ring& ring, const wire::DecodedSiteMessage& request,
                               const std::optional<ring::Requester>& requester) {
  if (auto checked = check_clusters(ring, request.header); !checked) return std::unexpected(checked.error());
  const ring::Consumer* consumer = ring.policy().sites.find_consumer(request.header.sink);
  const bool is_entitled =
      consumer != nullptr && (consumer->user.empty() || !requester || requester->name == consumer->user ||
                              ring::check_administrator(ring.policy(), requester));
  Caller caller{request.header.sink, is_entitled ? consumer->name : std::string(), requester,
                request.version == wire::oldest_site_version};
  if (is_introduction(request.message)) return caller;

  if (consumer == nullptr)
    return fail(ErrorCode::denied,
                "the other site does not know this one as a consumer: it has removed the link, or was rolled back to "
                "before it. Run 'kvcli link add' again, or 'kvcli link remove'");
  if (!is_entitled)
    return fail(ErrorCode::denied,
                "the link was added with another user of the other site: give that user's login to 'kvcli link set'");
  if (consumer->resume.is_pending())
    return fail(ErrorCode::unavailable, "the other site resumes the link once the two have been compared");
  if (consumer->paused)
    return fail(ErrorCode::denied,
                fmt::format("the other site has paused the link: run 'kvcli link resume {}' there", consumer->name));
  return caller;
}

void SiteServer::on_client(port::ClientToken client, const port::SiteRequest& request) {
  unanswered_.insert(client);
  if (unanswered_.size() > site_requests_max)
    return answer(client, fail(ErrorCode::overloaded, "the node serves too many requests of links: try again"));
  const auto payload = deltas_.expand(request.payload);
  if (!payload) return answer(client, std::unexpected(payload.error()));
  auto decoded = wire::decode_site_message(*payload, runner_.view().baselines);
  if (!decoded && decoded.error().code == ErrorCode::not_ready)
    return answer(client, fail(unknown_baseline, "the other site lacks a baseline that it has had"));
  if (!decoded) return answer(client, std::unexpected(decoded.error()));
  const auto caller = identify_caller(runner_.ring(), *decoded, request.requester);
  if (!caller) return answer(client, std::unexpected(caller.error()));
  const bool is_open_to_all = is_introduction(decoded->message);
  const ring::Sites& sites = runner_.ring().policy().sites;
  if (const ring::Consumer* known = sites.find_consumer(caller->consumer)) {
    if (!is_open_to_all && known->closed) {
      change(*known, ring::SitesChange::Kind::open);
      return answer(client, fail(ErrorCode::unavailable, "the other site is reopening the link after a long silence"));
    }
    // Release 0.6.0 compares nothing, and without a link this site cannot either.
    if (known->resume.is_pending() && caller->is_older_release && sites.find_link(known->cluster) == nullptr &&
        change(*known, ring::SitesChange::Kind::conclude))
      runner_.out().notice(port::NoticeKind::resumed_unchecked, port::Severity::warning, {},
                           fmt::format("resumes {} without a comparison, because it runs release 0.6.0", known->name));
  }
  // A poll that was waiting when its link was paused or removed must not carry later writes.
  const auto on_handled = [this, client, site = caller->site, is_open_to_all, version = decoded->version,
                           baselines = decoded->header.baselines](const Result<wire::SiteMessage>& reply) {
    const ring::Consumer* consumer = runner_.ring().policy().sites.find_consumer(site);
    if (is_open_to_all || (consumer != nullptr && consumer->is_served()))
      return answer(client, reply, version, baselines);
    answer(client, fail(ErrorCode::unavailable, "the other site has just paused or removed the link"));
  };
  handlers_.handle(*caller, std::move(decoded->message), on_handled);
}

bool SiteServer::change(const ring::Consumer& consumer, ring::SitesChange::Kind kind) {
  if (!changing_.insert(consumer.cluster).second) return false;
  const ring::SitesChange change{.kind = kind, .name = consumer.name, .resume = consumer.resume};
  runner_.request<port::PolicyReply>(port::PolicyRequest{ring::policy_change(change)},
                                     [this, site = consumer.cluster](const auto&) { changing_.erase(site); });
  return true;
}

void SiteServer::on_stop() {
  while (!unanswered_.empty())
    answer(*unanswered_.begin(), fail(ErrorCode::not_ready, "the node is stopping; ask another node"));
}

void SiteServer::answer(port::ClientToken client, const Result<wire::SiteMessage>& reply, wire::Version version,
                        std::uint64_t baselines) {
  if (unanswered_.erase(client) == 0) return;
  if (!reply) return runner_.out().answer(client, port::Failure{reply.error()});
  const wire::SiteHeader header{.baselines = runner_.view().baselines->digest()};
  const bool is_compact = baselines != 0 && baselines == header.baselines;
  runner_.out().answer(client, port::SiteReply{is_compact ? wire::encode_compact_site_message(header, *reply)
                                                          : wire::encode_site_message(header, *reply, version)});
}

}  // namespace starling::sites
