#include "client/request.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "client/options_map.hpp"
#include "wire/msgpack_packer.hpp"

namespace starling::client {
namespace {

constexpr std::uint32_t page_items_max = 1000;  ///< that nodes take

void add_write(OptionsMap& map, const api::WriteOptions& options, const RequestTerms& terms) {
  map.add_bytes("bucket", options.bucket);
  map.add_bytes("context", options.context);
  map.add_level("w", options.w);
  if (options.sloppy) map.add_flag("sloppy");
  if (options.trace) map.add_flag("trace");
  map.add_terms(terms);
}

void add_value_options(OptionsMap& map, const api::WriteOptions& options) {
  map.add_bytes("content_type", options.content_type);
  map.add_ttl(options.ttl);
  if (options.expires_ms != 0) map.add_number("expires_ms", options.expires_ms);
  if (options.replace) map.add_flag("replace", *options.replace);
}

void add_grants(OptionsMap& map, const api::Grants& grants) {
  map.add_list("read", grants.read);
  map.add_list("write", grants.write);
  if (grants.read_all) map.add_flag("read_all");
  if (grants.write_all) map.add_flag("write_all");
  map.add_list("roles", grants.roles);
}

}  // namespace

void append_request(Bytes& out, std::uint32_t msgid, std::string_view method, BytesView params) {
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  packer.pack_array(4).pack(0U).pack(msgid);
  wire::pack_str(packer, method);
  out.append(params);
}

void append_clock(Bytes& out, std::uint64_t connected_ms) {
  wire::BytesSink sink(out);
  wire::Packer packer(sink);
  wire::pack_str(packer.pack_array(3).pack(2U), "clock");
  packer.pack_array(1).pack(connected_ms);
}

Bytes pack_hello(std::string_view client_name, std::string_view token) {
  OptionsMap map;
  map.add_bytes("errors", "map");
  map.add_bytes("client", client_name);
  map.add_bytes("token", token);
  return pack_params(map);
}

Bytes pack_read(std::string_view key, const api::ReadOptions& options, const RequestTerms& terms, Large large,
                Bytes memory) {
  OptionsMap map;
  map.add_bytes("bucket", options.bucket);
  map.add_level("r", options.r);
  if (options.trace) map.add_flag("trace");
  if (large == Large::told) map.add_flag("large");
  if (options.other_kind) map.add_flag("other_kind");
  if (options.for_write && options.fallback_r.kind == api::Level::Kind::standard) map.add_flag("for_write");
  if (options.for_write) map.add_level("for_write", options.fallback_r);
  map.add_terms(terms);
  return pack_params_in(std::move(memory), map, key);
}

Bytes pack_put(std::string_view key, std::string_view value, const api::WriteOptions& options,
               const RequestTerms& terms, Bytes memory) {
  OptionsMap map;
  add_write(map, options, terms);
  add_value_options(map, options);
  return pack_params_in(std::move(memory), map, key, value);
}

Bytes pack_remove(std::string_view key, const api::WriteOptions& options, const RequestTerms& terms) {
  OptionsMap map;
  add_write(map, options, terms);
  return pack_params(map, key);
}

Bytes pack_touch(std::string_view key, std::chrono::milliseconds ttl, const api::WriteOptions& options,
                 const RequestTerms& terms) {
  OptionsMap map;
  add_write(map, options, terms);
  return pack_params(map, key, ttl.count());
}

Bytes pack_read_part(std::string_view handle, std::uint64_t offset, std::uint64_t length, const RequestTerms& terms) {
  OptionsMap map;
  map.add_terms(terms);
  Bytes params;
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  packer.pack_array(4);
  wire::pack_bin(packer, handle);
  packer.pack(offset).pack(length);
  map.finish(packer, params);
  return params;
}

Bytes pack_upload_begin(std::string_view key, std::string_view bucket, const RequestTerms& terms) {
  OptionsMap map;
  map.add_bytes("bucket", bucket);
  map.add_terms(terms);
  return pack_params(map, key);
}

Bytes pack_upload_write(std::string_view token, std::string_view bytes, const api::Level& w, const RequestTerms& terms,
                        std::uint64_t stored, std::optional<std::uint32_t> checksum) {
  OptionsMap map;
  if (stored != 0) map.add_number("stored", stored);
  if (checksum) map.add_number("checksum", *checksum);
  map.add_level("w", w);
  map.add_terms(terms);
  return pack_params(map, token, bytes);
}

Bytes pack_upload(std::string_view token, const RequestTerms& terms) {
  OptionsMap map;
  map.add_terms(terms);
  return pack_params(map, token);
}

Bytes pack_upload_commit(std::string_view token, api::WriteOptions options, const RequestTerms& terms) {
  OptionsMap map;
  options.bucket.clear();  // the token knows it
  add_value_options(map, options);
  add_write(map, options, terms);
  return pack_params(map, token);
}

Bytes pack_scan(const api::ScanOptions& options, const RequestTerms& terms) {
  OptionsMap map;
  if (!options.all_buckets) {
    map.add_bytes("bucket", options.bucket);
    map.add_bytes("prefix", options.prefix);
  }
  map.add_bytes("cursor", options.cursor);
  map.add_number("limit", std::min(options.limit, page_items_max));
  map.add_level("r", options.r);
  if (options.keys_only) map.add_flag("keys_only");
  if (options.versions) map.add_flag("versions");
  if (options.receipts) map.add_flag("receipts");
  map.add_terms(terms);
  return pack_params(map);
}

Bytes pack_upload_list(bool recent) {
  OptionsMap map;
  if (recent) map.add_flag("recent");
  return pack_params(map);
}

Bytes pack_read_stored(std::uint32_t partition, std::string_view cursor, const api::ReadOptions& options,
                       const RequestTerms& terms) {
  OptionsMap map;
  map.add_bytes("cursor", cursor);
  map.add_number("limit", 1'000);
  map.add_number("format", 3);
  map.add_level("r", options.r);
  map.add_terms(terms);
  Bytes params;
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  packer.pack_array(2).pack(partition);
  map.finish(packer, params);
  return params;
}

Bytes pack_write_stored(std::string_view key, std::string_view state, const api::Backup::Rewind* which,
                        const api::Level& w, const RequestTerms& terms) {
  OptionsMap map;
  if (which != nullptr) map.add_number("rewind", which->value);
  if (which != nullptr && which->beside) map.add_flag("beside");
  map.add_level("w", w);
  map.add_terms(terms);
  return pack_params(map, key, state);
}

Bytes pack_init(std::span<const std::string> peer_addresses, std::optional<std::uint32_t> expected_nodes) {
  Bytes params;
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  packer.pack_array(expected_nodes ? 2 : 1).pack_array(static_cast<std::uint32_t>(peer_addresses.size()));
  for (const std::string& address : peer_addresses) wire::pack_str(packer, address);
  if (expected_nodes) {
    OptionsMap map;
    map.add_number("expected_nodes", *expected_nodes);
    map.finish(packer, params);
  }
  return params;
}

Bytes pack_repair_now(std::optional<std::uint32_t> partition) {
  OptionsMap map;
  if (partition) map.add_number("partition", *partition);
  return pack_params(map);
}

std::string_view change_method(api::Change::Kind kind) {
  switch (kind) {
    case api::Change::Kind::join: return "cluster.join";
    case api::Change::Kind::leave: return "cluster.leave";
    case api::Change::Kind::remove: return "cluster.remove";
    case api::Change::Kind::replace: return "cluster.replace";
    case api::Change::Kind::abort: return "cluster.abort";
    case api::Change::Kind::rebalance: return "cluster.plan";
    case api::Change::Kind::relabel: return "cluster.relabel";
    case api::Change::Kind::recover: return "cluster.recover";
  }
  ensure(false, "a kind of change outside its enumeration");
  return "";
}

/// Of a replace each node is a parameter; of what takes many, all of them are one.
Bytes pack_change(const api::Change& change, const RequestTerms& terms) {
  using Kind = api::Change::Kind;
  const bool of_many = change.kind == Kind::join || change.kind == Kind::leave || change.kind == Kind::remove;
  const auto nodes = static_cast<std::uint32_t>(change.nodes.size());
  OptionsMap map;
  if (change.dry_run) map.add_flag("dry_run");
  if (change.force) map.add_flag("force");
  if (change.allow_skew) map.add_flag("allow_skew");
  map.add_terms(terms);
  Bytes params;
  wire::BytesSink sink(params);
  wire::Packer packer(sink);
  packer.pack_array(of_many ? 2 : nodes + 1);
  if (of_many) packer.pack_array(nodes);
  for (const std::string& node : change.nodes) wire::pack_str(packer, node);
  map.finish(packer, params);
  return params;
}

Bytes pack_user_add(const api::User& user, const RequestTerms& terms) {
  OptionsMap map;
  add_grants(map, user.grants);
  map.add_bytes("previous_token_hash", user.previous_token_hash);
  map.add_terms(terms);
  return pack_params(map, std::string_view(user.name), std::string_view(user.token_hash));
}

Bytes pack_user_grants(std::string_view name, const api::Grants& grants, const RequestTerms& terms) {
  OptionsMap map;
  add_grants(map, grants);
  map.add_terms(terms);
  return pack_params(map, name);
}

Bytes pack_user_rotate(std::string_view name, std::string_view token_hash, bool keep_old, const RequestTerms& terms) {
  OptionsMap map;
  if (keep_old) map.add_flag("keep_old");
  map.add_terms(terms);
  return pack_params(map, name, token_hash);
}

Bytes pack_terms(const RequestTerms& terms) {
  OptionsMap map;
  map.add_terms(terms);
  return pack_params(map);
}

Bytes pack_nothing() { return pack_params(OptionsMap{}); }

}  // namespace starling::client
