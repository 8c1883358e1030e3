#pragma once

#include <optional>
#include <set>
#include <string>

#include "sites/runner/runner.hpp"

namespace starling::sites {

/// The sender of another site's request.
struct Caller {
  ClusterId site;
  std::string consumer;  ///< its name in the policy; empty if it has none, or if that belongs to another user
  std::optional<ring::Requester> requester;
  bool is_older_release{};

  /// Returns port::PolicyRequest::author for a change that it causes.
  std::string author() const {
    return requester ? requester->name : "site " + (consumer.empty() ? to_string(site) : consumer);
  }
};

/// Decides whether this cluster serves a request of another site.
///
/// Fails with `wrong_cluster` if the request is for another cluster or from this one, and with `unsupported` before the
/// upgrade is finished. Except for the requests of `link add` and `resume`, it fails with `denied` unless the site is a
/// consumer of this user and is not paused. The messages are for the operator of the calling site.
Result<Caller> identify_caller(const ring::Ring& ring, const wire::DecodedSiteMessage& request,
                               const std::optional<ring::Requester>& requester);

/// Decodes the requests of other sites, has their handlers run, and encodes the replies.
class SiteServer {
 public:
  explicit SiteServer(Runner& runner) : runner_(runner) {}

  Handlers<const Caller&>& handlers() { return handlers_; }
  void on_client(port::ClientToken client, const port::SiteRequest& request);
  /// Refuses the requests that are under way, so that their senders ask another node.
  void on_stop();

 private:
  /// `version` and `baselines` are those of the request.
  void answer(port::ClientToken client, const Result<wire::SiteMessage>& reply, wire::Version version = {},
              std::uint64_t baselines = 0);
  /// Begins a change that lets the consumer be served again. Returns false if one is under way already.
  bool change(const ring::Consumer& consumer, ring::SitesChange::Kind kind);

  Runner& runner_;
  DeltaReceiver deltas_;
  Handlers<const Caller&> handlers_;
  std::set<port::ClientToken> unanswered_;
  std::set<ClusterId> changing_;
};

}  // namespace starling::sites
