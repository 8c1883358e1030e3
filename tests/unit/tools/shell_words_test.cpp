#include "kvcli/shell/shell_words.hpp"

#include <doctest/doctest.h>

namespace starling::cli {
namespace {

using Words = std::vector<std::string>;

TEST_CASE("blanks separate words, and a line's end in CR LF is no part of the last") {
  CHECK(words_of("") == Words{});
  CHECK(words_of("  put\tk   v \r") == Words{"put", "k", "v"});
}

TEST_CASE("backslashes are as typed") {
  CHECK(words_of(R"(put k "C:\temp\new")") == Words{"put", "k", R"(C:\temp\new)"});
  CHECK(words_of(R"(C:\temp\new\ '\\server\x y')") == Words{R"(C:\temp\new\)", R"(\\server\x y)"});
}

TEST_CASE("quotes hold blanks, the other quotes, or nothing") {
  CHECK(words_of(R"("two words" 'say "hi"' `it's` "" it's)") == Words{"two words", R"(say "hi")", "it's", "", "it's"});
  CHECK(words_of(R"(--prefix="a b" --context=x= k="v)") == Words{"--prefix=a b", "--context=x=", R"(k="v)"});
}

TEST_CASE("a backslash keeps the quote that it stands before, and two are one") {
  CHECK(words_of(R"("{\"a\":1}" 'it\'s' 'a\"b')") == Words{R"({"a":1})", "it's", R"(a\"b)"});
  CHECK(words_of(R"("C:\my files\\" x)") == Words{R"(C:\my files\)", "x"});
  CHECK(words_of(R"("a\\\"b")") == Words{R"(a\"b)"});
}

TEST_CASE("a quote without its other half is refused, and so is one amid a word") {
  for (const char* line : {R"(put k "v)", R"(put k "C:\dir\")", R"(put "k"v)", "'", R"("\)", R"(--prefix="a)"})
    CHECK_FALSE(words_of(line));
}

}  // namespace
}  // namespace starling::cli
