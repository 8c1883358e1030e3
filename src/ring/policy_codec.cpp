#include <array>
#include <span>
#include <utility>

#include "base/byte_stream.hpp"
#include "ring/policy.hpp"

// Finished upgrades, flags, secret (zeros if none, so that adding it cannot exceed the limit), stage, sites if flagged,
// users.
// A user: name, token, flags, previous token and both expiry times if flagged, read buckets, write buckets.
// Up to the end follow the buckets with defaults: name, replace, ttl, r, w.
namespace starling::ring {

namespace {

/// In the order of their bits.
constexpr std::array grant_flags{&Grants::read_all, &Grants::write_all, &Grants::monitor, &Grants::backup,
                                 &Grants::admin};
constexpr unsigned previous_token_flag = 1U << grant_flags.size();
constexpr unsigned expiry_flag = 2 * previous_token_flag;
constexpr unsigned link_role_flag = 2 * expiry_flag;
constexpr std::uint8_t secret_flag = 1;
constexpr std::uint8_t sites_flag = 2;
constexpr std::size_t user_bytes_min = 1 + sizeof(TokenHash) + 1 + 1 + 1;

void write_array(ByteWriter& out, std::span<const std::uint8_t> bytes) {
  for (const std::uint8_t byte : bytes) out.byte(byte);
}

template <class Array>
Array read_array(ByteReader& in) {
  Array array{};
  for (std::uint8_t& byte : array) byte = in.byte();
  return array;
}

void write_buckets(ByteWriter& out, const std::set<Bytes>& buckets) {
  out.varint(buckets.size());
  for (const Bytes& bucket : buckets) out.sized_bytes(bucket);
}

std::set<Bytes> read_buckets(ByteReader& in) {
  std::set<Bytes> buckets;
  for (std::size_t left = in.count(1); left > 0 && !in.failed(); --left) {
    const BytesView bucket = in.sized_bytes();
    in.require(buckets.empty() || *buckets.rbegin() < bucket);
    buckets.emplace_hint(buckets.end(), bucket);
  }
  return buckets;
}

bool has_expiry(const User& user) { return user.expires_ms != 0 || user.previous_expires_ms != 0; }

void write_user(ByteWriter& out, const User& user) {
  out.sized_bytes(user.name);
  write_array(out, user.token);
  unsigned flags = (user.previous_token ? previous_token_flag : 0) | (has_expiry(user) ? expiry_flag : 0);
  for (std::size_t bit = 0; bit < grant_flags.size(); ++bit) flags |= user.grants.*grant_flags[bit] ? 1U << bit : 0;
  if (user.grants.link) flags |= link_role_flag;
  out.byte(static_cast<std::uint8_t>(flags));
  if (user.previous_token) write_array(out, *user.previous_token);
  if (has_expiry(user)) {
    out.varint(user.expires_ms);
    out.varint(user.previous_expires_ms);
  }
  write_buckets(out, user.grants.read);
  write_buckets(out, user.grants.write);
}

User read_user(ByteReader& in) {
  User user{.name = std::string(in.sized_bytes()), .token = read_array<TokenHash>(in)};
  const unsigned flags = in.byte();
  user.grants.link = (flags & link_role_flag) != 0;
  for (std::size_t bit = 0; bit < grant_flags.size(); ++bit) user.grants.*grant_flags[bit] = (flags >> bit & 1U) != 0;
  if ((flags & previous_token_flag) != 0) user.previous_token = read_array<TokenHash>(in);
  if ((flags & expiry_flag) != 0) {
    user.expires_ms = in.varint();
    user.previous_expires_ms = in.varint();
    in.require(has_expiry(user));
  }
  user.grants.read = read_buckets(in);
  user.grants.write = read_buckets(in);
  return user;
}

constexpr std::uint8_t replace_flag = 1;
constexpr std::uint8_t uncompressed_flag = 2;
constexpr std::uint8_t atomic_items_flag = 4;
constexpr std::uint8_t kind_change_flag = 8;

void write_defaults(ByteWriter& out, const BucketDefaults& defaults) {
  out.byte((defaults.replace ? replace_flag : 0) | (defaults.compress ? 0 : uncompressed_flag) |
           (defaults.atomic_items ? atomic_items_flag : 0) | (defaults.kind_change != 0 ? kind_change_flag : 0));
  out.varint(defaults.ttl_ms);
  for (const QuorumLevel level : {defaults.r, defaults.w}) {
    out.byte(static_cast<std::uint8_t>(level.kind));
    out.varint(level.number);
  }
  if (defaults.kind_change != 0) out.varint(defaults.kind_change);
}

QuorumLevel read_level(ByteReader& in) {
  const auto kind = static_cast<QuorumLevel::Kind>(in.byte());
  const std::uint64_t number = in.varint();
  in.require(kind <= QuorumLevel::Kind::number && number <= UINT32_MAX);
  return {kind, static_cast<std::uint32_t>(number)};
}

BucketDefaults read_defaults(ByteReader& in) {
  const std::uint8_t flags = in.byte();
  const BucketDefaults defaults{(flags & replace_flag) != 0,
                                in.varint(),
                                read_level(in),
                                read_level(in),
                                (flags & uncompressed_flag) == 0,
                                (flags & atomic_items_flag) != 0,
                                (flags & kind_change_flag) != 0 ? in.varint() : 0};
  in.require(flags / kind_change_flag == (defaults.kind_change != 0 ? 1 : 0) && defaults != BucketDefaults{});
  return defaults;
}

/// Returns at least the encoded size.
std::size_t policy_size_bound(const Policy& policy) {
  std::size_t size = 3 + sizeof(Secret) + varint_bytes_max;
  for (const User& user : policy.users) {
    size += user.name.size() + 2 * sizeof(TokenHash) + 1 + 5 * varint_bytes_max;
    for (const auto* buckets : {&user.grants.read, &user.grants.write})
      for (const Bytes& bucket : *buckets) size += varint_bytes_max + bucket.size();
  }
  for (const auto& entry : policy.buckets) size += entry.first.size() + 3 + 5 * varint_bytes_max;
  return size;
}

}  // namespace

Bytes encode(const Policy& policy) {
  const Bytes sites = policy.sites == Sites{} ? Bytes() : encode(policy.sites);
  ByteWriter out(policy_size_bound(policy) + varint_bytes_max + sites.size());
  out.byte(static_cast<std::uint8_t>(policy.upgrade));
  out.byte((policy.secret ? secret_flag : 0) | (sites.empty() ? 0 : sites_flag));
  write_array(out, policy.secret.value_or(Secret{}));
  out.byte(static_cast<std::uint8_t>(policy.secret_stage));
  if (!sites.empty()) out.sized_bytes(sites);
  out.varint(policy.users.size());
  for (const User& user : policy.users) write_user(out, user);
  for (const auto& [bucket, defaults] : policy.buckets) {
    out.sized_bytes(bucket);
    write_defaults(out, defaults);
  }
  return std::move(out).take();
}

Result<Policy> decode_policy(BytesView bytes) {
  ByteReader in(bytes);
  in.require(bytes.size() <= policy_bytes_max);
  Policy policy{.upgrade = static_cast<Upgrade>(in.byte())};
  in.require(policy.upgrade <= newest_release.upgrade);
  const std::uint8_t flags = in.byte();
  in.require(flags <= (secret_flag | sites_flag));
  const bool has_secret = (flags & secret_flag) != 0;
  const auto secret = read_array<Secret>(in);
  if (has_secret) policy.secret = secret;
  const std::uint8_t stage = in.byte();
  in.require((has_secret || secret == Secret{}) && stage <= static_cast<std::uint8_t>(SecretStage::exclusive));
  policy.secret_stage = static_cast<SecretStage>(stage);
  if ((flags & sites_flag) != 0) {
    policy.sites = decode_sites(in.sized_bytes()).value_or(Sites{});
    in.require(policy.sites != Sites{});
  }
  for (std::size_t left = in.count(user_bytes_min); left > 0 && !in.failed(); --left)
    policy.users.push_back(read_user(in));
  while (!in.finished() && !in.failed()) {
    const BytesView bucket = in.sized_bytes();
    in.require(policy.buckets.empty() || policy.buckets.rbegin()->first < bucket);
    policy.buckets.emplace(bucket, read_defaults(in));
  }
  if (!in.finished()) return fail(ErrorCode::malformed, "malformed policy");
  return policy;
}

}  // namespace starling::ring
