#include "gateway/redis/parser.hpp"

#include <doctest/doctest.h>

#include "redis/glob.hpp"

using namespace starling;
using namespace starling::gateway::redis;

namespace {

Result<Words> parsed(BytesView bytes) {
  Parser parser;
  parser.append(bytes);
  return parser.next();
}

}  // namespace

TEST_CASE("commands are the same when they arrive byte by byte") {
  Parser parser;
  std::vector<Words> found;
  for (const char byte : BytesView("*3\r\n$3\r\nSET\r\n$0\r\n\r\n$2\r\n\r\n\r\n*0\r\n*-1\r\n \r\nGET  k\n")) {
    parser.append({&byte, 1});
    if (Words words = parser.next().value(); !words.empty()) found.push_back(std::move(words));
  }
  CHECK(found == std::vector<Words>{{"SET", "", "\r\n"}, {"GET", "k"}});
  CHECK(parser.empty());
  CHECK(parser.held_bytes() == 0);
}

TEST_CASE("inline commands have Redis's quoting") {
  const Bytes line = R"(a"b c" "\x41\n\"\xg" 'it\'s\n' "")";
  CHECK(parsed(line + "\r\n").value() == Words{"ab c", "A\n\"xg", "it's\\n", ""});
}

TEST_CASE("malformed input and exceeded limits fail before the data arrives") {
  for (const Bytes& bytes :
       Words{"*x\r\n", "*100001\r\n", "*1\r\n:1\r\n", "*1\r\n\r\n", "*1\r\n$-1\r\n", "*1\r\n$1\r\nabc",
             "*2\r\n$1\r\na\r\n$16777216\r\n", "a \"b\n", "a 'b'c\n", Bytes(line_bytes_max, 'a')}) {
    const auto words = parsed(bytes);
    REQUIRE_MESSAGE(!words, bytes);
    const bool is_too_large = bytes.contains("100001") || bytes.contains("16777216");
    CHECK(words.error().code == (is_too_large ? ErrorCode::unsupported : ErrorCode::malformed));
  }
  CHECK(parsed("*100000\r\n$16777216\r\n").value().empty());
}

TEST_CASE("patterns") {
  for (const char* pattern : {"*", "h?llo", "h*l*o**", "h[ae]llo", "h[^a]llo", "h[z-a]llo", "\\hell[o"})
    CHECK_MESSAGE(glob_matches(pattern, "hello"), pattern);
  for (const char* pattern : {"", "hell", "hello?", "h[^e]llo", "h[]ello", "h\\?llo", "\\*", "hello\\"})
    CHECK_FALSE_MESSAGE(glob_matches(pattern, "hello"), pattern);
  CHECK_FALSE(glob_matches("*a*a*a*a*a*a*a*a*a*a*a*a*b", Bytes(4096, 'a')));
  CHECK(glob_prefix("user:[ab]*") == "user:");
}
