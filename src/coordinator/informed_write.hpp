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

/// A write that has to know what there is: a read finds it out, and the write that follows goes on like any other.
///
/// - A delete whose client has not said what it has read replaces just what lives.
/// - A value of a backup replaces what lives, unless just the backup's values live, or it comes beside what lives.
///
/// Where there is nothing to change nothing is written.
class InformedWrite {
 public:
  /// A delete, unless a saved value is named: then `write` has its bytes.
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

  /// For the next stage, once it is known what there is: the write, with the context of what it replaces.
  bool has_read() const { return has_read_; }
  port::ClientToken client() const { return client_; }
  Write take_write() { return std::move(write_); }

 private:
  Progress decide(Read::Outcome outcome, Step& step);
  bool changes(const causal::Object& there) const;

  port::ClientToken client_;
  Read read_;
  Write write_;
  std::optional<SavedValue> saved_;
  bool has_read_{};
};

}  // namespace starling::coordinator
