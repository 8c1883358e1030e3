#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <utility>
#include <vector>

#include "base/slot_table.hpp"
#include "gateway/guard/guard.hpp"
#include "gateway/state/gateway.hpp"
#include "gateway/tasks/task.hpp"
#include "port/event.hpp"

namespace starling::gateway {

struct ChannelLimits {
  /// Core requests in flight, and their bytes, at which further operations have to wait.
  std::uint32_t in_flight_pause = 64;
  std::size_t in_flight_pause_bytes = 16 * 1024 * 1024;
  /// Unread output at which further operations and downloads have to wait.
  std::size_t output_pause_bytes = 1024 * 1024;
  /// Unread and gathered output beyond which reads fail with OVERLOADED.
  std::size_t output_bytes_max = 64 * 1024 * 1024;
  /// Further operations also wait while the node has enough. For clients that neither state timeouts nor retry.
  bool follows_node{};
};

/// The protocol's side of a channel. Its functions may be called from within any call of the channel.
class Receiver {
 public:
  struct Buffers {
    std::size_t input{};
    std::size_t gathered{};  ///< encoded parts that wait for their result
    std::size_t unread{};
  };

  virtual ~Receiver() = default;
  /// Takes the result of an operation, exactly once.
  virtual void on_result(const Call& call, Outcome&& outcome) = 0;
  /// Takes an item of a batch, with its index, or the next part of a stream.
  virtual void on_part(const Call&, std::size_t, Outcome&&) {}
  virtual Buffers buffers() const { return {}; }
};

/// A request for the core. Channel::reply() takes its id back.
struct Asked {
  std::uint64_t id{};
  port::ClientRequest request;
  port::Priority priority{};
};

/// The part of a Channel that runs its operations: queues their core requests, routes the replies, charges the budget,
/// and paces reads and downloads. The driver calls poll() after submitting, and whenever has_work().
class Scheduler {
 public:
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  /// Continues the value of the last streamed operation. Ignored if that has ended.
  void write(BytesView bytes, bool last);
  bool wants_body() const { return streaming_ != nullptr && streaming_->wants_body(); }

  /// Resumes downloads, and appends the requests that the core has to serve.
  void poll(std::vector<Asked>& asked);
  /// Queues further requests in the memory of `asked`, which the next poll() returns. An idle channel thus holds none.
  void borrow(std::vector<Asked>& asked) {
    if (requests_.empty() && asked.empty()) requests_.swap(asked);
  }
  bool has_work() const { return !requests_.empty() || (!blocked_.empty() && can_resume()); }
  /// Takes the core's reply to a request, in any order.
  void reply(std::uint64_t id, port::ClientReply&& reply);

  /// Returns whether the connection's window allows another operation; with `half`, whether half of it is free.
  bool has_capacity(bool half = false) const {
    return in_flight() < limits_.in_flight_pause / (half ? 2 : 1) && held_ < limits_.in_flight_pause_bytes &&
           may_read() && !guard_.share().is_paced() && (!limits_.follows_node || gateway_.free_requests > 0);
  }
  /// Returns the number of requests that count against the window. Those of Purpose::wait do not.
  std::size_t in_flight() const { return active() + blocked_.size(); }
  std::size_t waiting() const { return waiting_; }
  /// Charges the budget with the current size of the receiver's buffers.
  void account();
  /// Fails with OVERLOADED if the budget or the user's limit does not allow so many more bytes.
  Result<> admit(std::size_t bytes) {
    const std::size_t guaranteed = std::min(gateway_.budget.guaranteed, UserShare::guaranteed_bytes);
    return held_ + buffered_ + bytes <= guaranteed ? Result<>() : admit_beyond_guarantee(bytes);
  }

  /// Fails if a change of Gateway::access has ended the caller's login, or its permission for a running transfer.
  Result<> recheck() { return guard_.recheck(!tasks_.empty()); }

  Guard& guard() { return guard_; }
  const Guard& guard() const { return guard_; }
  Gateway& gateway() const { return gateway_; }
  const ChannelLimits& limits() const { return limits_; }

  /// Set this while you submit the later operations of one command. An overloaded node prefers those.
  std::uint32_t steps_done{};

 protected:
  Scheduler(Gateway& gateway, Caller caller, Receiver& receiver, const ChannelLimits& limits);
  ~Scheduler();

  /// Creates the task of an authorised operation, without starting it.
  Task& add_task(const Operation& operation, std::uint64_t tag);
  /// Answers an operation that has not begun.
  void refuse(const Operation& operation, std::uint64_t tag, const Error& error);

 private:
  friend class OneStep;
  friend class Task;

  /// An operation without a task, whose core request is in flight.
  struct Single {
    Single(const Operation& operation, std::uint64_t tag) : call{operation.method, operation.options, tag} {}

    Call call;
    Charge charge;
  };
  /// Marks the id of a Single. Any other id is that of a Task::Step.
  static constexpr std::uint64_t single_bit = std::uint64_t{1} << 63;

  /// Sends the only request of an admitted operation, and returns the call that its result will have.
  Call& send_single(const Operation& operation, std::uint64_t tag, auto&& request, std::size_t from_client) {
    const std::uint64_t id = singles_.emplace(operation, tag);
    const Asked& asked =
        requests_.emplace_back(id | single_bit, std::forward<decltype(request)>(request),
                               port::Priority{guard_.share().user_id(), steps_done, 0, limits_.follows_node});
    Single& single = *singles_.find(id);
    single.charge = gateway_.budget.note_request(asked.request, payload_of(asked.request), from_client);
    hold(single.charge);
    return single.call;
  }
  void finish_single(std::uint64_t id, port::ClientReply&& reply);
  void continue_task(std::uint64_t id, port::ClientReply&& reply);
  /// Returns the number of core requests in flight, without those of Purpose::wait.
  std::size_t active() const { return singles_.size() + steps_.size() - waiting_; }

  void answer(const Call& call, Outcome&& outcome);
  void send(port::ClientRequest&& request, Task::Step&& step);
  void hold(std::size_t bytes);
  void release(std::size_t bytes);
  void hold(const Charge& charge);
  void release(const Charge& charge);
  Result<> admit_beyond_guarantee(std::size_t bytes);
  Result<> admit_output(std::size_t bytes);
  Outcome outcome_of(port::ClientReply&& reply);
  void update_share() { guard_.share().set({active(), waiting_, held_ + buffered_}); }
  bool may_read() const;
  bool can_resume() const;

  Gateway& gateway_;
  Guard guard_;
  Receiver& receiver_;
  ChannelLimits limits_;
  std::vector<Asked> requests_;
  std::list<Task> tasks_;
  std::list<Task> ended_;  ///< destroyed only where none of their functions is running
  SlotTable<Task::Step> steps_{0};
  SlotTable<Single> singles_{0};
  std::vector<Task*> blocked_;  ///< wait for the client to read, oldest first
  Task* streaming_{};
  std::size_t downloads_{};  ///< resumed and not blocked again
  std::size_t reads_{};
  std::size_t waiting_{};
  std::size_t held_{};      ///< bytes of operations
  std::size_t buffered_{};  ///< bytes of the receiver
};

}  // namespace starling::gateway
