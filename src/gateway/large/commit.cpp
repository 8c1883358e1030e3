#include "gateway/large/commit.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/crc32.hpp"
#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "base/request_name.hpp"
#include "format/large/chunks.hpp"
#include "gateway/large/chunk_write.hpp"
#include "gateway/large/cleanup.hpp"
#include "gateway/large/find_end.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway::large {

using namespace format::large;

namespace {

/// Returns a single-use id for the write of an upload. It omits the context, which a repeated commit may read anew.
std::uint64_t shared_write_id(const UploadId& upload, const port::PutRequest& put) {
  const auto terms = fmt::format("{:x}/{}/{}/{}", hash64(put.value), put.ttl_ms.value_or(UINT64_MAX), put.expires,
                                 put.replace ? int{*put.replace} : -1);
  return single_write | hash64(encode(upload) + terms) >> 12;
}

/// Records that a majority holds the manifest, and continues.
void record_landing(Task& task, const UploadId& upload, const Then<>& then) {
  task.get(Purpose::optional, key_of_entry(upload), {}, [=, &task](port::GetReply&& read) {
    auto entry = join_entries(read.values);
    // After a second commit, this manifest says nothing about the other write, which may be in flight.
    if (!entry || !entry->has_one_commit()) return then();
    if (entry->bytes <= task.gateway().inline_bytes_max) return then();  // stored whole, without a manifest
    entry->landed = true;
    task.put(Purpose::optional, {.key = key_of_entry(upload), .value = encode(*entry), .context = read.context},
             [then](auto&&) { then(); });
  });
}

/// Does the same if a read shows it. A read that meets a lagging replica repairs it.
void look_for_landing(Task& task, const UploadId& upload, const ring::Key& key, int reads_left, const Then<>& then) {
  task.get(Purpose::optional, key, {QuorumLevel::Kind::quorum}, [=, &task](port::GetReply&& value) {
    if (!value.unanimous && reads_left > 1) return look_for_landing(task, upload, key, reads_left - 1, then);
    value.unanimous&& refers_to(value, upload) ? record_landing(task, upload, then) : then();
  });
}

/// Finishes the task with the reply. After a refusal, the next commit is a first attempt again, with any options.
void finish_first_attempt(Task& task, const UploadId& upload, const ring::Key& key, port::ClientReply&& reply) {
  const auto* failure = std::get_if<port::Failure>(&reply);
  if (failure == nullptr || meaning_of(failure->error.code).may_have_happened)
    return finish_commit(task, upload, key, std::move(reply));
  task.on_failure = [&task, refusal = *failure] { task.finish_with(refusal); };
  update_entry(
      task, upload, [](Entry& entry) { entry.write = {}; }, task.on_failure);
}

}  // namespace

bool commits_use_majority(const Task& task) {
  const QuorumLevel::Kind w = task.gateway().levels().second.kind;
  return w != QuorumLevel::Kind::one && w != QuorumLevel::Kind::number;
}

void read_open_entry(Task& task, const UploadId& upload, const Then<Entry&&, Bytes&&>& then) {
  const QuorumLevel r = commits_use_majority(task) ? QuorumLevel{QuorumLevel::Kind::quorum} : QuorumLevel{};
  task.get(Purpose::upload_record, key_of_entry(upload), r, [&task, then](port::GetReply&& read) {
    auto entry = join_entries(read.values);
    if (entry && entry->in_use() && !entry->withdrawn) return then(*std::move(entry), std::move(read.context));
    if (!entry && entry.error().code != ErrorCode::not_found) return task.fail(entry.error());
    task.fail({ErrorCode::not_found,
               "this upload is over: it was aborted, or not committed within a day, or its value was replaced since. "
               "Begin a new one"});
  });
}

void write_entry(Task& task, const UploadId& upload, const Entry& entry, std::optional<Bytes> context,
                 const Then<>& then) {
  task.put(Purpose::upload_record, {.key = key_of_entry(upload), .value = encode(entry), .context = std::move(context)},
           [then](auto&&) { then(); });
}

void update_entry(Task& task, const UploadId& upload, const Then<Entry&>& change, const Then<>& then) {
  read_open_entry(task, upload, [&task, upload, change, then](Entry&& entry, Bytes&& context) {
    const Entry before = entry;
    change(entry);
    if (entry == before) return then();
    // The context covers only the versions read, so a concurrent abort stays as a sibling and wins the join.
    write_entry(task, upload, entry, std::move(context), then);
  });
}

