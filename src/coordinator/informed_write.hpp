#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "coordinator/read.hpp"
#include "coordinator/write.hpp"

namespace starling::coordinator {

/// The value that a port::RewindRequest writes again.
struct SavedValue {
  std::vector<causal::Dot> dots;  ///< of all values of the saved state
  std::size_t index{};
  bool as_sibling{};
};

/// A write that first reads its key to obtain a context.
///
/// - A delete without a context replaces the live values.
/// - A restored value replaces the live values or becomes their sibling, unless it is already live.
///
/// Nothing is written if nothing would change.
class InformedWrite {
 public:
  /// Creates a delete or, with `saved`, a restore of the value in `write`.
  InformedWrite(port::ClientToken client, Read read, Write write, std::optional<SavedValue> saved = {})
      : client_(client), read_(std::move(read)), write_(std::move(write)), saved_(std::move(saved)) {}

  Progress begin(Step& step) { return decide(read_.begin(step), step); }
  Progress on_storage(Result<storage::Answer>&& got, Step& step) {
    return decide(read_.on_storage(std::move(got), step), step);
  }
  Progress on_message(NodeId from, wire::ReadReply&& reply, Step& step) {
    return decide(read_.on_reply(from, std::move(reply), step), step);
  }
  Progress on_late(Step& step) { return decide(read_.on_late(step), step); }
  Progress on_peer_lost(NodeId peer, Step& step) { return decide(read_.on_peer_lost(peer, step), step); }
  Progress on_ring(Step& step) {
    read_.on_ring(step);
    return decide(std::nullopt, step);
  }
  void on_deadline(Step& step);

  /// Returns whether the read is done. take_write() then returns the write with its context.
  bool has_read() const { return has_read_; }
  port::ClientToken client() const { return client_; }
  Write take_write() { return std::move(write_); }

 private:
  Progress decide(Read::Outcome outcome, Step& step);
  bool changes(const causal::Object& current) const;

  port::ClientToken client_;
  Read read_;
  Write write_;
  std::optional<SavedValue> saved_;
  bool has_read_{};
};

}  // namespace starling::coordinator
