#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "gateway/state/gateway.hpp"

namespace starling::gateway {

class Guard;
class Scheduler;

template <class... Results>
using Then = std::function<void(Results...)>;

/// What a core request is for. Selects a row of the retry table in task.cpp. `wait` is a client's request that is
/// mostly idle, so that thousands can share a connection. `optional` delays a result that does not depend on it.
enum class Purpose : std::uint8_t { client, wait, upload_record, idempotency_record, chunk, sweep, optional };

/// A running operation, of one step or many. Each step names its continuation, and none runs after the task has
/// finished.
class Task {
 public:
  /// State that lives as long as its task, so that continuations can refer to it.
  struct State {
    virtual ~State() = default;
  };

  Task(Scheduler& scheduler, const Operation& operation, std::uint64_t tag);
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;

  Gateway& gateway() const;
  Guard& guard() const;
  Call& call() { return call_; }
  const Options& options() const { return call_.options; }
  bool signs() const { return call_.secret.has_value(); }

  template <class T, class... Arguments>
  T& make(Arguments&&... arguments) {
    return static_cast<T&>(*states_.emplace_back(std::make_unique<T>(*this, std::forward<Arguments>(arguments)...)));
  }

  /// Sends a core request, retries it as its purpose allows, and passes on the last reply.
  void send(Purpose purpose, port::ClientRequest&& request, Then<port::ClientReply&&> then);
  /// Sends a client's request whose reply is the result.
  void forward(port::ClientRequest&& request);
  /// Like send(), with the operation's timeout. A failure goes to fail(). get() also returns expired and overwritten
  /// values: chunks have to stay for as long as their manifest is stored.
  void get(Purpose purpose, ring::Key key, port::QuorumLevel r, Then<port::GetReply&&> then);
  void put(Purpose purpose, port::PutRequest request, Then<port::PutReply&&> then);

  /// Continues once so many bytes of the value have arrived, or all of it.
  void await_body(std::size_t bytes, Then<> then);
  /// Supplies the whole value of an operation that is not streamed.
  void set_body(Bytes body);
  Bytes take_body(std::size_t bytes_max);
  BytesView peek_body(std::size_t bytes_max) const { return BytesView(body_).substr(body_taken_, bytes_max); }
  std::size_t body_bytes() const { return body_.size() - body_taken_; }
  bool body_ended() const { return body_ended_; }

  /// Continues once the client has read most of its output.
  void await_reader(Then<> then);
  /// Charges the budget until the bytes are written or the task ends. Fails the task and returns false if it is spent.
  bool reserve(std::size_t bytes);
  /// Like reserve(), without the charge.
  bool admit(std::size_t bytes);
  /// Returns whether another read of unknown size may start.
  bool may_read() const;
  /// Has the node admit the next request together with so many more, which the task sends once that has succeeded.
  /// Fails the task and returns false if too many wait already.
  bool announce(std::size_t steps);
  /// Fails with OVERLOADED if the client cannot be given further values.
  Result<> admit_output(std::size_t bytes = 0) const;

  /// Delivers a part. Returns false if it was a failure, or became one for lack of memory.
  /// A get of a batch names its `key` if the task signs().
  bool emit(std::size_t index, port::ClientReply&& reply, BytesView key = {});
  void emit(Data data);
  void finish(Outcome&& outcome);
  void finish_with(port::ClientReply&& reply);
  /// Finishes with an error, or calls `on_failure` if that is set.
  void fail(Error error);
  /// Passes the next result to `then` instead of the client. The task goes on, without the steps then in flight.
  void divert_result(Then<Outcome&&> then) { on_result_ = std::move(then); }

  Then<> on_failure;
  /// Of the client's write. An upload's records and chunks fall back to it while no majority can be reached.
  port::QuorumLevel write_level;

 private:
  friend class Scheduler;

  /// A core request in flight.
  struct Step {
    Task* task{};
    Purpose purpose{};
    Then<port::ClientReply&&> then;
    int attempts{};
    int stage{};
    std::unique_ptr<port::ClientRequest> retry{};  ///< a copy, unless this is the last attempt
    Charge charge{};
    std::uint16_t pause_ms{};  ///< as in port::Priority
  };

  template <class Reply>
  Then<port::ClientReply&&> or_fail(Then<Reply&&> then);
  void attempt(port::ClientRequest&& request, Step&& step);
  void on_reply(Step& step, port::ClientReply&& reply);
  void end_if_idle();
  bool wants_body() const { return body_bytes() < body_wanted_; }
  void add_body(BytesView bytes, bool last);
  void resume();
  void stop_download();

  Scheduler& scheduler_;
  std::list<Task>::iterator place_;
  Call call_;
  std::vector<std::unique_ptr<State>> states_;
  std::size_t held_{};
  std::size_t steps_{};  ///< in flight
  std::uint32_t steps_done_{};
  std::uint32_t steps_left_{};
  Bytes body_;
  std::size_t body_taken_{};
  std::size_t body_wanted_ = 1;
  Then<> on_body_;
  Then<> on_reader_;
  Then<Outcome&&> on_result_;
  int stage_{};  ///< counts the diverted results
  bool body_ended_{};
  bool downloading_{};
  bool finished_{};
};

}  // namespace starling::gateway
