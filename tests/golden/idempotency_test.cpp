// Nodes of different releases must find and understand each other's idempotency records.
#include <doctest/doctest.h>

#include "base/base64.hpp"
#include "gateway/tasks/idempotency_record.hpp"
#include "gateway/tasks/write_terms.hpp"

namespace starling::gateway {

TEST_CASE("idempotency records keep their keys, fingerprints and bytes") {
  const ring::Key key = ring::Key::make("shop", "cart").value();
  const auto stored = [](const auto& write, const Outcome& outcome) {
    const std::uint64_t fingerprint = terms_of(write, {}).fingerprint;
    return to_base64(encode(IdempotencyRecord{fingerprint, 7, 1000, {}, encode_answer(outcome, false)}));
  };
  const op::Put put{.key = key, .value = "milk", .context = "seen"};
  const op::Atomic add{key, {.kind = wire::AtomicOperation::Kind::add, .addend = 1}};
  CHECK(to_base64(idempotency_record_key("name", false, key.token, 256).bytes) ==
        "/3N0YXJsaW5nAGt3Otr3DWpg66aqpqGILAAAAAAAAAA=");
  CHECK(stored(put, port::PutReply{.siblings = 1, .context = "next"}) == "AVFgbUAVugrJB+gHAAoBAQRuZXh0AAAA");
  CHECK(stored(add, port::AtomicReply{.applied = true, .version = 9, .value = "3"}) == "AT3UzgExzBziB+gHAAYCAQkBMwA=");
}

}  // namespace starling::gateway
