#include "format/item.hpp"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include "format/key.hpp"

using namespace starling;
using namespace starling::ring;

TEST_CASE("an item keeps its names, and shares only the upper bits of its token with its collection") {
  const Bytes collection = Bytes(300, '\0') + "\xff";
  const Key item = *Key::make_item("bucket", collection, Bytes("a\0b", 3));
  CHECK(item.kind == KeyKind::item);
  CHECK(item.bucket() == "bucket");
  CHECK(item.collection() == collection);
  CHECK(item.key() == Bytes("a\0b", 3));
  CHECK(key_space_of(item.bytes) == item_space("bucket"));
  CHECK(Key::from_bytes(item.bytes) == item);
  const Token other = Key::make_item("bucket", collection, "c")->token;
  CHECK(other != item.token);
  for (const Token token : {other, token_of(collection_prefix("bucket", collection))})
    CHECK(((token.value ^ item.token.value) >> (64 - collection_token_bits)) == 0);
}

TEST_CASE("an item needs both names, within the size of one key") {
  CHECK(Key::make_item("", Bytes(4095, 'c'), "k"));
  CHECK_FALSE(Key::make_item("", Bytes(4095, 'c'), "kk"));
  CHECK_FALSE(Key::make_item("", "", "k"));
  CHECK_FALSE(Key::make_item("", "c", ""));
  const Bytes whole = Key::make_item("b", "chat", "k")->bytes;
  for (std::size_t size = 0; size < whole.size(); ++size) CHECK_FALSE(Key::from_bytes(whole.substr(0, size)));
  CHECK_FALSE(Key::make(reserved_bucket, split_names(whole).key));
}

TEST_CASE("a narrowed range holds exactly the sort keys that meet both conditions") {
  CHECK(rc::check([] {
    const auto name = [](std::size_t least) {
      return *rc::gen::container<Bytes>(*rc::gen::inRange<std::size_t>(least, 3),
                                        rc::gen::element('\0', '\x7f', '\x80', '\xff'));
    };
    const ItemRange whole{"", name(0), name(0), *rc::gen::arbitrary<bool>()};
    const Bytes bound = name(1), prefix = name(0);
    ItemRange prefixed = whole, after = whole, through = whole;
    prefixed.keep_prefix(prefix);
    after.keep_after(bound);
    through.keep_through(bound);
    for (const Bytes& key : {name(1), bound, bound + '\0', prefix + name(1)}) {
      const bool later = whole.reverse ? key < bound : key > bound;
      RC_ASSERT(prefixed.contains(key) == (whole.contains(key) && key.starts_with(prefix)));
      RC_ASSERT(after.contains(key) == (whole.contains(key) && later));
      RC_ASSERT(through.contains(key) == (whole.contains(key) && !later));
    }
  }));
}
