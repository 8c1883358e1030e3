#pragma once

#include <cstdint>
#include <optional>

#include "base/error.hpp"
#include "port/client.hpp"

namespace starling::coordinator {

/// Tallies votes over one preference list, or over the two of a partition that moves; voters are
/// named by their place among all of them. Won once so many of each list have said yes as it needs,
/// lost as soon as in one of them too few are left that could. A voter's first vote stands, so
/// repeated messages change nothing. Dynamo §4.5; for two lists, docs/internals/architecture.md.
class Quorum {
 public:
  /// Voters of one list, a bit for each.
  struct Electorate {
    std::uint32_t voters{};
    std::uint32_t needed{};

    bool is_met_by(std::uint32_t some) const { return count(some & voters) >= needed; }
  };

  /// One list.
  Quorum(std::uint32_t voters, std::uint32_t needed);
  Quorum(std::uint32_t voters, Electorate first, Electorate second);

  /// False if it had voted before.
  bool yes(std::uint32_t voter);
  bool no(std::uint32_t voter);

  bool voted(std::uint32_t voter) const { return ((yes_ | no_) & bit(voter)) != 0; }
  bool said_yes(std::uint32_t voter) const { return (yes_ & bit(voter)) != 0; }
  bool said_no(std::uint32_t voter) const { return (no_ & bit(voter)) != 0; }

  std::uint32_t votes() const { return count(yes_); }
  bool won() const { return won_with(0); }
  bool lost() const { return lost_with(0); }
  /// The same, if others vouch for these voters.
  bool won_with(std::uint32_t vouched) const { return suffice(yes_ | vouched); }
  bool lost_with(std::uint32_t vouched) const { return !suffice(~no_ | vouched); }
  bool all_voted() const { return count(yes_ | no_) == voters_; }

  bool suffice(std::uint32_t voters) const { return first_.is_met_by(voters) && second_.is_met_by(voters); }
  /// The first list, if any, that these voters are too few of.
  std::optional<Electorate> in_want(std::uint32_t voters) const;
  /// What the first list needs.
  std::uint32_t needed() const { return first_.needed; }

  static std::uint32_t bit(std::uint32_t voter) { return 1U << voter; }
  /// For plain x86-64 std::popcount is a call of the compiler's library, and voters are few.
  static std::uint32_t count(std::uint32_t voters) {
    std::uint32_t many = 0;
    for (; voters != 0; voters &= voters - 1) ++many;
    return many;
  }

 private:
  std::uint32_t voters_;
  Electorate first_;
  Electorate second_;
  std::uint32_t yes_{};
  std::uint32_t no_{};
};

/// R or W as a number. Standard stands for what the node is configured with, and that for a quorum
/// where nothing is; all for the whole list as it is, quorum for its majority. `invalid` with the
/// bound for 0 and for more than the list has.
Result<std::uint32_t> resolve(port::QuorumLevel level, port::QuorumLevel standard, std::uint32_t replicas);

}  // namespace starling::coordinator
