#pragma once

#include <optional>

#include "membership/courier.hpp"

namespace starling::membership {

/// Datagrams of another cluster: a node's configuration names the wrong address. The sender is told
/// so, with an answer no larger than the question; our log says it once in a while, not each time.
class Strangers {
 public:
  void on_datagram(Address from, const wire::Datagram& datagram, std::size_t bytes, Courier& courier, Instant now,
                   port::Outbox& out);
  /// Returns the last node of another cluster that pinged this one, if it did so recently.
  std::optional<Address> recent_caller(Instant now) const {
    return now < caller_until_ ? std::optional(caller_) : std::nullopt;
  }
  /// Returns whether another cluster has recently looked for one of its members at this node's address.
  bool expects_member(Instant now) const { return now < expected_until_; }

 private:
  Instant expected_until_{};
  Address caller_;
  Instant caller_until_{};
  Instant quiet_until_{};
};

/// Returns whether a datagram is the probe of a known member, which its sender expects at this address.
bool probes_member(BytesView datagram);

}  // namespace starling::membership
