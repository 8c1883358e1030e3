#include "atomic/register.hpp"
#include "base/byte_stream.hpp"
#include "base/request_name.hpp"
#include "causal/alias.hpp"
#include "causal/codec.hpp"
#include "causal/compressed.hpp"
#include "causal/context_token.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"
#include "golden.hpp"
#include "node/peer_book.hpp"
#include "ring/change.hpp"
#include "storage/kept_state.hpp"
#include "storage/kept_trees.hpp"
#include "storage/row.hpp"
#include "storage/salvage.hpp"
#include "storage/seal.hpp"
#include "topology/cluster_record.hpp"
#include "topology/ring_chain.hpp"

using namespace starling;

namespace {

const Token token{0x1234'5678'9abc'def0};
const ActorId ours{7};
const ActorId theirs{9};

causal::Object object() {
  causal::Object object;
  object.siblings = {{.dot = {ours, 3}, .hlc = 5 << 16, .request = 11, .value = "apples"},
                     {.dot = {theirs, 2}, .tombstone = true, .hlc = 6 << 16, .request = 0, .value = {}}};
  object.context.advance({ours, 3});
  object.context.advance({theirs, 2});
  return object;
}

causal::Object touched_object() {
  causal::Object touched = object();
  touched.siblings.front().flags = causal::overwrite_flag;
  touched.siblings.front().expires = 1000;
  const Bytes targets = causal::touch_targets(touched, 0);
  return causal::put(touched, {}, {.dot = {ours, 4}, .flags = causal::touch_flag, .value = targets, .expires = 2000});
}

causal::Object retried_object() {
  causal::Object retried = object();
  causal::add_retry_record(retried, {ours, 4}, single_write | 12, 7 << 16);
  return retried;
}

ring::Policy policy_with_bucket() {
  return {.upgrade = ring::Upgrade::to_0_4,
          .buckets = {{"b", {true, 1000, {QuorumLevel::Kind::one}, {QuorumLevel::Kind::number, 2}}}}};
}

causal::Seen seen() {
  causal::Seen seen;
  for (std::uint64_t n = 1; n <= 3; ++n) seen.add({ours, n});
  seen.add({theirs, 2});
  seen.add({theirs, 4});
  return seen;
}

ring::Ring changing_ring() {
  const auto member = [](std::uint64_t id, ring::Standing standing) {
    return ring::Member{.id = NodeId{id}, .zone = "z" + std::to_string(id), .weight = 1, .standing = standing};
  };
  ring::RingParts parts{.cluster = ClusterId{1}, .epoch = Epoch{4}, .replicas = 2, .stage = ring::Stage::read_old};
  parts.members = {member(1, ring::Standing::active), member(2, ring::Standing::leaving),
                   member(3, ring::Standing::joining)};
  parts.present = {{NodeId{1}, NodeId{2}}, {NodeId{2}, NodeId{1}}};
  parts.next = {{NodeId{1}, NodeId{3}}, {NodeId{3}, NodeId{1}}};
  return ring::Ring::make(std::move(parts)).value();
}

ring::Ring ring_with_awaited_leaver() {
  ring::RingParts parts = ring::with_policy(changing_ring(), {.upgrade = ring::Upgrade::to_0_7}).parts();
  parts.members[1].is_awaited = true;
  return ring::Ring::make(std::move(parts)).value();
}

ring::Ring ring_with_policy() {
  ring::RingParts parts = changing_ring().parts();
  const ring::Grants grants{.read = {"a", "b"}, .write = {"c"}, .read_all = true, .backup = true};
  parts.policy = {.upgrade = ring::Upgrade::to_0_4,
                  .secret = Secret{1},
                  .users = {{.name = "ann", .token = {2}, .previous_token = TokenHash{3}, .grants = grants}},
                  .secret_stage = ring::SecretStage::signing};
  return ring::Ring::make(std::move(parts)).value();
}

ring::Ring ring_with_incarnation() {
  const ring::Ring finished = ring::with_policy(changing_ring(), {.upgrade = ring::Upgrade::to_0_5});
  return ring::with_incarnation(finished, NodeId{2}, 77);
}

ring::Ring ring_with_atomic_items() {
  return ring::with_policy(changing_ring(),
                           {.upgrade = ring::Upgrade::to_0_6, .buckets = {{"jobs", {.atomic_items = true}}}});
}

ring::Ring ring_with_slices() {
  ring::RingParts parts = ring_with_atomic_items().parts();
  parts.members.back().slice = 2;
  return ring::Ring::make(parts).value();
}

causal::Object replacing_object() {
  causal::Object replacing = object();
  replacing.siblings.front().replaces.add(single_write | 7);
  return replacing;
}

std::vector<wire::MemberUpdate> book() {
  wire::MemberUpdate member{.node = NodeId{2}, .generation = Generation{3}, .nonce = 4, .incarnation = 5, .name = "n2"};
  member.peer = parse_address("10.0.0.2:4702").value();
  member.client = parse_address("[::1]:4701").value();
  return {member};
}

golden::Lines all_records() {
  const storage::TokenRange range{Token{0}, Token{~0ULL >> 1}};
  storage::MerkleTree tree(range);
  tree.fit();
  storage::KeptTrees trees;
  trees.emplace(PartitionId{1}, std::move(tree));
  storage::KeptTrees with_deadlines = trees;
  with_deadlines.begin()->second.change(token, {}, storage::share_of(token, touched_object()));
  topology::ClusterRecord cluster{.cluster = ClusterId{1}, .founder = NodeId{2}};
  cluster.secret.fill(3);
  cluster.contacts = {{NodeId{4}, parse_address("10.0.0.4:4702").value()}};
  Bytes sealed = "bytes";
  storage::seal(sealed, 42);
  const std::map<std::string, Bytes> records{
      {"object", causal::encode(object())},
      {"version_vector", causal::encode(object().context)},
      {"seen", causal::encode(seen())},
      {"context", causal::seal_context(cluster.secret, token, object().context)},
      {"object_replacing", causal::encode(replacing_object())},
      {"context_with_ids",
       causal::seal_context(cluster.secret, token, object().context, replacing_object().siblings[0].replaces)},
      {"ring_of_0_7", encode(ring::with_policy(changing_ring(), {.upgrade = ring::Upgrade::to_0_7}))},
      {"ring_with_awaited_leaver", ring::encode(ring_with_awaited_leaver())},
      {"ring_chain", topology::RingChain(changing_ring(), 1, std::array<std::uint64_t, 2>{2, 3}).encode()},
      {"row", storage::encode_row(token, object())},
      {"partition", storage::encode_kept(PartitionId{1}, causal::PartitionState(ours, 3, seen()))},
      {"partition_going", storage::encode_going(PartitionId{1})},
      {"trees", storage::encode(trees)},
      {"lost_ranges", storage::encode_ranges({range})},
      {"atomic_register",
       atomic::to_sibling({{Epoch{3}, 9}, 7, "v", 0, {.others = {{{5, 6, "2"}}}}, {}, 1}).value.take()},
      {"atomic_register_2",
       atomic::to_sibling({{Epoch{3}, 9}, 7, "v", 0, {{{{1, 2, "r", 3, 4, 5}}, 6}, {{{5, 6, "2"}}, 7}}, {{"w", 8}}})
           .value.take()},
      {"ring_with_incarnation", ring::encode(ring_with_incarnation())},
      {"ring_with_atomic_items", ring::encode(ring_with_atomic_items())},
      {"ring_with_slices", ring::encode(ring_with_slices())},
      {"seal", sealed},
      {"ring", ring::encode(changing_ring())},
      {"ring_with_policy", ring::encode(ring_with_policy())},
      {"touched_object", causal::encode(touched_object())},
      {"retried_object", causal::encode(retried_object())},
      {"dropped_attempt", causal::encode(causal::put({}, {}, {{ours, 1}, true, causal::dropped_attempt_flag}))},
      {"alias", causal::encode(causal::put({}, {}, {{causal::alias_of(ours), 1}}).context)},
      {"trees_with_deadlines", storage::encode(with_deadlines)},
      {"policy_with_bucket", ring::encode(policy_with_bucket())},
      {"cluster", topology::encode(cluster)},
      {"peers", node::encode_book(book())},
  };
  golden::Lines lines;
  for (const auto& [name, bytes] : records) lines[name] = golden::hex(bytes);
  return lines;
}

}  // namespace

TEST_CASE("what is stored has the bytes that released data has") {
  golden::compare(golden::load("records.txt"), all_records());
}

TEST_CASE("a released compressed value is read, whatever bytes this zstd would write") {
  auto saved = causal::decode_object(golden::from_hex(
      "010107000000000000000101070000000000000001040000051b5435c87d60b4d1a528b52ffd602c004d00001078780100272ac002"));
  REQUIRE(causal::decompress_values(saved.value()));
  CHECK(saved->siblings.at(0).value == Bytes(300, 'x'));
}

TEST_CASE("released records are read") {
  const golden::Lines kept = golden::load("records.txt");
  const auto bytes = [&](const char* name) { return golden::from_hex(kept.at(name)); };
  CHECK(causal::decode_object(bytes("object")).value() == object());
  CHECK(causal::decode_seen(bytes("seen")).value() == seen());
  CHECK(ring::decode_ring(bytes("ring_with_awaited_leaver")).value().members()[1].is_awaited);
  CHECK(storage::decode_row(token, bytes("row")).value() == object());
  CHECK(storage::decode_kept(PartitionId{1}, bytes("partition")).value().state.counter() == 3);
  CHECK(storage::decode_kept(PartitionId{1}, bytes("partition_going")).value().going);
  CHECK(storage::decode_trees(bytes("trees")).size() == 1);
  CHECK(ring::decode_ring(bytes("ring")).value().stage() == ring::Stage::read_old);
  CHECK(ring::decode_ring(bytes("ring_with_policy")).value() == ring_with_policy());
  CHECK(ring::decode_ring(bytes("ring_with_incarnation")).value() == ring_with_incarnation());
  CHECK(ring::decode_ring(bytes("ring_with_atomic_items")).value() == ring_with_atomic_items());
  CHECK(ring::decode_ring(bytes("ring_with_slices")).value() == ring_with_slices());
  CHECK(causal::decode_object(bytes("touched_object")).value() == touched_object());
  CHECK(storage::decode_trees(bytes("trees_with_deadlines")).at(PartitionId{1}).next_expired({}, 2000));
  CHECK(ring::decode_policy(bytes("policy_with_bucket")).value() == policy_with_bucket());
  CHECK(topology::decode_cluster_record(bytes("cluster")).value().founder == NodeId{2});
  CHECK(node::decode_book(bytes("peers")) == book());
}
