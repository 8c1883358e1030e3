#include "gateway/large/commit.hpp"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/crc32.hpp"
#include "gateway/large/chunks.hpp"
#include "gateway/large/find_end.hpp"

namespace starling::gateway::large {

void read_open_entry(Task& task, const UploadId& upload, const Then<Entry&&, Bytes&&>& then) {
  task.get(Purpose::upload_record, key_of_entry(upload), {}, [&task, then](port::GetReply&& read) {
    auto entry = join_entries(read.values);
    if (entry && entry->in_use()) return then(*std::move(entry), std::move(read.context));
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
    entry == before ? then() : write_entry(task, upload, entry, std::move(context), then);
  });
}

void check_upload(Task& task, const UploadToken& token, std::optional<std::uint32_t> checksum, const Then<>& then) {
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
    if (!checksum) return walk_chunks(task, token.upload, token.known_stored(), token.bytes, nullptr, judge);
    walk_chunks(
        task, token.upload, 0, token.bytes, [crc](BytesView chunk) { *crc = crc32(chunk, *crc); }, judge);
  });
}

void seal_upload(Task& task, const UploadToken& token, const Then<const Manifest&, const Bytes&>& then) {
  const Manifest manifest{token.upload, token.bytes, task.gateway().chunk_bytes};
  read_open_entry(task, token.upload, [&task, manifest, then](Entry&& entry, Bytes&& context) {
    if (manifest.bytes < entry.declared.bytes) {
      auto message = fmt::format("the upload has {0} of {1} bytes: resume at {0}, then commit", manifest.bytes,
                                 entry.declared.bytes);
      return task.finish(Conflict{{ErrorCode::invalid, std::move(message)}, manifest.bytes});
    }
    entry.bytes = manifest.bytes;
    // An abort also writes the entry and then reads it, so at least one of the two sees the other.
    write_entry(task, manifest.upload, entry, std::move(context), [&task, manifest, then] {
      read_open_entry(task, manifest.upload,
                      [manifest, then](Entry&& sealed, auto&&) { then(manifest, sealed.declared.type); });
    });
  });
}

}  // namespace starling::gateway::large
