#include "sites/commands/site_map.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "sites/commands/collisions.hpp"

namespace starling::sites {
namespace {

/// Bounds the work that wrong answers can cause.
constexpr std::size_t mapped_sites_max = 64;

std::vector<ClusterId> sources_of(const SiteMap::Site& site) {
  std::vector<ClusterId> sources;
  for (const auto& [source, hops] : site.neighbours.value_or(wire::Neighbours()).upstream)
    if (hops == 0) sources.push_back(source);
  return sources;
}

/// Returns whether both ends have answered, and neither has said that the link is missing or paused.
bool is_running(const SiteMap& map, Flow flow) {
  if (!map.sites.contains(flow.source) || !map.sites.contains(flow.sink)) return false;
  const SiteMap::Site& source = map.sites.at(flow.source);
  const SiteMap::Site& sink = map.sites.at(flow.sink);
  return (!source.neighbours || std::ranges::contains(source.neighbours->served, flow.sink)) &&
         (!sink.neighbours || (std::ranges::contains(sources_of(sink), flow.source) &&
                               !std::ranges::contains(sink.neighbours->paused, flow.source)));
}

/// Returns `first`, and the sites to which the links that `follows` selects lead from there.
std::set<ClusterId> downstream_of(ClusterId first, const SiteMap& map, const std::function<bool(Flow)>& follows) {
  std::set<ClusterId> found{first};
  for (std::vector<ClusterId> next{first}; !next.empty();) {
    const auto consumers = map.consumers.find(next.back());
    next.pop_back();
    if (consumers == map.consumers.end()) continue;
    for (const ClusterId sink : consumers->second)
      if (follows({consumers->first, sink}) && found.insert(sink).second) next.push_back(sink);
  }
  return found;
}

/// Asks the sites in rounds, each one link further upstream.
class SiteMapper : public std::enable_shared_from_this<SiteMapper> {
 public:
  SiteMapper(Runner& runner, ClusterId other, std::vector<Flow> flows, Callback<SiteMap> then)
      : runner_(runner), other_(other), flows_(std::move(flows)), then_(std::move(then)) {}

  void start(SiteMap::Site own, const port::SiteEndpoint& endpoint) {
    const ring::Ring& ring = runner_.ring();
    add(ring.cluster(), std::move(own));
    for (const ring::Consumer& consumer : ring.policy().sites.consumers)
      if (consumer.is_site()) map_.consumers[ring.cluster()].insert(consumer.cluster);
    for (const ring::Link& link : ring.policy().sites.links)
      unasked_[link.cluster] = {port::endpoint_of(link), {link.cluster}};
    ask({endpoint, {other_}});
  }

 private:
  bool has_asked(ClusterId site) const { return map_.sites.contains(site) || map_.silent.contains(site); }

  void add(ClusterId id, SiteMap::Site site) {
    map_.consumers[id].insert_range(site.neighbours.value_or(wire::Neighbours()).served);
    for (const ClusterId source : sources_of(site)) {
      map_.consumers[source].insert(id);
      if (site.path.sites.size() <= wire::site_hops_max && unasked_.try_emplace(source, site.path).second)
        unasked_.at(source).sites.push_back(source);
    }
    map_.sites[id] = std::move(site);
  }

  void ask(const SitePath& path) {
    ++open_;
    call_along(runner_, path, wire::SiteHello{.inspect = true},
               std::bind_front(&SiteMapper::on_hello, shared_from_this(), path));
  }

  void on_hello(const SitePath& path, Result<wire::SiteHelloReply> hello) {
    const ClusterId id = path.sites.back();
    if (hello && hello->seen.size() != runner_.ring().partitions())
      hello = fail(ErrorCode::unavailable, "the other site has not described each partition");
    if (!hello && id == other_) return then_(std::unexpected(hello.error()));
    if (hello)
      add(id, {path, std::move(hello->seen), std::move(hello->neighbours), std::move(hello->consumer)});
    else
      map_.silent.insert(id);
    if (--open_ == 0) next_round();
  }

  void next_round() {
    const auto is_mapped = [this](Flow flow) {
      return std::ranges::all_of(map_.reached_by(flow), [this](ClusterId site) { return has_asked(site); });
    };
    if (!std::ranges::all_of(flows_, is_mapped))
      for (const auto& [site, path] : std::exchange(unasked_, {}))
        if (!has_asked(site) && map_.sites.size() + map_.silent.size() + open_ < mapped_sites_max) ask(path);
    if (open_ == 0) then_(std::move(map_));
  }

  Runner& runner_;
  ClusterId other_;
  std::vector<Flow> flows_;
  Callback<SiteMap> then_;
  SiteMap map_;
  std::map<ClusterId, SitePath> unasked_;
  std::size_t open_{};
};

}  // namespace

std::set<ClusterId> SiteMap::reached_by(Flow flow) const {
  const std::set<ClusterId> anyway = downstream_of(flow.source, *this, std::bind_front(is_running, std::cref(*this)));
  return downstream_of(flow.sink, *this, [&](Flow next) { return !anyway.contains(next.sink); });
}

void map_sites(LocalSite& local, const homes::Source& other, std::vector<Flow> flows, Callback<SiteMap> then) {
  const auto mapper = std::make_shared<SiteMapper>(local.runner(), other.id, std::move(flows), then);
  survey_all(local,
             [&local, mapper, endpoint = other.endpoint, then](Result<std::vector<wire::PartitionDots>> own_seen) {
               if (!own_seen) return then(std::unexpected(own_seen.error()));
               mapper->start({{}, *std::move(own_seen), local.progress().neighbours(local.runner().ring())}, endpoint);
             });
}

}  // namespace starling::sites
