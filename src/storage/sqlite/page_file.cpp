#include "storage/sqlite/page_file.hpp"

#include <algorithm>
#include <memory>
#include <span>

#include "base/byte_order.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

namespace {

/// SQLite also reads the first bytes of a file by themselves, to learn how large its pages are and
/// whether they have changed.
constexpr int header_bytes = 100;

/// The first page has the header, and in it the application's id, the highest byte first.
bool is_ours(BytesView first_page) { return from_big_endian(first_page.substr(68, 4)) == application_id; }

std::uint64_t number_of_page(sqlite3_int64 at) { return 1 + static_cast<std::uint64_t>(at) / page_bytes; }
std::size_t offset_in_page(sqlite3_int64 at) { return static_cast<std::uint64_t>(at) % page_bytes; }

bool is_zero(BytesView bytes) { return bytes.find_first_not_of('\0') == BytesView::npos; }

/// Returns the bytes between the cell pointers and the cells of a B-tree page ("Database File Format", section 1.6).
std::span<char> unused_middle(std::span<char> page, std::size_t header) {
  const auto number = [&](std::size_t at) { return from_big_endian(BytesView(&page[header + at], 2)); };
  const bool is_leaf = page[header] == 10 || page[header] == 13;
  if (!is_leaf && page[header] != 2 && page[header] != 5) return {};
  const std::size_t begin = header + (is_leaf ? 8 : 12) + 2 * number(3);
  const std::size_t end = number(5);
  return begin <= end && end <= page.size() ? page.subspan(begin, end - begin) : std::span<char>();
}

int close_pages(sqlite3_file* file) {
  const int closed = PageFile::Through<&sqlite3_io_methods::xClose>::call(file);
  std::destroy_at(&PageFile::of(file));
  return closed;
}

constexpr sqlite3_io_methods page_methods() {
  sqlite3_io_methods methods = PageFile::all_through();
  methods.xClose = close_pages;
  methods.xRead = [](sqlite3_file* file, void* data, int size, sqlite3_int64 at) {
    return PageFile::of(file).read(data, size, at);
  };
  methods.xWrite = [](sqlite3_file* file, const void* data, int size, sqlite3_int64 at) {
    return PageFile::of(file).write(data, size, at);
  };
  return methods;
}

}  // namespace

const sqlite3_io_methods PageFile::methods = page_methods();

int PageFile::read(void* data, int size, sqlite3_int64 at) {
  if (at + size <= header_bytes) return real()->pMethods->xRead(real(), data, size, at);
  const bool is_page = static_cast<std::uint64_t>(size) == page_bytes && offset_in_page(at) == 0;
  return is_page ? read_page(data, at) : read_part(static_cast<char*>(data), size, at);
}

int PageFile::read_page(void* data, sqlite3_int64 at) {
  const int code = real()->pMethods->xRead(real(), data, static_cast<int>(page_bytes), at);
  if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ) return code;
  const BytesView page(static_cast<const char*>(data), page_bytes);
  // A page that was taken and given back within one transaction is never written.
  if (unseal(page, number_of_page(at)) || is_zero(page)) return code;
  return at != 0 || is_ours(page) ? SQLITE_CORRUPT : SQLITE_NOTADB;
}

int PageFile::read_part(char* data, int size, sqlite3_int64 at) {
  whole.resize(page_bytes);
  int answer = SQLITE_OK;
  for (std::size_t left = static_cast<std::size_t>(size); left > 0;) {
    const std::size_t skipped = offset_in_page(at);
    const std::size_t taken = std::min<std::size_t>(left, page_bytes - skipped);
    const int code = read_page(whole.data(), at - static_cast<sqlite3_int64>(skipped));
    if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ) return code;
    if (code != SQLITE_OK) answer = code;
    data = std::copy_n(whole.data() + skipped, taken, data);
    at += static_cast<sqlite3_int64>(taken);
    left -= taken;
  }
  return answer;
}

bool PageFile::has_distinct_page_types(sqlite3_int64 at) {
  sqlite3_int64 size = 0;
  return real()->pMethods->xFileSize(real(), &size) == SQLITE_OK &&
         static_cast<std::uint64_t>(std::max(size, at)) < zeroed_file_bytes_max;
}

int PageFile::write(const void* data, int size, sqlite3_int64 at) {
  if (static_cast<std::size_t>(size) != page_bytes) return SQLITE_MISUSE;
  sealing.assign(static_cast<const char*>(data), page_bytes - page_seal_bytes);
  const std::span<char> unused = unused_middle(sealing, at == 0 ? header_bytes : 0);
  if (!is_zero(BytesView(unused)) && has_distinct_page_types(at)) std::ranges::fill(unused, '\0');
  seal(sealing, number_of_page(at));
  return write_through(sealing.data(), size, at);
}

}  // namespace starling::storage
