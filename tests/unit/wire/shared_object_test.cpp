#include <doctest/doctest.h>

#include "causal/codec.hpp"
#include "wire/codec.hpp"
#include "wire/frame.hpp"

namespace starling::wire {
namespace {

Slice large_object() {
  return Slice::share(causal::encode(causal::put({}, {}, {.dot = {ActorId{1}, 1}, .value = Bytes(70'000, 'v')})));
}

TEST_CASE("a message around its shared object has the usual bytes, in every version") {
  for (const Message& message : {Message(MergeRequest{.key = "key", .object = large_object(), .ttl = 1s}),
                                 Message(AtomicAccept{.key = "key", .object = large_object(), .reused = true})}) {
    for (Version version = oldest_version; version <= newest_version; ++version) {
      Bytes usual = "before", around = "before";
      encode(message, usual, version);
      std::size_t gap = 0;
      const Slice* object = encode_around_shared(message, around, version, gap);
      REQUIRE(object != nullptr);
      CHECK(around.insert(gap, *object) == usual);
    }
  }
}

TEST_CASE("the value of a frame that arrives in pieces stays where they were collected") {
  Bytes frame;
  const std::size_t at = begin_frame(frame);
  encode(MergeRequest{.key = "key", .object = large_object()}, frame);
  finish_frame(frame, at);

  FrameReader reader(frame_max);
  reader.feed(BytesView(frame).substr(0, 100));
  REQUIRE_FALSE(reader.next().value());
  reader.feed(BytesView(frame).substr(100));
  const BytesView body = reader.next().value().value();
  const auto merge = std::get<MergeRequest>(decode_message(body, newest_version, &reader.collected()).value());
  const causal::Object object = causal::decode_filled_object(merge.object, nullptr, &merge.object).value();
  REQUIRE_FALSE(reader.next().value());
  const BytesView value = object.siblings.at(0).value;
  CHECK(value == Bytes(70'000, 'v'));
  CHECK(static_cast<const void*>(value.data()) == static_cast<const void*>(body.data() + body.find(value)));
}

}  // namespace
}  // namespace starling::wire
