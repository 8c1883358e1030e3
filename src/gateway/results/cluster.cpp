#include "gateway/results/cluster.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "gateway/operation/names.hpp"
#include "gateway/results/packer.hpp"
#include "protocol/results/status.hpp"
#include "wire/fields.hpp"

namespace starling::gateway {
namespace {

// An enumerator that peers can send needs a word.
static_assert(protocol::results::MemberState::words.size() ==
              std::to_underlying(wire::last_of<wire::MemberState>()) + 1);
static_assert(protocol::results::SecurityMode::words.size() ==
              std::to_underlying(wire::last_of<wire::Security::Mode>()) + 1);
static_assert(protocol::results::Stage::words.size() == std::to_underlying(ring::last_stage) + 1);
static_assert(protocol::results::Standing::words.size() == std::to_underlying(ring::last_standing) + 1);

struct HelloView {
  const port::InfoReply& info;
  std::string_view user;
  std::string_view release = STARLING_VERSION;
  std::span<const std::string_view> features = protocol::features;
};

struct InfoView {
  const port::InfoReply& info;
  const Options& defaults;
  std::string_view release = STARLING_VERSION;
  std::optional<std::vector<Bytes>> writable_buckets{};
};

struct MemberView : port::MemberInfo {
  /// Returns "" if unknown. Only a live member that names no release runs the first one.
  std::string_view release() const {
    const bool heard = update.generation != Generation{} && update.state == wire::MemberState::alive;
    if (!update.release.empty() || !heard || update.speaks > wire::oldest_version) return update.release;
    return "0.1.0";
  }
  const wire::Security* security() const { return usage && usage->security ? &*usage->security : nullptr; }

  std::optional<ring::Standing> standing{};
};

std::vector<MemberView> member_views(std::vector<port::MemberInfo> members) {
  std::vector<MemberView> views;
  for (port::MemberInfo& member : members) views.push_back({std::move(member)});
  return views;
}

/// Derives from the reply, so that a new member of the reply needs only its row in the list.
struct StatusView : port::StatusReply {
  std::vector<MemberView> member_views{};
};

/// A preference list, which is sent as indices into the ring's members.
struct Owners {
  std::span<const NodeId> nodes;
  std::span<const ring::Member> members;

  friend void pack_as(wire::Packer& packer, results::Array<results::Number>, const Owners& owners) {
    packer.pack_array(static_cast<std::uint32_t>(owners.nodes.size()));
    for (const NodeId node : owners.nodes) {
      const auto found = std::ranges::lower_bound(owners.members, node, {}, &ring::Member::id);
      ensure(found != owners.members.end() && found->id == node, "a ring whose owners are no members");
      packer.pack_uint32(static_cast<std::uint32_t>(found - owners.members.begin()));
    }
  }
};

/// The defaults, with epoch 0, describe a cluster that has not been founded yet.
struct RingView {
  struct Moving {
    PartitionId partition;
    Owners present;
    Owners next;
  };

