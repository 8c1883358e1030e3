#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sim/check/linkage.hpp"
#include "sim/world/wan.hpp"

namespace starling::sim {

/// Several clusters on one agenda, with the commands and disasters that concern a link or a whole site. It records
/// these for the checker. A link has the name of its source, as in Wan::name_of().
class LinkedWorlds {
 public:
  using Done = std::function<void(Result<>)>;
  struct Snapshot {
    SiteIndex site{};
    Instant taken;
    std::vector<DirectoryCopy> disks{};
  };

  explicit LinkedWorlds(std::uint64_t seed) : random_(~seed * 127), wan_(*agenda_, random_.fork()) {}

  /// Returns `config` for the next site. The caller makes that world, and passes it to Wan::attach().
  WorldConfig next_site(WorldConfig config) const;
  Wan& wan() { return wan_; }
  World& world(SiteIndex site) { return wan_.world(site); }
  std::size_t sites() const { return wan_.sites(); }
  Agenda& agenda() { return *agenda_; }
  Instant now() const { return agenda_->now(); }
  const Linkage& linkage() const { return linkage_; }

  /// Sends a request to a random node of the site that is ready, and calls `done` later.
  void ask(SiteIndex site, port::ClientRequest request, std::function<void(Result<port::ClientReply>)> done);
  /// Likewise, but runs the worlds until the reply is there.
  Result<port::ClientReply> ask(SiteIndex site, port::ClientRequest request);

  /// Like the first ask(), for a reply that says nothing more.
  void command(SiteIndex site, port::ClientRequest request, const Done& done);
  /// Pauses, resumes, suspends or removes the link and the consumer that `site` has for `other`.
  void change(SiteIndex site, ring::SitesChange::Kind kind, SiteIndex other, const Done& done);
  /// Runs `link resume`, and repeats it with --force if it stops.
  void resume(SiteIndex site, SiteIndex other, const Done& done);
  /// These run `link add --force` and `link remove --direction from` at the sink.
  void add(Route route, const Done& done);
  void remove(Route route, const Done& done);
  /// Runs `link wait` at one end of the link. It fails at the deadline.
  void wait(Route route, SiteIndex at, Instant deadline, const Done& done);
  /// Returns the name that `site` has for `other`. A pure source has chosen it by itself.
  std::string name_at(SiteIndex site, SiteIndex other);
  /// Returns whether all ready nodes at both ends know of the link.
  bool is_known_to_all(Route route);
  /// Resumes all that an operator has suspended, and runs the worlds meanwhile.
  Result<> resume_paused();
  /// Runs the worlds until a command has called its argument, and returns the result.
  Result<> finish(const std::function<void(Done)>& start);

  /// Lets nothing pass this way until the matching mend(). Calls in both directions then fail.
  void cut(Route route);
  void mend(Route route);
  /// Ends all cuts, delays and limits.
  void mend_all();

  void kill(SiteIndex site);
  Snapshot snapshot(SiteIndex site);
  /// Restarts all nodes of a site from the snapshot.
  void roll_back(const Snapshot& snapshot);

 private:
  void continue_wait(Linkage::Period period, SiteIndex at, Bytes cursor, const Done& done);
  /// Keeps Linkage::awaited or `pulled` up to date. `current` is the index of the route's period there.
  void watch_link(Route route, bool counts_suspended, std::optional<std::size_t> current);

  std::shared_ptr<Agenda> agenda_ = std::make_shared<Agenda>();
  Random random_;
  Wan wan_;
  Linkage linkage_;
};

}  // namespace starling::sim
