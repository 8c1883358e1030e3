#include "base/slice.hpp"

#include <doctest/doctest.h>

#include "base/splices.hpp"

namespace starling {
namespace {

const void* address_of(BytesView bytes) { return bytes.data(); }

TEST_CASE("the copies and large parts of a shared slice refer to its buffer, and outlive it") {
  Bytes bytes = "head" + Bytes(Slice::shared_bytes_min, 'v');
  const char* const buffer = bytes.data();
  Slice whole = Slice::share(std::move(bytes));
  const Slice copy = whole;
  const Slice large = whole.part(BytesView(whole).substr(4));
  const Slice small = whole.part(BytesView(whole).substr(0, 4));
  whole.clear();
  CHECK(whole.empty());
  CHECK(address_of(copy) == address_of(buffer));
  CHECK(address_of(large) == address_of(buffer + 4));
  CHECK(large == Bytes(Slice::shared_bytes_min, 'v'));
  CHECK(small == "head");
  CHECK_FALSE(small.is_shared());
}

TEST_CASE("a part of other bytes is a copy") {
  const Slice shared = Slice::share(Bytes(2 * Slice::shared_bytes_min, 'a'));
  const Slice owning = Bytes(2 * Slice::shared_bytes_min, 'b');
  for (const Slice& part : {shared.part(owning), owning.part(owning)}) {
    CHECK(part == owning);
    CHECK(part.is_shared());
    CHECK(address_of(part) != address_of(owning));
  }
}

TEST_CASE("taking the bytes of a slice leaves those of its copies") {
  const Bytes bytes(Slice::shared_bytes_min, 'v');
  const Slice shared = Slice::share(Bytes(bytes));
  Bytes taken = Slice(shared).take();
  taken.front() = 'x';
  CHECK(shared == bytes);

  Slice owning = bytes;
  const void* const buffer = address_of(owning);
  CHECK(address_of(std::move(owning).take()) == buffer);
}

TEST_CASE("splices stand at their positions, also at the ends and side by side") {
  Splices splices;
  for (const auto& [at, value] : {std::pair(0U, "<"), {2U, "1"}, {2U, ""}, {2U, "2"}, {4U, ">"}})
    splices.add(at, value);
  Bytes whole;
  splices.for_each_piece("abcd", [&](BytesView piece) { whole.append(piece).append("|"); });
  CHECK(whole == "<|ab|1|2|cd|>|");
  CHECK(splices.bytes() == 4);
}

}  // namespace
}  // namespace starling
