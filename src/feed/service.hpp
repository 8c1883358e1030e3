#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sites/local/local_site.hpp"
#include "wire/changes.hpp"

namespace starling::feed {

struct Batch;
struct Position;

/// Serves the change feed to clients, and to the sites that copy this cluster's atomic keys.
///
/// The feed is a watch of whole partitions. A reader's position holds the dots that it has been given, so any node can
/// continue from it, and nothing is logged. The rules of sites::Runner apply.
class Service {
 public:
  /// `secret` is that of the founders. It never changes, so a position outlasts a rollover.
  /// `highest_round` returns wire::FindNamesReply::highest_round.
  Service(sites::LocalSite& local, const Secret& secret, std::function<std::uint64_t()> highest_round);

  void on_client(port::ClientToken client, port::FeedRequest request);
  /// Ends the requests, so that their readers move to other nodes.
  void on_stop();

 private:
  struct Poll;

  Result<> admit() const;
  Result<> check_consumer(const port::FeedRequest& request) const;
  Result<Position> position_of(const port::FeedRequest& request) const;
  Bytes scope_of(BytesView bucket) const;
  Bytes scope_of(PartitionId partition) const;
  void on_site(ClusterId site, wire::SiteChanges request, const sites::Callback<wire::SiteChangesReply>& reply);
  wire::SiteChangesReply reply_to_site(Batch batch, const wire::SiteChanges& request) const;

  /// Reads after `delay`, and again after each write, until there is something to tell or the poll's time is up.
  void start(Poll poll, Duration delay);
  void read(std::uint64_t number);
  void on_batch(std::uint64_t number, Batch batch, Instant began);

  /// Lets the replicas reap the tombstones that a named reader has received.
  void confirm(const std::string& consumer, const Position& position, std::uint64_t delivered_ms);
  void send_confirmations(const std::string& consumer);

  sites::LocalSite& local_;
  sites::Runner& runner_ = local_.runner();
  Secret secret_;
  std::map<std::uint64_t, std::shared_ptr<Poll>> polls_;
  std::uint64_t last_poll_{};
  /// For each consumer that has confirmed within the last second: any newer confirmations.
  std::map<std::string, std::vector<wire::Confirmation>> unsent_;
};

}  // namespace starling::feed