void check_upload(Task& task, const UploadToken& token, std::optional<std::uint32_t> checksum, const Then<>& then) {
  use_bucket_level(task, token.key);
  // Without `complete_to`, every byte before the token has been acknowledged.
  if (!token.complete_to && !checksum) return then();
  const auto crc = std::make_shared<std::uint32_t>();
  const auto judge = [&task, size = token.bytes, checksum, crc, then](std::uint64_t end) {
    if (end < size) {
      auto message = fmt::format("the upload lacks the bytes at {0} of {1}: resume at {0}, then commit", end, size);
      return task.finish(Conflict{{ErrorCode::invalid, std::move(message)}, end});
    }
    if (!checksum || *checksum == *crc) return then();
    auto message = fmt::format("the upload has the CRC-32 {:08x}, not {:08x}, so nothing was written: begin a new one",
                               *crc, *checksum);
    task.finish(Conflict{{ErrorCode::invalid, std::move(message)}});
  };
  read_open_entry(task, token.upload, [&task, token, checksum, crc, judge](auto&&, auto&&) {
    if (!checksum) return walk_chunks(task, token, token.known_stored(), token.bytes, nullptr, judge);
    walk_chunks(
        task, token, 0, token.bytes, [crc](BytesView chunk) { *crc = crc32(chunk, *crc); }, judge);
  });
}

void check_ended(Task& task, const UploadToken& end, const Entry& entry, const Then<>& then) {
  // Only the end of a piece makes a short chunk. seal_upload() refuses an upload that is shorter than declared.
  if (end.bytes % task.gateway().chunk_bytes != 0 || end.bytes <= entry.declared.bytes) return then();
  auto message =
      fmt::format("the upload has {0} bytes, and its end has not arrived: resume at {0}, then commit", end.bytes);
  task.finish(Conflict{{ErrorCode::invalid, std::move(message)}, end.bytes});
}

void seal_upload(Task& task, const UploadToken& token, const Then<const Manifest&, const Bytes&>& then) {
  use_bucket_level(task, token.key);
  const Manifest manifest{token.upload, token.bytes, task.gateway().chunk_bytes};
  read_open_entry(task, token.upload, [&task, manifest, then](Entry&& entry, Bytes&& context) {
    if (manifest.bytes < entry.declared.bytes) {
      auto message = fmt::format("the upload has {0} of {1} bytes: resume at {0}, then commit", manifest.bytes,
                                 entry.declared.bytes);
      return task.finish(Conflict{{ErrorCode::invalid, std::move(message)}, manifest.bytes});
    }
    entry.bytes = manifest.bytes;
    // Only the first commit gets an id, and concurrent ids join to 0. So an entry with two commits is never final.
    entry.commit = entry.commit == Entry::no_commit ? task.gateway().random() | 1ULL << 63 : 0;
    // An abort also writes the entry and then reads it, so at least one of the two sees the other.
    write_entry(task, manifest.upload, entry, std::move(context), [&task, manifest, then] {
      read_open_entry(task, manifest.upload,
                      [manifest, then](Entry&& sealed, auto&&) { then(manifest, sealed.declared.type); });
    });
  });
}

void finish_commit(Task& task, const UploadId& upload, const ring::Key& key, port::ClientReply&& reply) {
  constexpr int reads_max = 3;
  if (!std::holds_alternative<port::PutReply>(reply)) return task.finish_with(std::move(reply));
  // The value is written, so no later failure may reach the client as an error.
  task.on_failure = [&task, written = std::get<port::PutReply>(std::move(reply))] { task.finish_with(written); };
  if (!small_level(task.gateway(), key, task.options())) return record_landing(task, upload, task.on_failure);
  look_for_landing(task, upload, key, reads_max, task.on_failure);
}

void write_once(Task& task, const UploadId& upload, port::PutRequest request) {
  ensure(request.request_id == 0 && !request.retry_age_ms, "the shared id never replaces a client's own");
  request.request_id = shared_write_id(upload, request);
  const auto put = std::make_shared<port::PutRequest>(std::move(request));
  read_open_entry(task, upload, [&task, upload, put](Entry&& entry, Bytes&& context) {
    const WallTime now = task.gateway().wall_time();
    if (entry.write.request_id == put->request_id) {
      // The first attempt may have taken effect, so the core must treat this one as its retry.
      put->retry_age_ms = now.unix_ms - std::min(now.unix_ms, entry.write.first_sent.unix_ms);
      put->age_by_clocks = true;
      return task.send(Purpose::client, std::move(*put),
                       [&task](port::ClientReply&& reply) { task.finish_with(std::move(reply)); });
    }
    if (entry.write.request_id != 0)
      return task.finish(Conflict{{ErrorCode::invalid,
                                   "an earlier commit of this upload had another size, type, ttl or replace, so this "
                                   "one wrote nothing: repeat that commit, or begin a new upload"}});
    // Recorded before the write is sent, so that a commit through another node knows of this attempt.
    entry.write = {put->request_id, now};
    write_entry(task, upload, entry, std::move(context), [&task, upload, put] {
      const ring::Key key = put->key;
      task.send(Purpose::client, std::move(*put), [&task, upload, key](port::ClientReply&& reply) {
        finish_first_attempt(task, upload, key, std::move(reply));
      });
    });
  });
}

}  // namespace starling::gateway::large
