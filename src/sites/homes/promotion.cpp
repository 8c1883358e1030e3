#include "sites/homes/promotion.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <set>
#include <utility>

#include "base/printable.hpp"
#include "sites/homes/exchange.hpp"
#include "sites/homes/handover.hpp"
#include "sites/homes/moves.hpp"
#include "sites/replicas/survey.hpp"
#include "sites/runner/calls.hpp"
#include "wire/atomic_operation.hpp"
#include "wire/link_report.hpp"

namespace starling::sites::homes {

namespace {

constexpr Duration promotion_timeout = 60s;

std::string possible_loss(const wire::Copied& copied, const ClusterTime& time) {
  if (copied.time_ms == 0) return "any of its atomic keys, since the copies here are not known to be complete";
  const std::uint64_t age_ms = copied.age_ms != 0 ? copied.age_ms : time.ago(copied.time_ms);
  return fmt::format(
      "its atomic writes of the last {} s, since {:%F %T} UTC by its clocks, and the locks that they took or renewed",
      age_ms / 1000 + 1, fmt::gmtime(static_cast<std::time_t>(copied.time_ms / 1000)));
}

class Promotion : public std::enable_shared_from_this<Promotion> {
 public:
  Promotion(Runner& runner, port::PromoteRequest request, Callback<port::PromoteReply> then)
      : runner_(runner), request_(std::move(request)), then_(std::move(then)) {}

  void start() {
    check_copies([this, self = shared_from_this()](const Result<>& checked) {
      if (!checked) return then_(std::unexpected(checked.error()));
      advance();
    });
  }

 private:
  void check_copies(const Callback<void>& then) {
    ask_members(runner_, wire::AtomicBuckets{}, [this, self = shared_from_this(), then](const auto& replies) {
      for (const auto& [node, reply] : replies) {
        with_keys_.insert(reply.buckets.begin(), reply.buckets.end());
        for (const Bytes& bucket : reply.with_items)
          if (hides_items(bucket)) hidden_.insert(bucket);
      }
      if (hidden_.empty() || request_.force) return then({});
      then(fail(ErrorCode::invalid, "bucket " + hidden_items(*hidden_.begin())));
    });
  }

  /// Returns whether the bucket is to move, and this site's clients would replace its atomic items by plain ones.
  bool hides_items(const Bytes& bucket) const {
    const bool is_named = request_.buckets.empty() || std::ranges::count(request_.buckets, bucket) > 0;
    return is_named && !runner_.ring().policy().defaults_of(bucket).atomic_items && moves(sites().homes.of(bucket));
  }

  static std::string hidden_items(const Bytes& bucket) {
    return fmt::format(
        "'{0}' has atomic items that this site does not show: run 'kvcli bucket set {0} --items atomic' here",
        printable(bucket));
  }

  void finish() {
    for (const Bytes& bucket : hidden_) reply_.warnings.push_back("Bucket " + hidden_items(bucket) + ".");
    for (const Bytes& bucket : request_.buckets)
      if (reply_.changed && !with_keys_.contains(bucket))
        reply_.warnings.push_back(
            fmt::format("Bucket '{}' has no atomic keys so far. If it should, check its name.", printable(bucket)));
    if (!reply_.changed) return then_(std::move(reply_));
    runner_.request<port::StatusReply>(port::StatusRequest{},
                                       std::bind_front(&Promotion::on_status, shared_from_this()));
  }

  /// The new home may be unable to write, as with full disks.
  void on_status(const Result<port::StatusReply>& status) {
    if (status && !status->problems.empty())
      reply_.warnings.push_back(
          fmt::format("This site has a problem, see 'kvcli status': {}.", status->problems.front().what));
    then_(std::move(reply_));
  }

