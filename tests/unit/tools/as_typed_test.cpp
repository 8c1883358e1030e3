#include "kvcli/parsing/as_typed.hpp"

#include <doctest/doctest.h>

namespace starling::cli {
namespace {

using Words = std::vector<std::string>;

struct Typed {
  Words many;
  std::string one, flag;
};

Typed parse(Words words) {
  Typed typed;
  CLI::App app;
  CLI::App* many = app.add_subcommand("many")->fallthrough();
  many->add_option("words", typed.many);
  many->add_option("--flag", typed.flag);
  app.add_subcommand("one")->add_option("word", typed.one);
  parse_as_typed(app, std::move(words));
  return typed;
}

TEST_CASE("every value is what was typed, whatever brackets, commas and signs it has") {
  for (const std::string value :
       {"[b,c,d]", "[]", "[", "]", "[[1],[2]]", "{}", "%%", "", "a,b", "\"x\"", "-5", "[a]=b", "x y", "++", "\\n"}) {
    CAPTURE(value);
    CHECK(parse({"many", "a", value, "b"}).many == Words{"a", value, "b"});
    CHECK(parse({"many", value}).many == Words{value});
    CHECK(parse({"one", value}).one == value);
    CHECK(parse({"many", "--flag", value}).flag == value);
    CHECK(parse({"many", "--flag=" + value, "next"}).flag == value);
  }
  CHECK(parse({"many", "--flag=[a,b]", "one"}).flag == "[a,b]");
}

}  // namespace
}  // namespace starling::cli
