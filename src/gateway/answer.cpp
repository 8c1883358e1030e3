#include "gateway/answer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "gateway/describe.hpp"
#include "gateway/large/envelope.hpp"
#include "gateway/users.hpp"

namespace starling::gateway {

void pack_trace(Fields& fields, wire::Packer& packer, std::span<const port::TraceStep> trace) {
  fields.array("trace", trace.size());
  for (const port::TraceStep& step : trace) {
    Fields entry(packer, 3);
    entry.natural("after_us", static_cast<std::uint64_t>(step.after / 1us));
    entry.id("node", step.node.value);
    entry.text("what", step.what);
  }
}

void pack_origins(Fields& fields, wire::Packer& packer, std::span<const port::Origin> origins) {
  fields.array("origins", origins.size());
  for (const port::Origin& origin : origins) {
    Fields entry(packer, 3);
    entry.id("writer", origin.dot.actor.value);
    entry.natural("write", origin.dot.n);
    entry.natural("written_ms", origin.written_ms);
  }
}

namespace {

using wire::pack_bin;
using wire::pack_str;
using wire::Packer;

void pack_error_map(Packer& packer, const Error& error, std::span<const NodeId> acked,
                    std::span<const port::TraceStep> trace) {
  Fields fields(packer, trace.empty() ? 5 : 6);
  fields.natural("code", number_for_clients(error.code));
  fields.text("name", name_of(error.code));
  fields.text("message", error.message);
  fields.boolean("retryable", meaning_of(error.code).retryable);
  fields.array("acked", acked.size());
  for (const NodeId node : acked) pack_str(packer, to_string(node));
  if (!trace.empty()) pack_trace(fields, packer, trace);
}

/// In place of its bytes.
void pack_large(Packer& packer, BytesView stored, const large::Signer& signer) {
  const large::Manifest manifest = large::manifest_in(stored).value();
  const BytesView type = large::type_in(stored);
  Fields fields(packer, type.empty() ? 2 : 3);
  fields.natural("size", manifest.bytes);
  fields.bytes("read", signer.handle(manifest));
  if (!type.empty()) fields.bytes("content_type", type);
}

bool any_typed(const std::vector<Bytes>& values) {
  return std::ranges::any_of(values, [](const Bytes& stored) { return !large::type_in(stored).empty(); });
}

void pack_plain(Packer& packer, const Bytes& stored) {
  if (!large::is_wrapped(stored)) return pack_bin(packer, stored);
  pack_bin(packer, std::get<Bytes>(large::unwrap(stored).value));
}

/// What a client is told that has not said that it can read large values.
std::optional<Error> too_large(const Call& call, const Outcome& reply) {
  const auto* read = std::get_if<port::GetReply>(&reply);
  if (read == nullptr || call.options.large || call.method->name == "kv.exists") return std::nullopt;
  for (const Bytes& value : read->values)
    if (const auto manifest = large::manifest_in(value))
      return Error{ErrorCode::unsupported,
                   fmt::format("the value has {} bytes, too many for one answer: read it with kvcli get KEY -o FILE, "
                               "with HTTP, or with kv.get and kv.read as docs/protocol.md says",
                               manifest->bytes)};
  return std::nullopt;
}

/// Packs the result of a request that succeeded, in the shape of its method.
class ResultPacker {
 public:
  ResultPacker(Packer& packer, const Call& call) : packer_(packer), call_(call) {}

  void operator()(const port::GetReply& reply) {
    const bool found = !reply.values.empty();
    if (call_.method->name == "kv.exists") {
      packer_.pack(found);
      return;
    }
    const bool typed = any_typed(reply.values);
    Fields fields(packer_, (reply.trace.empty() ? 3 : 5) + (typed ? 1 : 0));
    fields.boolean("found", found);
    fields.array("values", reply.values.size());
    for (const Bytes& value : reply.values) {
      if (large::manifest_in(value))
        pack_large(packer_, value, call_.signer());
      else
        pack_plain(packer_, value);
    }
    fields.bytes("context", reply.context);
    if (typed) {
      fields.array("content_types", reply.values.size());
      for (const Bytes& value : reply.values) pack_bin(packer_, large::type_in(value));
    }
    if (reply.trace.empty()) return;
    pack_origins(fields, packer_, reply.origins);
    pack_trace(fields, packer_, reply.trace);
  }

  void operator()(const port::PutReply& reply) {
    const std::uint32_t optional =
        (reply.context.empty() ? 0 : 1) + (reply.trace.empty() ? 0 : 1) + (reply.stand_ins.empty() ? 0 : 1);
    Fields fields(packer_, 1 + optional);
    fields.natural("siblings", reply.siblings);
    if (!reply.context.empty()) fields.bytes("context", reply.context);
    if (!reply.trace.empty()) pack_trace(fields, packer_, reply.trace);
    if (reply.stand_ins.empty()) return;
    fields.array("stand_ins", reply.stand_ins.size());
    for (const NodeId node : reply.stand_ins) pack_str(packer_, to_string(node));
  }

  void operator()(const port::ScanReply& reply) {
    Fields fields(packer_, 2);
    fields.array("items", reply.items.size());
    for (const auto& item : reply.items) pack_scanned(item);
    fields.bytes("cursor", reply.cursor);
  }

  void operator()(const port::MembersReply& reply) { pack_members(packer_, reply.members); }
  void operator()(const port::RingReply& reply) { pack_ring(packer_, reply); }
  void operator()(const port::StatusReply& reply) { pack_status(packer_, reply); }
  void operator()(const port::InfoReply& reply) {
    call_.method->name == "hello" ? pack_hello(packer_, reply, call_.subject) : pack_info(packer_, reply);
  }
  void operator()(const port::StatsReply& reply) { pack_stats(packer_, reply); }
  void operator()(const port::InitReply& reply) {
    Fields fields(packer_, 2);
    fields.id("cluster_id", reply.cluster.value);
    fields.natural("members", reply.members);
  }

