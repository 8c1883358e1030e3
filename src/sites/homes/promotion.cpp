#include "sites/homes/promotion.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <set>
#include <utility>

#include "base/planted.hpp"
#include "base/printable.hpp"
#include "sites/homes/exchange.hpp"
#include "sites/homes/moves.hpp"
#include "sites/replicas/survey.hpp"
#include "wire/atomic_operation.hpp"

namespace starling::sites::homes {

namespace {

constexpr Duration promotion_timeout = 60s;
/// A home that has not answered within this time counts as unreachable. It allows for one node that hangs.
constexpr Duration contact_timeout = 9s;
constexpr Duration progress_interval = 100ms;
constexpr Duration handover_pause = 500ms;

/// Asks the pullers, and returns the time and the epoch that the copies of all partitions have reached, and their
/// highest version.
void ask_progress(Runner& runner, ClusterId source, const std::function<void(wire::Copied)>& then) {
  ask_members(runner, wire::CopyProgress{source, runner.ring().epoch()}, [&runner, then](const auto& replies) {
    std::vector<wire::Copied> best(runner.ring().partitions());
    for (const auto& [node, reply] : replies)
      for (const wire::Copied& copied : reply.partitions)
        if (const std::size_t at = copied.partition.value; at < best.size() && copied.time_ms > best[at].time_ms)
          best[at] = copied;
    then({{},
          std::ranges::min(best, {}, &wire::Copied::time_ms).time_ms,
          std::ranges::min(best, {}, &wire::Copied::epoch).epoch,
          std::ranges::max(best, {}, &wire::Copied::version_max).version_max});
  });
}

/// A move without loss: the home stops, the copies catch up, and the home names its successor. Both changes are
/// conditional and made at the old home, so of two competing moves, or a move and its cancellation, only one succeeds.
class Handover : public std::enable_shared_from_this<Handover> {
 public:
  using Check = std::function<void(Callback<void>)>;

  /// `check_copies` runs once the copies are complete, and before the home stops. `then` gets its error, or the homes
  /// that this site may adopt.
  Handover(Runner& runner, Source home, std::vector<Bytes> buckets, Check check_copies, Callback<ring::Homes> then)
      : runner_(runner),
        home_(std::move(home)),
        buckets_(std::move(buckets)),
        check_copies_(std::move(check_copies)),
        then_(std::move(then)) {}

  void start(Duration timeout) {
    runner_.after(std::min(timeout, contact_timeout), [self = shared_from_this()] {
      if (!self->has_contact_) self->give_up();
    });
    runner_.after(timeout, std::bind_front(&Handover::give_up, shared_from_this()));
    contact();
  }

 private:
  using Stage = void (Handover::*)();

  void contact() {
    if (then_) exchange_homes(runner_, home_, then_run(&Handover::on_contact));
  }

  void on_contact() {
    has_contact_ = true;
    cause_ = "the copies have not caught up in time, see 'kvcli link list'";
    const bool has_moved = with_handover(last_.homes, buckets_, home_.id, runner_.ring().cluster()) == last_.homes;
    if (has_moved) return finish();
    const auto has_reopened = [this](const ring::Home& home) {
      return stopped_before_ && home.site == home_.id && home >= *stopped_before_;
    };
    if (std::ranges::any_of(homes_of(last_.homes, buckets_), has_reopened))
      return std::exchange(then_, nullptr)(
          fail(ErrorCode::invalid, fmt::format("the move was cancelled by 'kvcli link promote' at {}", home_.name)));
    await_copies(&Handover::check);  // so that writes stop only briefly, and not at all if the link is stuck
  }

  void check() {
    check_copies_([this, self = shared_from_this()](const Result<>& checked) {
      if (!then_) return;
      if (!checked) return std::exchange(then_, nullptr)(std::unexpected(checked.error()));
      stop_home();
    });
  }

  void stop_home() {
    stopped_before_ = last_.homes.handover_to({});
    change_at_home(with_stopped(last_.homes, buckets_, home_.id), &Handover::on_stopped);
  }

  /// Once a majority of a partition has the ring that stops the home, no further write is chosen there.
  void on_stopped() {
    if (last_.homes != proposed_) return start_over("another command has changed the homes meanwhile");
    if (planted(Bug::promoted_without_catch_up)) return hand_over();
    await_copies(&Handover::hand_over);
  }

  void hand_over() {
    const ClusterId self = runner_.ring().cluster();
    // The versions of writes that the home has lost, as in a rollback, lie below that of its present time.
    const std::uint64_t lead_ms = last_.homes.longest_lead_ms();
    const std::uint64_t floor = std::max(version_max_, wire::atomic_version_at(last_.time_ms + lead_ms));
    change_at_home(with_floor(with_handover(last_.homes, buckets_, home_.id, self), floor), &Handover::finish);
  }

  void finish() { std::exchange(then_, nullptr)(last_.homes); }

  void start_over(std::string cause) {
    cause_ = std::move(cause);
    runner_.after(handover_pause, std::bind_front(&Handover::contact, shared_from_this()));
  }

  void give_up() {
    if (stopped_before_)
      cause_ += "; it may have stopped writing these buckets, and 'kvcli link promote' there reopens them without loss";
    if (then_) std::exchange(then_, nullptr)(fail(ErrorCode::unavailable, cause_));
  }

  void change_at_home(ring::Homes homes, Stage next) {
    proposed_ = std::move(homes);
    call_homes(runner_, home_, {.homes = ring::encode(proposed_), .expected = ring::encode(last_.homes)},
               then_run(next));
  }

