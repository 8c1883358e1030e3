#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "atomic/router.hpp"

namespace starling::atomic {

/// Holds the reads that wait for a key's version to change. Each is answered with the result of an ordinary read that
/// began after it arrived, so it is linearizable. All watches of a key share these reads.
///
/// A read subscribes at the majority that answers it. The majority that chooses the next value has one of them, which
/// then prompts the next read. So an idle watch costs nothing until its deadline.
class Watches {
 public:
  explicit Watches(Router& router) : router_(router) {}

  void on_client(port::ClientToken client, port::AtomicRequest request, Step& step);
  void on_message(const wire::AtomicChanged& changed, Step& step);
  /// Reads again the keys of a replica whose subscriptions or messages may be lost, or all keys.
  void read_again(std::optional<NodeId> replica, Step& step);
  /// Answers from the reads that have ended, and begins those that are due.
  void poll(Step& step);
  void refuse_all(const Error& error, Step& step);

  /// Returns when poll() has a read to begin.
  std::optional<Instant> due() const;

 private:
  struct Watch {
    port::ClientToken client;
    std::uint64_t version{};
    Instant deadline;
  };
  struct Watched {
    std::vector<Watch> watches{};  ///< in order of arrival
    std::size_t covered{};         ///< so many arrived before the read in flight; 0 if there is none
    Instant next_read{Duration::max()};
  };

  /// Has the key read by this time at the latest.
  void schedule(const ring::Key& key, Watched& watched, Instant at);
  void on_read(const ring::Key& key, const port::ClientReply& reply, Step& step);

  Router& router_;
  std::map<ring::Key, Watched> keys_;
  std::set<std::pair<Instant, ring::Key>> schedule_;  ///< of the keys without a read in flight
  std::size_t count_{};
};

}  // namespace starling::atomic
