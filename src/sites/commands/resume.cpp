#include "sites/commands/resume.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "sites/commands/losses.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {

namespace {

constexpr Duration resume_timeout = 10s;
constexpr Duration check_time_max = 20s;

class Resumption : public std::enable_shared_from_this<Resumption> {
 public:
  Resumption(LocalSite& local, port::LinkResumeRequest request, Callback<port::PolicyReply> then)
      : local_(local), runner_(local.runner()), request_(std::move(request)), then_(std::move(then)) {}

  void start() {
    using Scope = ring::SitesChange::Scope;
    const ring::Sites& sites = runner_.ring().policy().sites;
    const ring::Link* link = sites.find_link(request_.name);
    const ring::Consumer* consumer = sites.find_consumer(request_.name);
    if (request_.force) return on_checked({});
    // Only a link can ask the other site. Its writes come here by other links, or not at all.
    if (link == nullptr && consumer != nullptr && consumer->is_site() && consumer->paused && !sites.links.empty())
      return on_checked(fail(ErrorCode::unavailable, "this site has no link from it"));
    if (link == nullptr) return on_checked({});
    const Duration check_time = std::min((deadline_ - runner_.now()) / 2, check_time_max);
    LinkStart start{.other = homes::source_of(*link),
                    .pulls = link->paused && request_.scope != Scope::consumer,
                    .serves = consumer != nullptr && consumer->paused && request_.scope != Scope::link,
                    .scan_time = check_time / 2};
    if (!start.pulls && !start.serves) return on_checked({});

    const Callback<Warnings> finish = std::bind_front(&Resumption::on_checked, shared_from_this());
    runner_.after(check_time, [finish] { finish(fail(ErrorCode::unavailable, "it has not answered in time")); });
    const auto on_hello = [&local = local_, start, finish](Result<wire::SiteHelloReply> hello) {
      if (!hello) return finish(fail(ErrorCode::unavailable, hello.error().message));
      LinkStart known = start;
      known.its_seen = std::move(hello->seen);
      known.its_neighbours = std::move(hello->neighbours);
      check_losses(local, std::move(known), finish);
    };
    call_for_client(runner_, start.other.endpoint, start.other.id, wire::SiteHello{.inspect = true}, on_hello);
  }

 private:
  void on_checked(Result<Warnings> checked) {
    const auto then = std::exchange(then_, nullptr);
    if (!then) return;
    if (!checked && checked.error().code == ErrorCode::invalid)
      return then(
          fail(ErrorCode::invalid, fmt::format("cannot resume {}: {}", request_.name, checked.error().message)));
    if (!checked) {
      const std::string cause = checked.error().message;
      runner_.out().notice(port::NoticeKind::resumed_unchecked, port::Severity::warning, {},
                           fmt::format("resumes {} without a comparison of the sites: {}", request_.name, cause));
      checked = Warnings{fmt::format(
          "the sites could not be compared ({}), so the link carries all deletes and overwrites of the pause", cause)};
    }
    const ring::SitesChange change{
        .kind = ring::SitesChange::Kind::resume, .name = request_.name, .scope = request_.scope};
    const auto on_changed = [then, warnings = *std::move(checked)](Result<port::PolicyReply> reply) {
      if (reply) reply->warnings = warnings;
      then(std::move(reply));
    };
    runner_.request<port::PolicyReply>(
        port::PolicyRequest{ring::policy_change(change), deadline_ - runner_.now(), request_.requester}, on_changed);
  }

  LocalSite& local_;
  Runner& runner_;
  port::LinkResumeRequest request_;
  Callback<port::PolicyReply> then_;  ///< null once the check has ended
  Instant deadline_ = runner_.now() + request_.timeout.value_or(resume_timeout);
};

}  // namespace

void resume_link(LocalSite& local, port::LinkResumeRequest request, Callback<port::PolicyReply> then) {
  std::make_shared<Resumption>(local, std::move(request), std::move(then))->start();
}

}  // namespace starling::sites
