#pragma once

#include <cstdint>
#include <cstdio>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/backup/export_lines.hpp"

namespace starling::cli {

template <class T>
using Done = std::expected<T, std::string>;  ///< or what is wrong, and the way out
/// What errno says.
std::string why();

/// An export that ended before its end.
struct Interrupted {
  ExportBegins begins;
  ExportReached reached;
  std::optional<ExportEnds> ends;  ///< it is whole all the same
  std::uint64_t bytes{};           ///< of the file, up to there
};
Done<Interrupted> interrupted_in(const std::string& path);

/// Where an export goes.
class ExportFile {
 public:
  /// A new one, or for "-" standard output. A file that is there already is never written over.
  static Done<ExportFile> create(const std::string& path, const ExportBegins& begins);
  /// Behind what was reached. The rest is taken away.
  static Done<ExportFile> go_on(const std::string& path, const Interrupted& from);

  Done<void> write(std::string_view text);
  /// Writes a line that speaks for all before it, which is on the disk first: a loss of power cannot leave this line
  /// without the others.
  Done<void> mark(std::string_view line);
  /// After the last line: then it is on the disk too.
  Done<void> finish();
  bool is_terminal() const;

 private:
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  ExportFile(std::string path, std::FILE* file) : path_(std::move(path)), file_(file) {}
  std::unexpected<std::string> failed() const;

  std::string path_;
  std::unique_ptr<std::FILE, Close> file_;
};

}  // namespace starling::cli
