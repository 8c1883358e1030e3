#include "sites/commands/losses.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/printable.hpp"
#include "causal/site_actor.hpp"
#include "sites/commands/collisions.hpp"
#include "sites/compare/comparison.hpp"

namespace starling::sites {

namespace {

/// Lets a write that is crossing just now reach a majority.
constexpr Duration recheck_delay = 500ms;
constexpr Duration report_age_max = 5s;
/// A term above this one is the time of a forced promotion.
constexpr std::uint64_t counted_term_max = std::uint64_t{1} << 40;

bool is_visible(const wire::WriteDigest& write) { return !write.hidden; }
bool has_value(const wire::RowDigest& row) { return std::ranges::any_of(row.writes, is_visible); }

causal::Dot dot_of(const wire::WriteDigest& write) { return {write.actor, write.n}; }
bool beats(const wire::WriteDigest& one, const wire::WriteDigest& other) {
  return !one.is_kept && !other.is_kept && std::pair(one.hlc, dot_of(one)) > std::pair(other.hlc, dot_of(other));
}

/// What one site would lose to the other.
struct Loss {
  ClusterId site;
  std::vector<wire::PartitionDots> own_seen;
  std::vector<wire::PartitionDots> seen_by_other;
  std::vector<ClusterId> exposed{};    ///< see exposed_consumers()
  std::set<std::size_t> unreported{};  ///< the partitions whose expired values one of those may have extended
  std::uint64_t keys{};                ///< that it has
  std::uint64_t deleted{};
  std::uint64_t replaced{};
  std::uint64_t own{};  ///< of both, the keys with a value of its own clients, or those of `exposed`
  Bytes example{};

  std::vector<ActorId> lost_writers(const wire::RowDigest& held, const wire::RowDigest& other,
                                    const ring::Ring& ring) const {
    const std::size_t partition = held.key.empty() ? 0 : ring.partition_of(token_of_row(held.key)).value;
    std::vector<ActorId> writers;
    for (const wire::WriteDigest& write : held.writes) {
      const auto is_same = [&](const wire::WriteDigest& one) { return dot_of(one) == dot_of(write); };
      const auto wins = [&](const wire::WriteDigest& one) {
        return beats(one, write) && held.content != other.content && !own_seen[partition].seen.contains(dot_of(one));
      };
      const bool was_replaced =
          seen_by_other[partition].seen.contains(dot_of(write)) && std::ranges::none_of(other.writes, is_same);
      if (is_visible(write) ? was_replaced || std::ranges::any_of(other.writes, wins)
                            : was_replaced && unreported.contains(partition))
        writers.push_back(write.actor);
    }
    return writers;
  }

