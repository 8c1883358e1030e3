#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/time.hpp"

namespace starling::sim {

using HostIndex = std::size_t;
/// Names one of several linked clusters. A cluster on its own is site 0.
using SiteIndex = std::size_t;
inline constexpr std::size_t sites_max = 3;

/// Returns "n2", or "n2@1" for that host of site 1.
inline std::string host_label(SiteIndex site, HostIndex host) {
  return "n" + std::to_string(host) + (site == 0 ? "" : "@" + std::to_string(site));
}

/// Returns how long so many bytes take at a rate per second.
inline Duration time_at(std::uint64_t rate, std::uint64_t bytes) {
  return Duration(1s) * static_cast<Duration::rep>(bytes) / static_cast<Duration::rep>(rate);
}

/// How the network is everywhere. A fault that makes it worse adds to it, and takes the same away again:
/// so what overlaps adds up, and each part of it ends in its own time.
struct Weather {
  Duration delay_min = 100us;
  Duration delay_spread = 400us;
  std::uint32_t late_per_mille = 5;  ///< some take much longer, so that datagrams overtake each other
  Duration late_max = 30ms;
  std::uint32_t loss_per_mille = 0;  ///< of datagrams
  std::uint32_t twice_per_mille = 0;
  std::uint32_t corrupt_per_mille = 0;

  friend bool operator==(const Weather&, const Weather&) = default;
};

/// What is wrong with the way from one host to another. The way back is another. Adds up likewise.
class Links {
 public:
  /// Nothing gets through. Datagrams are lost, connections stall, and nothing tells their ends.
  void block(HostIndex from, HostIndex to) { ++links_[{from, to}].blocked; }
  void unblock(HostIndex from, HostIndex to) { --links_[{from, to}].blocked; }
  /// No datagram and no message reaches a node for now; it all arrives once that is over. Links go on.
  void clog(HostIndex from, HostIndex to) { ++links_[{from, to}].clogged; }
  void unclog(HostIndex from, HostIndex to) { --links_[{from, to}].clogged; }
  /// Everything takes so much longer.
  void slow_down(HostIndex from, HostIndex to, Duration by) { links_[{from, to}].slowness += by; }
  void speed_up(HostIndex from, HostIndex to, Duration by) { links_[{from, to}].slowness -= by; }
  /// Large packets are lost and small ones pass, as where a tunnel has less room than the network cards believe.
  void narrow(HostIndex from, HostIndex to) { ++links_[{from, to}].narrow; }
  void widen(HostIndex from, HostIndex to) { --links_[{from, to}].narrow; }
  /// The connections share so many bytes per second, and queue for them.
  void limit(HostIndex from, HostIndex to, std::uint64_t rate) {
    Link& link = links_[{from, to}];
    link.rate = rate;
    if (rate == 0) link.busy_until = {};
  }
  bool is_limited(HostIndex from, HostIndex to) const { return find(from, to).rate != 0; }
  /// Queues bytes at a limited link, and returns when the last of them has left.
  Instant transmit(HostIndex from, HostIndex to, std::size_t bytes, Instant now) {
    Link& link = links_[{from, to}];
    return link.busy_until = std::max(link.busy_until, now) + time_at(link.rate, bytes);
  }
  Instant busy_until(HostIndex from, HostIndex to) const { return find(from, to).busy_until; }
  void mend_all() { links_.clear(); }
  bool any_wrong() const { return !links_.empty(); }

  bool blocked(HostIndex from, HostIndex to) const { return find(from, to).blocked > 0; }
  bool lets_through(HostIndex from, HostIndex to, std::size_t bytes) const {
    const Link link = find(from, to);
    return link.blocked == 0 && (link.narrow == 0 || bytes <= narrow_bytes_max);
  }
  bool narrow_way(HostIndex from, HostIndex to) const { return find(from, to).narrow > 0; }
  bool clogged(HostIndex from, HostIndex to) const { return find(from, to).clogged > 0; }
  Duration slowness(HostIndex from, HostIndex to) const { return find(from, to).slowness; }

 private:
  /// What IPv6 promises to let through everywhere.
  static constexpr std::size_t narrow_bytes_max = 1280;

  struct Link {
    int blocked{};
    int clogged{};
    int narrow{};
    Duration slowness{};
    std::uint64_t rate{};
    Instant busy_until{};
  };
  Link find(HostIndex from, HostIndex to) const {
    const auto found = links_.find({from, to});
    return found == links_.end() ? Link{} : found->second;
  }

  std::map<std::pair<HostIndex, HostIndex>, Link> links_;
};

}  // namespace starling::sim
