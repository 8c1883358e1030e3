#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "base/bytes.hpp"
#include "base/slot_table.hpp"
#include "gateway/call.hpp"
#include "gateway/conversation.hpp"
#include "gateway/large/calls.hpp"
#include "port/client.hpp"
#include "wire/msgpack_scan.hpp"

namespace starling::gateway {

struct SessionLimits {
  /// One request as it stands on the wire: the largest value and room for what surrounds it.
  std::size_t request_bytes_max = 9 * 1024 * 1024;
  /// Requests at the node (each item of an mget or mput is one), and the bytes of them, from which
  /// further ones wait in the input: a client that sends thousands at once neither takes the memory
  /// for them nor makes the others wait until all are done.
  std::uint32_t in_flight_pause = 64;
  std::size_t in_flight_pause_bytes = 16 * 1024 * 1024;
  /// Unread answers from which the driver stops reading more requests ...
  std::size_t output_pause_bytes = 1024 * 1024;
  /// ... and beyond which a read is answered OVERLOADED instead of with its values.
  std::size_t output_bytes_max = 64 * 1024 * 1024;
};

/// MessagePack-RPC (docs/protocol.md) as a node speaks it over one connection.
///
/// Every request gets exactly one response. Bytes that are no MessagePack-RPC get one last error,
/// then the connection closes; a request that is merely wrong gets its error and the session goes on.
class Session final : public Conversation {
 public:
  explicit Session(const SessionLimits& limits = {}, large::Intake intake = {});

  void feed(BytesView bytes, std::vector<Asked>& asked) override;
  void reply(std::uint64_t id, port::ClientReply&& reply) override;
  void refuse(const Error& error) override;

  bool wants_input() const override { return !closing_ && (!to_ask_.empty() || may_gather() || may_begin()); }
  bool mid_message() const override { return !input_.empty() || !to_ask_.empty() || may_gather(); }
  std::size_t buffered_bytes() const { return input_.size(); }
  /// Requests at the node.
  std::size_t in_flight() const { return waiting_.size(); }

 private:
  /// Where an answer of the node belongs.
  struct Waiting {
    std::uint64_t msgid{};
    Call call;
    std::size_t bytes{};    ///< as counted in in_flight_bytes_
    std::uint64_t batch{};  ///< 0: a request of its own
    std::size_t item{};
    std::uint64_t long_call{};  ///< 0: none; `item` is its errand's id
  };
  /// One that takes several requests, some of which depend on the answers to others.
  struct Long {
    std::uint64_t msgid{};
    std::unique_ptr<large::LongCall> call;
    std::size_t bytes{};  ///< as counted in in_flight_bytes_
  };
  /// An mget or mput whose answers come one by one.
  struct Batch {
    std::uint64_t msgid{};
    Call call;
    std::vector<port::ClientReply> replies;
    std::size_t missing{};
    std::size_t gathered_bytes{};  ///< of the replies that are there
  };

  bool may_begin() const {
    const std::uint32_t pause = held_ ? limits_.in_flight_pause / 2 : limits_.in_flight_pause;
    return !closing_ && waiting_.size() < pause && in_flight_bytes_ < limits_.in_flight_pause_bytes &&
           unread_bytes() < limits_.output_pause_bytes;
  }
  /// The next call that waits for its turn to gather bytes has it.
  bool may_gather() const {
    return gathering_ < std::min(gathering_max, gatherers_.size()) && unread_bytes() < limits_.output_pause_bytes;
  }
  void parse(BytesView bytes, std::vector<Asked>& asked);
  bool recognise_client();
  std::size_t handle_all(BytesView input, std::vector<Asked>& asked);
  void handle(BytesView message, std::vector<Asked>& asked);
  void serve(std::uint64_t msgid, BytesView method, BytesView params, std::vector<Asked>& asked);
  void begin_long(std::uint64_t msgid, BytesView method, BytesView params);
  void advance_long(std::uint64_t number);
  void gather_next();
  void gather(const Waiting& waiting, port::ClientReply&& reply);
  void finish(const Batch& batch);
  void withhold_if_unread(port::ClientReply& reply) const;

  void respond(std::uint64_t msgid, const Call& call, const port::ClientReply& reply);
  void respond(std::uint64_t msgid, const Error& error);
  void close_with(std::uint64_t msgid, const Error& error);
  void keep_input_from(std::size_t at);

  /// More of them would make a download no faster.
  static constexpr std::size_t gathering_max = 2;

  SessionLimits limits_;
  ErrorShape errors_{ErrorShape::string};
  Bytes input_;  ///< what has arrived of an incomplete message
  wire::MsgpackScan scan_;
  bool held_ = false;        ///< feed() stopped although there may be whole requests in the input
  bool recognised_ = false;  ///< the first bytes were a client's

  SlotTable<Waiting> waiting_;
  SlotTable<Batch> batches_;
  SlotTable<Long> long_calls_;
  std::deque<std::uint64_t> gatherers_;  ///< of these, the calls that gather, in their order ...
  std::size_t gathering_{};              ///< ... so many of them are under way
  large::Intake intake_;
  std::vector<Asked> to_ask_;  ///< with the next call of feed()
  std::size_t in_flight_bytes_{};
  std::size_t gathered_bytes_{};
};

}  // namespace starling::gateway
