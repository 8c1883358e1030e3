#include "replica/replies.hpp"

#include <utility>

#include "causal/codec.hpp"
#include "causal/context_token.hpp"
#include "causal/parts.hpp"
#include "port/step.hpp"
#include "wire/object_bytes.hpp"

namespace starling::replica {

using port::expect;

namespace {

/// Of a key that is too large for one message, what the first of its siblings are.
Bytes encode_what_fits(causal::Object object) {
  Bytes bytes = causal::encode_compact(object);
  if (bytes.size() <= wire::object_bytes_max) return bytes;
  return causal::encode_compact(
      causal::first_part(std::move(object), wire::object_bytes_max - causal::context_bytes_max));
}

}  // namespace

wire::ReadReply full_reply(wire::RequestId request, Result<storage::Answer>&& answer) {
  if (!answer) return {.request = request, .error = std::move(answer.error())};
  auto& got = expect<storage::GetAnswer>(*answer);
  return {.request = request,
          .object = encode_what_fits(std::move(got.object)),
          .verified = got.verified,
          .write_replaced = got.write.replaced,
          .remembered_ms = got.write.remembered_ms,
          .reaped_ms = got.write.reaped_ms,
          .received_ms = got.write.received_ms,
          .unreceived = std::move(got.write.unreceived),
          .is_outline = got.is_outline,
          .found_nothing = got.write.found_nothing};
}

wire::ReadReply digest_reply(wire::RequestId request, Result<storage::Answer>&& answer) {
  if (!answer) return {.request = request, .error = std::move(answer.error())};
  const auto& got = expect<storage::DigestAnswer>(*answer);
  return {.request = request,
          .digest = got.digest,
          .write_replaced = got.write.replaced,
          .remembered_ms = got.write.remembered_ms,
          .reaped_ms = got.write.reaped_ms};
}

wire::MergeReply merge_reply(wire::RequestId request, Result<storage::Answer>&& answer) {
  if (!answer) return {.request = request, .error = std::move(answer.error())};
  return {.request = request, .confirms_deadlines = expect<storage::MergeAnswer>(*answer).confirms_deadlines};
}

wire::MergeReply payload_reply(wire::RequestId request, Result<storage::Answer>&& answer) {
  if (!answer) return {.request = request, .error = std::move(answer.error())};
  expect<storage::Done>(*answer);
  return {.request = request};
}

wire::ScanReply scan_reply(wire::RequestId request, Result<storage::Answer>&& answer) {
  if (!answer) return {.request = request, .error = std::move(answer.error())};
  auto& page = expect<storage::ScanAnswer>(*answer);
  wire::ScanReply reply{.request = request, .complete_to = std::move(page.complete_to.bytes)};
  reply.absent = causal::encode_compact(page.absent);
  reply.verified = page.verified;
  reply.lacks_deletes = page.lacks_deletes;
  reply.holds_unsettled = page.holds_unsettled;
  reply.actor = page.issued.actor;
  reply.counter = page.issued.n;
  reply.summary = std::move(page.summary);
  reply.confirmed = std::move(page.confirmed);
  if (!page.seen.empty()) reply.seen = causal::encode_compact(page.seen);
  reply.rows.reserve(page.rows.size());
  std::size_t bytes = 0;
  for (auto& row : page.rows) {
    Bytes object = encode_what_fits(std::move(row.object));
    bytes += row.key.bytes.size() + object.size();
    if (bytes > wire::object_bytes_max && !reply.rows.empty()) {  // the next page has the others
      reply.complete_to = reply.rows.back().key;
      break;
    }
    reply.rows.push_back({std::move(row.key.bytes), std::move(object)});
  }
  return reply;
}

}  // namespace starling::replica