  void add(const wire::RowDigest& held, const wire::RowDigest& other, ClusterId other_site, const ring::Ring& ring) {
    const std::vector<ActorId> writers = lost_writers(held, other, ring);
    if (writers.empty()) return;
    ++(has_value(other) ? replaced : deleted);
    // An actor of an older release, or from a backup, may name neither site. The home is the likely writer.
    const auto is_own = [&](ActorId actor) {
      const auto has_named = [&](const ring::Link& link) { return causal::is_of_site(actor, link.cluster); };
      const auto is_writer = std::bind_front(causal::is_of_site, actor);
      return is_writer(site) || std::ranges::any_of(exposed, is_writer) || !has_value(held) ||
             (ring.policy().sites.homes.others.site == site && !causal::is_of_site(actor, other_site) &&
              std::ranges::none_of(ring.policy().sites.links, has_named));
    };
    const bool is_of_clients = std::ranges::any_of(writers, is_own);
    own += is_of_clients ? 1 : 0;
    if (example.empty() || (is_of_clients && own == 1)) example = held.key;
  }
};

/// Returns whether the other site has later dots of an actor that both know. A restored copy has none beyond its
/// origin.
bool has_continued(const Loss& here) {
  for (std::size_t at = 0; at < here.seen_by_other.size(); ++at) {
    const causal::VersionVector own = here.own_seen[at].seen.maxima();
    const causal::VersionVector theirs = here.seen_by_other[at].seen.maxima();
    if (std::ranges::any_of(own.entries(), [&](causal::Dot last) { return theirs[last.actor] > last.n; })) return true;
  }
  return false;
}

/// After a migration or a restore, a site's data has the actors of another. So its history decides whether a new link
/// may delete some: a standby only catches up, unless its source has been emptied.
bool harms_production(const Loss& loss, const ring::Homes& homes, ClusterId self) {
  const ring::Home& home = homes.others;
  if (home.term == 0 && !has_continued(loss)) return loss.deleted + loss.replaced > 0;
  if (loss.deleted == 0) return false;
  if (home.term == 0) return 2 * loss.deleted > loss.keys;
  const bool was_promoted = home.failovers == 0 || home.term > counted_term_max;
  return loss.deleted == loss.keys || (homes.is_shared() ? home.site == self : was_promoted);
}

/// On a resume, the same holds only for a home that would lose most of its keys.
bool empties_home(const Loss& loss, const ring::Homes& homes) {
  return homes.others.site == loss.site && 2 * loss.deleted > loss.keys;
}

/// Returns the sites that pull from here, and that only this link would connect with the other one.
std::vector<ClusterId> exposed_consumers(const ring::Sites& sites, const LinkStart& start) {
  const wire::Neighbours related = start.its_neighbours.value_or(wire::Neighbours());
  std::vector<ClusterId> exposed;
  for (const ring::Consumer& consumer : sites.consumers)
    if (consumer.is_site() && consumer.cluster != start.other.id &&
        std::ranges::count(related.served, consumer.cluster) == 0 &&
        std::ranges::count(related.upstream, consumer.cluster, &wire::Neighbours::Upstream::site) == 0)
      exposed.push_back(consumer.cluster);
  return exposed;
}

/// Returns whether the other site has seen writes that the consumer may hold, and that never came here.
bool shares_unseen_writes(const ring::Consumer& consumer, const Loss& here, const port::SiteProgress& progress) {
  for (std::size_t at = 0; at < here.own_seen.size(); ++at) {
    const wire::Confirmation* confirmed = progress.confirmation(consumer.name, here.own_seen[at].partition);
    for (const auto& [actor, dots] : here.seen_by_other[at].seen.actors())
      if (here.own_seen[at].seen.find(actor) == nullptr &&
          (causal::is_of_site(actor, consumer.cluster) ||
           (confirmed != nullptr && confirmed->seen.find(actor) != nullptr)))
        return true;
  }
  return false;
}

/// Returns whether this site keeps expired values because the consumer, or a site behind it, has extended them.
bool has_extended(const ring::Consumer& consumer, const Loss& here, const port::SiteProgress& progress) {
  const auto names_any = [](const wire::Extensions& some) {
    return !some.values.empty() || some.written_ms != 0 || !some.dots.empty() || some.own_values;
  };
  return std::ranges::any_of(here.seen_by_other, [&](const wire::PartitionDots& theirs) {
    const wire::Confirmation* confirmed = progress.confirmation(consumer.name, theirs.partition);
    return !theirs.seen.empty() && confirmed != nullptr && std::ranges::any_of(confirmed->extensions, names_any);
  });
}

/// Returns the partitions for which this node has no recent report of an exposed consumer.
std::set<std::size_t> unreported_partitions(LocalSite& local, const Loss& here) {
  std::set<std::size_t> partitions;
  for (const ClusterId site : here.exposed)
    for (const wire::PartitionDots& own : here.own_seen) {
      const ring::Consumer& consumer = *local.runner().ring().policy().sites.find_consumer(site);
      const auto heard_at = local.progress().heard_at(consumer.name, own.partition);
      if (!heard_at || local.runner().now() > *heard_at + report_age_max) partitions.insert(own.partition.value);
    }
  return partitions;
}

/// Checks the losses of the consumers that a comparison with this site cannot show. Release 0.6.0 does not tell whether
/// it is linked with them anyway, so that only causes a warning.
Result<Warnings> check_consumers(const LocalSite& local, const ring::Sites& sites, const LinkStart& start,
                                 const Loss& here) {
  Warnings warnings;
  for (const ClusterId site : exposed_consumers(sites, start)) {
    if (!start.pulls) continue;
    const ring::Consumer& consumer = *sites.find_consumer(site);
    std::string risk;
    if (shares_unseen_writes(consumer, here, local.progress()))
      risk = fmt::format(
          "site '{0}' pulls from here and shares data with '{1}', so the link passes on to it whatever '{1}' has "
          "deleted or overwritten",
          sites.name_of(site), start.other.name);
    else if (has_extended(consumer, here, local.progress()))
      risk = fmt::format(
          "site '{0}' pulls from here and has extended values that '{1}' removes at their first deadline, so the link "
          "would delete them at '{0}'",
          sites.name_of(site), start.other.name);
    else
      continue;
    if (start.its_neighbours)
      return fail(
          ErrorCode::invalid,
          risk + ". To have that counted, link those two directly first. To go on, repeat the command with --force");
    warnings.push_back(risk);
  }
  return warnings;
}

std::string describe(const Loss& loss, std::string_view place, std::string_view other, bool is_sample) {
  const ring::Key key = ring::Key::from_bytes(loss.example).value();
  return fmt::format(
      "of {}{} keys {}, the link would delete {} and replace {}, because they were deleted or overwritten {}. One is "
      "'{}' in {}. If you want that, repeat the command with --force. Otherwise first export the keys that you need",
      is_sample ? "a sample of " : "", loss.keys, place, loss.deleted, loss.replaced, other, printable(key.key()),
      key.bucket().empty() ? "the default bucket" : fmt::format("bucket '{}'", printable(key.bucket())));
}

void compare(LocalSite& local, const LinkStart& start, std::vector<wire::PartitionDots> own_seen,
             const Callback<Warnings>& then) {
  Runner& runner = local.runner();
  const auto here = std::make_shared<Loss>(Loss{runner.ring().cluster(), own_seen, start.its_seen});
  const auto there = std::make_shared<Loss>(Loss{start.other.id, start.its_seen, std::move(own_seen)});
  const ring::Sites& sites = runner.ring().policy().sites;
  const Result<Warnings> warnings = check_consumers(local, sites, start, *here);
  if (!warnings) return then(warnings);
  if (start.its_neighbours) here->exposed = exposed_consumers(sites, start);
  here->unreported = unreported_partitions(local, *here);
  const auto is_suspect = [&runner, here, there, pulls = start.pulls, serves = start.serves](const Bytes&,
                                                                                             const BothSites& both) {
    here->keys += has_value(both.here) ? 1 : 0;
    there->keys += has_value(both.there) ? 1 : 0;
    return (pulls && !here->lost_writers(both.here, both.there, runner.ring()).empty()) ||
           (serves && !there->lost_writers(both.there, both.here, runner.ring()).empty());
  };
  const auto judge = [&runner, here, there, start, warnings, then](const Result<Compared>& compared) {
    if (!compared) return then(fail(ErrorCode::unavailable, compared.error().message));
    const ring::Ring& ring = runner.ring();
    for (const auto& [key, both] : compared->differing) {
      if (start.pulls) here->add(both.here, both.there, there->site, ring);
      if (start.serves) there->add(both.there, both.here, here->site, ring);
    }
    const std::string at_other = "at " + start.other.name;
    const ring::Homes& homes = ring.policy().sites.homes;
    if (here->own > 0 || (start.is_new ? harms_production(*here, homes, ring.cluster()) : empties_home(*here, homes)))
      return then(fail(ErrorCode::invalid, describe(*here, "here", at_other, !compared->rest.empty())));
    if (there->own > 0 || empties_home(*there, homes))
      return then(fail(ErrorCode::invalid, describe(*there, at_other, "here", !compared->rest.empty())));
    Warnings all = *warnings;
    if (!compared->rest.empty())
      all.emplace_back("only a sample of the keys was compared, so the link may delete or replace some values");
    then(std::move(all));
  };
  Spans spans = all_partitions(runner.ring());
  std::erase_if(spans, [&](const Span& span) {
    const std::size_t at = span.partition.value;
    return here->own_seen[at].seen.empty() || there->own_seen[at].seen.empty();
  });
  compare_sites(
      runner,
      {.endpoint = start.other.endpoint,
       .site = start.other.id,
       .spans = std::move(spans),
       .scan_time = start.scan_time,
       .with_hidden = true,
       .is_suspect = is_suspect,
       .await_delivery = [&runner](std::function<void()> next) { runner.after(recheck_delay, std::move(next)); }},
      judge);
}

}  // namespace

void check_losses(LocalSite& local, LinkStart start, Callback<Warnings> then) {
  survey_all(local, [&local, start = std::move(start),
                     then = std::move(then)](Result<std::vector<wire::PartitionDots>> own_seen) {
    if (!own_seen) return then(std::unexpected(own_seen.error()));
    if (own_seen->size() != start.its_seen.size())
      return then(fail(ErrorCode::unavailable, "the other site has not described each partition"));
    compare(local, start, *std::move(own_seen), then);
  });
}

}  // namespace starling::sites