  /// Takes over from the next site, or answers.
  void advance() {
    const std::optional<ClusterId> site = next_site();
    if (!site && !reply_.changed && asked_links_ < sites().links.size()) return confirm(sites().links[asked_links_++]);
    if (!site) return !reply_.changed && request_.force && unasked_ ? renew_claims() : finish();
    reply_.changed = true;
    if (site == runner_.ring().cluster())  // cancels a move
      return adopt({with_handover(sites().homes, request_.buckets, *site, *site), sites().homes});
    const ring::Link* link = sites().find_link(*site);
    if (link == nullptr) return on_failure(*site, "this site has no link from it, see 'kvcli link add'");
    if (link->resume.is_pending() && runner_.now() < resumed_by_)
      return runner_.after(200ms, std::bind_front(&Promotion::advance, shared_from_this()));
    if (link->paused) return on_failure(*site, "its link is suspended, see 'kvcli link resume'");

    const auto on_handed_over = [this, self = shared_from_this(), site](Result<HandedOver> moved) {
      if (!moved && moved.error().code == ErrorCode::invalid) return then_(std::unexpected(moved.error()));
      if (!moved) return on_failure(*site, moved.error().message);
      if (moved->is_sample)
        reply_.warnings.push_back(
            fmt::format("Only a sample of the copies was compared with {}.", sites().name_of(*site)));
      warn_of_skew(moved->skew_ms);
      if (!moved->carries_receipts)
        reply_.warnings.push_back(
            fmt::format("Site {} runs an older release, so a write that was in doubt there may "
                        "apply again if it is retried here.",
                        sites().name_of(*site)));
      if (sites().find_consumer(*site) == nullptr)
        reply_.warnings.push_back(
            fmt::format("Site {} has no link from this site, so its copies will not change any "
                        "more. 'kvcli link add' there keeps them up to date.",
                        sites().name_of(*site)));
      adopt({std::move(moved->homes)});
    };
    // The rest of the time is for stating the loss, or for taking over.
    const Duration timeout = std::max(deadline_ - runner_.now(), Duration()) * (request_.force ? 1 : 3) / 4;
    const auto check = std::bind_front(&Promotion::check_copies, shared_from_this());
    hand_over(runner_, {source_of(*link), request_.buckets, timeout, request_.force, check}, on_handed_over);
  }

  /// This site may seem to be the home only because it has not heard of a forced promotion.
  void confirm(const ring::Link& link) {
    const auto on_homes = [this, self = shared_from_this(), link](const Result<SourceHomes>& theirs) {
      if (theirs && ring::merged(sites().homes, theirs->homes) != sites().homes) return follow(link);
      if (theirs) return advance();
      const std::string& name = link.name;
      const bool overrides = request_.force && (request_.from.empty() || request_.from == name);
      if (overrides) unasked_ = link.cluster;
      const std::string consequence =
          overrides
              ? "its atomic writes that have not crossed are lost"
              : fmt::format("this site's atomic writes will be discarded, unless you use --from {} --force", name);
      reply_.warnings.push_back(
          fmt::format("Site {} cannot be asked whether it has taken over by force: {}. If it has, {}.", name,
                      theirs.error().message, consequence));
      advance();
    };
    call_homes(runner_, source_of(link), {}, on_homes);
  }

  void follow(const ring::Link& link) {
    exchange_homes(runner_, source_of(link), [self = shared_from_this()](const Result<SourceHomes>& theirs) {
      if (!theirs) return self->then_(for_client(theirs.error()));
      self->advance();
    });
  }

  /// Takes this site's own buckets over from a site that may have taken them unnoticed.
  void renew_claims() {
    const auto is_own = [this](const ring::Home& home) { return home.is_open_at(runner_.ring().cluster()); };
    if (std::ranges::none_of(homes_of(sites().homes, request_.buckets), is_own)) return finish();
    reply_.changed = reply_.forced = true;
    take_over(*unasked_, {.time_ms = sites().failovers.last_crossed_ms});
  }

  const ring::Sites& sites() const { return runner_.ring().policy().sites; }

  /// Returns whether a requested bucket with this home is to move.
  bool moves(const ring::Home& home) const {
    return !home.is_open_at(runner_.ring().cluster()) &&
           (request_.from.empty() || request_.from == sites().name_of(home.site));
  }

  /// Returns the home of a requested bucket that this site cannot write.
  std::optional<ClusterId> next_site() const {
    for (const ring::Home& home : homes_of(sites().homes, request_.buckets))
      if (moves(home)) return home.site;
    return std::nullopt;
  }

