#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "client/cluster_view.hpp"
#include "kvcli/cluster/change_words.hpp"
#include "kvcli/cluster/client_addresses.hpp"
#include "kvcli/cluster/commands.hpp"
#include "kvcli/cluster/peer_names.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/output/member_words.hpp"
#include "kvcli/output/output.hpp"

/// ring, cluster init: who owns what.
namespace starling::cli {
namespace {

std::string member_name(const api::RingInfo& ring, std::uint32_t member) {
  if (member >= ring.members.size()) return "?";
  const api::Member& found = ring.members[member];
  return found.name.empty() ? found.id : found.name;
}

std::string replica_names(const api::RingInfo& ring, const std::vector<std::uint32_t>& list) {
  std::string names;
  for (std::uint32_t member : list) names += (names.empty() ? "" : " ") + member_name(ring, member);
  return names;
}

ExitCode show_place_of_key(const Session& session, const api::RingInfo& ring, const std::string& key,
                           bool is_collection = false) {
  Token token = (is_collection ? client::collection_token_of : client::token_of)(session.settings.bucket, key);
  std::size_t partition = client::partition_of(token, ring.assignment.size());
  const std::vector<std::uint32_t>& list = ring.assignment[partition];
  if (session.settings.format == Format::json) {
    std::vector<std::string> replicas;
    for (std::uint32_t member : list) replicas.push_back(member_name(ring, member));
    print_as<documents::Placement>(key, is_collection, to_string(token), partition, replicas);
  } else {
    print_line(fmt::format("token {}  partition {}  replicas {}", to_string(token), partition, replica_names(ring, list)));
  }
  return ExitCode::ok;
}

/// Who has how much, and how often each is asked first.
void print_shares(const api::RingInfo& ring) {
  const Loads loads(ring);
  std::vector<std::uint32_t> first(ring.members.size());
  for (const std::vector<std::uint32_t>& list : ring.assignment)
    if (!list.empty() && list.front() < first.size()) ++first[list.front()];
  Table table({"NAME", "ZONE", "WEIGHT", "PARTITIONS", "COORDINATES FIRST", "ID", machine_heading(ring.members)});
  std::vector<std::size_t> order(ring.members.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::sort(order, comes_before, [&](std::size_t i) -> const api::Member& { return ring.members[i]; });
  for (const std::size_t i : order) {
    const api::Member& member = ring.members[i];
    if (!member.in_ring) continue;
    table.add({member.name, member.zone.empty() ? "-" : member.zone, fmt::to_string(member.weight), loads.in_words(i),
               fmt::to_string(first[i]), member.id, member.machine});
  }
  table.print();
}

void print_partitions(const api::RingInfo& ring) {
  Table table({"PARTITION", "REPLICAS, THE FIRST COORDINATES", ""});
  std::vector<std::string> moves(ring.assignment.size());
  for (const auto& moving : ring.moving)
    if (moving.partition < moves.size())
      moves[moving.partition] =
          fmt::format("moves: {} → {}", replica_names(ring, moving.present), replica_names(ring, moving.next));
  for (std::size_t p = 0; p < ring.assignment.size(); ++p)
    table.add({fmt::to_string(p), replica_names(ring, ring.assignment[p]), moves[p]});
  table.print();
}

}  // namespace

ExitCode ring(Session& session, api::Client& client, const RingArguments& arguments) {
  api::Result<api::RingInfo> ring = client.ring();
  if (!ring) return report(ring.error());
  if (ring->epoch == 0 || ring->assignment.empty())
    return report({api::ErrorCode::not_ready, {}, "this node is in no cluster yet", {}});
  if (!arguments.key.empty()) return show_place_of_key(session, *ring, arguments.key);
  if (!arguments.collection.empty()) return show_place_of_key(session, *ring, arguments.collection, true);
  if (session.settings.format == Format::json) {
    print_json(json_of(*ring));
    return ExitCode::ok;
  }
  print_line(fmt::format("Cluster {}, ring {}, {} partitions, {} replicas of each key.", ring->cluster_id, ring->epoch,
                         ring->assignment.size(), ring->replicas));
  if (!ring->moving.empty())
    print_line(
        fmt::format("It is changing, {} partitions move. Stage {}.", ring->moving.size(), stage_in_words(ring->stage)));
  print_line("");
  print_shares(*ring);
  if (!arguments.partitions) return ExitCode::ok;
  print_line("");
  print_partitions(*ring);
  return ExitCode::ok;
}

ExitCode cluster_init(Session& session, api::Client& client, const std::vector<std::string>& peers,
                      std::optional<std::uint32_t> expected_nodes) {
  const auto numeric = numeric_peers(session, peers);
  if (!numeric) return report(numeric.error());
  const api::Result<api::NodeInfo> asked = client.info();
  if (asked && std::ranges::count(*numeric, asked->client_address) != 0) {
    if (const auto words = client_address_advice(session, *numeric)) return report_usage(*words);
  }
  api::Result<api::Founded> founded = client.init(*numeric, expected_nodes);
  if (!founded) {
    const ExitCode code = report(founded.error());
    if (const auto words = client_address_advice(session, *numeric)) say(*words);
    return code;
  }
  if (session.settings.format == Format::json) {
    print_json(json_of(*founded));
    return ExitCode::ok;
  }
  print_line(fmt::format("Founded cluster {} of {} members.", founded->cluster_id, founded->members));
  if (expected_nodes && founded->partitions != 0) print_line(fmt::format("It has {} partitions.", founded->partitions));
  for (const std::string& warning : founded->warnings) print_line("! " + warning);
  return ExitCode::ok;
}

}  // namespace starling::cli
