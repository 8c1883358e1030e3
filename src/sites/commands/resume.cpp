#include "sites/commands/resume.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/hash.hpp"
#include "sites/commands/losses.hpp"

namespace starling::sites {

namespace {

constexpr Duration resume_timeout = 10s;
constexpr Duration check_time_max = 20s;
constexpr Duration verdict_wait_max = 10s;
constexpr Duration verdict_poll = 100ms;

/// Compares the sites if a link lets this one do so. Otherwise, or if that fails, it defers the resume.
class Resumption : public std::enable_shared_from_this<Resumption> {
 public:
  Resumption(LocalSite& local, port::LinkResumeRequest request, Callback<port::PolicyReply> then)
      : local_(local), runner_(local.runner()), request_(std::move(request)), then_(std::move(then)) {}

  void start() {
    using Scope = ring::SitesChange::Scope;
    const ring::Link* link = sites().find_link(request_.name);
    const ring::Consumer* consumer = sites().find_consumer(request_.name);
    const bool pulls = link != nullptr && link->paused && request_.scope != Scope::consumer;
    const bool serves = consumer != nullptr && consumer->is_site() && consumer->paused && request_.scope != Scope::link;
    if (request_.force || (!pulls && !serves)) return on_checked(LossReport());
    if (link == nullptr && runs_older_release(*consumer)) return resume_unchecked("it runs release 0.6.0");
    if (link == nullptr) return defer("this site has no link from it", &Resumption::await_consumer);

    const Callback<LossReport> finish = std::bind_front(&Resumption::on_checked, shared_from_this());
    runner_.after(check_time_, [finish] { finish(fail(ErrorCode::unavailable, "it has not answered in time")); });
    check_losses(local_,
                 {.other = homes::source_of(*link), .pulls = pulls, .serves = serves, .scan_time = check_time_ / 2},
                 finish);
  }

 private:
  using Step = void (Resumption::*)();

  const ring::Sites& sites() const { return runner_.ring().policy().sites; }

  /// Returns true only if this node still has a report of the one-way consumer.
  bool runs_older_release(const ring::Consumer& consumer) const {
    return std::ranges::any_of(runner_.ring().partitions_of(runner_.self()), [&](PartitionId partition) {
      const wire::Confirmation* confirmed = local_.progress().confirmation(consumer.name, partition);
      return confirmed != nullptr && confirmed->extensions.empty();
    });
  }

  void on_checked(const Result<LossReport>& losses) {
    if (std::exchange(is_checked_, true)) return;
    if (!losses) return defer(losses.error().message, &Resumption::report_pending);
    if (!losses->objection.empty()) return refuse(losses->refusal());
    reply_.warnings = losses->warnings;
    change(ring::SitesChange::Kind::resume, &Resumption::succeed);
  }

  void defer(const std::string& cause, Step next) {
    cause_ = cause;
    if (runner_.ring().policy().allows(ring::Feature::site_records))
      return change(ring::SitesChange::Kind::defer, next);
    resume_unchecked(cause);
  }

  void resume_unchecked(const std::string& cause) {
    runner_.out().notice(port::NoticeKind::resumed_unchecked, port::Severity::warning, {},
                         fmt::format("resumes {} without a comparison of the sites: {}", request_.name, cause));
    reply_.warnings.push_back(fmt::format(
        "the sites could not be compared ({}), so the link carries all deletes and overwrites of the pause", cause));
    change(ring::SitesChange::Kind::resume, &Resumption::succeed);
  }

  void change(ring::SitesChange::Kind kind, Step next) {
    const ring::SitesChange change{.kind = kind,
                                   .name = request_.name,
                                   .scope = request_.scope,
                                   .resume = {hash_words(runner_.boot_nonce(), runner_.ring().epoch().value) | 1}};
    runner_.request<port::PolicyReply>(
        port::PolicyRequest{ring::policy_change(change), deadline_ - runner_.now(), request_.requester},
        [self = shared_from_this(), next](Result<port::PolicyReply> reply) {
          if (!reply) return self->then_(std::move(reply));
          reply->warnings = std::move(self->reply_.warnings);
          self->reply_ = *std::move(reply);
          std::invoke(next, self);
        });
  }

  /// The consumer learns of the pending resume within a second, and compares the sites itself.
  void await_consumer() {
    const ring::Consumer* consumer = sites().find_consumer(request_.name);
    if (consumer == nullptr || !consumer->paused) return succeed();
    if (!consumer->resume.is_pending() && runner_.ring().epoch() >= reply_.epoch) {
      const std::string& objection = consumer->resume.objection;
      return refuse(objection.empty()
                        ? "it has been suspended again meanwhile"
                        : fmt::format("{}. 'kvcli link verify' there lists them. {}", objection, force_advice));
    }
    cause_ = "it has not reported in time: check that it is up, and see 'kvcli link list' there";
    if (runner_.now() >= began_ + std::min((deadline_ - began_) * 7 / 8, verdict_wait_max)) return report_pending();
    runner_.after(verdict_poll, std::bind_front(&Resumption::await_consumer, shared_from_this()));
  }

  void report_pending() {
    reply_.changed = true;
    reply_.warnings.push_back(
        fmt::format("no writes cross until the sites have been compared ({}). The link then continues by itself, "
                    "unless it would destroy data: see 'kvcli status'. To skip the comparison, add --force",
                    cause_));
    succeed();
  }

  void succeed() { then_(std::move(reply_)); }
  void refuse(const std::string& reason) {
    then_(fail(ErrorCode::invalid, fmt::format("cannot resume {}: {}", request_.name, reason)));
  }

  LocalSite& local_;
  Runner& runner_;
  port::LinkResumeRequest request_;
  Callback<port::PolicyReply> then_;
  Instant began_ = runner_.now();
  Instant deadline_ = began_ + request_.timeout.value_or(resume_timeout);
  Duration check_time_ = std::min((deadline_ - began_) / 2, check_time_max);
  bool is_checked_{};
  std::string cause_;  ///< of a deferral
  port::PolicyReply reply_;
};

}  // namespace

void resume_link(LocalSite& local, port::LinkResumeRequest request, Callback<port::PolicyReply> then) {
  std::make_shared<Resumption>(local, std::move(request), std::move(then))->start();
}

}  // namespace starling::sites
