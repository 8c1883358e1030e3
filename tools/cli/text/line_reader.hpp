#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cli/text/text_encoding.hpp"

namespace starling::cli {

/// A text of any length line by line, as people and Windows tools save it: lines end in LF or CR LF; the text is bytes
/// or UTF-8, or UTF-16 with its byte-order mark.
class SavedLines {
 public:
  struct Line {
    std::size_t number{};  ///< from 1
    std::string text;
    bool has_end{};  ///< false: the text ends before the line does
  };
  template <class T>
  using Read = std::expected<T, std::string>;

  /// "-": standard input.
  static Read<SavedLines> open(const std::string& path);
  ~SavedLines();
  SavedLines(SavedLines&& other) noexcept;
  SavedLines& operator=(SavedLines&&) = delete;

  /// Called now and then while the next bytes are waited for, as of a pipe. False: not to wait any more, which is an
  /// error.
  void while_waiting(std::function<bool()> go_on) { go_on_ = std::move(go_on); }
  /// Nothing behind the last line. An error says what is wrong with the text, or with the disk.
  Read<std::optional<Line>> next();

  Encoding encoding() const { return saved_.encoding; }
  std::uint64_t bytes_read() const { return offset_; }  ///< up to the end of the last line
  std::uint64_t bytes() const { return bytes_; }        ///< 0: not known, as of a pipe

 private:
  SavedLines(int file, std::uint64_t bytes) : file_(file), bytes_(bytes) {}
  /// False at the end of the text.
  Read<bool> read_more();
  /// Until there are bytes to read, or the end.
  bool wait_for_input() const;
  /// Where the next line ends in the buffer; npos: not within it.
  std::size_t find_end();
  /// Takes the bytes of a line out of the buffer.
  Read<std::optional<Line>> take(std::size_t bytes, bool has_end);

  int file_;
  std::function<bool()> go_on_;
  std::uint64_t bytes_;
  std::uint64_t offset_{};
  std::size_t number_{};
  SavedAs saved_;
  std::string buffer_;
  std::size_t at_{};        ///< in `buffer_`: the next line
  std::size_t searched_{};  ///< up to here it has no end
};

}  // namespace starling::cli
