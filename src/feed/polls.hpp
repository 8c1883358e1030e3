#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "feed/reader.hpp"
#include "feed/recent_writes.hpp"

namespace starling::feed {

/// A reader that has caught up searches at most this often, because a batch costs about as much as a write.
inline constexpr Duration search_interval = 125ms;

/// A request that waits for changes.
struct Poll {
  /// Polls are shared out among accounts. Those of other sites have places of their own.
  struct Account {
    bool is_site{};
    std::string name{};
    friend auto operator<=>(const Account&, const Account&) = default;
  };

  Account account;
  ReadOptions options;
  Instant deadline;
  std::optional<port::ClientToken> client{};
  std::vector<PartitionPass> partitions{};
  sites::Callback<Batch> reply{};
  /// Is called every few seconds, with a time at which the reader's own position had all writes. An error ends the
  /// poll.
  std::function<Result<>(std::uint64_t time_ms)> on_idle{};
};

/// Runs a node's polls: each reads whenever a write concerns it, until there is something to tell or its time is up.
///
/// The polls of one WriteScope wait together, with one request to each replica. The rules of sites::Runner apply.
class Polls {
 public:
  static constexpr std::size_t places = 256;

  explicit Polls(sites::Runner& runner) : runner_(runner) {}

  /// Finds a place for a poll. If all are taken, it ends one whose client has gone, or else one of an account that has
  /// more than its share. Fails with `overloaded` if there is none.
  Result<> admit(const Poll::Account& account);
  /// Takes an admitted poll, which does not read before `not_before`.
  void start(Poll poll, Instant not_before);
  /// Lets the client's poll end soon. It may only have closed its own direction, and so gets the usual answer.
  void on_client_gone(port::ClientToken client);
  /// Does the same for all polls of the account.
  void end_soon(const Poll::Account& account);
  void fail_all(const Error& error);
  /// Wakes the polls that are due, and forgets the scopes that nobody reads. Call it about once a second.
  void poll();

 private:
  struct Watch {
    wire::ChangeFilter filter;
    std::shared_ptr<ReplicaReports> reports;
    std::set<NodeId> asked{};           ///< are waiting for a change
    std::set<std::uint64_t> waiting{};  ///< the numbers of polls
    bool will_wake{};
    Instant used_at{};
  };
  struct Running : Poll {
    std::shared_ptr<Watch> watch{};
    Instant not_before{};
    std::uint64_t serial{};             ///< of the reports, when it last looked at them
    std::optional<Instant> wakes_at{};  ///< if it waits, and has no timer yet
    std::uint64_t waits{};              ///< counts its waits, so that the timer of an earlier one is ignored
    bool is_abandoned{};
  };

  std::shared_ptr<Watch> watch_of(const wire::ChangeFilter& filter);
  void abandon(std::uint64_t number);
  void wait(std::uint64_t number);
  void wake_after(Duration delay, std::uint64_t number);
  void ask_replicas(const std::shared_ptr<Watch>& watch);
  void wake_concerned(const std::shared_ptr<Watch>& watch);
  void read(std::uint64_t number);
  void on_batch(std::uint64_t number, Batch batch);
  void finish(std::uint64_t number, Result<Batch> result);

  sites::Runner& runner_;
  std::map<std::uint64_t, Running> polls_;
  std::uint64_t last_poll_{};
  std::map<Poll::Account, std::size_t> reads_;  ///< that are under way; none is 0
  std::map<WriteScope, std::shared_ptr<Watch>> watches_;
};

}  // namespace starling::feed
