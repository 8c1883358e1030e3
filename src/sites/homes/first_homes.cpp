#include "sites/homes/first_homes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "base/printable.hpp"
#include "sites/homes/exchange.hpp"
#include "sites/homes/moves.hpp"
#include "sites/replicas/survey.hpp"

namespace starling::sites::homes {

namespace {

using OnBuckets = Callback<wire::AtomicBucketsReply>;

void list_stored_buckets(Runner& runner, const OnBuckets& then) {
  const auto on_measured = [then](Result<storage::MeasureBucketsAnswer> measured) {
    if (!measured) return then(std::unexpected(measured.error()));
    wire::AtomicBucketsReply reply;
    for (const storage::BucketSize& size : measured->buckets) {
      if (size.atomic) reply.buckets.push_back(size.bucket);
      if (size.atomic && size.items) reply.with_items.push_back(size.bucket);
    }
    then(std::move(reply));
  };
  // No range is excluded, because its estimated share could hide a bucket with few keys.
  runner.store<storage::MeasureBucketsAnswer>(storage::MeasureBuckets{}, on_measured);
}

void list_atomic_buckets(Runner& runner, const OnBuckets& then) {
  ask_members(runner, wire::AtomicBuckets{}, [&runner, then](const auto& replies) {
    for (std::uint32_t partition = 0; partition < runner.ring().partitions(); ++partition) {
      const auto replicas = runner.ring().preference_list({static_cast<std::uint16_t>(partition)});
      if (2 * std::ranges::count_if(replicas, [&](NodeId node) { return replies.contains(node); }) <=
          std::ssize(replicas))
        return then(fail(ErrorCode::unavailable,
                         "too few nodes answer to tell which buckets have atomic keys: check "
                         "'kvcli status' at both sites"));
    }
    std::set<Bytes> buckets;
    for (const auto& [node, reply] : replies) buckets.insert(reply.buckets.begin(), reply.buckets.end());
    const ring::Sites& sites = runner.ring().policy().sites;
    std::set<ClusterId> uncopied;
    for (const ring::Home& home : homes_of(sites.homes, {}))
      if (home.is_elsewhere(runner.ring().cluster()) && sites.find_link(home.site) == nullptr)
        uncopied.insert(home.site);
    then(wire::AtomicBucketsReply{.buckets = {buckets.begin(), buckets.end()},
                                  .uncopied = {uncopied.begin(), uncopied.end()}});
  });
}

/// Returns the callback that completes the claims with their buckets.
OnBuckets claiming(ClusterId site, const ring::Homes& homes, const Callback<Claims>& then) {
  return [=](Result<wire::AtomicBucketsReply> listed) {
    if (!listed) return then(std::unexpected(listed.error()));
    then(Claims{site, homes, {listed->buckets.begin(), listed->buckets.end()}, listed->uncopied});
  };
}

/// Returns a plan that has only the claims.
void ask_claims(Runner& runner, const Source& source, const Callback<Plan>& then) {
  constexpr Duration members_wait = 10s;
  const auto add_own = [&runner, then](const Result<Claims>& theirs) {
    if (!theirs) return then(std::unexpected(theirs.error()));
    const auto finish = [theirs, then](const Result<Claims>& own) {
      if (!own) return then(std::unexpected(own.error()));
      then(Plan{*own, *theirs});
    };
    list_atomic_buckets(runner, claiming(runner.ring().cluster(), own_homes(runner), finish));
  };
  call_homes(runner, source, {.adds_link = true}, [=, &runner](Result<SourceHomes> theirs) {
    if (!theirs) return then(std::unexpected(theirs.error()));
    runner.call({.endpoint = source.endpoint, .wait = members_wait}, source.id, wire::AtomicBuckets{},
                claiming(source.id, theirs->homes, add_own));
  });
}

std::unexpected<Error> contested(const std::vector<Bytes>& buckets, std::string_view link_name) {
  constexpr std::size_t named_max = 20;
  std::string names;
  for (const Bytes& bucket : buckets | std::views::take(named_max))
    names += (names.empty() ? "" : ", ") +
             (bucket.empty() ? "the default bucket" : fmt::format("bucket '{}'", printable(bucket)));
  if (buckets.size() > named_max) names += fmt::format(" and {} more", buckets.size() - named_max);
  return fail(
      ErrorCode::invalid,
      fmt::format("both sites have atomic keys in {}, and only one can be their home: choose it with '--home {}' "
                  "or '--home {}'. The other site's atomic keys in these buckets are replaced, so first export those "
                  "that you need",
                  names, link_name, ring::own_site_name));
}

/// Its steps run in the order in which they are written. Once both sites have the homes, neither writes a bucket that
/// it gives up, so a second listing is final. No link exists yet that could replace a key.
class Agreement : public std::enable_shared_from_this<Agreement> {
 public:
  Agreement(Runner& runner, Source source, Plan plan, Callback<ring::Homes> then)
      : runner_(runner), source_(std::move(source)), plan_(std::move(plan)), then_(std::move(then)) {}

  void change_source() {
    call_homes(runner_, source_, {.homes = ring::encode(plan_.homes), .adds_link = true},
               std::bind_front(&Agreement::change_sink, shared_from_this()));
  }

 private:
  void change_sink(const Result<SourceHomes>& theirs) {
    if (!theirs) return then_(std::unexpected(theirs.error()));
    agreed_ = theirs->homes;
    if (plan_.sink.homes.is_shared() && plan_.source.homes.is_shared()) return then_(agreed_);
    change_homes(runner_, {agreed_, own_homes(runner_)}, {}, std::bind_front(&Agreement::list, shared_from_this()));
  }

