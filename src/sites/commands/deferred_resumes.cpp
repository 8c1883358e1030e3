#include "sites/commands/deferred_resumes.hpp"

#include <fmt/format.h>

#include "base/backoff.hpp"
#include "sites/commands/losses.hpp"
#include "sites/runner/calls.hpp"
#include "sites/runner/foreign_answers.hpp"

namespace starling::sites {
namespace {

/// Short enough for a command at the source to get the result.
constexpr Duration deferred_scan_time = 5s;
/// After a failure. A comparison loads both sites, also if it fails at its end.
constexpr Duration first_pause = 500ms;
constexpr Duration longest_pause = 8s;

}  // namespace

DeferredResumes::DeferredResumes(LocalSite& local, const homes::Service& homes)
    : local_(local), runner_(local.runner()), homes_(homes) {
  local.serve_sites<wire::SiteCompared>([this](const Caller& caller, wire::SiteCompared compared, auto then) {
    if (caller.consumer.empty()) return then(fail(ErrorCode::denied, "only a consumer can end its pause"));
    tame_text(compared.objection, ring::objection_bytes_max / 2);
    if (!compared.objection.empty())
      compared.objection = fmt::format("site '{}' reports that {}", caller.consumer, compared.objection);
    conclude(caller.consumer, ring::SitesChange::Scope::consumer, {compared.resume, std::move(compared.objection)},
             caller.author(), std::move(then));
  });
}

void DeferredResumes::poll() {
  const ring::Sites& sites = runner_.ring().policy().sites;
  std::erase_if(attempts_, [&](const auto& entry) { return sites.find_link(entry.first.first) == nullptr; });
  for (const ring::Link& link : sites.links) {
    compare(link, Owner::link, link.resume.id);
    if (const ring::Consumer* consumer = sites.find_consumer(link.cluster))
      compare(link, Owner::consumer, consumer->resume.id);
    compare(link, Owner::source, homes_.contact(link.cluster, runner_.now()).pending_resume);
  }
}

void DeferredResumes::compare(const ring::Link& link, Owner owner, std::uint64_t id) {
  if (id == 0) return;
  Attempt& attempt = attempts_[{link.cluster, owner}];
  if (attempt.id != id) attempt = {.id = id, .due = runner_.now()};
  if (!attempt.due || runner_.now() < *attempt.due) return;
  attempt.due.reset();
  const auto on_concluded = [this, key = std::pair(link.cluster, owner), id](const Result<wire::Acknowledged>& done) {
    const auto last = attempts_.find(key);
    if (done || last == attempts_.end() || last->second.id != id) return;
    last->second.due = runner_.now() + backoff(first_pause, longest_pause, last->second.failures++);
  };
  const auto on_checked = [this, link, owner, id, on_concluded](const Result<LossReport>& losses) {
    if (!losses) return on_concluded(std::unexpected(losses.error()));
    for (const std::string& warning : losses->objection.empty() ? losses->warnings : std::vector<std::string>())
      runner_.out().notice(port::NoticeKind::resumed_unchecked, port::Severity::warning, {},
                           fmt::format("resumes {}: {}", link.name, warning));
    if (owner == Owner::source)
      return call_for_client(runner_, port::endpoint_of(link), link.cluster, wire::SiteCompared{id, losses->objection},
                             on_concluded);
    using Scope = ring::SitesChange::Scope;
    conclude(link.name, owner == Owner::link ? Scope::link : Scope::consumer, {id, losses->objection}, {},
             on_concluded);
  };
  check_losses(local_,
               {.other = homes::source_of(link),
                .pulls = owner != Owner::consumer,
                .serves = owner == Owner::consumer,
                .is_for_other = owner == Owner::source,
                .scan_time = deferred_scan_time},
               on_checked);
}

void DeferredResumes::conclude(const std::string& name, ring::SitesChange::Scope scope, ring::DeferredResume outcome,
                               std::string author, Callback<wire::Acknowledged> then) {
  const ring::SitesChange change{
      .kind = ring::SitesChange::Kind::conclude, .name = name, .scope = scope, .resume = std::move(outcome)};
  runner_.request<port::PolicyReply>(
      port::PolicyRequest{.change = ring::policy_change(change), .author = std::move(author)},
      [then = std::move(then)](const Result<port::PolicyReply>& reply) {
        then(reply.transform([](const port::PolicyReply&) { return wire::Acknowledged(); }));
      });
}

}  // namespace starling::sites