  void on_failure(ClusterId site, const std::string& cause) {
    ask_progress(runner_, site, [=, this, self = shared_from_this()](wire::Copied copied) {
      if (next_site() != site) return advance();  // only the reply was lost
      const std::string name = sites().name_of(site);
      const std::string loss = possible_loss(copied, runner_.view().time);
      if (!request_.force)
        return then_(
            fail(ErrorCode::unavailable,
                 fmt::format(
                     "site {} has not handed over ({}). {}, or take over with --force, which may lose {}", name, cause,
                     sites().find_link(site) != nullptr ? "Try again" : "Add the link, promote a site that has copies",
                     loss)));
      reply_.forced = true;
      reply_.warnings.push_back(fmt::format("Site {} has not handed over, so this site may lack {}.", name, loss));
      reply_.warnings.push_back(
          fmt::format("If {} is only cut off, stop its clients: it takes atomic writes until it "
                      "hears of this, and then sets them aside.",
                      name));
      warn_of_skew(copied.skew_ms);
      take_over(site, copied);
    });
  }

  void warn_of_skew(std::int64_t skew_ms) {
    if (std::abs(skew_ms) <= wire::site_skew_ms_max) return;
    reply_.warnings.push_back(fmt::format("The clocks here are {}, so held locks expire at least {} s too {}.",
                                          skew_ms > 0 ? "ahead" : "behind", std::abs(skew_ms) / 1000,
                                          skew_ms > 0 ? "early" : "late"));
  }

  void take_over(ClusterId site, const wire::Copied& copied) {
    const ring::Homes& homes = sites().homes;
    const ring::Home next = homes.failover_to(runner_.ring().cluster(), runner_.view().time.earliest.unix_ms);
    // Versions that were far ahead of the clock need a lead too.
    const std::uint64_t floor =
        std::max(copied.version_max, homes.version_floor) + wire::atomic_version_at(ring::lead_per_failover_ms);
    adopt({with_floor(with_failover(homes, request_.buckets, site, next), floor), homes}, copied.time_ms);
  }

  /// `crossed_ms` is that of ring::Failover, if the change is one.
  void adopt(ring::HomesChange change, std::uint64_t crossed_ms = 0) {
    change_homes(runner_, std::move(change), {crossed_ms}, {}, request_.requester,
                 [self = shared_from_this()](Result<port::PolicyReply> done) {
                   if (!done) return self->then_(std::unexpected(done.error()));
                   self->advance();
                 });
  }

  Runner& runner_;
  port::PromoteRequest request_;
  Callback<port::PromoteReply> then_;
  Instant deadline_ = runner_.now() + request_.timeout.value_or(promotion_timeout);
  Instant resumed_by_ = runner_.now() + (deadline_ - runner_.now()) / 6;  ///< ends the wait for a deferred resume
  port::PromoteReply reply_;
  std::size_t asked_links_{};
  std::optional<ClusterId> unasked_;  ///< a site that confirm() has not reached, and that `force` overrides
  std::set<Bytes> with_keys_;         ///< the buckets that have atomic keys or items here
  std::set<Bytes> hidden_;            ///< see hides_items()
};

bool knows_site(const ring::Sites& sites, const std::string& name) {
  const auto has_name = [&](const auto& entry) { return sites.name_of(entry.second.site) == name; };
  return sites.find_link(name) != nullptr || sites.find_consumer(name) != nullptr ||
         sites.name_of(sites.homes.others.site) == name || std::ranges::any_of(sites.homes.buckets, has_name);
}

Result<> check_promotion(const port::PromoteRequest& request, const ring::Sites& sites) {
  if (int{!request.buckets.empty()} + int{request.all} + int{!request.from.empty()} != 1)
    return fail(ErrorCode::invalid, "name either some buckets, or --all, or --from SITE");
  for (const Bytes& bucket : request.buckets)
    if (auto key = ring::Key::make_atomic(bucket, "any"); !key) return std::unexpected(key.error());
  if (!request.from.empty() && !knows_site(sites, request.from))
    return fail(ErrorCode::not_found, "--from names no other site: 'kvcli link list' shows their names");
  return {};
}

}  // namespace

void promote(Runner& runner, port::PromoteRequest request, Callback<port::PromoteReply> then) {
  auto allowed = ring::check_administrator(runner.ring().policy(), request.requester);
  if (allowed) allowed = check_promotion(request, runner.ring().policy().sites);
  if (!allowed) return then(std::unexpected(allowed.error()));
  std::make_shared<Promotion>(runner, std::move(request), std::move(then))->start();
}

}  // namespace starling::sites::homes
