// The coordinator's handlers of the requests of backup and restore.
#include <algorithm>
#include <utility>

#include "causal/codec.hpp"
#include "causal/visibility.hpp"
#include "coordinator/levels.hpp"
#include "coordinator/peer_object.hpp"
#include "coordinator/state.hpp"

namespace starling::coordinator {
namespace {

/// Decodes a key's state from a backup, with its original values. Fails if members that run an older release would
/// misread it.
Result<causal::Object> decode_saved_state(BytesView bytes, const View& view) {
  auto state = decode_peer_object(bytes, view.baselines);
  // No part of causal::encode_in_parts() holds more than the largest value.
  if (auto valid = state ? causal::decompress_values(*state, compressible_bytes_max) : Result<>(); !valid)
    return std::unexpected(std::move(valid.error()));
  const auto is_new = [](const auto& sibling) { return sibling.expires != 0 || causal::reads_first(sibling.flags); };
  if (state && std::ranges::any_of(state->siblings, is_new))
    if (auto allowed = check_new_features(view); !allowed) return std::unexpected(std::move(allowed.error()));
  return state;
}

}  // namespace

void Coordinator::on_client(port::ClientToken client, port::BackupScanRequest request, const View& view,
                            port::Outbox& out) {
  const auto deadline = state_->admit(client, 0, request.timeout, view.now, out);
  if (!deadline) return;
  auto start = decode_cursor(request.cursor, view.ring);
  if (!start) return refuse(client, start.error(), out);
  if (request.partition.value >= view.ring.partitions()) return refuse(client, no_such_partition(view.ring), out);
  if (request.cursor.empty()) start->partition = request.partition;
  if (start->partition != request.partition)
    return refuse(client, {ErrorCode::invalid, "the cursor belongs to another partition"}, out);
  request.r = level_or(request.r, level_of_backup(request.partition, state_->config, view));
  if (request.summary) request.limit = 1;  // an older replica sends rows instead
  ScanRequest scan(client, request, std::move(*start), state_->requests.step_at(*deadline, view, out));
  state_->requests.start(std::move(scan), 0, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::BackupGetRequest request, const View& view,
                            port::Outbox& out) {
  const auto bytes = request.key.bytes.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  const PartitionId partition = view.ring.partition_of(request.key.token);
  request.r = level_or(request.r, level_before_restore(partition, state_->config, view, state_->self));
  GetRequest get(client, std::move(request.key), request.r, GetRequest::Reply::state);
  state_->requests.start(std::move(get), bytes, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::RestoreRequest request, const View& view,
                            port::Outbox& out) {
  auto state = decode_saved_state(request.state, view);
  if (!state) return refuse(client, state.error(), out);
  for (causal::Sibling& sibling : state->siblings)
    if (causal::is_value(sibling)) state_->compress_new(sibling, request.key, request.compress, view);
  const auto bytes = request.key.bytes.size() + request.state.size();
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  const auto partition = view.ring.partition_of(request.key.token);
  Write write{.key = std::move(request.key), .partition = partition, .w = level_of(request.w, state_->config.write)};
  const auto r = level_before_restore(partition, state_->config, view, state_->self);
  InformedWrite restore(client, SavedState{*std::move(state)}, r, std::move(write));
  state_->requests.start(std::move(restore), bytes, *deadline, view, out);
}

void Coordinator::on_client(port::ClientToken client, port::RewindRequest request, WallTime wall, const View& view,
                            port::Outbox& out) {
  const auto state = decode_saved_state(request.state, view);
  if (!state) return refuse(client, state.error(), out);
  std::vector<const causal::Sibling*> values;
  for (const causal::Sibling& sibling : state->siblings)
    if (causal::is_value(sibling)) values.push_back(&sibling);
  if (request.index >= values.size())
    return refuse(client, {ErrorCode::invalid, fmt::format("the state has {} values", values.size())}, out);
  const causal::Sibling& value = *values[request.index];
  const auto bytes = request.key.bytes.size() + std::max(request.state.size(), value.value.size());
  const auto deadline = state_->admit(client, bytes, request.timeout, view.now, out);
  if (!deadline) return;
  SavedValue saved{causal::live_dots(*state), value.dot, request.as_sibling};
  // The loser of an overwrite must stay hidden, so it is written as long expired.
  const bool lost = causal::has_lost(*state, value, defaults_for(request.key, view).replace);
  Write write{.key = request.key,
              .partition = view.ring.partition_of(request.key.token),
              .value = Bytes(value.value),
              .context = {},
              .w = level_of(request.w, state_->config.write),
              .client_request = request.request_id,
              .hlc = lost ? 0 : state_->clock.tick(wall),
              .flags = value.flags & causal::keep_flag,
              .expires = lost ? 1 : causal::deadline_of(*state, value)};
  state_->compress_new(write, write.key, request.compress, view);
  const auto r = level_before_restore(write.partition, state_->config, view, state_->self);
  InformedWrite rewind(client, std::move(saved), r, std::move(write));
  state_->requests.start(std::move(rewind), bytes, *deadline, view, out);
}

}  // namespace starling::coordinator
