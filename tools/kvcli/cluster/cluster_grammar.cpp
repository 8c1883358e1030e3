#include <array>

#include "kvcli/cluster/commands.hpp"
#include "kvcli/parsing/grammar_builder.hpp"

/// How the commands that look at a cluster, found one and change its members are written.
namespace starling::cli {
namespace {

using Kind = api::Change::Kind;

constexpr const char* node_help =
    "A node, by name, host name, id or peer address; or a machine, as NAME or machine:NAME";

void add_status(const Builder& build, CLI::App& parent, const std::string& help) {
  auto shown = std::make_shared<StatusArguments>();
  build.command<StatusArguments>(parent, "status", help, shown, status)
      ->add_flag("--wait", shown->wait, "First wait for ring changes to finish, showing progress");
}

std::shared_ptr<ChangeArguments> change_of(Kind kind) {
  auto arguments = std::make_shared<ChangeArguments>();
  arguments->change.kind = kind;
  return arguments;
}

CLI::App* add_change(const Builder& build, CLI::App& cluster, const std::string& name, const std::string& help,
                     const std::shared_ptr<ChangeArguments>& arguments) {
  CLI::App* command = build.command<ChangeArguments>(cluster, name, help, arguments, change_ring);
  CLI::Option* wait =
      command->add_flag("--wait", arguments->wait, "Wait until the change has finished, showing progress");
  add_method_flags(command, client::method_of(arguments->change.kind), arguments->change);
  if (CLI::Option* dry_run = flag_of(command, protocol::dry_run)) dry_run->excludes(wait);
  return command;
}

void add_nodes(CLI::App* command, ChangeArguments& arguments) {
  command->add_option("node", arguments.change.nodes, node_help)->required();
}

void add_replaced(CLI::App* command, const std::shared_ptr<ChangeArguments>& arguments) {
  arguments->change.nodes.resize(2);
  command->add_option("old", arguments->change.nodes[0], "The node to replace, dead or alive")->required();
  command->add_option("new", arguments->change.nodes[1], "The node that takes its place, in no cluster yet")
      ->required();
}

CLI::Option* add_planned(CLI::App* plan, const protocol::Option& planned, Kind kind,
                         const std::shared_ptr<ChangeArguments>& arguments) {
  CLI::Option* option = plan->add_option_function<std::vector<std::string>>(
      std::string(planned.flag),
      [arguments, kind](const std::vector<std::string>& nodes) {
        arguments->change.kind = kind;
        arguments->change.nodes = nodes;
      },
      std::string(planned.help));
  return option->option_text(kind == Kind::replace ? "OLD NEW" : "NODE...")->delimiter(',');
}

void add_plan(const Builder& build, CLI::App& cluster) {
  auto planned = change_of(Kind::rebalance);
  planned->change.dry_run = true;
  CLI::App* plan = build.command<ChangeArguments>(
      cluster, "plan", "Preview a membership change, or a rebalance if you give no flags", planned, change_ring);
  const std::array options{add_planned(plan, protocol::plan_join, Kind::join, planned)->expected(1, -1),
                           add_planned(plan, protocol::plan_leave, Kind::leave, planned)->expected(1, -1),
                           add_planned(plan, protocol::plan_remove, Kind::remove, planned)->expected(1, -1),
                           add_planned(plan, protocol::plan_replace, Kind::replace, planned)->expected(2)};
  for (CLI::Option* one : options)
    for (CLI::Option* other : options)
      if (one != other) one->excludes(other);
}

void add_recover(const Builder& build, CLI::App& cluster) {
  auto arguments = change_of(Kind::recover);
  CLI::App* recover = build.command<ChangeArguments>(
      cluster, "recover", "Resume after most members were restored or damaged", arguments, change_ring);
  add_method_flags(recover, protocol::method("cluster.recover"), arguments->change);
  recover->add_flag("--yes", arguments->yes, "Do not ask for confirmation");
}

void add_changes(const Builder& build, CLI::App& cluster) {
  add_plan(build, cluster);
  auto joined = change_of(Kind::join);
  add_nodes(add_change(build, cluster, "join", "Add nodes and give them their share of the partitions", joined),
            *joined);
  auto left = change_of(Kind::leave);
  add_nodes(add_change(build, cluster, "leave", "Decommission members: they hand over their data and exit", left),
            *left);
  auto removed = change_of(Kind::remove);
  CLI::App* remove =
      add_change(build, cluster, "remove", "Remove dead members and re-replicate their partitions", removed);
  add_nodes(remove, *removed);
  remove->add_flag("--yes", removed->yes, "Skip the confirmation of --force");
  remove
      ->add_option("--lost", removed->lost,
                   "With --force: these are lost for good, though they were alive within the last hour")
      ->type_name("NODE,...")
      ->delimiter(',')
      ->allow_extra_args(false);
  auto replaced = change_of(Kind::replace);
  add_replaced(add_change(build, cluster, "replace", "Replace a member with a new node", replaced), replaced);
  add_change(build, cluster, "relabel", "Apply changed zones, machines and weights", change_of(Kind::relabel));
  add_change(build, cluster, "regroup", "Give nodes that share machines few replication partners",
             change_of(Kind::regroup));
  auto counted = change_of(Kind::replicas);
  add_change(build, cluster, "replicas", "Change the number of replicas of each key", counted)
      ->add_option("count", counted->change.replicas, std::string(protocol::replica_count.help))
      ->check(CLI::Range(protocol::replica_count.min, protocol::replica_count.max))
      ->required();
  add_change(build, cluster, "abort", "Undo the current change while it is in stage 1", change_of(Kind::abort));
}

void add_can_stop(const Builder& build, CLI::App& cluster) {
  auto arguments = std::make_shared<CanStopArguments>();
  CLI::App* command = build.command<CanStopArguments>(
      cluster, "can-stop", "Check whether every key keeps its quorum if you stop these nodes", arguments, can_stop);
  command->add_option("node", arguments->nodes, node_help)->required();
  command->add_flag("--wait", arguments->wait, "Wait until the nodes can be stopped safely");
  tools::add_flag(*command, protocol::allow_outage, arguments->allow_outage);
}

void add_reconcile(const Builder& build, CLI::App& cluster) {
  auto arguments = std::make_shared<ReconcileArguments>();
  CLI::App* command = build.command<ReconcileArguments>(
      cluster, "reconcile", "Make exactly these nodes the members: add missing ones, decommission the others",
      arguments, reconcile);
  command->add_option("node", arguments->nodes, node_help)->required()->delimiter(',');
  add_method_flags(command, protocol::method("cluster.reconcile"), arguments->options);
  command->add_flag("--wait", arguments->wait, "Repeat the step until they are the members")->excludes("--dry-run");
  command->add_flag("--watch", arguments->watch, "Repeat the step for ever")->excludes("--dry-run", "--wait");
}

void add_init(const Builder& build, CLI::App& cluster) {
  auto peers = std::make_shared<std::vector<std::string>>();
  auto expected = std::make_shared<std::optional<std::uint32_t>>();
  const auto run = [=](Session& session, api::Client& client) {
    return cluster_init(session, client, *peers, *expected);
  };
  CLI::App* init = build.command(cluster, "init", "Create a cluster of these nodes, atomically", run);
  init->add_option("node", *peers, "Peer addresses, HOST:PORT, of all first members")->required()->delimiter(',');
  tools::add_flag(*init, protocol::expected_nodes, *expected);
}

void add_upgrade(const Builder& build, CLI::App& cluster) {
  CLI::App* upgrade = add_group(cluster, "upgrade", "Finish a rolling upgrade");
  auto yes = std::make_shared<bool>();
  build
      .command(*upgrade, "finish", "Enable the new release's features. You cannot downgrade afterwards",
               [yes](Session& session, api::Client& client) { return finish_upgrade(session, client, *yes); })
      ->add_flag("--yes", *yes, "Do not ask for confirmation");
}

}  // namespace

void add_cluster_commands(const Builder& build) {
  add_status(build, build.app, "Show the cluster's health, problems and remedies");
  auto shown = std::make_shared<RingArguments>();
  CLI::App* add_ring = build.command<RingArguments>(build.app, "ring", "Show partition ownership", shown, ring);
  add_ring->add_option("--key", shown->key, "Show only the replicas of this key")->type_name("KEY");
  add_ring->add_option("--collection", shown->collection, "Show only the replicas of this collection")
      ->type_name("COLLECTION")
      ->excludes("--key");
  add_ring->add_flag("--partitions", shown->partitions, "List every partition with its replicas");

  CLI::App* cluster = add_group(build.app, "cluster", "Create a cluster, inspect it, change its members");
  add_init(build, *cluster);
  add_status(build, *cluster, "The same as 'status'");
  build.command(*cluster, "events", "List recent events, such as restarts and ring changes", cluster_events);
  add_can_stop(build, *cluster);
  add_changes(build, *cluster);
  add_reconcile(build, *cluster);
  add_recover(build, *cluster);
  add_upgrade(build, *cluster);
}

}  // namespace starling::cli
