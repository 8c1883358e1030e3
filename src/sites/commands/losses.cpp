#include "sites/commands/losses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <ranges>
#include <utility>

#include "base/printable.hpp"
#include "causal/site_actor.hpp"
#include "sites/commands/loss.hpp"
#include "sites/commands/site_map.hpp"
#include "sites/compare/comparison.hpp"

namespace starling::sites {

namespace {

/// Lets a write that is crossing just now reach a majority.
constexpr Duration recheck_delay = 500ms;

/// Compares the source of each flow with each site that the flow reaches, all at once.
class LossCheck : public std::enable_shared_from_this<LossCheck> {
 public:
  LossCheck(LocalSite& local, LinkStart start, Callback<LossReport> then)
      : local_(local), runner_(local.runner()), start_(std::move(start)), then_(std::move(then)) {
    if (start_.pulls) flows_.push_back({start_.other.id, self_});
    if (start_.serves) flows_.push_back({self_, start_.other.id});
  }

  void start() { map_sites(local_, start_.other, flows_, std::bind_front(&LossCheck::on_mapped, shared_from_this())); }

 private:
  const ring::Sites& sites() const { return runner_.ring().policy().sites; }
  std::string name_of(ClusterId site) const {
    if (site == self_) return map_.sites.at(start_.other.id).caller_name;
    return site == start_.other.id ? start_.other.name : sites().name_of(site);
  }
  bool is_reader(ClusterId site) const { return site == (start_.is_for_other ? start_.other.id : self_); }
  std::string place_of(ClusterId site) const { return is_reader(site) ? "here" : "at " + name_of(site); }
  /// Returns whether the source may have removed values at their first deadline. While it is linked, it waits for the
  /// touches of all sites behind it, except in release 0.6.0.
  bool may_ignore_touches(const Loss& loss) const { return start_.is_new || !loss.remover.neighbours; }
  std::size_t partition_of(const Bytes& key) const { return runner_.ring().partition_of(token_of_row(key)).value; }

  void on_mapped(Result<SiteMap> map) {
    if (!map) return then_(std::unexpected(map.error()));
    map_ = *std::move(map);
    for (const Flow flow : flows_) {
      add_site(flow.sink, flow.source);
      for (const ClusterId site : map_.reached_by(flow))
        if (site != flow.sink && map_.sites.contains(site)) add_site(site, flow.source);
    }
    open_ = losses_.size();
    for (Loss& loss : losses_) compare(loss);
  }

  void add_site(ClusterId site, ClusterId source) {
    Loss& loss = losses_.emplace_back(site, source, map_.sites.at(site), map_.sites.at(source));
    for (const ClusterId consumer : map_.consumers.at(site)) {
      if (map_.sites.contains(consumer)) continue;
      // Release 0.6.0 does not tell whether its writes reach the consumer anyway.
      const auto& neighbours = loss.remover.neighbours;
      if (neighbours || map_.silent.contains(consumer)) loss.exposed.push_back(consumer);
      if (neighbours && std::ranges::contains(neighbours->served, consumer)) continue;
      if (!shares_unseen_writes(consumer, loss)) continue;
      const std::string risk = fmt::format(
          "site '{}' pulls from {} and shares data with {}, so the link passes on to it whatever was deleted or "
          "overwritten {}",
          name_of(consumer), is_reader(site) ? "here" : name_of(site), is_reader(source) ? "this one" : name_of(source),
          place_of(source));
      if (!map_.silent.empty())
        await_silent_site(risk);
      else if (neighbours)
        report_ = {risk,
                   "To have that counted, link those two directly first. To go on, repeat the command with --force"};
      else
        report_.warnings.push_back(risk);
    }
  }

  /// Makes the check fail for now, because a site that is down may be able to rule out the risk.
  void await_silent_site(const std::string& risk) {
    error_ = {ErrorCode::unavailable, fmt::format("{}. That cannot be ruled out while site '{}' does not answer", risk,
                                                  name_of(*map_.silent.begin()))};
  }

  /// Returns whether the source has seen writes that the consumer may hold, and that the site between them lacks.
  bool shares_unseen_writes(ClusterId consumer, const Loss& loss) const {
    for (std::size_t at = 0; at < loss.holder.seen.size(); ++at) {
      const wire::Confirmation* confirmed =
          loss.site == self_ ? local_.progress().confirmation(name_of(consumer), loss.holder.seen[at].partition)
                             : nullptr;
      for (const auto [actor, last] : loss.remover.seen[at].seen.maxima().entries()) {
        const std::uint64_t known = loss.holder.seen[at].seen.max(actor);
        if (causal::is_of_site(actor, consumer) ? known < last
                                                : known == 0 && confirmed != nullptr && confirmed->seen.max(actor) != 0)
          return true;
      }
    }
    return false;
  }

  void compare(Loss& loss) {
    DigestSides sides{{loss.holder.path}, {loss.remover.path}, /*with_hidden=*/true};
    if (may_ignore_touches(loss)) sides.here.standbys = loss.exposed;
    if (loss.source == self_) std::swap(sides.here, sides.there);
    Spans spans = all_partitions(runner_.ring());
    std::erase_if(spans, [&](const Span& span) {
      return loss.holder.seen[span.partition.value].seen.empty() ||
             loss.remover.seen[span.partition.value].seen.empty();
    });
    const auto is_suspect = [this, &loss](const Bytes& key, const BothSites& both) {
      const auto [held, other] = held_and_other(loss, both);
      loss.keys += std::ranges::any_of(held.writes, is_in_use) ? 1 : 0;
      return !loss.lost_values(held, other, partition_of(key)).empty();
    };
    compare_sites(runner_,
                  {.sides = std::move(sides),
                   .spans = std::move(spans),
                   .scan_time = start_.scan_time,
                   .is_suspect = is_suspect,
                   .await_delivery = std::bind_front(&Runner::after, &runner_, recheck_delay)},
                  std::bind_front(&LossCheck::on_compared, shared_from_this(), std::ref(loss)));
  }