  ClusterId cluster{};
  Epoch epoch{};
  std::uint32_t replicas{};
  ring::Stage stage = ring::Stage::settled;
  std::vector<MemberView> members{};
  std::vector<Owners> assignment{};
  std::vector<Moving> moving{};
};

/// Returns what gossip says of a member. One that it has not mentioned yet is dead as far as this node knows.
port::MemberInfo member_of_ring(const ring::Member& member, const std::vector<port::MemberInfo>& known) {
  const auto found = std::ranges::find_if(known, [&](const auto& info) { return info.update.node == member.id; });
  if (found != known.end()) return *found;
  return {.update = {.node = member.id, .state = wire::MemberState::dead, .zone = member.zone, .weight = member.weight},
          .in_ring = true};
}

struct BucketView {
  BytesView name;
  ring::BucketDefaults defaults;
  std::uint64_t items{};
  std::optional<std::uint64_t> keys{};
  std::optional<std::uint64_t> bytes{};
};

struct BucketListView {
  std::string warning;
  std::vector<BucketView> buckets{};
};

/// Returns why the list is incomplete, or nothing.
std::string warning_of(const port::BucketsReply& reply) {
  if (reply.partitions_missing > 0)
    return fmt::format(
        "buckets may be missing, because no replica has reported {} of the partitions: start or upgrade the other "
        "nodes",
        reply.partitions_missing);
  if (!reply.truncated) return {};
  return fmt::format("only the {} largest buckets are measured: 'kvcli count BUCKET' counts any other",
                     wire::listed_buckets_max);
}

struct UserView : ring::User {
  std::uint64_t last_used_ms{};
  std::uint64_t previous_last_used_ms{};
  std::vector<std::string_view> roles{};
};

struct UsersView {
  const std::vector<std::string>& unreported;
  std::vector<UserView> users{};
};

struct ComparisonView : port::LinkVerifyReply {
  struct DifferenceView {
    ring::Key key;
    bool atomic{};
    Difference::Kind kind{};
  };
  std::vector<DifferenceView> views{};
};

}  // namespace

void pack_hello(wire::Packer& packer, const port::InfoReply& info, std::string_view user) {
  pack_as(packer, results::Hello(), HelloView{info, user});
}

void pack_info(wire::Packer& packer, const port::InfoReply& info, const Call& call) {
  InfoView view{info, call.options};
  if (call.writable_buckets) view.writable_buckets = *call.writable_buckets;
  pack_as(packer, results::NodeInfo(), view);
}

void pack_members(wire::Packer& packer, const port::MembersReply& reply) {
  pack_as(packer, results::Array<results::Member>(), member_views(reply.members));
}

void pack_ring(wire::Packer& packer, const port::RingReply& reply) {
  if (reply.ring.empty()) return pack_as(packer, results::Ring(), RingView());
  const auto ring = ring::decode_ring(reply.ring);
  ensure(ring.has_value(), "the node's own ring cannot be read");
  const auto members = ring->members();
  RingView view{ring->cluster(), ring->epoch(), ring->replicas(), ring->stage()};
  for (const ring::Member& member : members)
    view.members.push_back({member_of_ring(member, reply.members), member.standing});
  for (std::uint32_t partition = 0; partition < ring->partitions(); ++partition)
    view.assignment.push_back({ring->preference_list({static_cast<std::uint16_t>(partition)}), members});
  for (const PartitionId partition : ring->moving_partitions()) {
    const auto [present, next] = ring->write_lists(partition);
    view.moving.push_back({partition, {present, members}, {next, members}});
  }
  pack_as(packer, results::Ring(), view);
}

void pack_status(wire::Packer& packer, const port::StatusReply& reply) {
  StatusView status{reply};
  status.member_views = member_views(std::move(status.members));
  std::erase_if(status.garbage, [](const port::Garbage& garbage) { return garbage.amount == 0; });
  constexpr std::uint64_t actors_shown = 20;  // a young cluster has one for each replica
  if (status.age && status.age->actors < actors_shown) status.age.reset();
  // These warnings are worded only now, after the guard has removed the names that the caller may not see.
  for (const port::LargeCollection& collection : status.collections)
    if (std::string warning = collection.warning(); !warning.empty()) status.warnings.push_back(std::move(warning));
  pack_as(packer, results::Status(), status);
}

void pack_buckets(wire::Packer& packer, const port::BucketsReply& reply) {
  std::map<BytesView, std::pair<ring::BucketDefaults, wire::BucketSize>> buckets;
  for (const auto& [name, defaults] : reply.defaults) buckets[name].first = defaults;
  if (reply.sizes)
    for (const wire::BucketSize& size : *reply.sizes) buckets[size.name].second = size;
  BucketListView list{warning_of(reply)};
  for (const auto& [name, bucket] : buckets) {
    const auto& [defaults, size] = bucket;
    list.buckets.push_back(reply.sizes ? BucketView{name, defaults, size.items, size.keys, size.bytes}
                                       : BucketView{name, defaults});
  }
  pack_as(packer, results::BucketList(), list);
}

void pack_comparison(wire::Packer& packer, const port::LinkVerifyReply& reply) {
  ComparisonView comparison{reply};
  for (const auto& difference : reply.differences)
    if (const auto key = ring::Key::from_bytes(difference.key))
      comparison.views.push_back({*key, ring::is_register(key->kind), difference.kind});
  pack_as(packer, results::LinkComparison(), comparison);
}

void pack_users(wire::Packer& packer, const port::UsersReply& reply) {
  const auto used_ms = [&](const std::optional<TokenHash>& token) -> std::uint64_t {
    return token && reply.last_used.contains(*token) ? reply.last_used.at(*token).unix_ms : 0;
  };
  UsersView list{reply.unreported};
  for (const ring::User& user : reply.users) {
    list.users.push_back({user, used_ms(user.token), used_ms(user.previous_token)});
    for (const UserRole& role : user_roles)
      if (user.grants.*role.granted) list.users.back().roles.push_back(role.name);
  }
  pack_as(packer, results::Users(), list);
}

}  // namespace starling::gateway
