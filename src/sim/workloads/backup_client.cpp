#include "sim/workloads/backup_client.hpp"

#include <memory>

#include "backup/core/partition_clock.hpp"
#include "causal/codec.hpp"
#include "gateway/operation/methods.hpp"

namespace starling::sim {

namespace {

/// Small, so that partitions take several pages.
constexpr std::uint32_t backup_page_items = 16;

ring::Key stored_key(BytesView key) { return ring::Key::from_bytes(Bytes(key)).value(); }

/// Keeps the codes that the backup logic tells apart.
api::Error client_error(const Error& error) {
  const auto code = error.code == ErrorCode::not_found        ? api::ErrorCode::not_found
                    : error.code == ErrorCode::storage_failed ? api::ErrorCode::storage_failed
                    : error.code == ErrorCode::invalid        ? api::ErrorCode::invalid
                                                              : api::ErrorCode::unavailable;
  return {code, {}, error.message};
}

void convert(port::BackupReply& reply, api::StoredPage& page) {
  page.cursor = reply.cursor;
  page.compressed = reply.compressed;
  page.clock = std::move(reply.clock);
  page.sums = std::move(reply.sums);
  for (auto& item : reply.items) page.items.push_back({item.key, std::move(item.states), item.live});
}
void convert(port::BackupReply& reply, api::StoredState& state) {
  state = {std::move(reply.items.at(0).states), reply.context};
}
void convert(port::BackupReply& reply, api::StoredSummaries& read) {
  read = {std::move(reply.summaries), reply.clock, reply.common, reply.issued};
}
void convert(gateway::Data& data, Bytes& bytes) { bytes = std::move(data.bytes); }
void convert(port::PutReply& reply, api::Written& written) { written.siblings = reply.siblings; }

}  // namespace

template <class Reply, class T>
void BackupClient::request(std::string_view method, gateway::Action action, api::Callback<T> then) {
  const auto callback = std::make_shared<api::Callback<T>>(std::move(then));
  submit_({&gateway::method_named(method), {}, std::move(action)}, [callback](gateway::Outcome outcome) {
    if (const auto* failure = std::get_if<port::Failure>(&outcome)) return (*callback)(client_error(failure->error));
    T result;
    convert(std::get<Reply>(outcome), result);
    (*callback)(std::move(result));
  });
}

void BackupClient::summarize(std::uint32_t partition, api::Callback<api::StoredSummaries> then) {
  const port::BackupScanRequest summary{.partition = {static_cast<std::uint16_t>(partition)}, .summary = true};
  request<port::BackupReply>("backup.summary", gateway::op::Direct{summary}, std::move(then));
}

void BackupClient::probe(std::uint32_t partition, api::Callback<api::StoredSummaries> then) {
  const port::BackupScanRequest summary{.partition = {static_cast<std::uint16_t>(partition)},
                                        .r = {QuorumLevel::Kind::all},
                                        .timeout = 1s,
                                        .summary = true};
  request<port::BackupReply>("backup.summary", gateway::op::Direct{summary}, std::move(then));
}

void BackupClient::scan(std::uint32_t partition, const format::ScanRanges& ranges, BytesView cursor,
                        api::Callback<api::StoredPage> then) {
  port::BackupScanRequest page{
      {static_cast<std::uint16_t>(partition)}, Bytes(cursor), backup_page_items, {}, {}, ranges};
  page.compressed = true;
  request<port::BackupReply>("backup.read", gateway::op::Direct{page}, std::move(then));
}

void BackupClient::read(const format::large::Manifest& value, api::Range range, api::Callback<Bytes> then) {
  request<gateway::Data>("kv.read", gateway::op::Read{value, range.from, range.length}, std::move(then));
}

void BackupClient::get(BytesView key, api::Callback<api::StoredState> then) {
  request<port::BackupReply>("backup.get", gateway::op::Direct{port::BackupGetRequest{stored_key(key)}},
                             std::move(then));
}

void BackupClient::join(BytesView key, BytesView state, api::Callback<api::Written> then) {
  port::RestoreRequest restore{stored_key(key), Bytes(state)};
  request<port::PutReply>("backup.write", gateway::op::Direct{std::move(restore)}, std::move(then));
}

void BackupClient::put(BytesView key, BytesView value, BytesView context, std::uint64_t deadline,
                       std::uint64_t request_id, api::Callback<api::Written> then) {
  port::PutRequest write{.key = stored_key(key),
                         .value = Bytes(value),
                         .context = Bytes(context),
                         .request_id = request_id,
                         .ttl_ms = 0,
                         .replace = false,
                         .expires = deadline};
  request<port::PutReply>("backup.put", gateway::op::Direct{std::move(write)}, std::move(then));
}

void BackupClient::remove(BytesView key, BytesView context, api::Callback<api::Written> then) {
  port::PutRequest write{.key = stored_key(key), .tombstone = true, .context = Bytes(context)};
  request<port::PutReply>("backup.delete", gateway::op::Direct{std::move(write)}, std::move(then));
}

void BackupClient::close(std::uint32_t partition, const api::Backup::History& history, api::Callback<void> then) {
  const port::CloseHistoryRequest close{{static_cast<std::uint16_t>(partition)},
                                        causal::decode_version_vector(history.clock).value(),
                                        causal::decode_seen(history.required).value(),
                                        history.is_final};
  request<port::BackupReply, api::StoredPage>(
      "backup.close", gateway::op::Direct{close},
      [then = std::move(then)](const api::Result<api::StoredPage>& closed) mutable {
        then(closed ? api::Result<void>() : closed.error());
      });
}

MemoryBackup::MemoryBackup(std::shared_ptr<const MemoryBackup> older) : base(std::move(older)) {
  if (base) chunks = base->chunks;
}

void MemoryBackup::inherit() {
  index.inherit(base->index, 1);
  for (const backup::SavedKey& key : base->keys)
    if (index.is_current(key.key, 1)) keys.push_back(key);
  for (backup::RowIndex::Row& row : index.rows) row.depth = 0;
  base.reset();
}

void MemoryBackup::add(const std::vector<backup::Record>& block) {
  for (const backup::Record& record : block) {
    if (backup::is_index(record)) {
      index = backup::decode_index(record.states.at(0)).value();
      if (base) inherit();
    } else if (auto saved_clock = backup::clock_in(record)) {
      clock = std::move(saved_clock);
    } else if (!backup::is_client_key(record)) {
      catalog.add(record, {.offset = chunks.size()});
      chunks.push_back(record);
    } else if (auto saved = catalog.resolve(record)) {
      keys.push_back(*std::move(saved));
    } else {
      unreadable.push_back(record.key);
    }
  }
}

}  // namespace starling::sim
