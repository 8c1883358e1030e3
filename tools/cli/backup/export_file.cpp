#include "cli/backup/export_file.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "cli/text/line_reader.hpp"

namespace starling::cli {
namespace {

std::FILE* open_new(const std::string& path) {
  if (path == "-") return fdopen(dup(STDOUT_FILENO), "w");
  std::error_code ignored;  // what it is says the call that opens it
  const auto type = std::filesystem::status(path, ignored).type();
  const bool is_pipe = type == std::filesystem::file_type::fifo || type == std::filesystem::file_type::character;
  return std::fopen(path.c_str(), is_pipe ? "we" : "wxe");
}

}  // namespace

std::string why() { return std::strerror(errno); }

Done<Interrupted> interrupted_in(const std::string& path) {
  auto lines = SavedLines::open(path);
  if (!lines) return std::unexpected(lines.error());
  if (lines->encoding() != Encoding::bytes)
    return std::unexpected(path + " was saved as UTF-16: an export goes on only in the file as it was written");
  std::optional<Interrupted> found;
  for (;;) {
    const auto line = lines->next();
    if (!line) return std::unexpected(fmt::format("{}: {}", path, line.error()));
    if (!*line || !(*line)->has_end) break;
    if (found && !marks_place((*line)->text)) continue;
    const auto read = read_export_line((*line)->text);
    if (!read) break;
    if (const auto* begins = std::get_if<ExportBegins>(&*read); begins && !found)
      found = Interrupted{*begins, {}, {}, 0};
    if (!found) break;
    if (const auto* reached = std::get_if<ExportReached>(&*read)) found->reached = *reached;
    if (const auto* ends = std::get_if<ExportEnds>(&*read)) found->ends = *ends;
    found->bytes = lines->bytes_read();
  }
  if (found) return *std::move(found);
  return std::unexpected(path + " does not begin as an export does: remove it, or name another file");
}

Done<ExportFile> ExportFile::create(const std::string& path, const ExportBegins& begins) {
  std::FILE* file = open_new(path);
  if (file == nullptr && errno == EEXIST)
    return std::unexpected(path +
                           " is there already: --resume goes on with an export that was interrupted there; for a "
                           "new one, name another file");
  if (file == nullptr) return std::unexpected(fmt::format("{} cannot be written: {}", path, why()));
  ExportFile created(path, file);
  if (Done<void> written = created.write(line_of(begins)); !written) return std::unexpected(written.error());
  return created;
}

Done<ExportFile> ExportFile::go_on(const std::string& path, const Interrupted& from) {
  std::FILE* file = std::fopen(path.c_str(), "r+e");
  if (file == nullptr) return std::unexpected(fmt::format("{} cannot be written: {}", path, why()));
  ExportFile opened(path, file);
  const auto end = static_cast<off_t>(from.bytes);
  if (ftruncate(fileno(file), end) != 0 || fseeko(file, end, SEEK_SET) != 0) return opened.failed();
  return opened;
}

Done<void> ExportFile::write(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), file_.get()) != text.size()) return failed();
  return {};
}

Done<void> ExportFile::mark(std::string_view line) {
  if (Done<void> before = finish(); !before) return before;
  return write(line);
}

Done<void> ExportFile::finish() {
  if (std::fflush(file_.get()) != 0) return failed();
  // Pipes and terminals have no disk to wait for.
  if (fsync(fileno(file_.get())) != 0 && errno != EINVAL && errno != EROFS) return failed();
  return {};
}

bool ExportFile::is_terminal() const { return isatty(fileno(file_.get())) == 1; }

std::unexpected<std::string> ExportFile::failed() const {
  return std::unexpected(fmt::format("{} cannot be written: {}", path_ == "-" ? "standard output" : path_, why()));
}

}  // namespace starling::cli
