#include "sites/homes/handover.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/planted.hpp"
#include "sites/compare/comparison.hpp"
#include "sites/homes/exchange.hpp"
#include "sites/homes/moves.hpp"
#include "sites/replicas/survey.hpp"
#include "wire/link_report.hpp"

namespace starling::sites::homes {

namespace {

/// A home that has not answered within this time counts as unreachable. It allows for one node that hangs.
constexpr Duration contact_timeout = 9s;
constexpr Duration progress_interval = 100ms;
constexpr Duration handover_pause = 500ms;
constexpr Duration comparison_time_max = 10s;
constexpr const char* reopening_note =
    "; the home may have stopped writing these buckets, and then reopens them within a minute";

class Mover : public std::enable_shared_from_this<Mover> {
 public:
  Mover(Runner& runner, Handover handover, Callback<HandedOver> then)
      : runner_(runner), handover_(std::move(handover)), then_(std::move(then)) {}

  void start() {
    runner_.after(std::min(handover_.timeout, contact_timeout), [self = shared_from_this()] {
      if (!self->has_contact_) self->give_up();
    });
    runner_.after(handover_.timeout, std::bind_front(&Mover::give_up, shared_from_this()));
    contact();
  }

 private:
  using Stage = void (Mover::*)();

  void contact() {
    if (then_) exchange_homes(runner_, home_, then_run(&Mover::on_contact));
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
      return refuse(
          fmt::format("the move was cancelled at {}, by 'kvcli link promote' or because it took too long", home_.name));
    if (refuses_skew()) return;
    await_copies(&Mover::check);  // so that writes stop only briefly, and not at all if the link is stuck
  }

  bool refuses_skew() {
    if (last_.skew_ms <= wire::site_skew_ms_max || handover_.ignores_skew) return false;
    refuse(
        fmt::format("the clocks here are at least {:.1f} s ahead of those at {}, so held locks and keys with a time to "
                    "live would expire that much too early. Correct the clocks, or accept that with --force{}",
                    static_cast<double>(last_.skew_ms) / 1000, home_.name, stopped_before_ ? reopening_note : ""));
    return true;
  }

  void check() {
    handover_.check_copies([this, self = shared_from_this()](const Result<>& checked) {
      if (!then_) return;
      if (!checked) return refuse(checked.error().message);
      compare();
    });
  }

  /// A position shows that a write has crossed, but not that it is still here.
  void compare() {
    const auto is_suspect = [this, homes = last_.homes](const Bytes& name, const BothSites& both) {
      if (both.here.content == both.there.content || !ring::is_register(ring::classify(name))) return false;
      const Bytes bucket(ring::Key::from_bytes(name).value().bucket());
      return homes.of(bucket).site == home_.id && (buckets_.empty() || std::ranges::count(buckets_, bucket) > 0);
    };
    const auto await_delivery = [self = shared_from_this()](std::function<void()> recheck) {
      call_homes(self->runner_, self->home_, {}, [self, recheck](const Result<SourceHomes>& present) {
        if (!present) return self->start_over(present.error().message);
        self->await_copies(*present, recheck);
      });
    };
    compare_sites(runner_,
                  {.sides = sides_of_link(home_.endpoint, home_.id),
                   .spans = all_partitions(runner_.ring()),
                   .scan_time = std::min(handover_.timeout / 4, comparison_time_max),
                   .is_suspect = is_suspect,
                   .await_delivery = await_delivery},
                  std::bind_front(&Mover::on_compared, shared_from_this()));
  }

  void on_compared(const Result<Compared>& compared) {
    if (!then_) return;
    if (!compared) return start_over(compared.error().message);
    is_sample_ = !compared->rest.empty();
    if (compared->differing.empty()) return stop_home();
    start_resyncs(runner_, home_.id, compared->differing,
                  [self = shared_from_this(), keys = compared->differing.size()](const auto&) {
                    self->start_over(fmt::format("the copies of {} atomic keys differ, and are being repaired", keys));
                  });
  }

  void stop_home() {
    stopped_before_ = last_.homes.handover_to({});
    change_at_home(with_stopped(last_.homes, buckets_, home_.id), &Mover::on_stopped);
  }

