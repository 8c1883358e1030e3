#include "os/line_reader.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace starling::os {
namespace {

constexpr std::size_t read_at_once = 1024 * 1024;
/// A node shows at most 256 MiB of a key's siblings, and base64 takes a third more.
constexpr std::size_t line_bytes_max = std::size_t{400} * 1024 * 1024;
constexpr int wait_ms = 250;
constexpr std::size_t beginning_bytes = 4;  ///< enough to detect the encoding

/// Returns the command that unpacks a file with this beginning, or nothing if it is no archive other than gzip.
std::optional<std::string_view> unpacker_for(std::string_view beginning) {
  if (beginning.starts_with("\x28\xB5\x2F\xFD")) return "zstdcat";
  if (beginning.starts_with("\xFD\x37zX")) return "xzcat";
  if (beginning.starts_with("BZh")) return "bzcat";
  if (beginning.starts_with("PK\x03\x04")) return "unzip -p";
  return std::nullopt;
}

}  // namespace

LineReader::Read<LineReader> LineReader::open(const std::string& path, Gzip gzip) {
  const int file = path == "-" ? dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat about {};
  if (file < 0 || fstat(file, &about) != 0)
    return std::unexpected(fmt::format("{} cannot be read: {}", path, std::strerror(errno)));
  LineReader lines(file, S_ISREG(about.st_mode) ? static_cast<std::uint64_t>(about.st_size) : 0);
  if (S_ISDIR(about.st_mode)) return std::unexpected(fmt::format("{} is a directory", path));
  Read<void> begun = lines.read_beginning();
  if (begun && gzip == Gzip::decompress && lines.buffer_.starts_with("\x1F\x8B")) {
    lines.gunzip_ = std::make_unique<Gunzip>();
    lines.gunzip_->feed(std::exchange(lines.buffer_, {}));
    lines.bytes_ = 0;
    begun = lines.read_beginning();
  }
  if (!begun) return std::unexpected(begun.error());
  if (const auto unpacker = unpacker_for(lines.buffer_); unpacker && gzip == Gzip::decompress)
    return std::unexpected(fmt::format("{} is compressed, but not with gzip: pipe it through '{}'", path, *unpacker));
  const auto saved = detect_encoding(std::string_view(lines.buffer_).substr(0, beginning_bytes));
  if (!saved) return std::unexpected(saved.error());
  lines.detected_ = *saved;
  lines.offset_ = lines.at_ = lines.searched_ = saved->mark_bytes;
  return lines;
}

LineReader::LineReader(LineReader&& other) noexcept
    : file_(std::exchange(other.file_, -1)),
      gunzip_(std::move(other.gunzip_)),
      keep_waiting_(std::move(other.keep_waiting_)),
      bytes_(other.bytes_),
      offset_(other.offset_),
      number_(other.number_),
      detected_(other.detected_),
      buffer_(std::move(other.buffer_)),
      at_(other.at_),
      searched_(other.searched_) {}

LineReader::~LineReader() {
  if (file_ >= 0) close(file_);
}

LineReader::Read<std::optional<LineReader::Line>> LineReader::next() {
  for (;;) {
    if (const std::size_t end = find_end(); end != buffer_.npos) return take(end - at_, true);
    if (buffer_.size() - at_ > line_bytes_max)
      return std::unexpected(fmt::format("line {} has more than {} bytes", number_ + 1, line_bytes_max));
    const Read<bool> more = read_more();
    if (!more) return std::unexpected(more.error());
    if (*more) continue;
    if (at_ == buffer_.size()) return std::optional<Line>();
    return take(buffer_.size() - at_, false);
  }
}

LineReader::Read<std::string_view> LineReader::peek(std::size_t count) {
  while (buffer_.size() - at_ < count) {
    const Read<bool> more = read_more();
    if (!more) return std::unexpected(more.error());
    if (!*more) break;
  }
  return std::string_view(buffer_).substr(at_, count);
}

LineReader::Read<std::string> LineReader::next_bytes(std::size_t count) {
  const auto bytes = peek(count);
  if (!bytes) return std::unexpected(bytes.error());
  std::string taken(*bytes);
  offset_ += taken.size();
  searched_ = at_ += taken.size();
  return taken;
}

bool LineReader::wait_for_input() const {
  if (!keep_waiting_) return true;
  pollfd input{.fd = file_, .events = POLLIN, .revents = 0};
  int ready = 0;
  while (ready == 0) {
    ready = poll(&input, 1, wait_ms);
    if (ready == 0 && !keep_waiting_()) return false;
  }
  return ready > 0;
}

LineReader::Read<void> LineReader::read_beginning() {
  while (buffer_.size() < beginning_bytes) {
    const Read<bool> more = read_more();
    if (!more) return std::unexpected(more.error());
    if (!*more) break;
  }
  return {};
}

LineReader::Read<bool> LineReader::read_more() {
  buffer_.erase(0, at_);
  searched_ -= at_;
  at_ = 0;
  if (!gunzip_) return read_file(buffer_);
  for (;;) {
    if (gunzip_->needs_input()) {
      std::string compressed;
      const Read<bool> more = read_file(compressed);
      if (!more || (!*more && gunzip_->complete())) return more;
      if (!*more) return std::unexpected(fmt::format("the gzip data is truncated after line {}", number_));
      gunzip_->feed(std::move(compressed));
    }
    const auto count = gunzip_->drain(buffer_, read_at_once);
    if (!count) return std::unexpected(count.error());
    if (*count > 0) return true;
  }
}

LineReader::Read<bool> LineReader::read_file(std::string& into) {
  const std::size_t before = into.size();
  into.resize(before + read_at_once);
  const ssize_t count = wait_for_input() ? read(file_, into.data() + before, read_at_once) : -1;
  into.resize(before + static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  // Ctrl-C causes EINTR.
  if (count < 0) return std::unexpected(fmt::format("reading failed after line {}: {}", number_, std::strerror(errno)));
  return count > 0;
}

std::size_t LineReader::find_end() {
  for (;;) {
    const std::size_t found = buffer_.find('\n', searched_);
    if (encoding() == Encoding::bytes || found == buffer_.npos) {
      searched_ = found == buffer_.npos ? buffer_.size() : found;
      return found;
    }
    // A UTF-16 newline must be aligned: the same bytes can straddle two other characters.
    const std::size_t unit = found - (found - at_) % 2;
    if (unit + 2 > buffer_.size()) {
      searched_ = unit;
      return buffer_.npos;
    }
    if (std::string_view(buffer_).substr(unit, 2) ==
        (encoding() == Encoding::utf16_big ? std::string_view("\0\n", 2) : std::string_view("\n\0", 2)))
      return unit;
    searched_ = unit + 2;
  }
}

LineReader::Read<std::optional<LineReader::Line>> LineReader::take(std::size_t bytes, bool has_end) {
  Line line{++number_, buffer_.substr(at_, bytes), has_end};
  const std::size_t taken = bytes + (!has_end ? 0 : encoding() == Encoding::bytes ? 1 : 2);
  at_ += taken;
  offset_ += taken;
  searched_ = at_;
  if (encoding() != Encoding::bytes) {
    auto text = from_utf16(line.text, encoding());
    if (!text) return std::unexpected(fmt::format("line {} is damaged UTF-16: save the text as UTF-8", line.number));
    line.text = *std::move(text);
  }
  if (has_end && line.text.ends_with('\r')) line.text.pop_back();
  return line;
}

}  // namespace starling::os
