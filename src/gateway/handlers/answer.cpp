#include "gateway/handlers/answer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "format/large/content.hpp"
#include "gateway/handlers/atomic.hpp"
#include "gateway/handlers/buckets.hpp"
#include "gateway/handlers/users.hpp"
#include "gateway/results/describe.hpp"
#include "gateway/results/ttl.hpp"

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
  const std::uint32_t wait_ms = retry_after_ms(error);
  Fields fields(packer, 5U + (wait_ms != 0) + !trace.empty());
  fields.natural("code", number_for_clients(error.code));
  fields.text("name", name_of(error.code));
  fields.text("message", error.message);
  fields.boolean("retryable", meaning_of(error.code).retryable);
  fields.array("acked", acked.size());
  for (const NodeId node : acked) pack_str(packer, to_string(node));
  if (wait_ms != 0) fields.natural("retry_after_ms", wait_ms);
  if (!trace.empty()) pack_trace(fields, packer, trace);
}

/// When one scanned value expires.
struct Expiry {
  Expiry() = default;
  Expiry(const port::ScanReply::Item& item, std::size_t index)
      : ttl_ms(index < item.ttls_ms.size() ? item.ttls_ms[index] : 0),
        deadline(index < item.deadlines.size() ? item.deadlines[index] : 0) {}

  std::uint32_t field_count() const { return ttl_ms == 0 ? 0 : 2; }
  void pack(Fields& fields) const {
    if (ttl_ms == 0) return;
    fields.natural("ttl_ms", ttl_ms);
    fields.natural("expires_ms", deadline);
  }

  std::uint64_t ttl_ms{};
  std::uint64_t deadline{};
};

void pack_time(Packer& packer, std::uint64_t ms) { ms == 0 ? packer.pack_nil() : packer.pack_uint64(ms); }

/// In place of its bytes.
void pack_large(Packer& packer, BytesView stored, const large::Signer& signer, const Expiry& expiry = {}) {
  const format::large::Manifest manifest = format::large::manifest_in(stored).value();
  const BytesView type = format::large::type_in(stored);
  Fields fields(packer, (type.empty() ? 2 : 3) + expiry.field_count());
  fields.natural("size", manifest.bytes);
  fields.bytes("read", signer.handle(manifest));
  if (!type.empty()) fields.bytes("content_type", type);
  expiry.pack(fields);
}

bool any_typed(const std::vector<Bytes>& values) {
  return std::ranges::any_of(values, [](const Bytes& stored) { return !format::large::type_in(stored).empty(); });
}

/// What a client is told that has not said that it can read large values.
std::optional<Error> too_large(const Call& call, const Outcome& reply) {
  const auto* read = std::get_if<port::GetReply>(&reply);
  if (read == nullptr || call.options.large) return std::nullopt;
  for (const Bytes& value : read->values)
    if (const auto manifest = format::large::manifest_in(value))
      return Error{ErrorCode::unsupported,
                   fmt::format("the value has {} bytes, too many for one answer: read it with kvcli get KEY -o FILE, "
                               "with HTTP, or with kv.get and kv.read as docs/reference/protocol.md says",
                               manifest->bytes)};
  return std::nullopt;
}

/// Returns the error of a reply that is no failure of the core, but has no result for this call.
std::optional<Error> refusal_of(const Call& call, const Outcome& reply) {
  if (const auto* conflict = std::get_if<Conflict>(&reply)) return conflict->error;
  if (const auto check = handler_of(*call.method).check)
    if (const auto checked = check(reply); !checked) return checked.error();
  if (const auto known = check_types_known(call, reply); !known) return known.error();
  return too_large(call, reply);
}

/// Packs the result of a request that succeeded, unless its handler has another shape for it.
class ResultPacker {
 public:
  ResultPacker(Packer& packer, const Call& call) : packer_(packer), call_(call) {}

  void operator()(const port::GetReply& reply) {
    const bool found = !reply.values.empty();
    const bool typed = any_typed(reply.values);
    const std::uint64_t ttl_ms = ttl_of_key(reply.ttls_ms);
    Fields fields = result_fields((reply.trace.empty() ? 3 : 5) + typed + !reply.ttls_ms.empty() + (ttl_ms != 0) +
                                  reply.version.has_value());
    fields.boolean("found", found);
    if (reply.version) fields.natural("item_version", *reply.version);
    fields.array("values", reply.values.size());
    for (const Bytes& value : reply.values) {
      if (format::large::manifest_in(value))
        pack_large(packer_, value, call_.signer());
      else
        pack_bin(packer_, format::large::value_in(value));
    }
    fields.bytes("context", reply.context);
    if (typed) {
      fields.array("content_types", reply.values.size());
      for (const Bytes& value : reply.values) pack_bin(packer_, format::large::type_in(value));
    }
    if (!reply.ttls_ms.empty()) fields.array("ttls_ms", reply.ttls_ms.size());
    for (const std::uint64_t left : reply.ttls_ms) pack_time(packer_, left);
    if (ttl_ms != 0) fields.natural("ttl_ms", ttl_ms);
    if (reply.trace.empty()) return;
    pack_origins(fields, packer_, reply.origins);
    pack_trace(fields, packer_, reply.trace);
  }

