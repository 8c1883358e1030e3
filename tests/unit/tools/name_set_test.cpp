#include "backup/name_set.hpp"

#include <doctest/doctest.h>

#include "format/key.hpp"

namespace starling::backup {

TEST_CASE("a set of names finds the keys of overlapping runs, in memory and in its file") {
  std::vector<ring::Key> keys;
  for (int i = 0; i < 15'000; ++i) keys.push_back(ring::Key::make_item("", "chat", std::to_string(i)).value());
  std::ranges::sort(keys);
  NameSet names(4500);
  for (const std::size_t run : {1U, 0U})
    for (std::size_t i = run; i < keys.size(); i += 3) names.add(keys[i].bytes);
  std::size_t wrong = 0;
  for (const std::size_t step : {1U, 1000U})
    for (std::size_t i = 0; i < keys.size(); i += step) wrong += names.contains(keys[i].bytes).value() != (i % 3 < 2);
  CHECK(wrong == 0);
}

}  // namespace starling::backup