  void list(const Result<port::PolicyReply>& changed) {
    if (!changed) return abandon(changed.error());
    ask_claims(runner_, source_, std::bind_front(&Agreement::check, shared_from_this()));
  }

  void check(Result<Plan> present) {
    if (!present) return abandon(present.error());
    plan_.sink.buckets.merge(present->sink.buckets);
    plan_.source.buckets.merge(present->source.buckets);
    if (choose_homes(plan_.sink, plan_.source, plan_.chosen, source_.name) == plan_.homes) return then_(agreed_);
    const Error outdated{ErrorCode::unavailable, "a bucket has just got its first atomic keys: repeat the command"};
    if (plan_.source.homes.is_shared()) return abandon(outdated);
    const ring::Homes at_source{agreed_.failover_to(source_.id)};
    call_homes(runner_, source_, {.homes = ring::encode(at_source)},
               [self = shared_from_this(), outdated](const Result<SourceHomes>&) { self->abandon(outdated); });
  }

  void abandon(const Error& cause) {
    take_back_homes(runner_, [then = then_, cause] { then(std::unexpected(cause)); });
  }

  Runner& runner_;
  Source source_;
  Plan plan_;
  Callback<ring::Homes> then_;
  ring::Homes agreed_;
};

}  // namespace

Result<ring::Homes> choose_homes(Claims sink, Claims source, std::optional<ClusterId> chosen,
                                 std::string_view link_name) {
  // Where no data decides, a new site follows the one that is linked already, and a first link follows its source.
  const Claims* preferred = !sink.homes.is_shared() ? &source : !source.homes.is_shared() ? &sink : nullptr;
  const Claims* operators_choice = chosen == sink.site ? &sink : chosen ? &source : nullptr;
  if (!sink.homes.is_shared() && !source.homes.is_shared() && operators_choice != nullptr) preferred = operators_choice;

  std::set<Bytes> buckets;
  for (Claims* end : {&sink, &source}) {
    if (!end->homes.is_shared()) end->homes.others.site = end->site;
    buckets.insert(end->buckets.begin(), end->buckets.end());
    for (const auto& [bucket, home] : end->homes.buckets) buckets.insert(bucket);
  }
  const auto settle = [&](ring::Home at_sink, ring::Home at_source, const Claims* winner) {
    const ring::Home greater = std::max(at_sink, at_source);
    const ClusterId site = winner == nullptr ? greater.site : winner == &sink ? at_sink.site : at_source.site;
    if (greater.site == site && greater.term != 0) return greater;
    const auto claim = [&](const ring::Homes& end) {
      return greater.term == 0 ? end.handover_to(site) : end.failover_to(site);
    };
    return std::max(claim(sink.homes), claim(source.homes));
  };

  ring::Homes homes{.others = settle(sink.homes.others, source.homes.others, preferred),
                    .version_floor = std::max(sink.homes.version_floor, source.homes.version_floor)};
  std::vector<Bytes> at_both;
  for (const Bytes& bucket : buckets) {
    const ring::Home at_sink = sink.homes.of(bucket), at_source = source.homes.of(bucket);
    const bool sink_has_keys = sink.buckets.contains(bucket), source_has_keys = source.buckets.contains(bucket);
    const Claims* winner = sink_has_keys ? &sink : source_has_keys ? &source : preferred;
    const auto may_have_keys = [&](const Claims& end, const Claims& other) {
      const ClusterId home = end.homes.of(bucket).site;
      return end.buckets.contains(bucket) || (home != other.site && std::ranges::count(end.uncopied, home) > 0);
    };
    if ((sink_has_keys || source_has_keys) && may_have_keys(sink, source) && may_have_keys(source, sink) &&
        at_sink.site != at_source.site) {
      at_both.push_back(bucket);
      winner = operators_choice;
    }
    homes.set(bucket, settle(at_sink, at_source, winner));
  }
  if (!chosen && !at_both.empty()) return contested(at_both, link_name);
  if (auto checked = ring::check_homes(homes); !checked) return std::unexpected(checked.error());
  if (chosen && at_both.empty() && !homes.has_home_at(*chosen))
    return fail(ErrorCode::invalid,
                "every bucket has its home already: leave out --home, and use 'kvcli link promote'");
  return homes;
}

void plan_homes(Runner& runner, const Source& source, std::optional<ClusterId> chosen, Callback<Plan> then) {
  ask_claims(runner, source, [=](const Result<Plan>& claims) {
    if (!claims) return then(claims);
    const auto homes = choose_homes(claims->sink, claims->source, chosen, source.name);
    if (!homes) return then(std::unexpected(homes.error()));
    then(Plan{claims->sink, claims->source, chosen, *homes});
  });
}

void agree_homes(Runner& runner, const Source& source, Plan plan, Callback<ring::Homes> then) {
  std::make_shared<Agreement>(runner, source, std::move(plan), std::move(then))->change_source();
}

void take_back_homes(Runner& runner, std::function<void()> then) {
  // Any unconditional change has that effect.
  change_homes(runner, {}, {}, [then = std::move(then)](const Result<port::PolicyReply>&) { then(); });
}

void serve_atomic_buckets(LocalSite& local) {
  Runner& runner = local.runner();
  runner.serve<wire::AtomicBuckets>(
      [&runner](NodeId, wire::AtomicBuckets, const OnBuckets& then) { list_stored_buckets(runner, then); });
  local.serve_sites<wire::AtomicBuckets>(
      [&runner](const Caller&, wire::AtomicBuckets, const OnBuckets& then) { list_atomic_buckets(runner, then); });
}

}  // namespace starling::sites::homes