  /// Waits until the copies have all writes that precede the home's last reply.
  void await_copies(Stage next) {
    ask_progress(runner_, home_.id, [this, self = shared_from_this(), next](wire::Copied copied) {
      if (!then_) return;
      version_max_ = copied.version_max;
      if (copied.time_ms >= last_.time_ms && copied.epoch >= last_.epoch) return (this->*next)();
      runner_.after(progress_interval, std::bind_front(&Handover::await_copies, self, next));
    });
  }

  Callback<SourceHomes> then_run(Stage next) {
    return [this, self = shared_from_this(), next](Result<SourceHomes> reply) {
      if (!reply) return start_over(reply.error().message);
      last_ = *std::move(reply);
      if (then_) (this->*next)();
    };
  }

  Runner& runner_;
  Source home_;
  std::vector<Bytes> buckets_;
  Check check_copies_;
  Callback<ring::Homes> then_;  ///< null once it has been called
  SourceHomes last_;
  ring::Homes proposed_;
  std::uint64_t version_max_{};
  std::string cause_ = "it does not answer";  ///< if the time ends now
  bool has_contact_{};
  std::optional<ring::Home> stopped_before_;  ///< set once the home may have stopped; each later claim is greater
};

std::string possible_loss(std::uint64_t copied_ms, const ClusterTime& time) {
  if (copied_ms == 0) return "any of its atomic keys, since the copies here are not known to be complete";
  return fmt::format("its atomic writes of the last {} s, since {:%F %T} UTC, and the locks that they took or renewed",
                     time.ago(copied_ms) / 1000 + 1, fmt::gmtime(static_cast<std::time_t>(copied_ms / 1000)));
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
    if (link->paused) return on_failure(*site, "its link is suspended, see 'kvcli link resume'");

    const auto on_handed_over = [this, self = shared_from_this(), site](Result<ring::Homes> homes) {
      if (!homes && homes.error().code == ErrorCode::invalid) return then_(std::unexpected(homes.error()));
      if (!homes) return on_failure(*site, homes.error().message);
      if (sites().find_consumer(*site) == nullptr)
        reply_.warnings.push_back(
            fmt::format("Site {} has no link from this site, so its copies will not change any "
                        "more. 'kvcli link add' there keeps them up to date.",
                        sites().name_of(*site)));
      adopt({*std::move(homes)});
    };
    // The rest of the time is for stating the loss, or for taking over.
    const Duration timeout = std::max(deadline_ - runner_.now(), Duration()) * (request_.force ? 1 : 3) / 4;
    std::make_shared<Handover>(runner_, source_of(*link), request_.buckets,
                               std::bind_front(&Promotion::check_copies, shared_from_this()), on_handed_over)
        ->start(timeout);
  }

  /// This site may seem to be the home only because it has not heard of a forced promotion.
  void confirm(const ring::Link& link) {
    const auto on_homes = [this, self = shared_from_this(), name = link.name,
                           site = link.cluster](const Result<SourceHomes>& theirs) {
      if (theirs && ring::merged(sites().homes, theirs->homes) != sites().homes) return adopt({theirs->homes});
      if (theirs) return advance();
      const bool overrides = request_.force && (request_.from.empty() || request_.from == name);
      if (overrides) unasked_ = site;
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

  /// Takes this site's own buckets over from a site that may have taken them unnoticed.
  void renew_claims() {
    const auto is_own = [this](const ring::Home& home) { return home.is_open_at(runner_.ring().cluster()); };
    if (std::ranges::none_of(homes_of(sites().homes, request_.buckets), is_own)) return finish();
    reply_.changed = reply_.forced = true;
    take_over(*unasked_, 0);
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
      const std::string loss = possible_loss(copied.time_ms, runner_.view().time);
      if (!request_.force)
        return then_(
            fail(ErrorCode::unavailable,
                 fmt::format("site {} has not handed over ({}). {}, or take over with --force, which may lose {}", name,
                             cause, sites().find_link(site) != nullptr ? "Try again" : "Add the link", loss)));
      reply_.forced = true;
      reply_.warnings.push_back(fmt::format("Site {} has not handed over, so this site may lack {}.", name, loss));
      reply_.warnings.push_back(
          fmt::format("If {} is only cut off, stop its clients: it takes atomic writes until it "
                      "hears of this, and then discards them.",
                      name));
      take_over(site, copied.version_max);
    });
  }

  /// `version_max` is that of wire::Copied.
  void take_over(ClusterId site, std::uint64_t version_max) {
    const ring::Homes& homes = sites().homes;
    const ring::Home next = homes.failover_to(runner_.ring().cluster(), runner_.view().time.earliest.unix_ms);
    // Versions that were far ahead of the clock need a lead too.
    const std::uint64_t floor =
        std::max(version_max, homes.version_floor) + wire::atomic_version_at(ring::lead_per_failover_ms);
    adopt({with_floor(with_failover(homes, request_.buckets, site, next), floor), homes});
  }

  void adopt(ring::HomesChange change) {
    change_homes(runner_, std::move(change), request_.requester,
                 [self = shared_from_this()](Result<port::PolicyReply> done) {
                   if (!done) return self->then_(std::unexpected(done.error()));
                   self->advance();
                 });
  }

  Runner& runner_;
  port::PromoteRequest request_;
  Callback<port::PromoteReply> then_;
  Instant deadline_ = runner_.now() + request_.timeout.value_or(promotion_timeout);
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