  void operator()(const port::PutReply& reply) {
    const std::uint32_t optional =
        (reply.context.empty() ? 0 : 1) + (reply.trace.empty() ? 0 : 1) + (reply.stand_ins.empty() ? 0 : 1);
    Fields fields = result_fields(1 + optional + reply.version.has_value());
    if (reply.version) fields.natural("item_version", *reply.version);
    fields.natural("siblings", reply.siblings);
    if (!reply.context.empty()) fields.bytes("context", reply.context);
    if (!reply.trace.empty()) pack_trace(fields, packer_, reply.trace);
    if (reply.stand_ins.empty()) return;
    fields.array("stand_ins", reply.stand_ins.size());
    for (const NodeId node : reply.stand_ins) pack_str(packer_, to_string(node));
  }

  void operator()(const port::ScanReply& reply) {
    Fields fields = result_fields(2 + reply.more);
    fields.array("items", reply.items.size());
    for (const auto& item : reply.items) pack_scanned(item);
    fields.bytes(call_.method->has(protocol::position) ? "position" : "cursor", reply.cursor);
    if (reply.more) fields.boolean("more", true);
  }

  void operator()(const port::MembersReply& reply) { pack_members(packer_, reply.members); }
  void operator()(const port::RingReply& reply) { pack_ring(packer_, reply); }
  void operator()(const port::StatusReply& reply) { pack_status(packer_, reply); }
  void operator()(const port::InfoReply& reply) { pack_info(packer_, reply, call_.options); }
  void operator()(const port::StatsReply& reply) { pack_stats(packer_, reply); }
  void operator()(const port::InitReply& reply) {
    Fields fields(packer_, 3 + !reply.warnings.empty());
    fields.id("cluster_id", reply.cluster.value);
    fields.natural("members", reply.members);
    fields.natural("partitions", reply.partitions);
    pack_texts(fields, packer_, "warnings", reply.warnings);
  }

  void operator()(const port::RepairStatusReply& reply) { pack_repair_status(packer_, reply); }
  void operator()(const port::RepairNowReply& reply) {
    Fields fields(packer_, 1);
    fields.natural("partitions", reply.partitions);
  }

  void operator()(const port::ReconcileReply& reply) {
    constexpr std::array states{"reconciled", "waiting", "blocked"};
    Fields fields(packer_, 5);
    fields.text("state", states.at(static_cast<std::size_t>(reply.state)));
    fields.text("message", reply.message);
    fields.boolean("changed", reply.changed);
    fields.boolean("member", reply.member);
    fields.boolean("handed_over", reply.handed_over);
  }

  void operator()(const port::CanStopReply& reply) {
    Fields fields(packer_, 2 + !reply.warnings.empty());
    fields.boolean("safe", reply.reason.empty());
    fields.text("reason", reply.reason);
    pack_texts(fields, packer_, "warnings", reply.warnings);
  }

  void operator()(const port::ChangeReply& reply) { pack_change(packer_, reply); }
  void operator()(const port::PolicyReply& reply) { pack_policy_reply(packer_, reply); }
  void operator()(const port::UsersReply& reply) { pack_users(packer_, reply); }
  void operator()(const port::AtomicReply& reply) { pack_atomic(packer_, call_, reply); }
  void operator()(const port::BucketsReply& reply) { pack_buckets(packer_, reply); }

  void operator()(const Done&) { packer_.pack_nil(); }
  void operator()(const Data& data) { pack_bin(packer_, data.bytes); }

  void operator()(const Progress& progress) {
    large::UploadToken token = progress.token;
    const auto& from = progress.found_from;
    Fields fields(packer_, 4 + (!from ? 0 : from->checksum ? 3 : 1));
    if (from) fields.bytes("key", token.key.key());
    if (from && from->checksum) {
      fields.natural("checksum", *from->checksum);
      fields.natural("checksum_offset", from->bytes);
    }
    fields.bytes("upload", encode(signed_with(call_.secret, token)));
    fields.natural("offset", token.bytes);
    fields.natural("piece", progress.piece);
    fields.array("ahead", progress.ahead);
    token.complete_to = token.known_stored();
    token.checksum.reset();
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
    Fields fields(packer_, 2 + !reply.sums.empty() + reply.compressed);
    fields.array("items", reply.items.size());
    for (const auto& item : reply.items) {
      packer_.pack_array(3);
      pack_bin(packer_, item.key);
      packer_.pack_array(static_cast<std::uint32_t>(item.states.size()));
      for (const Bytes& state : item.states) pack_bin(packer_, state);
      packer_.pack(item.live);
    }
    fields.bytes("cursor", reply.cursor);
    if (reply.compressed) fields.boolean("compressed", true);
    if (reply.sums.empty()) return;
    fields.array("sums", reply.sums.size());
    for (const std::uint64_t sum : reply.sums) packer_.pack(sum);
  }

