#pragma once

#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Returns whether a link cannot get past the error without an operator.
inline bool is_refusal(const Error& error) {
  return error.code == ErrorCode::wrong_cluster || error.code == ErrorCode::unsupported ||
         error.code == ErrorCode::denied || error.code == ErrorCode::unauthenticated;
}

/// Returns the error of a call to another site for the client of a command, which must not take it for a fault of its
/// own connection or login.
inline std::unexpected<Error> for_client(const Error& error) {
  const bool is_final = is_refusal(error) || error.code == ErrorCode::invalid || error.code == ErrorCode::malformed;
  return fail(is_final ? ErrorCode::invalid : ErrorCode::unavailable, error.message);
}

inline std::unexpected<Error> no_such_link(const std::string& name) {
  return fail(ErrorCode::not_found, name.empty() ? "this cluster has no link: add one with 'kvcli link add'"
                                                 : "there is no link '" + name + "': see 'kvcli link list'");
}

/// Acts as Runner::call(), but tries again after a quick, temporary failure. Its errors are for_client().
template <class Request>
void call_for_client(Runner& runner, const port::SiteEndpoint& endpoint, ClusterId site, const Request& request,
                     Callback<typename Request::Reply> then, int retries = 3) {
  constexpr Duration quick = 5s;
  const auto on_reply = [=, &runner, began = runner.now()](Result<typename Request::Reply> reply) {
    if (reply) return then(std::move(reply));
    const auto failure = for_client(reply.error());
    if (retries == 0 || failure.error().code == ErrorCode::invalid || runner.now() > began + quick)
      return then(failure);
    runner.after(300ms, [=, &runner] { call_for_client(runner, endpoint, site, request, then, retries - 1); });
  };
  runner.call({endpoint}, site, request, on_reply);
}

/// The way to a site whose writes can come here: the source of a link, and then the sources from which each pulls.
struct SitePath {
  port::SiteEndpoint endpoint{};   ///< of the first
  std::vector<ClusterId> sites{};  ///< empty for this site itself
};

/// Acts as call_for_client() for the last site of a path, which must be another one.
template <class Request>
void call_along(Runner& runner, const SitePath& path, const Request& request, Callback<typename Request::Reply> then,
                int retries = 3) {
  const ClusterId first = path.sites.at(0);
  if (path.sites.size() == 1) return call_for_client(runner, path.endpoint, first, request, std::move(then), retries);
  const wire::Relayed<Request> relayed{{std::next(path.sites.begin()), path.sites.end()}, request};
  call_for_client(runner, path.endpoint, first, relayed, std::move(then), retries);
}

}  // namespace starling::sites