  std::pair<const wire::RowDigest&, const wire::RowDigest&> held_and_other(const Loss& loss,
                                                                           const BothSites& both) const {
    if (loss.source == self_) return {both.there, both.here};
    return {both.here, both.there};
  }

  void on_compared(Loss& loss, const Result<Compared>& compared) {
    if (compared) {
      loss.is_sample = !compared->rest.empty();
      for (const auto& [key, both] : compared->differing) count(key, both, loss);
    } else {
      error_ = compared.error();
    }
    if (--open_ == 0) judge();
  }

  void count(const Bytes& key, const BothSites& both, Loss& loss) const {
    const auto [held, other] = held_and_other(loss, both);
    const std::size_t partition = partition_of(key);
    bool is_own = false, is_of_exposed = false;
    const auto add_author = [&](ActorId actor) {
      is_own |= is_own_actor(actor, loss);
      is_of_exposed |= std::ranges::any_of(loss.exposed, std::bind_front(causal::is_of_site, actor));
    };
    for (const wire::WriteDigest& write : loss.lost_values(held, other, partition)) {
      add_author(write.actor);
      if (may_ignore_touches(loss) && has_new_touch(write, loss.remover, partition)) add_author(write.toucher);
      is_of_exposed |= write.is_awaited;
    }
    ++(std::ranges::all_of(other.writes, &wire::WriteDigest::hidden) ? loss.deleted : loss.replaced);
    if (loss.example.empty() || ((is_own || is_of_exposed) && loss.own + loss.of_exposed == 0)) loss.example = key;
    loss.own += is_own ? 1 : 0;
    loss.of_exposed += is_of_exposed ? 1 : 0;
  }

  bool is_own_actor(ActorId actor, const Loss& loss) const {
    const auto has_drawn = std::bind_front(causal::is_of_site, actor);
    if (has_drawn(loss.site)) return true;
    // An actor of an older release, or from a backup, may name no site. The home is the likely writer.
    const auto names_source = [&](const auto& entry) {
      const auto& neighbours = entry.second.neighbours;
      return has_drawn(entry.first) ||
             (neighbours && std::ranges::any_of(neighbours->upstream, has_drawn, &wire::Neighbours::Upstream::site));
    };
    return sites().homes.others.site == loss.site && std::ranges::none_of(map_.sites, names_source);
  }

  void judge() {
    for (const Loss& loss : losses_) {
      if (start_.is_new && has_closed_history(loss))
        return then_(LossReport{
            "one site was restored from data that the other has too, and has closed that history, so the link could "
            "skip or delete values that the restore did not bring",
            "Link an empty cluster instead. To go on, repeat the command with --force"});
      const bool is_new_sink = start_.is_new && loss.site == self_;
      if (loss.own > 0 || (loss.of_exposed > 0 && map_.silent.empty()) ||
          (is_new_sink ? harms_production : empties_home)(loss, sites().homes))
        return then_(objection_to(loss));
      if (loss.of_exposed > 0) await_silent_site(objection_to(loss).objection);
    }
    if (!report_.objection.empty()) return then_(std::move(report_));
    if (error_) return then_(std::unexpected(*error_));
    if (std::ranges::any_of(losses_, &Loss::is_sample))
      report_.warnings.emplace_back(
          "only a sample of the keys was compared, so the link may delete or replace some values");
    then_(std::move(report_));
  }

  LossReport objection_to(const Loss& loss) const {
    const ring::Key key = ring::Key::from_bytes(loss.example).value();
    std::string objection = fmt::format(
        "of {}{} keys {}, the link would delete {} and replace {}, because they were deleted, overwritten or expired "
        "{}",
        loss.is_sample ? "a sample of " : "", loss.keys, place_of(loss.site), loss.deleted, loss.replaced,
        place_of(loss.source));
    std::string advice =
        fmt::format("One is '{}' in {}. ", printable(key.key()),
                    key.bucket().empty() ? "the default bucket" : fmt::format("bucket '{}'", printable(key.bucket())));
    if (loss.of_exposed > 0)
      advice += fmt::format(
          "Site '{}' may have written or extended {} of them. If it is down or paused, first let it catch up. ",
          fmt::join(loss.exposed | std::views::transform(std::bind_front(&LossCheck::name_of, this)), "' or '"),
          loss.of_exposed);
    return {std::move(objection), advice + force_advice};
  }

  LocalSite& local_;
  Runner& runner_;
  ClusterId self_ = runner_.ring().cluster();
  LinkStart start_;
  Callback<LossReport> then_;
  std::vector<Flow> flows_;
  SiteMap map_;
  std::deque<Loss> losses_;  ///< they refer to the map
  std::size_t open_{};       ///< comparisons
  std::optional<Error> error_;
  LossReport report_;
};

}  // namespace

void check_losses(LocalSite& local, LinkStart start, Callback<LossReport> then) {
  ensure(start.pulls || start.serves, "a link that starts has a direction");
  std::make_shared<LossCheck>(local, std::move(start), std::move(then))->start();
}

}  // namespace starling::sites