 private:
  Fields result_fields(std::uint32_t count) { return fields_with_other_kind(packer_, count, call_.other_kind); }

  /// Starts the map of a scanned key that has so many further fields.
  Fields pack_scanned_key(const port::ScanReply::Item& item, std::uint32_t further) {
    const BytesView key = item.key;
    const bool all_buckets = !call_.method->has(protocol::bucket);
    Fields fields(packer_, all_buckets + !item.collection.empty() + 1 + item.deleted + further);
    const auto names = all_buckets ? ring::split_names(key) : ring::KeyNames{{}, key};  // see port::every_bucket
    if (all_buckets) fields.bytes("bucket", names.bucket);
    if (!item.collection.empty()) fields.bytes("collection", item.collection);
    fields.bytes("key", names.key);
    if (item.deleted) fields.boolean("deleted", true);
    return fields;
  }

  /// Likewise, with the version of an atomic item. Older clients take a map with "version" for an atomic key's.
  Fields pack_scanned_plain(const port::ScanReply::Item& item, std::uint32_t further) {
    Fields fields = pack_scanned_key(item, further + (item.version != 0));
    if (item.version != 0) fields.natural("item_version", item.version);
    return fields;
  }

  void pack_scanned_atomic(const port::ScanReply::Item& item) {
    const Expiry expiry(item, 0);
    const bool collection = item.type != ValueType::string;
    Fields fields = pack_scanned_key(
        item, (call_.options.keys_only ? 1 : 2) + collection + expiry.field_count() + !item.receipts.empty());
    if (!call_.options.keys_only) fields.bytes("value", item.values.front());
    if (collection) fields.text("type", name_of(item.type));
    fields.natural("version", item.version);
    expiry.pack(fields);
    if (!item.receipts.empty()) fields.bytes("receipts", item.receipts);
  }

  void pack_scanned(const port::ScanReply::Item& item) {
    if (call_.options.keys_only && !call_.options.versions) return void(pack_scanned_key(item, 0));
    if (item.version != 0 && item.context.empty()) return pack_scanned_atomic(item);
    if (call_.options.keys_only) return pack_scanned_plain(item, 1).bytes("context", item.context);
    std::vector<std::size_t> large;
    for (std::size_t i = 0; i < item.values.size(); ++i)
      if (format::large::manifest_in(item.values[i])) large.push_back(i);
    const bool typed = any_typed(item.values);
    const bool expires = !item.ttls_ms.empty();
    const std::uint64_t ttl_ms = ttl_of_key(item.ttls_ms);
    Fields fields = pack_scanned_plain(item, 2 + typed + 2 * expires + (ttl_ms != 0) + !large.empty());
    const auto per_small_value = [&](std::string_view name, auto pack) {
      fields.array(name, item.values.size() - large.size());
      for (std::size_t i = 0; i < item.values.size(); ++i)
        if (!std::ranges::binary_search(large, i)) pack(i);
    };
    per_small_value("values", [&](std::size_t i) { pack_bin(packer_, format::large::value_in(item.values[i])); });
    fields.bytes("context", item.context);
    if (typed)
      per_small_value("content_types",
                      [&](std::size_t i) { pack_bin(packer_, format::large::type_in(item.values[i])); });
    if (expires) {
      per_small_value("ttls_ms", [&](std::size_t i) { pack_time(packer_, Expiry(item, i).ttl_ms); });
      per_small_value("expires_ms", [&](std::size_t i) { pack_time(packer_, Expiry(item, i).deadline); });
    }
    if (ttl_ms != 0) fields.natural("ttl_ms", ttl_ms);
    if (large.empty()) return;
    fields.array("large", large.size());
    for (const std::size_t i : large) pack_large(packer_, item.values[i], call_.signer(item.key), {item, i});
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
  if (const auto error = refusal_of(call, reply)) {
    pack_error(packer, shape, *error);
    packer.pack_nil();
    return;
  }
  pack_result(packer.pack_nil(), call, reply);
}

void pack_result(Packer& packer, const Call& call, const Outcome& reply) {
  const auto pack = handler_of(*call.method).pack;
  pack != nullptr ? pack(packer, call, reply) : std::visit(ResultPacker(packer, call), reply);
}

}  // namespace starling::gateway
