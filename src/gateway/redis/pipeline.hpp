#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/slot_table.hpp"
#include "gateway/redis/multi.hpp"
#include "gateway/redis/slots.hpp"

namespace starling::gateway::redis {

/// Runs the transactions of one connection as concurrently as their order allows (docs/reference/redis.md,
/// "Pipelines"), and returns their replies in order. Those that follow each other on one key travel as one program. One
/// with several keys runs alone.
class Pipeline {
 public:
  Pipeline(Connection& connection, Watch& watch) : connection_(connection), watch_(watch) {}

  /// `is_last`: the client has sent nothing behind it yet.
  void push(Transaction&& transaction, bool is_last) { on_pushed(slots_.push(is_last, std::move(transaction))); }
  void push(Invocation&& command, bool is_last) { on_pushed(slots_.push(is_last, connection_, std::move(command))); }
  /// Adds a reply behind that of the last transaction. Requires that there is one.
  void push_reply(BytesView reply);
  /// Takes a result, and starts nothing, because it is called inside the channel.
  void on_result(std::uint64_t tag, Outcome&& outcome);
  /// Starts all that may start.
  void start();
  /// Appends the replies of the leading transactions that have ended.
  void take_replies(Bytes& out);
  /// Ends the transactions that are left with this error. Their results are ignored.
  void abort(const Error& error);

  /// Refuses further writes, as after one that has failed here, until the input has ended behind its reply.
  void refuse_writes() { refuses_writes_ = true; }
  void on_input_drained();
  /// Fails while writes are refused.
  Result<> check_write() const;

  bool empty() const { return slots_.empty(); }
  bool full() const;
  /// Returns whether results have arrived that bring take_replies() or start() further.
  bool has_results() const { return has_results_; }
  /// Returns whether only start() can bring it further.
  bool is_stalled() const { return !empty() && requests_.size() == 0; }
  std::size_t input_bytes() const { return input_bytes_; }
  std::size_t reply_bytes() const { return reply_bytes_; }

 private:
  /// Selects the later slots on a key that travel with the first.
  enum class Followers : std::uint8_t { none, adjacent, per_key };
  /// A program in flight: one part of each of `count` slots that follow each other on its key.
  struct Request {
    Slot* first{};
    std::size_t part{};
    std::size_t count{};
    std::size_t writes{};  ///< how many of these parts write

    port::EarlierRead earlier() const { return count == 1 ? first->earlier : port::EarlierRead(); }
  };

  void on_pushed(Slot& slot);
  void start_in_order();
  void start_per_key();
  bool start_pass();
  void end_pass();
  void prepare(Slot& slot);
  bool may_send() const { return requests_.size() == 0 || connection_.channel.has_capacity(); }
  void send(Slot& first, Followers followers);
  bool may_follow(const Slot& slot, Followers followers);
  void on_replies(const Request& request, port::AtomicReply&& result);
  void on_failure(const Request& request, const Error& error);
  void fail_slot(Slot& slot, const Error& error);
  void hold(Slot& slot, std::size_t bytes);

  Connection& connection_;
  Watch& watch_;
  Slots slots_;
  SlotTable<Request> requests_{0};
  std::vector<std::pair<std::uint64_t, Error>> failures_;  ///< by tag; queued because send() may cause one
  std::vector<BytesView> units_;                           ///< a buffer for send()
  std::vector<Slot*> pass_;  ///< reads that are in flight together, and count only once validated
  std::size_t pass_size_max_ = SIZE_MAX;
  std::size_t input_bytes_{};
  std::size_t reply_bytes_{};
  bool has_results_{};
  bool refuses_writes_{};
};

}  // namespace starling::gateway::redis
