#include "kvcli/parsing/suggestions.hpp"

#include <doctest/doctest.h>

namespace starling::cli {
namespace {

const std::vector<std::string> commands{"get", "put", "delete", "exists", "list", "mget", "mput", "siblings", "status"};

TEST_CASE("a command is found by its name in other stores, in capitals, and misspelled") {
  for (const auto& [word, meant] : std::vector<std::pair<std::string, std::string>>{{"del", "delete"},
                                                                                    {"rm", "delete"},
                                                                                    {"set", "put"},
                                                                                    {"ls", "list"},
                                                                                    {"GET", "get"},
                                                                                    {"DEL", "delete"},
                                                                                    {"exsits", "exists"},
                                                                                    {"stat", "status"},
                                                                                    {"sib", "siblings"},
                                                                                    {"gett", "get"}}) {
    CAPTURE(word);
    CHECK(closest_name(word, commands) == meant);
  }
  for (const char* word : {"frobnicate", "x", ""}) CHECK(closest_name(word, commands).empty());
  CHECK(closest_name("del", {"join"}).empty());
}

}  // namespace
}  // namespace starling::cli
