#include "gateway/decode.hpp"

#include <charconv>
#include <cstdint>
#include <optional>

#include <fmt/format.h>

#include "gateway/arguments.hpp"
#include "port/every_bucket.hpp"
#include "ring/member.hpp"
#include "ring/ring.hpp"
#include "wire/msgpack_reader.hpp"

namespace starling::gateway {

namespace {

/// The first format of backups that has atomic keys and bucket defaults.
constexpr std::uint64_t atomic_backup_format = 3;

std::optional<ErrorShape> error_shape(Arguments& arguments) {
  const auto shape = arguments.bytes_option("errors");
  if (!shape) return std::nullopt;
  if (*shape != "map" && *shape != "string")
    arguments.fail(ErrorCode::invalid,
                   fmt::format("errors must be 'string' or 'map', not {}", gateway::quoted(*shape)));
  return *shape == "map" ? ErrorShape::map : ErrorShape::string;
}

/// Returns the level that an option names, the default level for true, and nothing for false.
std::optional<QuorumLevel> level_or_flag(Arguments& arguments, std::string_view name) {
  if (wire::Reader(arguments.option(name)).peek() != wire::Kind::boolean) return arguments.level(name);
  return arguments.flag(name) ? std::optional(QuorumLevel()) : std::nullopt;
}

Options decode_options(Arguments& arguments, Permission permission) {
  // Administrative methods give r, w and replace other meanings.
  if (permission == Permission::admin) return {.timeout = arguments.timeout()};
  Options options;
  for (const auto& [name, encoded] : arguments.options()) {
    if (name == "r") options.r = arguments.level(name);
    if (name == "w") options.w = arguments.level(name);
    if (name == "timeout_ms") options.timeout = arguments.timeout();
    if (name == "request_id") options.request_id = arguments.request_id();
    if (name == "retry_age_ms") options.retry_age_ms = arguments.natural_option(name, ring::ttl_ms_max);
    if (name == "sloppy") options.sloppy = arguments.flag(name);
    if (name == "trace") options.trace = arguments.flag(name);
    if (name == "large") options.large = arguments.flag(name);
    if (name == "other_kind") options.other_kind = arguments.flag(name);
    if (name == "for_write") options.for_write = level_or_flag(arguments, name);
    if (name == "keys_only") options.keys_only = arguments.flag(name);
    if (name == "versions") options.versions = arguments.flag(name);
    if (name == "errors") options.errors = error_shape(arguments);
    if (name == "ttl_ms") options.ttl_ms = arguments.ttl_ms();
    if (name == "replace") options.replace = arguments.flag(name);
  }
  if (options.replace == true && !arguments.option("context").empty())
    arguments.fail(ErrorCode::invalid, std::string(replace_with_context));
  return options;
}

template <class T>
T value_or_fail(Arguments& arguments, Result<T> result) {
  if (result) return *std::move(result);
  arguments.fail(result.error().code, std::move(result.error().message));
  return {};
}

op::Put put_item(Arguments& arguments, BytesView encoded) {
  const auto parts = arguments.items(encoded, "an item [key, value, context?]", 3);
  if (parts.size() < 2) {
    arguments.fail(ErrorCode::malformed, "an item of kv.mput is [key, value, context?]");
    return {};
  }
  op::Put put{.key = arguments.key(parts[0]), .value = arguments.value(parts[1])};
  if (parts.size() == 3 && !wire::Reader(parts[2]).nil()) put.context = arguments.bytes(parts[2], "a context");
  if (put.context && arguments.flag("replace")) arguments.fail(ErrorCode::invalid, std::string(replace_with_context));
  return put;
}

op::Scan page_of(Arguments& arguments, BytesView bucket) {
  return {
      .bucket = Bytes(bucket),
      .prefix = arguments.bytes_option("prefix").value_or(Bytes()),
      .cursor = arguments.bytes_option("cursor").value_or(Bytes()),
      .limit = static_cast<std::uint32_t>(arguments.number("limit", 1, arguments.limits().items, scan_items_default))};
}

/// Decodes a key as backups have it: bucket, zero byte, key.
ring::Key stored_key_of(Arguments& arguments) {
  const BytesView bytes = arguments.bytes(arguments.positional(0), "the key");
  if (ring::classify(bytes) == ring::KeyKind::atomic)
    arguments.fail(ErrorCode::invalid, "this is an atomic key: use atomic.get and backup.atomic_put");
  return value_or_fail(arguments, ring::Key::from_bytes(Bytes(bytes)));
}

Bytes content_type_of(Arguments& arguments) {
  Bytes type = arguments.bytes_option("content_type").value_or(Bytes());
  if (!large::is_valid_type(type))
    arguments.fail(ErrorCode::invalid, "content_type must have at most 32 KiB and no control characters");
  return type;
}

large::UploadToken upload_of(Arguments& arguments) {
  return value_or_fail(arguments, large::decode_upload_token(arguments.bytes(arguments.positional(0), "an upload")));
}

std::optional<std::uint32_t> checksum_of(Arguments& arguments) {
  const auto checksum = arguments.natural_option("checksum", UINT32_MAX);
  return checksum ? std::optional(static_cast<std::uint32_t>(*checksum)) : std::nullopt;
}

}  // namespace

Result<Operation> decode(const Method& method, BytesView params) {
  Arguments arguments(params, method);
  Operation operation{
      .method = &method, .options = decode_options(arguments, method.permission), .action = method.decode(arguments)};
  operation.options.reports_other_kind = method.name != "kv.exists";
  if (method.decode == decode_backup_read)
    operation.options.legacy_backup = arguments.number("format", 1, integer_max, 1) < atomic_backup_format;
  if (arguments.error()) return std::unexpected(*arguments.error());
  return operation;
}

Action decode_hello(Arguments& arguments) {
  const auto token = arguments.bytes_option("token");
  return token ? op::Hello{hash_token(*token)} : op::Hello{};
}

Action decode_get(Arguments& arguments) { return op::Get{arguments.key(arguments.positional(0))}; }

Action decode_put(Arguments& arguments) {
  return op::Put{.key = arguments.key(arguments.positional(0)),
                 .value = arguments.value(arguments.positional(1)),
                 .context = arguments.bytes_option("context"),
                 .content_type = content_type_of(arguments),
                 .expires = arguments.deadline()};
}

Action decode_delete(Arguments& arguments) {
  return op::Put{
      .key = arguments.key(arguments.positional(0)), .context = arguments.bytes_option("context"), .tombstone = true};
}

Action decode_touch(Arguments& arguments) {
  op::Touch touch{arguments.key(arguments.positional(0)),
                  arguments.natural(arguments.positional(1), "ttl_ms", ring::ttl_ms_max)};
  if (arguments.ttl_ms().value_or(touch.ttl_ms) != touch.ttl_ms)
    arguments.fail(ErrorCode::invalid, "ttl_ms is both a parameter and an option: send one of them");
  return touch;
}

Action decode_watch(Arguments& arguments) {
  op::Atomic watch = read_atomic(arguments, wire::AtomicOperation::Kind::get);
  watch.watched_version = arguments.natural(arguments.positional(1), "the version", integer_max);
  return watch;
}

Action decode_mget(Arguments& arguments) {
  op::Batch batch;
  for (const BytesView key : arguments.items(arguments.positional(0), "the keys", arguments.limits().items))
    batch.items.emplace_back(op::Get{arguments.key(key)});
  return batch;
}

Action decode_mput(Arguments& arguments) {
  op::Batch batch;
  for (const BytesView item : arguments.items(arguments.positional(0), "the items", arguments.limits().items))
    batch.items.emplace_back(put_item(arguments, item));
  return batch;
}

Action decode_scan(Arguments& arguments) {
  op::Scan scan = page_of(arguments, arguments.bytes_option("bucket").value_or(Bytes()));
  // Bucket and prefix are valid if some key could have them.
  value_or_fail(arguments, ring::Key::make(scan.bucket, scan.prefix.empty() ? BytesView("any") : scan.prefix));
  return scan;
}

Action decode_scan_all(Arguments& arguments) {
  op::Scan scan = page_of(arguments, port::every_bucket);
  scan.receipts = arguments.flag("receipts");
  if (scan.receipts && arguments.flag("keys_only"))
    arguments.fail(ErrorCode::invalid, "receipts and keys_only exclude each other: send one of them");
  return scan;
}

Action decode_read(Arguments& arguments) {
  const BytesView handle = arguments.bytes(arguments.positional(0), "a handle");
  const std::uint64_t offset = arguments.natural(arguments.positional(1), "an offset", integer_max);
  const std::uint64_t length = arguments.natural(arguments.positional(2), "a length", arguments.limits().bytes);
  auto [value, signature] = value_or_fail(arguments, large::decode_handle(handle));
  return op::Read{value, offset, length, false, std::move(signature)};
}

Action decode_upload_begin(Arguments& arguments) { return op::UploadBegin{arguments.key(arguments.positional(0))}; }

Action decode_upload_write(Arguments& arguments) {
  return op::UploadWrite{.token = upload_of(arguments),
                         .value = arguments.value(arguments.positional(1)),
                         .stored = arguments.number("stored", 0, integer_max, 0),
                         .checksum = checksum_of(arguments)};
}

Action decode_upload_find(Arguments& arguments) { return op::UploadFind{upload_of(arguments)}; }

Action decode_upload_commit(Arguments& arguments) {
  return op::UploadCommit{upload_of(arguments),
                          {.key = {},
                           .context = arguments.bytes_option("context"),
                           .content_type = content_type_of(arguments),
                           .expires = arguments.deadline()},
                          false,
                          checksum_of(arguments)};
}

Action decode_upload_abort(Arguments& arguments) { return op::UploadAbort{upload_of(arguments)}; }

Action decode_backup_read(Arguments& arguments) {
  op::Scan page = page_of(arguments, {});
  const auto partition = arguments.natural(arguments.positional(0), "the partition", ring::partitions_max - 1);
  return op::Direct{port::BackupScanRequest{{static_cast<std::uint16_t>(partition)},
                                            std::move(page.cursor),
                                            page.limit,
                                            arguments.level("r"),
                                            arguments.timeout()}};
}

Action decode_backup_write(Arguments& arguments) {
  ring::Key key = stored_key_of(arguments);
  const BytesView state = arguments.bytes(arguments.positional(1), "the state");
  const Options options = decode_options(arguments, Permission::backup);
  const auto rewind = static_cast<std::uint32_t>(arguments.number("rewind", 1, integer_max >> 32, 0));
  const bool beside = arguments.flag("beside");
  if (rewind == 0)
    return op::Direct{port::RestoreRequest{std::move(key), Bytes(state), options.w, options.timeout}, state.size()};
  return op::Direct{port::RewindRequest{std::move(key), Bytes(state), rewind - 1, beside, options.w, options.timeout,
                                        options.request_id},
                    state.size()};
}

Action decode_backup_get(Arguments& arguments) {
  return op::Direct{port::BackupGetRequest{stored_key_of(arguments), arguments.level("r"), arguments.timeout()}};
}

Action decode_backup_put(Arguments& arguments) {
  constexpr std::size_t stored_bytes_max = value_bytes_max + 64 * 1024;  // with its envelope
  const BytesView value = arguments.bytes(arguments.positional(1), "the value");
  if (value.size() > stored_bytes_max)
    arguments.fail(ErrorCode::invalid, fmt::format("a stored value has at most {} bytes", stored_bytes_max));
  port::PutRequest put{.key = stored_key_of(arguments),
                       .value = Bytes(value),
                       .context = arguments.bytes_option("context"),
                       .w = arguments.level("w"),
                       .timeout = arguments.timeout(),
                       .request_id = arguments.request_id(),
                       .ttl_ms = 0,  // no default of the bucket applies
                       .replace = false,
                       .expires = arguments.deadline()};
  return op::Direct{std::move(put), value.size()};
}

Action decode_uploads_list(Arguments& arguments) { return op::UploadsList{arguments.flag("recent")}; }

Action decode_uploads_abort(Arguments& arguments) {
  const BytesView id = arguments.bytes(arguments.positional(0), "an id");
  const auto parse = [](BytesView hex, std::uint64_t& number) {
    return std::from_chars(hex.begin(), hex.end(), number, 16).ptr == hex.end();
  };
  large::UploadId upload;
  if (id.size() != 32 || !parse(id.substr(0, 16), upload.begun.unix_ms) || !parse(id.substr(16), upload.chance))
    arguments.fail(ErrorCode::invalid, "the id of an upload has 32 hex digits: see 'kvcli uploads list'");
  return op::UploadsAbort{upload};
}

Action decode_init(Arguments& arguments) {
  port::InitRequest init;
  for (const BytesView peer : arguments.items(arguments.positional(0), "the founding peers", ring::members_max))
    init.peers.push_back(arguments.address(peer));
  if (!arguments.option("expected_nodes").empty())
    init.expected_nodes = static_cast<std::uint32_t>(arguments.number("expected_nodes", 1, ring::members_max, 1));
  return op::Direct{std::move(init)};
}

Action decode_repair_now(Arguments& arguments) {
  port::RepairNowRequest now;
  if (!arguments.option("partition").empty())
    now.partition =
        PartitionId{static_cast<std::uint16_t>(arguments.number("partition", 0, ring::partitions_max - 1, 0))};
  return op::Direct{now};
}

}  // namespace starling::gateway
