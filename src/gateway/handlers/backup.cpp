#include "gateway/handlers/handler.hpp"
#include "gateway/results/packer.hpp"
#include "port/close_request.hpp"

namespace starling::gateway {
namespace {

/// The first format of backups that has atomic keys and bucket defaults.
constexpr std::uint64_t atomic_backup_format = 3;
/// The first that has compressed values and items.
constexpr std::uint64_t compressed_backup_format = 4;

ring::Key stored_key_of(Arguments& arguments) {
  const BytesView bytes = arguments.bytes(protocol::stored_key);
  if (ring::is_register(ring::classify(bytes)))
    arguments.fail(ErrorCode::invalid, "this is an atomic key: use atomic.get and backup.atomic_put");
  return arguments.value_or_fail(ring::Key::from_bytes(Bytes(bytes)));
}

port::BackupScanRequest backup_scan_of(const Arguments& arguments, const Options& options) {
  const PartitionId partition{static_cast<std::uint16_t>(arguments.number(protocol::partition))};
  const auto limit = static_cast<std::uint32_t>(arguments.number(protocol::limit));
  return {partition, Bytes(arguments.bytes(protocol::cursor)), limit, options.r, options.timeout};
}

Action decode_backup_read(Arguments& arguments, Options& options) {
  options.legacy_backup = arguments.number(protocol::backup_format) < atomic_backup_format;
  port::BackupScanRequest scan = backup_scan_of(arguments, options);
  scan.compressed = arguments.number(protocol::backup_format) >= compressed_backup_format;
  options.omits_items = !scan.compressed;
  return op::Direct{std::move(scan)};
}

Action decode_backup_ranges(Arguments& arguments, Options& options) {
  port::BackupScanRequest scan = backup_scan_of(arguments, options);
  scan.compressed = true;
  scan.ranges = arguments.value_or_fail(format::decode_ranges(arguments.bytes(protocol::token_ranges)));
  if (scan.ranges.empty()) scan.ranges.push_back({{0}, {UINT64_MAX}});
  return op::Direct{std::move(scan)};
}

Action decode_backup_summary(Arguments& arguments, Options& options) {
  port::BackupScanRequest scan = backup_scan_of(arguments, options);
  scan.summary = true;
  return op::Direct{std::move(scan)};
}

void pack_summaries(wire::Packer& packer, const Call&, const Outcome& outcome) {
  pack_as(packer, results::Summaries(), std::get<port::BackupReply>(outcome));
}

Action decode_backup_finished(Arguments& arguments, Options&) {
  return op::Direct{port::BackupFinishedRequest{arguments.number(protocol::backup_age_ms)}};
}

void pack_recorded(wire::Packer& packer, const Call&, const Outcome&) { packer.pack_nil(); }

Action decode_backup_close(Arguments& arguments, Options&) {
  const PartitionId partition{static_cast<std::uint16_t>(arguments.number(protocol::partition))};
  return op::Direct{arguments.value_or_fail(port::close_request(partition, arguments.bytes(protocol::history_clock),
                                                                arguments.bytes(protocol::history_required),
                                                                arguments.flag(protocol::history_final)))};
}

Action decode_raise_versions(Arguments& arguments, Options& options) {
  const ring::Homes raised{.version_floor = wire::atomic_version_at(arguments.number(protocol::version_time_ms))};
  return op::Direct{port::PolicyRequest{
      ring::policy_change({.kind = ring::SitesChange::Kind::set_homes, .homes = {raised}}), options.timeout}};
}

Action decode_backup_write(Arguments& arguments, Options& options) {
  ring::Key key = stored_key_of(arguments);
  Bytes state(arguments.bytes(protocol::state));
  const bool compress = !arguments.flag(protocol::uncompressed);
  if (const auto rewind = arguments.optional<std::uint32_t>(protocol::rewind))
    return op::Direct{port::RewindRequest{std::move(key), std::move(state), *rewind - 1,
                                          arguments.flag(protocol::beside), options.w, options.timeout,
                                          options.request_id, compress}};
  return op::Direct{port::RestoreRequest{std::move(key), std::move(state), options.w, options.timeout, compress}};
}

Action decode_backup_get(Arguments& arguments, Options& options) {
  return op::Direct{port::BackupGetRequest{stored_key_of(arguments), options.r, options.timeout}};
}

struct StoredStateView {
  std::span<const Bytes> states;
  BytesView context;
};

void pack_states(wire::Packer& packer, const Call&, const Outcome& outcome) {
  const auto& reply = std::get<port::BackupReply>(outcome);
  const auto states = reply.items.empty() ? std::span<const Bytes>() : reply.items.front().states;
  pack_as(packer, results::StoredState(), StoredStateView{states, reply.context});
}

Action decode_backup_put(Arguments& arguments, Options& options) {
  return op::Direct{port::PutRequest{.key = stored_key_of(arguments),
                                     .value = Bytes(arguments.bytes(protocol::stored_value)),
                                     .context = arguments.optional<Bytes>(protocol::context),
                                     .w = options.w,
                                     .timeout = options.timeout,
                                     .request_id = options.request_id,
                                     .ttl_ms = 0,  // no default of the bucket applies
                                     .replace = false,
                                     .expires = arguments.number(protocol::expires_ms),
                                     .compress = !arguments.flag(protocol::uncompressed)}};
}

Action decode_backup_delete(Arguments& arguments, Options& options) {
  return op::Direct{port::PutRequest{.key = stored_key_of(arguments),
                                     .tombstone = true,
                                     .context = arguments.optional<Bytes>(protocol::context),
                                     .w = options.w,
                                     .timeout = options.timeout,
                                     .request_id = options.request_id}};
}

}  // namespace

std::span<const Handler> backup_handlers() {
  static constexpr Handler handlers[]{
      {protocol::method("backup.read"), decode_backup_read},
      {protocol::method("backup.write"), decode_backup_write},
      {protocol::method("backup.get"), decode_backup_get, pack_states},
      {protocol::method("backup.put"), decode_backup_put},
      {protocol::method("backup.delete"), decode_backup_delete},
      {protocol::method("backup.read_ranges"), decode_backup_ranges},
      {protocol::method("backup.summary"), decode_backup_summary, pack_summaries},
      {protocol::method("backup.finished"), decode_backup_finished, pack_recorded},
      {protocol::method("backup.close"), decode_backup_close, pack_recorded},
      {protocol::method("backup.raise_versions"), decode_raise_versions},
  };
  return handlers;
}

}  // namespace starling::gateway
