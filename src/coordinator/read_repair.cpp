#include "coordinator/read_repair.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "causal/alias.hpp"
#include "causal/codec.hpp"
#include "causal/lost_row.hpp"
#include "wire/object_bytes.hpp"

namespace starling::coordinator {

namespace {

std::vector<causal::Dot> dots_of(const causal::Object& object) {
  std::vector<causal::Dot> dots;
  dots.reserve(object.siblings.size());
  for (const auto& sibling : object.siblings) dots.push_back(sibling.dot);
  return dots;
}

/// Returns the state of a verified replica that the join would erase only because another has lost its row.
std::optional<causal::Object> surviving_state(const std::vector<FullAnswer>& answers) {
  std::optional<causal::Object> latest;
  for (const FullAnswer& answer : answers) {
    const auto has_lost_it = [&](const FullAnswer& other) {
      return causal::check_for_lost_row(answer.object, other.object) == causal::JoinCheck::row_lost;
    };
    if (!answer.verified || std::ranges::none_of(answers, has_lost_it)) continue;
    if (!latest || causal::has_later_write(answer.object, *latest)) latest = answer.object;
  }
  return latest;
}

}  // namespace

causal::Object join_and_repair(const ring::Key& key, PartitionId partition, const ReplicaSet& replicas,
                               std::vector<FullAnswer> answers, Step& step) {
  struct Held {
    NodeId node;
    std::vector<causal::Dot> dots;
    bool has_tombstone{};
  };
  std::vector<Held> held;
  if (ring::holds_plain_values(key.kind))
    for (FullAnswer& answer : answers)
      for (const FullAnswer& other : answers) causal::cover_aliased(answer.object, other.object);
  auto survivor = surviving_state(answers);
  causal::Object joined;
  for (auto& [place, object, verified] : answers) {
    const bool has_tombstone = std::ranges::any_of(object.siblings, &causal::Sibling::tombstone);
    held.push_back({replicas[place], dots_of(object), has_tombstone});
    joined = causal::join(std::move(joined), std::move(object));
  }

  const auto dots = dots_of(joined);
  std::erase_if(held, [&](const Held& one) { return one.dots == dots; });
  if (held.empty()) return joined;
  const Bytes bytes = causal::encode_compact(joined);
  for (const Held& behind : held) {
    const bool ours = behind.node == step.self;
    if (!ours && bytes.size() > wire::object_bytes_max) continue;  // left to anti-entropy, which has it go in parts
    step.out.notice(port::NoticeKind::read_repaired, port::Severity::count, behind.node);
    // Such a replica must not take the repair for a new write that has replaced its tombstone (storage::ChangeTracker).
    const bool is_like_hint = behind.has_tombstone && ring::holds_plain_values(key.kind);
    if (ours)
      step.out.store(step.ticket(), storage::Merge{partition, key, bytes, is_like_hint});
    else
      step.out.send(behind.node, wire::MergeRequest{.request = step.request(),
                                                    .epoch = step.view.ring.version(partition),
                                                    .partition = partition,
                                                    .key = key.bytes,
                                                    .object = bytes,
                                                    .ttl = step.ttl(),
                                                    .background = is_like_hint});
  }
  // The survivor's replica refuses the empty state, and repairs the others.
  if (survivor && joined.siblings.empty()) return *std::move(survivor);
  return joined;
}

}  // namespace starling::coordinator
