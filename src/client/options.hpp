#pragma once

#include <concepts>
#include <type_traits>

#include "protocol/table.hpp"
#include "starling/atomic.hpp"
#include "starling/buckets.hpp"
#include "starling/collection.hpp"
#include "starling/users.hpp"

/// Binds the members of the public option structs to the options of the method table: for_each_option() calls
/// `visit(option, member)` for each. Requests are packed and checked from this, and kvcli derives its flags from it.
///
/// Options are sent in this order, which tests/conformance fixes. Timeouts and request ids are RequestTerms.
namespace starling::client {

template <class T, class Struct>
concept MaybeConst = std::same_as<std::remove_const_t<T>, Struct>;

struct NoOptions {};
void for_each_option(NoOptions /*options*/, const auto& /*visit*/) {}

void for_each_option(MaybeConst<api::ReadOptions> auto& options, const auto& visit) {
  visit(protocol::bucket, options.bucket);
  visit(protocol::r, options.r);
  visit(protocol::trace, options.trace);
  visit(protocol::other_kind, options.other_kind);
  if (options.for_write && options.fallback_r.kind != api::Level::Kind::standard)
    visit(protocol::for_write, options.fallback_r);
  else
    visit(protocol::for_write, options.for_write);
}

void for_each_option(MaybeConst<api::WriteOptions> auto& options, const auto& visit) {
  visit(protocol::bucket, options.bucket);
  visit(protocol::context, options.context);
  visit(protocol::w, options.w);
  visit(protocol::sloppy, options.sloppy);
  visit(protocol::trace, options.trace);
}

/// Visits the members that describe a new value. They do not apply to a delete or a touch, so that a program can use
/// one WriteOptions for all its writes.
void for_each_value_option(MaybeConst<api::WriteOptions> auto& options, const auto& visit) {
  visit(protocol::content_type, options.content_type);
  visit(protocol::ttl_ms, options.ttl);
  visit(protocol::expires_ms, options.expires_ms);
  visit(protocol::replace, options.replace);
}

void for_each_option(MaybeConst<api::AtomicOptions> auto& options, const auto& visit) {
  visit(protocol::bucket, options.bucket);
  visit(protocol::if_version, options.if_version);
  visit(protocol::if_absent, options.if_absent);
  visit(protocol::if_value, options.if_value);
  visit(protocol::ttl_ms, options.ttl);
  visit(protocol::keep_ttl, options.keep_ttl);
  visit(protocol::queue_ms, options.queue);
  visit(protocol::in_collection, options.collection);
}

void for_each_option(const api::ScanOptions& options, const auto& visit) {
  if (!options.all_buckets) {
    visit(protocol::bucket, options.bucket);
    visit(protocol::prefix, options.prefix);
  }
  visit(protocol::cursor, options.cursor);
  visit(protocol::limit, std::optional(std::min<std::uint64_t>(options.limit, protocol::limit.max)));
  visit(protocol::r, options.r);
  visit(protocol::keys_only, options.keys_only);
  visit(protocol::versions, options.versions);
  visit(protocol::with_receipts, options.receipts);
}

void for_each_range_option(auto& options, const auto& visit) {
  visit(protocol::bucket, options.bucket);
  visit(protocol::prefix, options.prefix);
  visit(protocol::range_start, options.start);
  visit(protocol::range_end, options.end);
  visit(protocol::r, options.r);
}

void for_each_item_page_option(auto& options, const auto& visit) {
  static_assert(protocol::limit.flag.empty(), "a flag would be bound to the local variable");
  std::optional limit = std::min<std::uint64_t>(options.limit.value_or(UINT64_MAX), protocol::limit.max);
  for_each_range_option(options, visit);
  visit(protocol::limit, limit);
  visit(protocol::keys_only, options.keys_only);
  visit(protocol::versions, options.versions);
}

void for_each_option(MaybeConst<api::QueryOptions> auto& options, const auto& visit) {
  for_each_item_page_option(options, visit);
  visit(protocol::reverse, options.reverse);
  visit(protocol::cursor, options.cursor);
}

void for_each_option(MaybeConst<api::ItemWatchOptions> auto& options, const auto& visit) {
  for_each_item_page_option(options, visit);
  visit(protocol::position, options.position);
  visit(protocol::from_now, options.from_now);
}

void for_each_option(MaybeConst<api::RangeOptions> auto& options, const auto& visit) {
  for_each_range_option(options, visit);
  visit(protocol::w, options.w);
}

void for_each_option(MaybeConst<api::UploadListOptions> auto& options, const auto& visit) {
  visit(protocol::recent, options.recent);
}

void for_each_option(MaybeConst<api::Change> auto& change, const auto& visit) {
  visit(protocol::dry_run, change.dry_run);
  visit(protocol::force, change.force);
  visit(protocol::allow_skew, change.allow_skew);
  visit(protocol::skip_checks, change.skip_checks);
}

void for_each_option(MaybeConst<api::ReconcileOptions> auto& options, const auto& visit) {
  visit(protocol::may_init, options.init);
  visit(protocol::keep_surplus, options.keep_surplus);
  visit(protocol::installation, options.installation);
  visit(protocol::dry_run, options.dry_run);
}

void for_each_option(MaybeConst<api::BucketDefaults> auto& defaults, const auto& visit) {
  visit(protocol::conflicts, defaults.replace);
  visit(protocol::default_ttl_ms, defaults.ttl);
  visit(protocol::default_r, defaults.r);
  visit(protocol::default_w, defaults.w);
  visit(protocol::compression, defaults.compress);
  visit(protocol::item_kind, defaults.atomic_items);
}

void for_each_option(MaybeConst<api::Grants> auto& grants, const auto& visit) {
  visit(protocol::read_buckets, grants.read);
  visit(protocol::write_buckets, grants.write);
  visit(protocol::read_all, grants.read_all);
  visit(protocol::write_all, grants.write_all);
  visit(protocol::roles, grants.roles);
}

/// Returns the protocol's word for a level, or its number.
inline std::string level_name(const api::Level& level) {
  switch (level.kind) {
    case api::Level::Kind::one: return "one";
    case api::Level::Kind::quorum: return "quorum";
    case api::Level::Kind::all: return "all";
    case api::Level::Kind::number: return std::to_string(level.count);
    case api::Level::Kind::standard: break;
  }
  return "default";
}

constexpr const protocol::Method& method_of(api::Change::Kind kind) {
  switch (kind) {
    case api::Change::Kind::join: return protocol::method("cluster.join");
    case api::Change::Kind::leave: return protocol::method("cluster.leave");
    case api::Change::Kind::remove: return protocol::method("cluster.remove");
    case api::Change::Kind::replace: return protocol::method("cluster.replace");
    case api::Change::Kind::abort: return protocol::method("cluster.abort");
    case api::Change::Kind::relabel: return protocol::method("cluster.relabel");
    case api::Change::Kind::regroup: return protocol::method("cluster.regroup");
    case api::Change::Kind::recover: return protocol::method("cluster.recover");
    case api::Change::Kind::replicas: return protocol::method("cluster.replicas");
    case api::Change::Kind::rebalance: break;
  }
  return protocol::method("cluster.plan");
}

}  // namespace starling::client
