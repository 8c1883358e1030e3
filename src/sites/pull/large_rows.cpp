#include "sites/pull/large_rows.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "causal/codec.hpp"
#include "causal/parts.hpp"
#include "causal/visibility.hpp"

namespace starling::sites {
namespace {

constexpr std::ptrdiff_t copies_per_link = 4;
constexpr std::uint64_t held_bytes_max = 4 * 1024 * 1024;
constexpr std::uint64_t held_row_overhead = 1024;

std::optional<format::large::Manifest> manifest_of(const causal::Sibling& sibling) {
  return causal::is_value(sibling) ? format::large::manifest_in(sibling.value) : std::nullopt;
}

bool has_manifest(const causal::Object& object, const format::large::Manifest& manifest) {
  return std::ranges::any_of(object.siblings, [&](const causal::Sibling& one) { return manifest_of(one) == manifest; });
}

/// Returns whether `later` has replaced a sibling of `state`.
bool replaces_any(const causal::Object& later, const causal::Object& state) {
  return std::ranges::any_of(state.siblings, [&](const causal::Sibling& one) {
    return later.context.covers(one.dot) && later.find(one.dot) == nullptr;
  });
}

Problem copy_failure(const ring::Key& key, const Error& cause) {
  const char* advice = cause.code == ErrorCode::not_found ? ". Write the key again there, or delete it" : "";
  return {{cause.code, fmt::format("a large value cannot be copied: {}{}", cause.message, advice)}, key.bytes};
}

}  // namespace

std::uint64_t unseen_large_bytes(const causal::Object& object, const causal::Seen& seen) {
  std::uint64_t bytes = 0;
  for (const causal::Sibling& sibling : object.siblings)
    if (const auto manifest = manifest_of(sibling); manifest && !seen.contains(sibling.dot)) bytes += manifest->bytes;
  return bytes;
}

bool LargeRows::is_full() const { return memory_bytes_ >= held_bytes_max; }

void LargeRows::add(std::shared_ptr<Channel> channel, std::shared_ptr<Partition> partition, ring::Key key,
                    causal::Object state) {
  // Of a key that is overwritten faster than it crosses, only the last value is copied.
  auto row =
      std::ranges::find_if(waiting_, [&](const Row& one) { return one.partition == partition && one.key == key; });
  if (row == waiting_.end()) {
    const std::uint64_t job = partition->jobs.begin();
    row = waiting_.insert(row, {std::move(channel), std::move(partition), std::move(key), job});
  }
  std::uint64_t memory_bytes = held_row_overhead + row->key.bytes.size();
  for (const causal::Sibling& sibling : state.siblings) memory_bytes += sibling.value.size();
  row->memory_bytes += memory_bytes;
  memory_bytes_ += memory_bytes;

  row->joined = causal::join(std::move(row->joined), state);
  row->states.push_back(std::move(state));
  row->partition->large_bytes -= row->large_bytes;
  row->large_bytes = unseen_large_bytes(row->joined, row->partition->position.own());
  row->partition->large_bytes += row->large_bytes;
  start_waiting();
}

bool LargeRows::may_start(const Row& row) const {
  return std::ranges::count(active_, row.channel, &Row::channel) < copies_per_link &&
         std::ranges::count(active_, row.key, &Row::key) == 0;
}

void LargeRows::start_waiting() {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto row = next++;
    if (!may_start(*row)) continue;
    active_.splice(active_.end(), waiting_, row);
    local_.runner().request<port::BackupReply>(port::BackupGetRequest{row->key, {QuorumLevel::Kind::quorum, 0}},
                                               std::bind_front(&LargeRows::on_own_state, this, row));
  }
}

void LargeRows::on_own_state(Active row, const Result<port::BackupReply>& reply) {
  if (!reply) return finish(row, std::unexpected(reply.error()));
  if (row->partition->is_released || !row->channel->is_open()) return finish(row, {});
  const auto own = causal::join_parts(reply->items.at(0).states);
  if (!own) return finish(row, std::unexpected(own.error()));
  if (replaces_any(*own, row->joined)) row->joined = causal::join(std::move(row->joined), *own);

  for (const causal::Sibling& sibling : row->joined.siblings) {
    const auto manifest = manifest_of(sibling);
    if (!manifest || own->find(sibling.dot) != nullptr) continue;
    auto value = std::ranges::find(row->values, *manifest, &Value::manifest);
    if (value == row->values.end()) value = row->values.insert(value, {*manifest, {}, has_manifest(*own, *manifest)});
    value->writes.push_back(sibling.dot);
  }
  copy_value(row, 0);
}

void LargeRows::copy_value(Active row, std::size_t index) {
  if (index == row->values.size()) return store(row);
  Value& value = row->values[index];
  value.copy = std::make_shared<LargeCopy>(row->channel, row->key, value.manifest, value.referenced);
  const auto on_chunk = [row](std::uint64_t bytes) {
    bytes = std::min(bytes, row->large_bytes);
    row->large_bytes -= bytes;
    row->partition->large_bytes -= bytes;
  };
  value.copy->run(on_chunk, [this, row, index](const Result<>& copied) {
    if (!copied) return finish(row, copied);
    copy_value(row, index + 1);
  });
}

void LargeRows::store(Active row) {
  wire::PartitionRows page{row->partition->id};
  for (Bytes& part : causal::encode_in_parts(row->joined)) page.rows.push_back({row->key.bytes, std::move(part)});
  // Offers require the dots of replaced states too. Merged after their replacement, these add nothing else.
  for (const causal::Object& state : row->states)
    if (replaces_any(row->joined, state)) page.rows.push_back({row->key.bytes, causal::encode(state)});

  local_.apply(row->channel->source(), {page}, [this, row](const std::vector<FailedPartition>& failed) {
    if (!failed.empty()) return finish(row, std::unexpected(failed.front().error));
    // Another link or puller may still bring the manifest, but under the same dot it cannot revive the value.
    for (const Value& value : row->values)
      if (value.writes.size() == 1) value.copy->finalize(value.writes.front());
    finish(row, {});
  });
}

void LargeRows::finish(Active row, const Result<>& result) {
  Partition& partition = *row->partition;
  if (!result) partition.on_stuck(copy_failure(row->key, result.error()));
  partition.large_bytes -= row->large_bytes;
  partition.jobs.end(row->job);
  memory_bytes_ -= row->memory_bytes;
  active_.erase(row);
  start_waiting();
}

}  // namespace starling::sites
