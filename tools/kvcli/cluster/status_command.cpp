#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/words.hpp"
#include "kvcli/cluster/change_words.hpp"
#include "kvcli/cluster/commands.hpp"
#include "kvcli/cluster/reclaim_command.hpp"
#include "kvcli/data/upload_commands.hpp"
#include "kvcli/output/member_words.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/security/security_status.hpp"
#include "kvcli/security/token_times.hpp"
#include "kvcli/session/full_status.hpp"
#include "kvcli/sites/commands.hpp"

/// status: the cluster as one of its nodes sees it, on one screen.
namespace starling::cli {
namespace {

/// What only the ring knows of a member: its standing, and in how many partitions' lists it is.
class Places {
 public:
  explicit Places(const api::RingInfo& ring) : members_(ring.members), loads_(ring) {}

  std::string standing(const std::string& id) const {
    const auto place = place_of(id);
    return place < members_.size() ? members_[place].standing : "-";
  }
  std::string partitions(const std::string& id) const {
    const auto place = place_of(id);
    return place < members_.size() ? loads_.in_words(place) : "-";
  }

 private:
  std::size_t place_of(const std::string& id) const {
    return static_cast<std::size_t>(std::ranges::find(members_, id, &api::Member::id) - members_.begin());
  }

  const std::vector<api::Member>& members_;
  Loads loads_;
};

void print_members(const std::vector<api::Member>& members, const Places& places) {
  Table table({"NAME", "STATE", "STANDING", "PARTITIONS", "ZONE", "CLIENTS AT", "PEERS AT", "RELEASE", "ID", ""});
  std::string former;
  for (const api::Member& member : members) {
    if (!member.in_ring && member.state != "alive") {
      former += fmt::format("{}{} ({})", former.empty() ? "" : ", ", name_of(members, member.id), member.state);
      continue;
    }
    table.add({member.name, member.state, places.standing(member.id), places.partitions(member.id),
               member.zone.empty() ? "-" : member.zone, member.client_address, member.peer_address,
               member.release.empty() ? "-" : member.release, member.id, member.self ? "answered this" : ""});
  }
  table.print();
  if (!former.empty()) print_line("Former members: " + former);
}

/// Prints nothing unless some machine has several members.
void print_machines(const std::vector<api::Member>& members) {
  std::map<std::string, std::vector<std::string>> ids;
  std::map<std::string, std::size_t> alive;
  for (const api::Member& member : members) {
    if (!member.in_ring || member.machine.empty()) continue;
    ids[member.machine].push_back(member.id);
    if (member.state == "alive") ++alive[member.machine];
  }
  if (std::ranges::all_of(ids, [](const auto& machine) { return machine.second.size() == 1; })) return;
  Table table({"MACHINE", "ALIVE", "NODES"});
  for (const auto& [machine, nodes] : ids)
    table.add({machine, fmt::format("{} of {}", alive[machine], nodes.size()), names_of(members, nodes)});
  print_line("");
  table.print();
}

void print_usage(const std::vector<api::Member>& members) {
  if (std::ranges::none_of(members, [](const api::Member& member) { return member.usage.has_value(); })) return;
  Table table({"NAME", "KEYS", "DISK USED", "DISK FREE", "MEMORY", "UPTIME", machine_heading(members)});
  for (const api::Member& member : members) {
    if (!member.usage) continue;
    const api::Usage& usage = *member.usage;
    table.add({member.name, std::to_string(usage.keys), bytes_in_words(usage.data_bytes),
               usage.disk_free_bytes ? bytes_in_words(*usage.disk_free_bytes) : "-",
               fmt::format("{} of {}", bytes_in_words(usage.memory_bytes), bytes_in_words(usage.memory_limit_bytes)),
               in_words(std::chrono::seconds(usage.uptime_seconds)), member.machine});
  }
  print_line("");
  table.print();
}

/// Prints the cluster's load unless it is idle, and the members at which requests fail or for which hints wait.
void print_load(const api::Status& status) {
  if (const auto& load = status.load; load && load->requests > 0) {
    print_line("");
    print_line(fmt::format("Requests in the last 10 s: {}, of which {} failed and {} were shed.", load->requests,
                           load->failed, load->shed));
  }
  Table table({"NAME", "FAILED", "SHED", "HINTS OWED TO IT", "LAG"});
  bool has_rows = false;
  for (const api::Member& member : status.members) {
    const api::RequestLoad load = member.usage.value_or(api::Usage()).load.value_or(api::RequestLoad());
    if (!member.lag && load.failed + load.shed == 0) continue;
    const auto count = [](std::uint64_t number) { return number == 0 ? "-" : fmt::to_string(number); };
    table.add({member.name, count(load.failed), count(load.shed), count(member.lag ? member.lag->hints : 0),
               member.lag ? in_words(member.lag->age) : "-"});
    has_rows = true;
  }
  if (!has_rows) return;
  print_line("");
  table.print();
}

void print_compression(const std::vector<api::Member>& members) {
  std::uint64_t original = 0;
  std::uint64_t stored = 0;
  for (const api::Member& member : members) {
    if (!member.usage) continue;
    original += member.usage->written_bytes;
    stored += member.usage->written_stored_bytes;
  }
  if (stored == 0) return;
  print_line("");
  print_line(fmt::format("Compression ratio {:.2f}: the {} of values written since these nodes started became {}.",
                         static_cast<double>(original) / static_cast<double>(stored), bytes_in_words(original),
                         bytes_in_words(stored)));
}

void print_collections(const api::Status& status) {
  if (status.collections.empty()) return;
  Table table({"LARGEST COLLECTIONS", "BUCKET", "ITEMS", "SIZE"});
  for (const auto& [bucket, name, items, bytes] : status.collections)
    table.add({name.value_or("(no read permission)"), bucket.empty() ? "''" : bucket, fmt::format("about {}", items),
               "about " + bytes_in_words(bytes)});
  print_line("");
  table.print();
}

void print_json_status(const api::Status& status, const std::vector<api::UploadInfo>& uploads,
                       const api::Result<api::Erasure>& erasure) {
  Json json = json_of(status);
  if (erasure) json["erasure"] = json_of(*erasure);
  json["uploads"] = json_of(uploads);
  if (const std::string warning = plain_warning(status); !warning.empty()) json["warnings"].push_back(warning);
  print_json(json);
}

void print_backup(const api::Status& status) {
  if (!status.failures_tolerated) return;  // without a ring, or before release 0.5.0, a node records none
  print_line("");
  print_line(status.backup_age ? fmt::format("The last complete backup began {} ago.", in_words(*status.backup_age))
                               : "No complete backup is recorded.");
}

/// Some nodes run another release than others. Nothing is wrong with that, so it is no problem.
void print_upgrade(const std::vector<api::Member>& members) {
  std::map<std::string, std::string> names_by_release;
  for (const api::Member& member : members) {
    if (!member.in_ring || member.release.empty()) continue;
    std::string& names = names_by_release[member.release];
    names += (names.empty() ? "" : ", ") + name_of(members, member.id);
  }
  if (names_by_release.size() < 2) return;
  std::string words;
  for (const auto& [release, names] : names_by_release)
    words += fmt::format("{}{} on {}", words.empty() ? "" : "; ", release, names);
  print_line("");
  print_line("An upgrade is half done: " + words + ".");
  print_line("  → upgrade the others too, one after the other; what is new is used when all nodes know it");
}

/// One sentence on what clients can and cannot do now.
std::string service_in_words(const api::Status& status) {
  if (status.partitions_below_quorum > 0)
    return fmt::format("{} of {} partitions lack a quorum: reads and writes of their keys are refused",
                       status.partitions_below_quorum, status.partitions);
  if (status.partitions_degraded > 0)
    return fmt::format("{} of {} partitions miss a replica; all keys can be read and written",
                       status.partitions_degraded, status.partitions);
  return fmt::format("all {} partitions have all their replicas", status.partitions);
}

std::string replicas_in_words(const api::Status& status, const api::RingInfo& ring) {
  const std::size_t replicas = ring.assignment.empty() ? status.replicas : ring.assignment.front().size();
  if (replicas == status.replicas) return fmt::format("{} replicas of each key", status.replicas);
  if (ring.members.size() >= status.replicas)
    return fmt::format("{} replicas of each key, on the way to {}", replicas, status.replicas);
  return fmt::format("{} of {} replicas of each key, until there are more members", replicas, status.replicas);
}

bool all_well(const api::Status& status) {
  return status.ready && status.problems.empty() && status.partitions_below_quorum == 0 &&
         status.partitions_degraded == 0;
}

void print_age(const api::Age& age) {
  print_line("");
  print_line(fmt::format("Age: up to {} actors per partition, of which a context lists {}. Their history takes {}.",
                         age.actors, age.context_entries, bytes_in_words(age.baseline_bytes)));
}

void print_status(const api::Status& status, const api::RingInfo& ring, const api::Result<api::Erasure>& erasure) {
  const bool links_run = std::ranges::all_of(status.links, [](const auto& link) { return link.state == "running"; });
  if (all_well(status))
    print_line(links_run ? "All is well." : "This cluster is well, but not all its links are in step.");
  else
    print_line("Not all is well.");
  if (status.epoch > 0) {
    print_line(fmt::format("Cluster {}, ring {}, {}: {}.", status.cluster_id, status.epoch,
                           replicas_in_words(status, ring), service_in_words(status)));
  }
  for (const api::Problem& problem : status.problems) {
    print_line("");
    print_line("! " + problem.what);
    if (!problem.advice.empty()) print_line("  → " + problem.advice);
  }
  print_line("");
  print_members(status.members, Places(ring));
  print_machines(status.members);
  print_usage(status.members);
  print_load(status);
  if (!status.links.empty()) {
    print_line("");
    print_links(status.links);
  }
  print_collections(status);
  print_compression(status.members);
  print_backup(status);
  if (erasure && status.epoch > 0) print_erasure(*erasure);
  print_garbage(status);
  if (status.age) print_age(*status.age);
  print_upgrade(status.members);
  for (const std::string& paragraph : security_summary(status))
    print_bytes("\n" + escape_for(stdout, paragraph, "\n") + "\n");
  print_change(status);
  for (const std::string& warning : status.warnings) {
    print_line("");
    print_line("Warning: " + warning);
  }
}

}  // namespace

ExitCode status(Session& session, api::Client& client, const StatusArguments& arguments) {
  if (arguments.wait)
    if (const ExitCode waited = wait_until_settled(session, client); waited != ExitCode::ok) return waited;
  api::Result<api::Status> status = status_with_usage(client);
  if (!status) return report(status.error());
  std::ranges::sort(status->members, comes_before);
  const auto uploads = uploads_for_status(client, *status);
  const auto erasure = client.erasure();  // nodes before release 0.7.0 lack the method
  if (session.settings.format == Format::json) {
    print_json_status(*status, uploads, erasure);
  } else {
    const api::Result<api::RingInfo> ring = client.ring();
    if (!ring) return report(ring.error());
    print_status(*status, *ring, erasure);
    print_upload_summary(uploads);
  }
  return all_well(*status) ? ExitCode::ok : ExitCode::error;
}

ExitCode cluster_events(Session& session, api::Client& client) {
  const api::Result<api::Status> status = status_with_usage(client);
  if (!status) return report(status.error());
  Table table({"TIME (UTC)", "WHEN", "EVENT"});
  for (const api::ClusterEvent& event : status->events) {
    if (session.settings.format == Format::json) print_json(json_of(event, protocol::results::ClusterEvent()));
    const std::tm time = fmt::gmtime(static_cast<std::time_t>(event.time_ms / 1000));
    table.add({fmt::format("{:%F %T}", time), relative_time(event.time_ms), event.text});
  }
  if (status->events.empty())
    say("this node has no events: it is in no cluster yet, or runs a release before 0.6.0");
  else if (session.settings.format != Format::json)
    table.print();
  return ExitCode::ok;
}

}  // namespace starling::cli
