#pragma once

#include <cstdint>
#include <optional>

#include "ring/homes.hpp"
#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"
#include "wire/home_messages.hpp"

/// Reads and changes the homes at both ends of a link.
namespace starling::sites::homes {

/// A decoded wire::SiteHomesReply.
struct SourceHomes {
  ring::Homes homes;
  Epoch epoch;
  std::uint64_t time_ms{};
  std::uint64_t crossed_ms{};
  std::int64_t skew_ms{};   ///< as in wire::LinkReport
  bool is_older_release{};  ///< or it does not know its time yet
  std::uint64_t pending_resume{};
};

inline const ring::Homes& own_homes(const Runner& runner) { return runner.ring().policy().sites.homes; }

/// Changes this cluster's homes by a majority of its members.
void change_homes(Runner& runner, ring::HomesChange change, std::optional<ring::Requester> requester,
                  Callback<port::PolicyReply> then);
/// Does so for a change that may stem from a failover, which the policy then records. `author` is as in
/// port::PolicyRequest.
void change_homes(Runner& runner, ring::HomesChange change, ring::Failover failover, std::string author,
                  std::optional<ring::Requester> requester, Callback<port::PolicyReply> then);

/// Sends the request, and fills in its `known` and `crossed_ms`.
void call_homes(Runner& runner, const Source& source, wire::SiteHomes request, Callback<SourceHomes> then);
/// Merges each end's homes into the other's until they are equal. Homes thus also spread against a link's direction.
void exchange_homes(Runner& runner, const Source& source, Callback<SourceHomes> then);

/// Answers wire::SiteHomes.
void serve_homes(LocalSite& local);

}  // namespace starling::sites::homes