  /// Once a majority of a partition has the ring that stops the home, no further write is chosen there.
  void on_stopped() {
    if (last_.homes != proposed_) return start_over("another command has changed the homes meanwhile");
    if (refuses_skew()) return;
    // If the link is cut later, this site's status must show the move too.
    change_homes(runner_, {last_.homes}, {}, [](const auto&) {});
    if (planted(Bug::promoted_without_catch_up)) return hand_over();
    await_copies(&Mover::hand_over);
  }

  void hand_over() {
    const ClusterId self = runner_.ring().cluster();
    // The versions of writes that the home has lost, as in a rollback, lie below that of its present time.
    const std::uint64_t lead_ms = last_.homes.longest_lead_ms();
    const std::uint64_t floor = std::max(version_max_, wire::atomic_version_at(last_.time_ms + lead_ms));
    change_at_home(with_floor(with_handover(last_.homes, buckets_, home_.id, self), floor), &Mover::finish);
  }

  void finish() {
    std::exchange(then_, nullptr)(HandedOver{last_.homes, is_sample_, last_.skew_ms, !last_.is_older_release});
  }

  void refuse(std::string message) { std::exchange(then_, nullptr)(fail(ErrorCode::invalid, std::move(message))); }

  void start_over(std::string cause) {
    cause_ = std::move(cause);
    runner_.after(handover_pause, std::bind_front(&Mover::contact, shared_from_this()));
  }

  void give_up() {
    if (stopped_before_) cause_ += reopening_note;
    if (then_) std::exchange(then_, nullptr)(fail(ErrorCode::unavailable, cause_));
  }

  void change_at_home(ring::Homes homes, Stage next) {
    proposed_ = std::move(homes);
    call_homes(runner_, home_, {.homes = ring::encode(proposed_), .expected = ring::encode(last_.homes)},
               then_run(next));
  }

  void await_copies(Stage next) { await_copies(last_, std::bind_front(next, shared_from_this())); }

  /// Waits until the copies have all writes that precede a reply of the home.
  void await_copies(const SourceHomes& reply, const std::function<void()>& next) {
    ask_progress(runner_, home_.id, [this, self = shared_from_this(), reply, next](wire::Copied copied) {
      if (!then_) return;
      version_max_ = copied.version_max;
      if (copied.time_ms >= reply.time_ms && copied.epoch >= reply.epoch) return next();
      runner_.after(progress_interval, [self, reply, next] { self->await_copies(reply, next); });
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
  Handover handover_;
  const Source& home_ = handover_.home;
  const std::vector<Bytes>& buckets_ = handover_.buckets;
  Callback<HandedOver> then_;  ///< null once it has been called
  SourceHomes last_;
  ring::Homes proposed_;
  std::uint64_t version_max_{};
  std::string cause_ = "it does not answer";  ///< if the time ends now
  bool has_contact_{};
  bool is_sample_{};
  std::optional<ring::Home> stopped_before_;  ///< set once the home may have stopped; each later claim is greater
};

}  // namespace

void ask_progress(Runner& runner, ClusterId source, const std::function<void(wire::Copied)>& then) {
  ask_members(runner, wire::CopyProgress{source, runner.ring().epoch()}, [&runner, then](const auto& replies) {
    std::vector<wire::Copied> best(runner.ring().partitions());
    for (const auto& [node, reply] : replies)
      for (const wire::Copied& copied : reply.partitions)
        if (const std::size_t at = copied.partition.value; at < best.size() && copied.time_ms > best[at].time_ms)
          best[at] = copied;
    const bool is_age_known = std::ranges::count(best, 0U, &wire::Copied::age_ms) == 0;
    const auto skew_of = [](const wire::Copied& one) { return std::abs(one.skew_ms); };
    then({.time_ms = std::ranges::min(best, {}, &wire::Copied::time_ms).time_ms,
          .epoch = std::ranges::min(best, {}, &wire::Copied::epoch).epoch,
          .version_max = std::ranges::max(best, {}, &wire::Copied::version_max).version_max,
          .age_ms = is_age_known ? std::ranges::max(best, {}, &wire::Copied::age_ms).age_ms : 0,
          .skew_ms = std::ranges::max(best, {}, skew_of).skew_ms});
  });
}

void hand_over(Runner& runner, Handover handover, Callback<HandedOver> then) {
  std::make_shared<Mover>(runner, std::move(handover), std::move(then))->start();
}

}  // namespace starling::sites::homes
