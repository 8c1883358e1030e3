#include <doctest/doctest.h>

#include "base/id_table.hpp"
#include "base/ids.hpp"

namespace starling::test {
namespace {

TEST_CASE("a table keeps its items in place and in order, also those that share an id") {
  IdTable<Token, unsigned> table;
  std::vector<const unsigned*> expected;
  for (unsigned item = 0; item < 300; ++item) {
    expected.push_back(&table.emplace(Token{item / 2}, item));
    if (item % 50 != 0) continue;
    std::erase_if(expected, [](const unsigned* one) { return *one % 3 == 0; });
    table.for_each([&](const unsigned& one) {
      if (one % 3 == 0) table.erase(Token{one / 2}, one);
    });
  }
  std::vector<const unsigned*> found;
  table.for_each(
      [&](unsigned item) { found.push_back(table.find(Token{item / 2}, [&](unsigned one) { return one == item; })); });
  CHECK(found == expected);
  CHECK(table.size() == expected.size());
  CHECK(*table.oldest() == 1);
  CHECK(table.find(Token{150}) == nullptr);
}

}  // namespace
}  // namespace starling::test
