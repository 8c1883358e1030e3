#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "feed/recent_writes.hpp"
#include "sites/local/local_site.hpp"

namespace starling::feed {

/// A replica's side of the feed: answers the searches of find_names(), and the requests that wait for a change.
class NameSource {
 public:
  /// `highest_round` returns wire::FindNamesReply::highest_round.
  NameSource(sites::LocalSite& local, std::function<std::uint64_t()> highest_round);

  /// Counts durable writes, and returns whether wake() must follow. Needs no sites::Runner::run().
  bool count(std::span<const storage::Written> writes);
  /// Answers the requests whose scope has changed, or whose wait is over.
  void wake();
  /// Publishes the writes if that is due. Call it about once a second.
  void poll();

 private:
  struct Waiter {
    std::uint64_t known{};
    Instant ends;
    sites::Callback<wire::FindNamesReply> then;
  };

  void on_request(NodeId from, wire::FindNames request, sites::Callback<wire::FindNamesReply> then);
  /// Returns a reply without searches.
  wire::FindNamesReply reply_for(const WriteScope& scope, std::uint64_t known) const;

  sites::LocalSite& local_;
  sites::Runner& runner_ = local_.runner();
  std::function<std::uint64_t()> highest_round_;
  RecentWrites writes_;
  Instant published_at_;
  std::map<WriteScope, std::vector<Waiter>> waiters_;  ///< none is empty
};

}  // namespace starling::feed
