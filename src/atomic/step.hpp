#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "base/ensure.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::atomic {

inline constexpr Duration timeout_max = 60s;  ///< of an operation, and of a watch

/// A promise of this node's acceptor, whose row is not encoded.
struct OwnPromise {
  wire::AtomicPromise promise;
  causal::Object row{};
};
using OwnReply = std::variant<wire::AtomicOutcome, OwnPromise, wire::AtomicChanged>;

/// The surroundings of one reaction. Within a node, the router calls the learner and the proposer, and the proposer
/// calls the acceptor. Their replies wait until the reaction has ended, so none finds a role in the middle of a change.
struct Step {
  const port::View& view;
  NodeId self;
  std::uint64_t& last_request;
  std::vector<OwnReply>& own_replies;
  port::Outbox& out;

  wire::RequestId next_request() { return {++last_request}; }
  Epoch version_of(const ring::Key& key) const { return view.ring.version(partition_of(key)); }
  PartitionId partition_of(const ring::Key& key) const { return view.ring.partition_of(key.token); }
  bool reachable(NodeId node) const { return node == self || view.peers.reachable(node); }

  template <class Message>
  void send(NodeId peer, Message&& message) {
    out.send(peer, std::forward<Message>(message));
  }
  /// Sends a reply to a peer, or to this node.
  template <class Reply>
  void reply(NodeId to, Reply&& message) {
    if (to == self)
      own_replies.emplace_back(std::forward<Reply>(message));
    else
      send(to, std::forward<Reply>(message));
  }
  template <class Command>
  void store(wire::RequestId request, Command&& command) {
    out.store({port::Room::atomic, request.value}, std::forward<Command>(command));
  }

  /// Decodes the key of a request. Fails unless this node is one of its replicas, in the sender's version of the ring.
  Result<ring::Key> owned_key(Bytes bytes, Epoch version) const {
    auto key = ring::Key::from_bytes(std::move(bytes));
    if (!key || !ring::is_register(key->kind)) return fail(ErrorCode::malformed, "the key is not an atomic key");
    if (version != version_of(*key) || !view.ring.owns(self, partition_of(*key)))
      return fail(ErrorCode::stale_ring, "the replicas of the key are changing; try again");
    return key;
  }
};

/// Returns the size of a request, for a Budget.
inline std::size_t bytes_of(const ring::Key& key, const wire::AtomicOperation& operation) {
  return key.bytes.size() + operation.value.size() + operation.receipts.size();
}

/// Bounds the requests that one role holds.
class Budget {
 public:
  Result<> take(std::size_t bytes, port::Outbox& out) {
    if (requests_ == requests_max || bytes_ + bytes > bytes_max) {
      out.notice(port::NoticeKind::request_overloaded);
      return fail(ErrorCode::overloaded, "too many atomic operations are waiting; try again later");
    }
    ++requests_;
    bytes_ += bytes;
    return {};
  }
  void release(std::size_t bytes) {
    ensure(requests_ > 0 && bytes <= bytes_, "a request is answered once");
    --requests_;
    bytes_ -= bytes;
  }
  std::size_t requests() const { return requests_; }

 private:
  static constexpr std::size_t requests_max = 16'384;
  static constexpr std::size_t bytes_max = std::size_t{64} * 1024 * 1024;

  std::size_t requests_{};
  std::size_t bytes_{};
};

/// Returns whether the cause usually ends within moments: a node is starting, or is learning a new ring.
inline bool is_transient(ErrorCode code) { return code == ErrorCode::not_ready || code == ErrorCode::stale_ring; }

/// Runs a reaction outside of the service's own events. The service gives it to the roles that wait at gates.
using RunLater = std::function<void(const port::View&, port::Outbox&, const std::function<void(Step&)>&)>;

}  // namespace starling::atomic
