#include "kvcli/backup/console.hpp"

#include <fmt/format.h>

#include <future>
#include <set>

#include "base/words.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/session/each_member.hpp"
#include "starling/backup.hpp"
#include "starling/buckets.hpp"

namespace starling::cli {
namespace {

/// Fails if the given nodes that answer belong to different clusters. A client would take that of the first.
backup::Outcome<> check_one_cluster(const Session& session) {
  const std::vector<std::string>& nodes = session.settings.nodes;
  if (nodes.size() < 2) return {};
  const auto cluster_at = [&session](const std::string& node) {
    auto client = api::Client::open(session.client_options({node}));
    if (!client) return std::string();
    const auto ring = client->ring();
    return ring ? ring->cluster_id : std::string();
  };
  std::vector<std::future<std::string>> answers;
  for (const std::string& node : nodes) answers.push_back(std::async(std::launch::async, cluster_at, node));
  std::set<std::string> clusters;
  std::string list;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::string cluster = answers[i].get();
    if (cluster.empty()) continue;
    clusters.insert(cluster);
    list += fmt::format("  {} is in cluster {}\n", nodes[i], cluster);
  }
  if (clusters.size() < 2) return {};
  return backup::usage_error("the given nodes belong to different clusters, so nothing was done:\n" + list +
                             "Name the nodes of one cluster. A node that lost its data may have founded a new one.");
}

}  // namespace

api::Result<backup::Quorums> find_quorums(const Session& session, api::Client& client, const api::RingInfo& ring,
                                          const backup::Buckets& selected) {
  if (ring.assignment.empty()) return backup::Quorums();
  const auto is_down = [](const api::Member& member) { return member.in_ring && member.state != "alive"; };
  backup::Quorums quorums(static_cast<std::uint32_t>(ring.assignment.front().size()),
                          static_cast<std::uint32_t>(std::ranges::count_if(ring.members, is_down)));
  const auto info = [](api::Client& member) { return member.info(); };
  auto nodes = ask_each_member(session, ring.cluster_id, ring.members, std::chrono::seconds(3), info);
  const auto own = api::Backup(client, 0).member_info();
  if (!own) return own.error();
  nodes.push_back(*own);
  for (const api::NodeInfo& node : nodes) quorums.add_node(node.r, node.w);
  const auto buckets = api::Buckets(client).list();
  if (!buckets && buckets.error().code == api::ErrorCode::unsupported) return quorums;
  if (!buckets) return buckets.error();
  for (const auto& [name, defaults] : *buckets)
    if (backup::selects(selected, name))
      quorums.add_bucket(defaults.r.value_or(api::Level()), defaults.w.value_or(api::Level()));
  return quorums;
}

void Console::progress(std::optional<double> share, std::uint64_t keys, std::uint64_t bytes, std::uint64_t items) {
  std::string counts = items > 0 ? backup::count_items(items) + ", " : "";
  if (keys > 0 || items == 0) counts += backup::count_keys(keys) + ", ";
  progress_.show_share(share, counts + bytes_in_words(bytes));
}

void Console::note(std::string_view message) {
  progress_.clear();
  say(message);
}

void Console::skipped(const backup::Failure& failure) {
  using Kind = backup::Failure::Kind;
  ExitCode code = failure.kind == Kind::usage ? ExitCode::usage : ExitCode::error;
  std::string message = "kvcli: " + failure.error.message;
  if (failure.kind == Kind::cluster) {
    code = exit_code_of(failure.error);
    message += fmt::format(" ({})", api::name_of(failure.error.code));
  }
  note(message);
  if (code_ == ExitCode::ok) code_ = code;
}

ExitCode Console::finish(const backup::Outcome<>& outcome) {
  progress_.clear();
  if (!outcome && outcome.error().kind == backup::Failure::Kind::cluster) return report(outcome.error().error);
  if (!outcome) skipped(outcome.error());
  return code_;
}

ExitCode run_job(Session& session, const backup::Buckets& buckets,
                 const std::function<backup::Outcome<>(const backup::Environment&)>& job) {
  if (const auto checked = check_one_cluster(session); !checked) return Console().finish(checked);
  const auto ring = session.client().and_then([](api::Client* probe) { return probe->ring(); });
  if (!ring) return report(ring.error());
  const auto quorums = find_quorums(session, **session.client(), *ring, buckets);
  if (!quorums) return report(quorums.error());
  const Settings& settings = session.settings;
  api::ClientOptions options = session.client_options(settings.nodes);
  // The given nodes may have left while a question waited for its answer.
  if (!(*session.client())->info())
    for (const api::Member& member : ring->members)
      if (member.in_ring && !member.client_address.empty()) options.nodes.push_back(member.client_address);
  options.fail_fast = false;
  options.attempt_timeout = std::chrono::seconds(5);  // bulk requests queue behind each other
  options.cluster = ring->cluster_id;
  auto client = api::Client::open(std::move(options));
  if (!client) return report(client.error());
  Console console;
  return console.finish(job({*client, console, settings.r, settings.w, settings.timeout, *quorums}));
}

void add_buckets(CLI::App* command, std::vector<std::string>& names) {
  command->add_option("-b,--bucket", names, "Only this bucket; repeatable, '' is the default bucket [all]")
      ->type_name("NAME")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

backup::Buckets buckets_of(const Builder& build, std::vector<std::string> names) {
  const bool overrides_use = !names.empty() && build.app.get_option_no_throw("--bucket") == nullptr;  // in the shell
  if (build.session.settings.bucket_chosen && !overrides_use) names.push_back(build.session.settings.bucket);
  return names.empty() ? backup::Buckets() : backup::Buckets(std::move(names));
}

}  // namespace starling::cli
