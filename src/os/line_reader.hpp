#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "os/gunzip.hpp"
#include "os/text_encoding.hpp"

namespace starling::os {

/// Streams lines ending in LF or CR LF. The input is raw bytes, UTF-8, or UTF-16 with a byte-order mark.
class LineReader {
 public:
  struct Line {
    std::size_t number{};  ///< from 1
    std::string text;
    bool has_end{};  ///< false if the input ends without a newline
  };
  template <class T>
  using Read = std::expected<T, std::string>;

  /// With `decompress`, all offsets count the decompressed bytes.
  enum class Gzip : bool { keep, decompress };

  /// Opens a file, or standard input for "-".
  static Read<LineReader> open(const std::string& path, Gzip gzip = Gzip::keep);
  ~LineReader();
  LineReader(LineReader&& other) noexcept;
  LineReader& operator=(LineReader&&) = delete;

  /// Sets a callback to run periodically while input blocks. If it returns false, the read fails.
  void while_waiting(std::function<bool()> keep_waiting) { keep_waiting_ = std::move(keep_waiting); }
  /// Returns the next line, nullopt at the end, or an encoding or I/O error.
  Read<std::optional<Line>> next();
  /// Returns the next bytes as they are; fewer at the end of the input.
  Read<std::string> next_bytes(std::size_t count);
  /// Likewise, but leaves them to the next call, until which the result is valid.
  Read<std::string_view> peek(std::size_t count);

  Encoding encoding() const { return detected_.encoding; }
  std::uint64_t bytes_read() const { return offset_; }  ///< up to the end of the last line
  std::uint64_t bytes() const { return bytes_; }        ///< 0 if unknown, as for a pipe

 private:
  LineReader(int file, std::uint64_t bytes) : file_(file), bytes_(bytes) {}
  /// Refills the buffer. Returns false at end of input.
  Read<bool> read_more();
  /// Appends the file's next bytes to `into`. Returns false at its end.
  Read<bool> read_file(std::string& into);
  /// Reads until the buffer has enough bytes to tell the format, or the input ends.
  Read<void> read_beginning();
  /// Waits for data or end of input.
  bool wait_for_input() const;
  /// Returns the next line's end in the buffer, or npos.
  std::size_t find_end();
  /// Takes the bytes of a line out of the buffer.
  Read<std::optional<Line>> take(std::size_t bytes, bool has_end);

  int file_;
  std::unique_ptr<Gunzip> gunzip_;  ///< null if the file is not compressed
  std::function<bool()> keep_waiting_;
  std::uint64_t bytes_;
  std::uint64_t offset_{};
  std::size_t number_{};
  DetectedEncoding detected_;
  std::string buffer_;
  std::size_t at_{};        ///< start of the next line in `buffer_`
  std::size_t searched_{};  ///< no newline occurs before this index
};

}  // namespace starling::os
