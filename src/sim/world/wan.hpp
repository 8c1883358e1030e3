#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/check/linkage.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// The network between sites, and the part of the driver that calls over it. A call gets exactly one answer, and times
/// out if it makes no progress. Its request may still arrive after that. A caller stays with one node until a call
/// fails.
class Wan {
 public:
  Wan(Agenda& agenda, Random random) : agenda_(agenda), random_(random) {}
  Wan(const Wan&) = delete;
  Wan& operator=(const Wan&) = delete;

  /// Connects the next site, which must run on the same agenda.
  void attach(World& world);
  std::size_t sites() const { return sites_.size(); }
  World& world(SiteIndex site) { return *sites_.at(site); }
  static std::string name_of(SiteIndex site) { return "site" + std::to_string(site); }
  static port::SiteEndpoint endpoint_of(SiteIndex site) { return {{name_of(site) + ":4701"}}; }

  /// Returns the delays, rates and cuts, by site.
  Links& ways() { return ways_; }
  /// Returns the payload of all requests and answers that were sent this way.
  std::uint64_t bytes_sent(Route route) { return bytes_sent_[route]; }

  Duration round_trip = 2ms;
  /// Returns a further delay for an answer with this payload.
  std::function<Duration(BytesView)> delay_of_answer;
  std::set<Route> falsified;  ///< half the answers that take these ways are replaced by wrong ones

 private:
  struct Call {
    Route route;  ///< of the request
    HostIndex caller{};
    port::SiteCall request;
    Host::SiteAnswered answered;  ///< empty once it was called
    Instant deadline{};
  };
  using CallPtr = std::shared_ptr<Call>;

  void call(SiteIndex from, HostIndex caller, port::SiteCall request, Host::SiteAnswered answered);
  void serve(const CallPtr& call);
  void respond(const CallPtr& call, Result<Bytes> answer);
  Result<Bytes> falsify(const Call& call, Bytes answer);
  void time_out(const CallPtr& call);
  /// Returns the node that the caller is connected to, or null if none is ready.
  Host* connect(const Call& call);
  /// Queues the bytes, and returns when they arrive unless the way is cut.
  Instant transmit(Route route, std::size_t bytes);
  void deliver(Route route, Instant at, Agenda::Action action, Duration backoff = 200ms);

  Agenda& agenda_;
  Random random_;
  Links ways_;
  std::vector<World*> sites_;
  std::map<std::pair<Route, HostIndex>, Host*> connections_;  ///< by caller
  std::map<Route, std::uint64_t> bytes_sent_;
};

}  // namespace starling::sim
