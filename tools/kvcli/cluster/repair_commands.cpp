#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <thread>

#include "base/words.hpp"
#include "kvcli/cluster/commands.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/output/member_words.hpp"
#include "kvcli/output/progress.hpp"
#include "kvcli/parsing/grammar_builder.hpp"

/// repair status, repair now: how far the replicas are known to hold the same.
namespace starling::cli {
namespace {

using api::RepairStatus;
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds ask_again{200};
constexpr milliseconds repair_patience{60'000};  ///< without any progress
/// A node repairs the partitions that it had when it was asked. After a change of the ring it must be asked again.
constexpr milliseconds repeat_order{3'000};

std::string ago(const RepairStatus::Age& age) { return age ? in_words(*age) + " ago" : "not yet"; }

/// All that is said of the copies at one peer.
struct Share {
  std::size_t partitions{};
  std::size_t in_time{};
  std::size_t differing{};
  std::uint64_t fetched{};
  std::uint64_t sent{};
  bool all_verified{true};
  milliseconds oldest{};

  std::string oldest_in_words() const { return all_verified ? ago(oldest) : "not yet"; }
};

Share share_of(const RepairStatus& status, const std::string& id) {
  Share share;
  for (const auto& partition : status.partitions) {
    for (const auto& copy : partition.copies) {
      if (copy.node != id) continue;
      ++share.partitions;
      share.differing += copy.differs ? 1 : 0;
      share.fetched += copy.bytes_fetched;
      share.sent += copy.bytes_sent;
      share.in_time += copy.verified && *copy.verified <= status.interval ? 1 : 0;
      share.all_verified &= copy.verified.has_value();
      share.oldest = std::max(share.oldest, copy.verified.value_or(milliseconds{}));
    }
  }
  return share;
}

void print_peers(const RepairStatus& status) {
  Table table({"REPLICA", "REACHABLE", "PARTITIONS", "VERIFIED IN TIME", "OLDEST", "DIFFERING", "FETCHED", "SENT",
               "HINTS OWED", "SINCE"});
  for (const auto& peer : status.peers) {
    const Share share = share_of(status, peer.id);
    table.add({peer.name.empty() ? peer.id : peer.name, peer.reachable ? "yes" : "no", fmt::to_string(share.partitions),
               fmt::to_string(share.in_time), share.oldest_in_words(), fmt::to_string(share.differing),
               bytes_in_words(share.fetched), bytes_in_words(share.sent), fmt::to_string(peer.hints_owed),
               peer.owed_for ? ago(peer.owed_for) : "-"});
  }
  table.print();
}

void print_tombstones(const RepairStatus& status) {
  std::map<std::string, std::uint64_t> waiting;
  for (const auto& partition : status.partitions)
    if (partition.tombstones > 0) waiting[names_of(status.peers, partition.waits_for)] += partition.tombstones;
  for (const auto& [names, tombstones] : waiting)
    print_line(
        names.empty()
            ? fmt::format("{} deleted keys: every replica has seen the deletes; the tombstones are going", tombstones)
            : fmt::format("{} deleted keys keep their tombstones until {} has seen the deletes", tombstones, names));
}

void print_partitions(const RepairStatus& status) {
  Table table({"PARTITION", "REPLICA", "VERIFIED", "DIFFERS", "FETCHED", "SENT", "TOMBSTONES", "UNTIL SEEN BY"});
  for (const auto& partition : status.partitions) {
    for (const auto& copy : partition.copies)
      table.add({fmt::to_string(partition.partition), name_of(status.peers, copy.node), ago(copy.verified),
                 copy.differs ? "yes" : "no", bytes_in_words(copy.bytes_fetched), bytes_in_words(copy.bytes_sent),
                 fmt::to_string(partition.tombstones), names_of(status.peers, partition.waits_for)});
  }
  table.print();
}

/// The cluster's nodes, each asked on its own: what one has verified, another may not have.
class Everybody {
 public:
  api::Result<std::size_t> open(Session& session, api::Client& client) {
    api::Result<std::vector<api::Member>> members = client.members();
    if (!members) return std::unexpected(members.error());
    for (const api::Member& member : *members) {
      if (!member.in_ring) continue;
      if (member.state != "alive") {
        leave_out(member, "the cluster cannot reach it");
        continue;
      }
      api::Result<api::Client> opened = api::Client::open(session.client_options({member.client_address}));
      if (!opened) return std::unexpected(std::move(opened).error());
      clients_.emplace_back(member, *std::move(opened));
    }
    return clients_.size();
  }

  api::Result<std::uint32_t> begin(std::optional<std::uint32_t> partition) {
    std::uint32_t most = 0;
    for (auto& [member, client] : clients_) {
      if (missing_.contains(member.id)) continue;
      api::Result<std::uint32_t> begun = client.repair_now(partition);
      if (!begun && !is_silence(begun.error())) return begun;
      if (!begun) leave_out(member);
      if (begun) most = std::max(most, *begun);
    }
    return most;
  }

  /// Copies that were verified since then, and all that can be: those of reachable replicas.
  struct Count {
    std::size_t verified{};
    std::size_t all{};
    std::size_t unreachable{};
  };
  api::Result<Count> count(std::optional<std::uint32_t> partition, Clock::time_point since) {
    Count count;
    for (auto& [member, client] : clients_) {
      if (missing_.contains(member.id)) continue;
      api::Result<RepairStatus> status = client.repair_status();
      if (!status && !is_silence(status.error())) return std::unexpected(std::move(status).error());
      // A client whose node is silent asks another, which has that node among its peers.
      if (!status || std::ranges::count(status->peers, member.id, &RepairStatus::Peer::id) > 0) {
        leave_out(member);
        return this->count(partition, since);
      }
      // After the answer: the node has told the ages as of a moment before it.
      const auto within = std::chrono::ceil<milliseconds>(Clock::now() - since);
      for (const auto& one : status->partitions)
        if (!partition || one.partition == *partition) add(*status, one, within, count);
    }
    return count;
  }

  /// Stops counting the nodes that have left the ring meanwhile as missing.
  void forget_former_members(const api::RingInfo& ring) {
    std::erase_if(missing_, [&](const auto& entry) {
      return std::ranges::none_of(ring.members, [&](const auto& one) { return one.in_ring && one.id == entry.first; });
    });
  }

  /// Returns a message for each member that takes no part, by its id.
  const std::map<std::string, std::string>& missing() const { return missing_; }

 private:
  static bool is_silence(const api::Error& error) {
    return error.code == api::ErrorCode::connection_lost || error.code == api::ErrorCode::timed_out;
  }

  void leave_out(const api::Member& member, std::string_view why = "it does not answer") {
    missing_[member.id] = fmt::format("node {} at {} is left out: {}", member.name, member.client_address, why);
  }

  void add(const RepairStatus& status, const RepairStatus::Partition& partition, milliseconds within,
           Count& count) const {
    for (const auto& copy : partition.copies) {
      const auto peer = std::ranges::find(status.peers, copy.node, &RepairStatus::Peer::id);
      if (peer == status.peers.end() || !peer->reachable || missing_.contains(copy.node)) {
        ++count.unreachable;
        continue;
      }
      ++count.all;
      count.verified += copy.verified && *copy.verified <= within ? 1 : 0;
    }
  }

  std::vector<std::pair<api::Member, api::Client>> clients_;
  std::map<std::string, std::string> missing_;
};

ExitCode tell(const Everybody& everybody, const Everybody::Count& count, bool one_partition, Format format) {
  for (const auto& [id, message] : everybody.missing()) say(message);
  if (count.unreachable > 0)
    say(fmt::format("{} copies are on nodes that cannot be reached; they are compared when those are back",
                    count.unreachable));
  // No answer mentions a partition whose replicas are all missing.
  const bool complete = count.unreachable == 0 && (everybody.missing().empty() || (one_partition && count.all > 0));
  if (count.verified == count.all && complete) {
    if (format == Format::json)
      print_as<documents::Verified>(count.all);
    else
      print_line(fmt::format("Verified: {} copies hold the same.", count.all));
    return ExitCode::ok;
  }
  if (count.verified == count.all) {
    say(fmt::format("kvcli: the repair is incomplete: {}. Repeat it when 'kvcli status' shows all nodes",
                    count.all == 0 ? "no copies could be compared"
                                   : fmt::format("only {} copies were compared, and are equal", count.all)));
    return ExitCode::error;
  }
  say(fmt::format("kvcli: {} of {} copies are not verified yet; repair continues, see 'kvcli repair status'",
                  count.all - count.verified, count.all));
  return ExitCode::timed_out;
}

ExitCode repair_status(Session& session, api::Client& client, const bool& each_partition) {
  api::Result<RepairStatus> status = client.repair_status();
  if (!status) return report(status.error());
  if (session.settings.format == Format::json) {
    print_json(json_of(*status));
    return ExitCode::ok;
  }
  if (status->peers.empty()) {
    print_line("This node shares its partitions with no other: there is nothing to compare.");
    return ExitCode::ok;
  }
  print_line(fmt::format("This node compares its {} partitions with their other replicas every {}.",
                         status->partitions.size(), in_words(status->interval)));
  print_line("");
  print_peers(*status);
  print_line("");
  print_line(fmt::format("Since its start {} ago it has fetched {} rows ({}) that it lacked, and sent {} to others.",
                         in_words(status->kept_for), status->rows_pulled, bytes_in_words(status->bytes_pulled),
                         bytes_in_words(status->bytes_sent)));
  print_tombstones(*status);
  if (!each_partition) return ExitCode::ok;
  print_line("");
  print_partitions(*status);
  return ExitCode::ok;
}

/// On all nodes, until all copies that can be reached are verified.
ExitCode repair_now(Session& session, api::Client& client, const std::optional<std::uint32_t>& partition) {
  Everybody everybody;
  if (auto opened = everybody.open(session, client); !opened) return report(opened.error());
  const Clock::time_point begun = Clock::now();
  Progress progress("copies verified");
  Everybody::Count last;
  Clock::time_point moved = begun;
  std::optional<Clock::time_point> ordered;
  for (;;) {
    if (!ordered || Clock::now() - std::max(moved, *ordered) > repeat_order) {
      if (auto begin = everybody.begin(partition); !begin) {
        progress.clear();
        return report(begin.error());
      }
      if (!ordered) moved = Clock::now();
      ordered = Clock::now();
    }
    auto count = everybody.count(partition, begun);
    if (!count) {
      progress.clear();
      return report(count.error());
    }
    if (count->verified > last.verified) moved = Clock::now();
    last = *count;
    progress.show(last.verified, last.all);
    if (last.verified == last.all || Clock::now() - moved > repair_patience) break;
    std::this_thread::sleep_for(ask_again);
  }
  progress.clear();
  if (!everybody.missing().empty())
    if (const auto ring = client.ring(); ring && !ring->members.empty()) everybody.forget_former_members(*ring);
  return tell(everybody, last, partition.has_value(), session.settings.format);
}

}  // namespace

void add_repair_commands(const Builder& build) {
  CLI::App* repair = add_group(build.app, "repair", "Inspect or trigger replica repair");
  auto each = std::make_shared<bool>();
  build.command(*repair, "status", "Show when each replica was last verified, and pending hints", each, repair_status)
      ->add_flag("--partitions", *each, "List every partition");
  auto only = std::make_shared<std::optional<std::uint32_t>>();
  CLI::App* now =
      build.command(*repair, "now", "Have all nodes compare their replicas now, and wait for it", only, repair_now);
  CLI::Option* one = tools::add_flag(*now, protocol::partition, *only)->description("Repair only this partition");
  now->add_flag("--all")->description("Repair all partitions, which is the default")->excludes(one);
}

}  // namespace starling::cli
