#pragma once

#include <cstdint>
#include <vector>

#include "base/slot_table.hpp"
#include "format/msgpack_scan.hpp"
#include "gateway/compat/older_export.hpp"
#include "gateway/conversation.hpp"
#include "gateway/msgpack/client_clock.hpp"

namespace starling::gateway {

class Arguments;

/// MessagePack-RPC (docs/reference/protocol.md) as a node speaks it over one connection.
///
/// Every request gets exactly one response. Bytes that are no MessagePack-RPC get one last error,
/// then the connection closes; a request that is merely wrong gets its error and the session goes on.
class Session final : public Conversation {
 public:
  explicit Session(Gateway& gateway, const ChannelLimits& limits = {});

  void refuse(const Error& error) override;
  std::size_t buffered_bytes() const { return input_.size(); }

 private:
  /// An mget or mput whose answers come one by one.
  struct Batch {
    std::uint64_t msgid{};
    std::vector<Bytes> items;  ///< packed
  };

  void parse(BytesView bytes) override;
  bool can_advance() const override { return !closing_ && channel_.has_capacity(held_) && !output_full(); }
  bool has_backlog() const override { return !input_.empty(); }
  void on_result(const Call& call, Outcome&& outcome) override;
  void on_part(const Call& call, std::size_t index, Outcome&& outcome) override;
  Buffers buffers() const override { return {input_.size(), gathered_bytes_, unread_bytes()}; }

  bool recognise_client();
  std::size_t handle_all(BytesView input);
  std::size_t handle_unscanned(BytesView input);
  void handle(BytesView message);
  void on_notification(BytesView method_and_params);
  Result<> admit(const Method* method, BytesView name);
  void serve(std::uint64_t msgid, Arguments& arguments);
  void finish(Batch& batch);
  void respond(std::uint64_t msgid, const Error& error);
  void close_with(std::uint64_t msgid, const Error& error);
  void append_input(BytesView bytes);
  void keep_input_from(std::size_t at);

  ErrorShape errors_{ErrorShape::string};
  bool knows_types_{};  ///< a hello has said so
  Bytes input_;         ///< what has arrived of an incomplete message
  wire::MsgpackScan scan_;
  bool held_ = false;        ///< feed() stopped although there may be whole requests in the input
  bool recognised_ = false;  ///< the first bytes were a client's
  SlotTable<Batch> batches_{0};
  std::size_t gathered_bytes_{};
  OlderExport older_export_;
  ClientClock clock_;
  Instant now_;  ///< when handle_all() began
};

}  // namespace starling::gateway
