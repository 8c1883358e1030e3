#pragma once

#include <cstddef>
#include <utility>

#include "coordinator/read.hpp"
#include "port/event.hpp"

namespace starling::coordinator {

/// A client's read: the values that live at R replicas, and the context that covers them.
class GetRequest {
 public:
  enum class Reply : std::uint8_t {
    values,
    traced_values,  ///< with their origins
    stored_values,  ///< for port::GetRequest::hidden
    state,          ///< for a port::BackupGetRequest
  };
  GetRequest(port::ClientToken client, ring::Key&& key, port::QuorumLevel r, Reply reply)
      : client_(client), read_(std::move(key), r), reply_(reply) {}

  Progress begin(Step& step) { return answer(read_.begin(step), step); }
  Progress on_storage(Result<storage::Answer>&& got, Step& step) {
    return answer(read_.on_storage(std::move(got), step), step);
  }
  Progress on_message(NodeId from, wire::ReadReply&& reply, Step& step) {
    return answer(read_.on_reply(from, std::move(reply), step), step);
  }
  Progress on_late(Step& step) { return answer(read_.on_late(step), step); }
  Progress on_peer_lost(NodeId peer, Step& step) { return answer(read_.on_peer_lost(peer, step), step); }
  Progress on_ring(Step& step) {
    read_.on_ring(step);
    return answer(std::nullopt, step);
  }
  void on_deadline(Step& step);

 private:
  Progress answer(Read::Outcome&& outcome, Step& step) {
    if (outcome) return finish(*std::move(outcome), step);
    return read_.outdated() ? Progress::next_stage : Progress::waiting;
  }
  Progress finish(Result<causal::Object>&& outcome, Step& step);

  port::ClientToken client_;
  Read read_;
  Reply reply_;
};

/// Beyond so many bytes a client is shown the first siblings of a key, with a context of just these.
inline constexpr std::size_t shown_bytes_max = 256 * 1024 * 1024;

/// The values that a client sees.
struct Shown {
  std::vector<Bytes> values;
  std::vector<std::uint64_t> deadlines;  ///< empty if no value expires
  std::vector<port::Origin> origins;     ///< only if traced

  std::vector<std::uint64_t> ttls_ms(const ClusterTime& time) const;
};
/// Restores the original values of a row that replicas have sent.
Result<> decompress_row(causal::Object& object);
/// Takes the visible values out of `object`. Fails if one has a deadline and the time is unknown.
Result<Shown> show_values(causal::Object& object, const ring::Key& key, const View& view,
                          GetRequest::Reply reply = GetRequest::Reply::values);
/// Encodes a key's state in parts that each fit a port::RestoreRequest.
port::BackupReply::Item backup_item(Bytes key, causal::Object object);

}  // namespace starling::coordinator
