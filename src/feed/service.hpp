#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "feed/name_source.hpp"
#include "feed/polls.hpp"
#include "feed/position_cache.hpp"

namespace starling::feed {

/// Serves the change feed to clients, and to the sites that copy this cluster's atomic keys.
///
/// The feed is a watch of whole partitions. A reader's position holds the dots that it has been given, so any node can
/// continue from it, and nothing is logged. The rules of sites::Runner apply.
class Service {
 public:
  /// `secret` is that of the founders. It never changes, so a position outlasts a rollover.
  /// `highest_round` returns wire::FindNamesReply::highest_round.
  Service(sites::LocalSite& local, const Secret& secret, std::function<std::uint64_t()> highest_round);

  NameSource& names() { return names_; }

  void on_client(port::ClientToken client, port::FeedRequest request);
  void on_client_gone(port::ClientToken client) { polls_.on_client_gone(client); }
  /// Call it about once a second.
  void poll();
  /// Ends the requests, so that their readers move to other nodes.
  void on_stop();

 private:
  /// One of the readers of a consumer. Each confirms its own position.
  struct Confirmer {
    std::string consumer;
    std::optional<Bytes> bucket;  ///< set if the consumer is limited to buckets
    port::FeedShare share;
    friend auto operator<=>(const Confirmer&, const Confirmer&) = default;
  };

  Result<> check_consumer(const port::FeedRequest& request) const;
  Result<> admit(const port::FeedRequest& request, const Poll::Account& account);
  /// Returns nothing if the request has a token that this node does not know.
  Result<std::optional<Position>> position_of(const port::FeedRequest& request);
  PositionCodec codec_of(BytesView bucket) const;
  PositionCodec codec_of(PartitionId partition) const;
  /// Completes the reply, and keeps the position for the next request.
  void set_position(port::FeedReply& reply, Position position, const port::FeedRequest& request);
  void on_site(ClusterId site, wire::SiteChanges request, const sites::Callback<wire::SiteChangesReply>& reply);
  wire::SiteChangesReply reply_to_site(Batch batch, const wire::SiteChanges& request) const;

  /// Lets the replicas reap the tombstones that a consumer's reader has received. Returns Poll::on_idle.
  std::function<Result<>(std::uint64_t)> confirm(const port::FeedRequest& request, const Position& position,
                                                 std::uint64_t delivered_ms);
  void send_confirmations(const Confirmer& reader);

  sites::LocalSite& local_;
  sites::Runner& runner_ = local_.runner();
  Secret secret_;
  NameSource names_;
  Polls polls_{runner_};
  PositionCache positions_;
  std::vector<ring::User> users_;  ///< at the last poll()
  /// For each reader that has confirmed within the last second: any newer confirmations.
  std::map<Confirmer, std::shared_ptr<const std::vector<wire::Confirmation>>> unsent_;
};

}  // namespace starling::feed
