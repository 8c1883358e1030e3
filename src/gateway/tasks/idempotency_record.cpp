#include "gateway/tasks/idempotency_record.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"

namespace starling::gateway {
namespace {

constexpr std::uint8_t record_format = 1, format_with_period = 2;
constexpr std::size_t record_name_bytes = 12;
constexpr std::size_t usual_record_bytes = 128;

/// The first byte of a stored answer.
enum AnswerKind : std::uint8_t { plain_answer = 1, atomic_answer = 2, range_answer = 3 };

void write_answer(ByteWriter& out, const port::PutReply& reply) {
  out.byte(plain_answer);
  out.varint(reply.siblings);
  out.sized_bytes(reply.context);
  out.byte(reply.unchanged);
  out.varint(reply.version ? *reply.version + 1 : 0);
  out.varint(reply.stand_ins.size());
  for (const NodeId node : reply.stand_ins) out.fixed64(node.value);
}

port::PutReply read_plain_answer(ByteReader& in) {
  port::PutReply reply;
  reply.siblings = static_cast<std::uint32_t>(in.varint());
  reply.context = in.sized_bytes();
  reply.unchanged = in.byte() != 0;
  if (const std::uint64_t version = in.varint(); version != 0) reply.version = version - 1;
  reply.stand_ins.resize(in.count(sizeof(NodeId)));
  for (NodeId& node : reply.stand_ins) node.value = in.fixed64();
  return reply;
}

void write_answer(ByteWriter& out, const port::AtomicReply& reply) {
  out.byte(atomic_answer);
  out.byte(reply.applied);
  out.varint(reply.version);
  out.sized_bytes(reply.value);  // only an add has one
  out.varint(reply.expires);
}

port::AtomicReply read_atomic_answer(ByteReader& in, const ClusterTime& time) {
  port::AtomicReply reply{.now_ms = time.earliest.unix_ms};
  reply.applied = in.byte() != 0;
  reply.version = in.varint();
  reply.value = in.sized_bytes();
  reply.expires = in.varint();
  reply.ttl_ms = time.time_left(reply.expires);
  return reply;
}

void write_answer(ByteWriter& out, const port::ScanReply& reply) {
  out.byte(range_answer);
  out.sized_bytes(reply.cursor);
  out.varint(reply.count);
}

port::ScanReply read_range_answer(ByteReader& in) {
  return {.items = {}, .cursor = Bytes(in.sized_bytes()), .count = in.varint()};
}

}  // namespace

Bytes encode(const IdempotencyRecord& record) {
  ByteWriter out(usual_record_bytes);
  out.byte(record.period != 0 ? format_with_period : record_format);
  out.fixed64(record.fingerprint);
  out.varint(record.attempt);
  out.varint(record.first_seen_ms);
  out.sized_bytes(record.upload);
  out.sized_bytes(record.answer);
  if (record.period != 0) out.varint(record.period);
  return std::move(out).take();
}

std::optional<IdempotencyRecord> decode_idempotency_record(BytesView bytes) {
  ByteReader in(bytes);
  const std::uint8_t format = in.byte();
  in.require(format == record_format || format == format_with_period);
  IdempotencyRecord record{.fingerprint = in.fixed64(),
                           .attempt = in.varint(),
                           .first_seen_ms = in.varint(),
                           .upload = Bytes(in.sized_bytes()),
                           .answer = Bytes(in.sized_bytes()),
                           .period = format == format_with_period ? in.varint() : 0};
  in.require(record.upload.empty() || record.upload.size() == format::large::UploadId::bytes);
  return in.finished() ? std::optional(std::move(record)) : std::nullopt;
}

ring::Key idempotency_record_key(BytesView name, bool of_delete, Token beside, std::uint32_t partitions) {
  Bytes key =
      ring::join_names(ring::reserved_bucket, of_delete ? ring::delete_record_prefix : ring::write_record_prefix);
  const TokenHash hash = hash_token(name);
  key.append(hash.begin(), hash.begin() + record_name_bytes);
  // Every release places such a key by its hash, so a suffix is counted up until that falls into the partition.
  const std::size_t suffix_at = key.size();
  key.resize(suffix_at + sizeof(std::uint64_t));
  const PartitionId wanted = ring::partition_of(beside, partitions);
  for (std::uint64_t suffix = 1; ring::partition_of({hash64(key)}, partitions) != wanted; ++suffix)
    store_fixed64(&key[suffix_at], suffix);
  return ring::Key::from_bytes(std::move(key)).value();
}

Bytes encode_answer(const Outcome& outcome, bool of_delete) {
  ByteWriter out(usual_record_bytes);
  if (const auto* plain = std::get_if<port::PutReply>(&outcome)) write_answer(out, *plain);
  if (const auto* range = std::get_if<port::ScanReply>(&outcome)) write_answer(out, *range);
  // A delete that finds no key is done too. Its repeat must not delete a later value.
  if (const auto* atomic = std::get_if<port::AtomicReply>(&outcome))
    if (atomic->applied || (of_delete && !atomic->found())) write_answer(out, *atomic);
  return std::move(out).take();
}

std::optional<Outcome> decode_answer(BytesView bytes, const ClusterTime& time) {
  ByteReader in(bytes);
  std::optional<Outcome> answer;
  switch (in.byte()) {
    case plain_answer: answer.emplace(read_plain_answer(in)); break;
    case atomic_answer: answer.emplace(read_atomic_answer(in, time)); break;
    case range_answer: answer.emplace(read_range_answer(in)); break;
    default: break;
  }
  return in.finished() ? answer : std::nullopt;
}

}  // namespace starling::gateway
