#pragma once

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

#include "backup/environment.hpp"

namespace starling::backup {

/// A buffered file whose errors name it.
class File {
 public:
  /// Takes the content of a file that goes elsewhere than to a descriptor.
  class Sink {
   public:
    virtual ~Sink() = default;
    virtual Outcome<> write(std::string_view bytes) = 0;
    virtual Outcome<> commit() = 0;
    virtual std::uint64_t position() const = 0;
  };
  /// Makes a file for write(), flush(), position() and commit_as(). The sink must outlive it.
  explicit File(Sink& sink) : sink_(&sink) {}

  /// Opens a path with the mode "re", "ae" or "wxe" of fopen(). A new file is private. "-" is standard output.
  static Outcome<File> open(const std::string& path, const char* mode);
  /// Creates `path`.part for commit_as(), with the owner and mode of `model` if that exists.
  static Outcome<File> stage(const std::string& path, const std::string& model);
  /// Creates an unbuffered file without a name in $TMPDIR or /var/tmp, for writing and then reading.
  static Outcome<File> temporary();

  Outcome<std::string> read(std::uint64_t offset, std::size_t bytes);
  /// Appends bytes. After a failure it writes nothing more, and flush() and sync() fail.
  void write(std::string_view bytes);
  Outcome<> flush();
  /// Makes all written bytes durable.
  Outcome<> sync();
  /// Syncs the file and then gives it its final name.
  Outcome<> commit_as(const std::string& path);
  int descriptor() const { return fileno(file_.get()); }
  /// Returns the offset of the next write.
  std::uint64_t position() const {
    return sink_ != nullptr ? sink_->position() : static_cast<std::uint64_t>(ftello(file_.get()));
  }

 private:
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  File(std::string path, std::FILE* file) : path_(std::move(path)), file_(file) {}

  std::string path_;
  std::unique_ptr<std::FILE, Close> file_;
  Sink* sink_{};  ///< in place of `file_`
  Outcome<> written_;
};

}  // namespace starling::backup
