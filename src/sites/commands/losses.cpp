#include "sites/commands/losses.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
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
/// A term above this one is the time of a forced promotion.
constexpr std::uint64_t counted_term_max = std::uint64_t{1} << 40;

bool is_visible(const wire::WriteDigest& write) { return !write.hidden; }
bool has_value(const wire::RowDigest& row) { return std::ranges::any_of(row.writes, is_visible); }

/// What one site would lose to the other.
struct Loss {
  ClusterId site;
  std::vector<wire::PartitionDots> seen_by_other;
  std::uint64_t keys{};  ///< that it has
  std::uint64_t deleted{};
  std::uint64_t replaced{};
  std::uint64_t own{};  ///< of both, the keys with a value of its own clients
  Bytes example{};

  std::vector<ActorId> lost_writers(const wire::RowDigest& held, const wire::RowDigest& other,
                                    const ring::Ring& ring) const {
    std::vector<ActorId> writers;
    for (const wire::WriteDigest& write : held.writes) {
      const auto is_same = [&](const wire::WriteDigest& one) { return one.actor == write.actor && one.n == write.n; };
      const causal::Seen& seen = seen_by_other.at(ring.partition_of(token_of_row(held.key)).value).seen;
      if (is_visible(write) && seen.contains({write.actor, write.n}) && std::ranges::none_of(other.writes, is_same))
        writers.push_back(write.actor);
    }
    return writers;
  }

  void add(const wire::RowDigest& held, const wire::RowDigest& other, ClusterId other_site, const ring::Ring& ring) {
    const std::vector<ActorId> writers = lost_writers(held, other, ring);
    if (writers.empty()) return;
    ++(has_value(other) ? replaced : deleted);
    // An actor from before the first link does not name its site. The home is the likely writer.
    const auto is_own = [&](ActorId actor) {
      const auto has_named = [&](const ring::Link& link) { return causal::is_of_site(actor, link.cluster); };
      return causal::is_of_site(actor, site) ||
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
bool has_continued(const Loss& here, const Loss& there) {
  for (std::size_t at = 0; at < here.seen_by_other.size(); ++at) {
    const causal::VersionVector own = there.seen_by_other[at].seen.maxima();
    const causal::VersionVector theirs = here.seen_by_other[at].seen.maxima();
    if (std::ranges::any_of(own.entries(), [&](causal::Dot last) { return theirs[last.actor] > last.n; })) return true;
  }
  return false;
}

/// After a migration or a restore, a site's data has the actors of another. So its history decides whether a new link
/// may delete some: a standby only catches up, unless its source has been emptied.
bool harms_production(const Loss& loss, const Loss& there, const ring::Homes& homes, ClusterId self) {
  const ring::Home& home = homes.others;
  if (home.term == 0 && !has_continued(loss, there)) return loss.deleted + loss.replaced > 0;
  if (loss.deleted == 0) return false;
  if (home.term == 0) return 2 * loss.deleted > loss.keys;
  const bool was_promoted = home.failovers == 0 || home.term > counted_term_max;
  return loss.deleted == loss.keys || (homes.is_shared() ? home.site == self : was_promoted);
}

std::string describe(const Loss& loss, std::string_view place, std::string_view other, bool is_sample) {
  const ring::Key key = ring::Key::from_bytes(loss.example).value();
  return fmt::format(
      "of {}{} keys {}, the link would delete {} and replace {}, because they were deleted or overwritten {}. One is "
      "'{}' in {}. If you want that, repeat the command with --force. Otherwise first export the keys that you need",
      is_sample ? "a sample of " : "", loss.keys, place, loss.deleted, loss.replaced, other, printable(key.key()),
      key.bucket().empty() ? "the default bucket" : fmt::format("bucket '{}'", printable(key.bucket())));
}

void compare(Runner& runner, const LinkStart& start, std::vector<wire::PartitionDots> own_seen,
             const Callback<void>& then) {
  const auto here = std::make_shared<Loss>(Loss{runner.ring().cluster(), start.its_seen});
  const auto there = std::make_shared<Loss>(Loss{start.other.id, std::move(own_seen)});
  const auto is_suspect = [&runner, here, there, pulls = start.pulls, serves = start.serves](const Bytes&,
                                                                                             const BothSites& both) {
    here->keys += has_value(both.here) ? 1 : 0;
    there->keys += has_value(both.there) ? 1 : 0;
    return (pulls && !here->lost_writers(both.here, both.there, runner.ring()).empty()) ||
           (serves && !there->lost_writers(both.there, both.here, runner.ring()).empty());
  };
  const auto judge = [&runner, here, there, start, then](const Result<Compared>& compared) {
    if (!compared) return then(fail(ErrorCode::unavailable, compared.error().message));
    const ring::Ring& ring = runner.ring();
    for (const auto& [key, both] : compared->differing) {
      if (start.pulls) here->add(both.here, both.there, there->site, ring);
      if (start.serves) there->add(both.there, both.here, here->site, ring);
    }
    const std::string at_other = "at " + start.other.name;
    if (here->own > 0 || (start.is_new && harms_production(*here, *there, ring.policy().sites.homes, ring.cluster())))
      return then(fail(ErrorCode::invalid, describe(*here, "here", at_other, !compared->rest.empty())));
    if (there->own > 0)
      return then(fail(ErrorCode::invalid, describe(*there, at_other, "here", !compared->rest.empty())));
    then({});
  };
  // A site can have seen a write of the other only where they share an actor.
  Spans spans = all_partitions(runner.ring());
  std::erase_if(spans, [&](const Span& span) {
    const std::size_t at = span.partition.value;
    return here->seen_by_other[at].seen.intersection(there->seen_by_other[at].seen).empty();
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

void check_losses(LocalSite& local, LinkStart start, Callback<void> then) {
  survey_all(local, [&runner = local.runner(), start = std::move(start),
                     then = std::move(then)](Result<std::vector<wire::PartitionDots>> own_seen) {
    if (!own_seen) return then(std::unexpected(own_seen.error()));
    if (own_seen->size() != start.its_seen.size())
      return then(fail(ErrorCode::unavailable, "the other site has not described each partition"));
    compare(runner, start, *std::move(own_seen), then);
  });
}

}  // namespace starling::sites