  void operator()(const port::RepairStatusReply& reply) { pack_repair_status(packer_, reply); }
  void operator()(const port::RepairNowReply& reply) {
    Fields fields(packer_, 1);
    fields.natural("partitions", reply.partitions);
  }

  void operator()(const port::ChangeReply& reply) { pack_change(packer_, reply); }
  void operator()(const port::PolicyReply& reply) { pack_policy_reply(packer_, reply); }
  void operator()(const port::UsersReply& reply) { pack_users(packer_, reply); }
  void operator()(const port::AtomicReply&) { ensure(false, "no method has this result"); }
  void operator()(const port::BucketsReply&) { ensure(false, "no method has this result"); }

  void operator()(const Done&) { call_.method->name == "ping" ? packer_.pack("pong") : packer_.pack_nil(); }
  void operator()(const Data& data) { pack_bin(packer_, data.bytes); }

  void operator()(const Progress& progress) {
    large::UploadToken token = progress.token;
    Fields fields(packer_, 4);
    fields.bytes("upload", encode(signed_with(call_.secret, token)));
    fields.natural("offset", token.bytes);
    fields.natural("piece", progress.piece);
    fields.array("ahead", progress.ahead);
    for (std::size_t i = 0; i < progress.ahead; ++i) {
      token.bytes += progress.piece;
      pack_bin(packer_, encode(signed_with(call_.secret, token)));
    }
  }

  void operator()(const UploadList& list) {
    packer_.pack_array(static_cast<std::uint32_t>(list.uploads.size()));
    for (const auto& [end, state, age_ms] : list.uploads) {
      Fields fields(packer_, 6);
      fields.text("id", fmt::format("{:016x}{:016x}", end.upload.begun.unix_ms, end.upload.chance));
      fields.bytes("bucket", end.key.bucket());
      fields.bytes("key", end.key.key());
      fields.text("state", state);
      fields.natural("bytes", end.bytes);
      fields.natural("age_ms", age_ms);
    }
  }

  void operator()(const Conflict&) { ensure(false, "a conflict has no result"); }
  void operator()(const port::Failure&) { ensure(false, "a failure has no result"); }

  void operator()(const port::BackupReply& reply) {
    Fields fields(packer_, 2);
    if (call_.method->name == "backup.get" && !reply.items.empty()) {
      fields.array("states", reply.items.front().states.size());
      for (const Bytes& state : reply.items.front().states) pack_bin(packer_, state);
      fields.bytes("context", reply.context);
      return;
    }
    fields.array("items", reply.items.size());
    for (const auto& item : reply.items) {
      packer_.pack_array(3);
      pack_bin(packer_, item.key);
      packer_.pack_array(static_cast<std::uint32_t>(item.states.size()));
      for (const Bytes& state : item.states) pack_bin(packer_, state);
      packer_.pack(item.live);
    }
    fields.bytes("cursor", reply.cursor);
  }

 private:
  void pack_scanned(const port::ScanReply::Item& item) {
    const bool all_buckets = call_.method->name == "kv.scan_all";
    std::vector<BytesView> large;
    for (const Bytes& value : item.values)
      if (large::manifest_in(value)) large.push_back(value);
    const bool keys_only = call_.options.keys_only;
    const bool typed = any_typed(item.values);
    Fields fields(packer_, (all_buckets ? 1 : 0) +
                               (keys_only ? 1
                                : typed   ? 4
                                          : 3) +
                               (keys_only || large.empty() ? 0 : 1));
    const BytesView key = item.key;
    const std::size_t bucket_end = all_buckets ? key.find('\0') : 0;  // see port::every_bucket
    if (all_buckets) fields.bytes("bucket", key.substr(0, bucket_end));
    fields.bytes("key", all_buckets ? key.substr(bucket_end + 1) : key);
    if (keys_only) return;
    fields.array("values", item.values.size() - large.size());
    for (const Bytes& value : item.values)
      if (!large::manifest_in(value)) pack_plain(packer_, value);
    fields.bytes("context", item.context);
    if (typed) {
      fields.array("content_types", item.values.size() - large.size());
      for (const Bytes& value : item.values)
        if (!large::manifest_in(value)) pack_bin(packer_, large::type_in(value));
    }
    if (large.empty()) return;
    fields.array("large", large.size());
    for (const BytesView value : large) pack_large(packer_, value, call_.signer(item.key));
  }

  Packer& packer_;
  const Call& call_;
};

}  // namespace

void pack_error(Packer& packer, ErrorShape shape, const Error& error, std::span<const NodeId> acked,
                std::span<const port::TraceStep> trace) {
  if (shape == ErrorShape::map) return pack_error_map(packer, error, acked, trace);
  pack_str(packer, fmt::format("{} {}", name_of(error.code), error.message));
}

void pack_outcome(Packer& packer, ErrorShape shape, const Call& call, const Outcome& reply) {
  if (const auto* failure = std::get_if<port::Failure>(&reply)) {
    pack_error(packer, shape, failure->error, failure->acked, failure->trace);
    packer.pack_nil();
    return;
  }
  const auto* conflict = std::get_if<Conflict>(&reply);
  if (const auto error = conflict != nullptr ? conflict->error : too_large(call, reply)) {
    pack_error(packer, shape, *error);
    packer.pack_nil();
    return;
  }
  packer.pack_nil();
  std::visit(ResultPacker(packer, call), reply);
}

}  // namespace starling::gateway
