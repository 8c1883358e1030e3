#include "storage/sqlite/wal_frames.hpp"

#include <array>
#include <cstring>

#include "storage/sqlite/page_file.hpp"

namespace starling::storage {
namespace {

constexpr std::size_t wal_header_bytes = 32;

using WalChecksum = std::array<std::uint32_t, 2>;

WalChecksum add_words(WalChecksum sum, BytesView bytes) {
  for (WalChecksum words; !bytes.empty(); bytes.remove_prefix(sizeof words)) {
    std::memcpy(words.data(), bytes.data(), sizeof words);
    sum[0] += words[0] + sum[1];
    sum[1] += words[1] + sum[0];
  }
  return sum;
}

/// Returns the checksum at the end of a header.
WalChecksum stored_in(BytesView header) {
  WalChecksum sum{};
  for (std::size_t at = 0; at < sizeof sum; ++at)
    sum[at / 4] = sum[at / 4] << 8 | static_cast<std::uint8_t>(header[header.size() - sizeof sum + at]);
  return sum;
}

}  // namespace

bool has_damaged_commit(const Database& database, const std::function<bool(BytesView page)>& matters) {
  sqlite3_file* wal = nullptr;
  sqlite3_file_control(database.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER, static_cast<void*>(&wal));
  sqlite3_int64 size = 0;
  if (wal == nullptr || wal->pMethods == nullptr || wal->pMethods->xFileSize(wal, &size) != SQLITE_OK) return false;
  const auto read = [&](std::size_t bytes, sqlite3_int64 offset) {
    Bytes buffer(bytes, '\0');
    wal->pMethods->xRead(wal, buffer.data(), static_cast<int>(bytes), offset);  // what fails has a wrong checksum
    return buffer;
  };

  const Bytes start = read(wal_header_bytes, 0);
  WalChecksum sum = stored_in(start);
  const bool has_start =
      sum != WalChecksum() && sum == add_words({}, BytesView(start).substr(0, start.size() - sizeof sum));
  bool is_replayed = has_start, has_end = false, is_cut = false, does_matter = false;
  for (sqlite3_int64 offset = wal_header_bytes; offset < size; offset += wal_frame_header_bytes + page_bytes) {
    const Bytes frame = read(wal_frame_header_bytes + page_bytes, offset);
    const BytesView header = BytesView(frame).substr(0, wal_frame_header_bytes);
    const BytesView page = BytesView(frame).substr(header.size());
    const bool has_salt = header.substr(8, 8) == BytesView(start).substr(16, 8);
    const bool has_sum = add_words(add_words(sum, header.substr(0, 8)), page) == stored_in(header);
    const bool is_current = has_salt || !has_start || (is_replayed && has_sum);  // else it is of an earlier WAL
    sum = stored_in(header);
    is_replayed &= has_salt && has_sum;
    if (!is_current) continue;
    const bool ends_commit = header.substr(4, 4) != BytesView("\0\0\0\0", 4);
    does_matter = !(is_replayed && ends_commit) && (does_matter || matters(page));
    has_end |= ends_commit && !is_replayed;
    is_cut = !has_sum;
  }
  return does_matter && (has_end || is_cut);
}

}  // namespace starling::storage
