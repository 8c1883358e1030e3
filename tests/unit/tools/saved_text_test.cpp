#include "kvcli/data/pair_reader.hpp"

#include <doctest/doctest.h>

#include "utf16.hpp"

namespace starling::cli {
namespace {

using namespace std::string_literals;
using Fields = std::vector<std::vector<std::string>>;

Fields fields_of(std::string text, std::size_t columns = 2, Quotes quotes = Quotes::kept,
                 const std::string& encoding = {}) {
  const auto rows = rows_of(std::move(text), columns, quotes, encoding);
  if (!rows) return {{"refused", rows.error()}};
  Fields fields;
  for (const Row& row : *rows) fields.push_back(row.fields);
  return fields;
}

Fields unquoted(std::string text, std::size_t columns = 2) {
  return fields_of(std::move(text), columns, Quotes::spreadsheet);
}

Fields read_as(const std::string& encoding, std::string text) {
  return fields_of(std::move(text), 2, Quotes::kept, encoding);
}

TEST_CASE("a line ends in LF or CR LF, and the last one may lack its end") {
  const Fields expected{{"a", "1"}, {"b", "2"}};
  for (const char* text : {"a\t1\nb\t2\n", "a\t1\r\nb\t2\r\n", "a\t1\nb\t2", "a\t1\r\nb\t2"})
    CHECK(fields_of(text) == expected);
  CHECK(fields_of("a\t1\r2\n") == Fields{{"a", "1\r2"}});
}

TEST_CASE("bytes that are no text come as they are") {
  CHECK(fields_of("a\t\xE9\0z \n"s) == Fields{{"a", "\xE9\0z "s}});
  CHECK(fields_of("k\t\"1\"\t2") == Fields{{"k", "\"1\"\t2"}});
}

TEST_CASE("a byte-order mark is no part of the first key") {
  CHECK(fields_of("\xEF\xBB\xBF"
                  "a\t1\n") == Fields{{"a", "1"}});
}

TEST_CASE("UTF-16 is read by its mark, and refused by its name without one") {
  for (const bool big_endian : {false, true}) {
    CHECK(fields_of(utf16(u"\uFEFFville\tOrl\u00E9ans \u20AC \U0001F600\r\n", big_endian)) ==
          Fields{{"ville", "Orl\u00E9ans \u20AC \U0001F600"}});
    CHECK(fields_of(utf16(u"ville\t1\r\n", big_endian)).front().back().find("UTF-16") != std::string::npos);
    CHECK(fields_of(utf16(u"\uFEFF"
                          "a\t\xD83D",
                          big_endian))
              .front()
              .back()
              .find("damaged") != std::string::npos);
  }
}

TEST_CASE("CR alone ends the lines of a text without LF") {
  CHECK(fields_of("a\t1\rb\t2\r") == Fields{{"a", "1"}, {"b", "2"}});
  CHECK(unquoted("\"a\"\t1\rb\t\"2\"") == Fields{{"a", "1"}, {"b", "2"}});
  CHECK(read_as("bytes", "a\t1\rb\t2\r") == Fields{{"a", "1\rb\t2\r"}});
}

TEST_CASE("text in another encoding is read by its name") {
  CHECK(read_as("windows-1252",
                "ville\tOrl\xE9"
                "ans \x80\r\n") == Fields{{"ville", "Orl\u00E9ans \u20AC"}});
  CHECK(read_as("macintosh",
                "ville\tOrl\x8E"
                "ans\r") == Fields{{"ville", "Orl\u00E9ans"}});
  CHECK(read_as("utf-16le", utf16(u"\uFEFFville\t1\r\n", false)) == Fields{{"ville", "1"}});
  CHECK(read_as("utf-16le", utf16(std::u16string(20'000, u'\u20AC'), false)).front().front().size() == 60'000);
  CHECK(read_as("bytes",
                "\xEF\xBB\xBF"
                "a\t1\n")
            .front()
            .front() ==
        "\xEF\xBB\xBF"
        "a");
  CHECK(read_as("utf-8", "a\t1\nb\t\xE9\n").front().back() == "line 2 is not valid in the encoding 'utf-8'");
  CHECK(read_as("windows", "a\t1").front().back().starts_with("there is no encoding 'windows'"));
}

TEST_CASE("a line that is not UTF-8 is told with what Windows would read") {
  auto told = [](const char* text) { return not_utf8(*rows_of(text, 2, Quotes::kept)); };
  CHECK(told("a\tOrl\u00E9ans\n").empty());
  CHECK(told("a\t1\nville\tOrl\xE9"
             "ans\n") == "line 2 is not UTF-8: --encoding windows-1252 reads 'Orl\u00E9ans' there");
  CHECK(told("a\t\xE9\x01").find("'") == std::string::npos);
}

TEST_CASE("empty rows are passed over, and lines are counted with them") {
  CHECK(fields_of("\na\t1\n\t\n\n") == Fields{{"a", "1"}});
  CHECK(fields_of("a\n\r\nb\n\r\n", 1) == Fields{{"a"}, {"b"}});
  CHECK(fields_of("").empty());
  CHECK(rows_of("\r\n\r\na\t1", 2, Quotes::kept)->front().line == 3);
}

TEST_CASE("a spreadsheet's quotes hold tabs, line ends and doubled quotes") {
  CHECK(unquoted("\"a\"\t\"say \"\"hi\"\"\"\r\nb\t\"1\t2\r\n3\"\r\nc\td\"e\r\n") ==
        Fields{{"a", "say \"hi\""}, {"b", "1\t2\r\n3"}, {"c", "d\"e"}});
  CHECK(unquoted("\"a\"\n\"b\"", 1) == Fields{{"a"}, {"b"}});
  CHECK(unquoted("a\t\"\"\t\t\n") == Fields{{"a", ""}});
}

TEST_CASE("a spreadsheet that cannot be meant is refused with its line") {
  CHECK(unquoted("a\t1\nb\t2\t3\n").front().back() == "line 2 has 3 columns, and 2 are read");
  CHECK(unquoted("a\t\"1\n2\"\nb\t\"2\n").front().back() == "line 3 has a quote that is never closed");
  CHECK(unquoted("a\t\"1\"2\n").front().back() == "line 1 has text after a closing quote");
}

}  // namespace
}  // namespace starling::cli
