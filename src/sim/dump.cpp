#include "sim/dump.hpp"

#include <fmt/format.h>

#include <limits>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "causal/compressed.hpp"
#include "ring/ring.hpp"
#include "sim/check/convergence.hpp"
#include "sim/check/history.hpp"
#include "sim/faults/age.hpp"
#include "sim/workloads/fetch_clients.hpp"
#include "sim/workloads/file_clients.hpp"
#include "sim/world/keys.hpp"
#include "sim/world/rings.hpp"
#include "storage/merkle_tree.hpp"

namespace starling::sim {

namespace {

class Dumping {
 public:
  Dumping(World& world, const ring::Ring& ring) : world_(world), ring_(ring) {}

  Dump run(const std::set<std::size_t>& keys) {
    for (HostIndex host = 0; host < world_.hosts(); ++host) {
      if (!world_.host(host).ready()) continue;
      for (const std::size_t key : keys) read(host, key);
      for (PartitionId partition : ring_.partitions_of(world_.host(host).id()))
        look_at_tree(host, partition, look_for_strangers(host, partition, keys));
      count_hints(host);
    }
    dump_.at = world_.now();
    return std::move(dump_);
  }

 private:
  void read(HostIndex host, std::size_t number) {
    const ring::Key key = plain_key(number);
    const PartitionId partition = ring_.partition_of(key.token);
    if (!ring_.owns(world_.host(host).id(), partition)) return;
    auto answer = world_.host(host).disk().look(storage::Get{partition, key});
    if (!answer) return report_unread(number, host, answer.error());
    causal::Object& object = std::get<storage::GetAnswer>(*answer).object;
    if (auto valid = causal::decompress_values(object); !valid) return report_unread(number, host, valid.error());
    dump_.holdings.push_back({host, number, std::move(object), world_.config().site});
  }

  void report_unread(std::size_t number, HostIndex host, const Error& why) {
    dump_.recovering |= why.code == ErrorCode::not_ready;
    report(number, fmt::format("n{} cannot read it: {}", host, why.message));
  }

  /// The root of a Merkle tree that is built of what is there; none where that cannot be read.
  std::optional<std::uint64_t> look_for_strangers(HostIndex host, PartitionId partition,
                                                  const std::set<std::size_t>& keys) {
    storage::Scan scan{.partition = partition,
                       .first = ring_.first_token(partition),
                       .last = ring_.last_token(partition),
                       .rows_max = std::numeric_limits<std::uint32_t>::max(),
                       .bytes_max = std::numeric_limits<std::uint32_t>::max()};
    std::uint64_t root = 0;
    std::uint64_t files = 0;
    for (;;) {
      auto answer = world_.host(host).disk().look(scan);
      if (!answer) {
        report_unread(0, host, answer.error());
        return std::nullopt;
      }
      auto& page = std::get<storage::ScanAnswer>(*answer);
      for (storage::ScannedRow& row : page.rows) {
        // Tombstones must add nothing.
        std::erase_if(row.object.siblings, [](const causal::Sibling& sibling) { return sibling.tombstone; });
        root += storage::share_of(row.key.token, row.object).sum;
        const BytesView bucket = row.key.bucket();
        if (bucket == FileClients::bucket || bucket == FetchClients::bucket || bucket == restored_bucket ||
            keeps_discarded_write(row.key) || !ring::holds_plain_values(row.key.kind)) {
          files += storage::share_of(row.key.token, row.object).sum;
          continue;
        }
        const auto number = number_of(row.key);
        if (!number || !keys.contains(*number))
          report(0, fmt::format("n{} has a key that nobody wrote: {:?}", host, row.key.bytes));
      }
      if (page.complete_to.bytes.empty()) break;
      scan.after = page.complete_to;
    }
    dump_.files_differ |= files_.emplace(partition, files).first->second != files;
    return root;
  }

  /// That of a node that has just been started may not be built yet.
  void look_at_tree(HostIndex host, PartitionId partition, std::optional<std::uint64_t> rebuilt) {
    const auto answer = world_.host(host).disk().look(storage::Survey{{partition}});
    if (!answer) return;
    const auto& found = std::get<storage::SurveyAnswer>(*answer).partitions.at(0);
    if (!found.tree_built || !rebuilt) return;
    if (found.root != *rebuilt)
      report("trees", 0,
             fmt::format("n{} keeps another tree of partition {} than its rows have", host, partition.value));
    const auto& first = *roots_.emplace(partition, std::pair(host, found.root)).first;
    if (found.root != first.second.second)
      report(
          "trees", 0,
          fmt::format("n{} and n{} have different trees of partition {}", first.second.first, host, partition.value));
  }

  void count_hints(HostIndex host) {
    const auto answer = world_.host(host).disk().look(storage::CountHints{});
    if (!answer) return report(0, fmt::format("n{} cannot count its hints: {}", host, answer.error().message));
    for (const auto& [target, hints] : std::get<storage::CountHintsAnswer>(*answer).counts)
      for (HostIndex to = 0; to < world_.hosts(); ++to)
        if (world_.in_service(to) && world_.host(to).id() == target) dump_.owings.push_back({host, to, hints});
  }

  void report(std::size_t key, std::string what) { report("no phantom", key, std::move(what)); }
  void report(const char* rule, std::size_t key, std::string what) {
    dump_.violations.push_back({rule, std::move(what), key});
  }

  World& world_;
  const ring::Ring& ring_;
  Dump dump_;
  std::map<PartitionId, std::uint64_t> files_;
  std::map<PartitionId, std::pair<HostIndex, std::uint64_t>> roots_;
};

}  // namespace

Dump dump(World& world, std::size_t keys) { return dump(world, first_keys(keys)); }

Dump dump(World& world, const std::set<std::size_t>& keys) {
  const auto ring = ring_of(world);
  return ring ? Dumping(world, *ring).run(keys) : Dump{};
}

bool converged(const Dump& dump) {
  if (dump.recovering || dump.files_differ) return false;
  Verdict verdict;
  check_convergence(dump.holdings, dump.owings, verdict);
  return verdict.take().empty();
}

std::vector<NodeId> replicas_of(World& world, std::size_t key) {
  const auto ring = ring_of(world);
  if (!ring) return {};
  const auto list = ring->preference_list(ring->partition_of(plain_key(key).token));
  return {list.begin(), list.end()};
}

}  // namespace starling::sim
