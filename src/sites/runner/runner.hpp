#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "flow/timeout.hpp"
#include "port/step.hpp"
#include "sites/runner/callback.hpp"
#include "sites/runner/request_delta.hpp"
#include "sites/runner/source_baselines.hpp"
#include "wire/site_codec.hpp"

namespace starling::sites {

/// Runs code in callback style inside the core: it turns calls into effects, and their events into callbacks.
///
/// Each callback runs exactly once unless the node stops, and never before the call that took it has returned. Nothing
/// can be cancelled. All functions but serve() may be called only from a callback or from within run().
class Runner {
 public:
  Runner(NodeId self, std::uint64_t boot_nonce);

  NodeId self() const { return self_; }
  std::uint64_t boot_nonce() const { return boot_nonce_; }
  /// The results of these three are valid until the present callback returns.
  const port::View& view() const;
  const ring::Ring& ring() const { return view().ring; }
  port::Outbox& out() const;
  Instant now() const { return view().now; }
  wire::Moment moment(Instant at) const { return {boot_nonce_, static_cast<std::uint64_t>(at.since_start / 1ms)}; }

  void after(Duration delay, std::function<void()> then);
  /// Runs a command on this node's storage.
  template <class Answer>
  void store(storage::Command command, Callback<Answer> then) {
    start_store(std::move(command), expecting<storage::Answer>(std::move(then)));
  }
  /// Makes a client's request to this node. A port::Failure becomes its error.
  template <class Reply>
  void request(port::ClientRequest request, Callback<Reply> then) {
    start_request(std::move(request), expecting<port::ClientReply>(std::move(then)));
  }
  /// Asks a member of this cluster, which may be this node. Fails if the member is unreachable, or has not answered a
  /// few seconds after `wait` although its connection is free.
  template <class Request>
  void ask(NodeId node, Request request, Callback<typename Request::Reply> then, Duration wait = {}) {
    start_ask(node, std::move(request), expecting<wire::SiteMessage>(std::move(then)), wait);
  }
  /// Sets the handler for ask(), which must call its callback once.
  template <class Request>
  void serve(std::function<void(NodeId from, Request, Callback<typename Request::Reply>)> handler) {
    handlers_.add<Request>(std::move(handler));
  }
  /// Asks another site. `source` is its id, or zero if that is not known yet.
  template <class Request>
  void call(port::SiteRoute route, ClusterId source, Request request, Callback<typename Request::Reply> then) {
    start_call(std::move(route), source, std::move(request), expecting<wire::SiteMessage>(std::move(then)));
  }
  /// Calls back when the disk has space for so much background work (flow/work.hpp), in the order of the calls.
  void admit(std::uint64_t work, Callback<void> then);

  /// Runs `work` as part of the node's present step.
  void run(const port::View& view, port::Outbox& out, const std::function<void()>& work);

  // The node's events.
  void on_timer(port::Ticket ticket);
  void on_stored(port::Ticket ticket, Result<storage::Answer> answer);
  void on_answer(port::SiteAnswer answer);
  void on_message(NodeId from, const wire::FeedRequest& request);
  void on_message(NodeId from, const wire::FeedReply& reply);
  void on_peer_lost(NodeId peer);
  /// Fails the requests to members that are overdue. Call it about once a second.
  void poll();

  // These two need no run(). A timer takes a request to the node, and another its answer back.
  /// Returns the request() that the node must begin at this timer, if there is one.
  std::optional<port::ClientAsked> take_request(port::Ticket timer, WallTime wall);
  /// Takes the node's answer to such a request, and returns the effect that replaces it.
  port::ArmTimer take_answer(port::AnswerClient answer, Instant now);

 private:
  using OnMessage = Callback<wire::SiteMessage>;
  struct Question {
    NodeId node;
    flow::Timeout timeout;
    OnMessage then;
  };
  struct Call {
    port::SiteRoute route;
    std::shared_ptr<SourceBaselines> baselines;  ///< null if the messages name none
    OnMessage then;
  };

  void start_store(storage::Command command, Callback<storage::Answer> then);
  void start_request(port::ClientRequest request, Callback<port::ClientReply> then);
  void start_ask(NodeId node, wire::SiteMessage request, OnMessage then, Duration wait);
  void start_call(port::SiteRoute route, ClusterId source, const wire::SiteMessage& request, OnMessage then);
  void start_call(port::SiteRoute route, const wire::SiteMessage& request, wire::Version version, OnMessage then);
  void send_call(Call call, Bytes payload);
  void fetch_baselines(const Call& answered, std::uint64_t digest);
  void answer_soon(OnMessage then, Result<wire::SiteMessage> reply);
  void fail_questions(const std::function<bool(Question&)>& has_failed, const char* why);

  NodeId self_;
  std::uint64_t boot_nonce_;
  const port::View* view_{};
  port::Outbox* out_{};
  port::Tickets tickets_{port::Room::feed};
  std::uint64_t last_request_;
  Handlers<NodeId> handlers_;

  std::deque<std::function<void()>> ready_;  ///< runs before run() returns
  std::map<port::Ticket, std::function<void()>> timers_;
  std::map<port::Ticket, Callback<storage::Answer>> commands_;
  std::map<port::Ticket, port::ClientRequest> queued_requests_;
  std::map<port::ClientToken, Callback<port::ClientReply>> requests_;
  std::map<wire::RequestId, Question> questions_;
  std::map<port::Ticket, Call> calls_;
  DeltaSender deltas_;
  std::map<ClusterId, std::shared_ptr<SourceBaselines>> source_baselines_;  ///< of the links
  std::map<ClusterId, Instant> older_until_;  ///< the sites that have lately refused the newest version
};

}  // namespace starling::sites
