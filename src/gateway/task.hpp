#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "gateway/gateway.hpp"

namespace starling::gateway {

class Channel;

template <class... Results>
using Then = std::function<void(Results...)>;

/// What a core request is for. Selects a row of the retry table in task.cpp.
enum class Purpose : std::uint8_t { client, upload_record, chunk, sweep };

/// An operation of several steps. Each step names its continuation, and none runs after the task has finished.
class Task {
 public:
  /// State that lives as long as its task, so that continuations can refer to it.
  struct State {
    virtual ~State() = default;
  };

  Task(Channel& channel, const Call& call, std::size_t bytes);
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;

  Gateway& gateway() const;
  const Options& options() const { return call_.options; }
  bool signs() const { return call_.secret.has_value(); }

  template <class T, class... Arguments>
  T& make(Arguments&&... arguments) {
    return static_cast<T&>(*states_.emplace_back(std::make_unique<T>(*this, std::forward<Arguments>(arguments)...)));
  }

  /// Sends a core request, retries it as its purpose allows, and passes on the last reply.
  void send(Purpose purpose, port::ClientRequest request, Then<port::ClientReply&&> then);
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
  /// Returns whether another read of unknown size may start.
  bool may_read() const;
  /// Fails with OVERLOADED if the client cannot be given further values.
  Result<> admit_output(std::size_t bytes = 0) const;

  /// Delivers a part. Returns false if it was a failure, or became one for lack of memory.
  /// A get of a batch names its `key` if the task signs().
  bool emit(std::size_t index, port::ClientReply&& reply, BytesView key = {});
  void emit(Data data);
  /// Sets Call::other_kind for the next part or the result.
  void set_other_kind(std::string_view kind) { call_.other_kind = kind; }
  void finish(Outcome&& outcome);
  void finish_with(port::ClientReply&& reply);
  /// Finishes with an error, or calls `on_failure` if that is set.
  void fail(Error error);

  Then<> on_failure;

 private:
  friend class Channel;

  struct Step {
    Task& task;
    Purpose purpose{};
    Then<port::ClientReply&&> then;
    int attempts{};
    port::ClientRequest request{};  ///< kept for a retry
  };

  template <class Reply>
  Then<port::ClientReply&&> or_fail(Then<Reply&&> then);
  void attempt(std::unique_ptr<Step> step);
  void on_reply(std::unique_ptr<Step> step, port::ClientReply&& reply);
  bool wants_body() const { return body_bytes() < body_wanted_; }
  void add_body(BytesView bytes, bool last);
  void resume();
  void stop_download();

  Channel& channel_;
  Call call_;
  std::vector<std::unique_ptr<State>> states_;
  std::size_t held_;
  std::size_t steps_{};  ///< in flight
  Bytes body_;
  std::size_t body_taken_{};
  std::size_t body_wanted_ = 1;
  Then<> on_body_;
  Then<> on_reader_;
  bool body_ended_{};
  bool downloading_{};
  bool finished_{};
};

}  // namespace starling::gateway
