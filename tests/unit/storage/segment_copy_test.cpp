#include "storage/log/segment_copy.hpp"

#include <doctest/doctest.h>

using namespace starling;
using storage::log::SegmentCopy;

namespace {

TEST_CASE("a copy of a segment finds what was added, and nothing that reaches into a part that was left out") {
  SegmentCopy copy;
  CHECK(copy.find(0, 1).empty());
  copy.begin({}, 1000);
  copy.add(0, "head");
  copy.add(4, "and more");
  copy.add(500, "later");
  CHECK(copy.find(0, 4) == "head");
  CHECK(copy.find(2, 6) == "adand ");
  CHECK(copy.find(500, 5) == "later");
  CHECK(copy.find(502, 3) == "ter");
  for (const std::uint64_t offset : {8, 12, 13, 499, 501, 505, 600}) CHECK(copy.find(offset, 5).empty());
  CHECK(copy.bytes() == 17);
}

TEST_CASE("the memory of a copy that holds little is the next one's, and what it holds stays") {
  SegmentCopy copy;
  copy.begin({}, 1000);
  copy.add(0, "little");
  const Bytes left = copy.shrink();
  CHECK(left.capacity() >= 1000);
  CHECK(copy.find(0, 6) == "little");
  copy.add(6, Bytes(1000, 'x'));
  CHECK(copy.find(6, 1).empty());
  copy.end();
  CHECK(copy.bytes() == 0);
  CHECK(copy.find(0, 6).empty());
}

TEST_CASE("a copy tells each of its huge pages once, before it touches the page") {
  constexpr std::size_t huge = 2 << 20;
  SegmentCopy copy;
  copy.begin({}, 4 * huge);
  const Bytes frame(50'000, 'x');
  std::vector<const char*> pages;
  while (copy.bytes() + frame.size() <= 4 * huge) {
    copy.add(copy.bytes(), frame);
    char* const page = copy.next_huge_page();
    if (page == nullptr) continue;
    CHECK(reinterpret_cast<std::uintptr_t>(page) % huge == 0);
    CHECK((page >= copy.find(0, 1).data() + copy.bytes()));
    if (!pages.empty()) CHECK(page - pages.back() == huge);
    storage::log::populate(page);
    pages.push_back(page);
  }
  CHECK(pages.size() >= 3);
  CHECK(copy.find(0, copy.bytes()).find_first_not_of('x') == BytesView::npos);
}

}  // namespace
