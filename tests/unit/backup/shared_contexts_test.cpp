#include "backup/core/shared_contexts.hpp"

#include <doctest/doctest.h>

#include "causal/codec.hpp"
#include "format/key.hpp"

using namespace starling;
using namespace starling::backup;

namespace {

/// Returns a chunk and twenty keys, each of which is ahead in one entry and lacks another.
std::vector<Record> block_with_actors(std::uint64_t actors) {
  std::vector<Record> block{chunk_record({}, 0, "chunk")};
  for (std::uint64_t key = 0; key < 20; ++key) {
    const causal::Dot dot{{actors + 1}, key + 1};
    causal::Object object{.siblings = {{.dot = dot, .value = "value"}}, .context = {}};
    object.context.advance(dot);
    for (std::uint64_t actor = 1; actor <= actors; ++actor)
      if (actor != key) object.context.advance({{actor}, 7});
    block.push_back({ring::join_names("bucket", std::to_string(key)), {causal::encode(object)}, 1});
  }
  return block;
}

}  // namespace

TEST_CASE("the blocks of a young cluster stay as they are") { CHECK_FALSE(has_long_contexts(block_with_actors(4))); }

TEST_CASE("the keys of an old cluster share their contexts, and get them back exactly") {
  const std::vector<Record> block = block_with_actors(300);
  REQUIRE(has_long_contexts(block));
  std::vector<Record> stored = share_contexts(block);
  REQUIRE(stored.size() == block.size() + 1);

  SharedContexts contexts;
  CHECK_FALSE(contexts.expand(stored.back()));
  CHECK(contexts.take(stored.front()));
  for (std::size_t at = 0; at < block.size(); ++at) {
    Record& record = stored[at + 1];
    CHECK(size_of(record) < 100);
    CHECK_FALSE(contexts.take(record));
    CHECK(contexts.expand(record));
    CHECK(record.states == block[at].states);
  }
}
