#include "os/line_reader.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <vector>

#include <unistd.h>

#include "utf16.hpp"

namespace starling::cli {
namespace {

using namespace std::string_literals;

/// A temporary file with the given text.
class SavedFile {
 public:
  explicit SavedFile(const std::string& text)
      : path_(std::filesystem::temp_directory_path() / ("saved_lines." + std::to_string(getpid()))) {
    std::ofstream(path_, std::ios::binary) << text;
  }
  ~SavedFile() { std::filesystem::remove(path_); }
  SavedFile(const SavedFile&) = delete;
  SavedFile& operator=(const SavedFile&) = delete;

  std::string path() const { return path_; }

 private:
  std::filesystem::path path_;
};

std::vector<std::string> lines_of(const std::string& text) {
  const SavedFile file(text);
  auto lines = os::LineReader::open(file.path());
  if (!lines) return {"refused", lines.error()};
  CHECK(lines->bytes() == text.size());
  std::vector<std::string> read;
  for (;;) {
    auto line = lines->next();
    if (!line) return {"refused", line.error()};
    if (!*line) break;
    read.push_back((*line)->text);
    CHECK((*line)->number == read.size());
  }
  CHECK(lines->bytes_read() == text.size());
  return read;
}

using Lines = std::vector<std::string>;

TEST_CASE("lines come as they were meant, however they were saved") {
  const Lines expected{"ville Orléans", "", "b"};
  for (const char* text : {"ville Orléans\n\nb\n", "ville Orléans\r\n\r\nb\r\n", "ville Orléans\n\nb",
                           "\xEF\xBB\xBFville Orléans\r\n\r\nb"})
    CHECK(lines_of(text) == expected);
  CHECK(lines_of("\xFF\xFE" + utf16(u"ville Orléans\r\n\r\nb\r\n", false)) == expected);
  CHECK(lines_of("\xFE\xFF" + utf16(u"ville Orléans\n\nb", true)) == expected);
  CHECK(lines_of("").empty());
  CHECK(lines_of("\n") == Lines{""});
}

TEST_CASE("characters of UTF-16 that have a line feed in them end no line") {
  for (const bool big_endian : {false, true})
    CHECK(lines_of((big_endian ? "\xFE\xFF" : "\xFF\xFE") + utf16(u"a\u0A00\u0A0A\u000Bb\nc", big_endian)) ==
          Lines{"a\u0A00\u0A0A\vb", "c"});
}

TEST_CASE("UTF-16 without its mark, or damaged, is refused by its name") {
  CHECK(lines_of(utf16(u"ab\n", false))[1].find("UTF-16 without") != std::string::npos);
  CHECK(lines_of("\xFF\xFE" + utf16(u"ab\n", false) + "c")[1].find("line 2 is damaged UTF-16") != std::string::npos);
}

TEST_CASE("a line may be longer than what is read at once") {
  const std::string large(3'000'000, 'x');
  CHECK(lines_of(large + "\n" + large + "\nend\n") == Lines{large, large, "end"});
  const std::u16string wide(1'700'000, u'é');
  CHECK(lines_of("\xFF\xFE" + utf16(wide + u"\nend\n", false)).size() == 2);
}

TEST_CASE("a file that is not there, and a directory, are told") {
  CHECK(os::LineReader::open("/nowhere/at/all").error() == "/nowhere/at/all cannot be read: No such file or directory");
  CHECK(os::LineReader::open("/").error() == "/ is a directory");
}

}  // namespace
}  // namespace starling::cli
