#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "port/sites.hpp"
#include "ring/policy.hpp"

/// The commands about links that need the other site (part of port/client.hpp). Each can be repeated.
namespace starling::port {

/// Checks the other cluster, registers this one as its consumer, agrees on the homes, and adds the link to the policy.
struct LinkAddRequest {
  std::string name;
  SiteEndpoint endpoint;
  /// Who keeps a bucket that has atomic keys at both sites: `name`, or "here". Empty: such a bucket is refused.
  std::string home{};
  /// Changes the endpoint of an existing link instead, once the same cluster answers there. Empty parts stay.
  bool update{};
  bool force{};  ///< adds the link although it would delete or replace this site's data
  std::optional<ring::Requester> requester{};
};
struct LinkAddReply {
  ClusterId cluster;       ///< of the source
  std::string consumer{};  ///< this cluster's name there
  bool changed{};
  std::vector<std::string> warnings{};
};

/// Ends a pause, unless that would delete or replace values at the site that has written them. Answered by a
/// PolicyReply.
struct LinkResumeRequest {
  std::string name;
  ring::SitesChange::Scope scope{};
  bool force{};  ///< compares nothing
  std::optional<Duration> timeout{};
  std::optional<ring::Requester> requester{};
};

/// Waits until the writes that were done before the first request have crossed, in each direction that is linked.
/// Fails for an unknown name, and for a link that is paused or refused.
struct LinkWaitRequest {
  std::string name{};                 ///< of a link or consumer; empty: all sites
  Bytes cursor{};                     ///< of the previous reply
  std::optional<Duration> timeout{};  ///< the reply comes before it ends, and within a few seconds
};
struct LinkWaitReply {
  struct Pending {
    std::string name;
    bool consumer{};  ///< as in wire::LinkReport
    std::uint32_t partitions{};
    std::uint64_t bytes{};
    std::string problem{};
    Bytes key{};  ///< as in LinkStatus
  };
  std::vector<Pending> pending;  ///< empty: all have crossed
  Bytes cursor{};                ///< empty if nothing is pending
};

/// Compares the next part of this cluster's data with a link's source. One request takes a few seconds.
struct LinkVerifyRequest {
  std::string name{};  ///< may be empty if there is only one link
  Bytes cursor{};      ///< of the previous reply
  bool repair{};       ///< starts a resync of each partition that differs
};
/// The numbers are those of this part.
struct LinkVerifyReply {
  struct Difference {
    enum class Kind : std::uint8_t { only_here, only_there, unequal };
    Bytes key;  ///< ring::Key::bytes
    Kind kind{};
  };
  std::string name;
  std::uint64_t keys{};                   ///< that were compared
  std::uint64_t in_flight{};              ///< keys that differ only by writes that are still crossing
  std::uint64_t differing{};              ///< keys that differ otherwise
  std::vector<Difference> differences{};  ///< the first hundred of them
  std::uint32_t partitions_left{};
  Bytes cursor{};  ///< empty: that was the last part
};

}  // namespace starling::port
