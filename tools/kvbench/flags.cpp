#include "kvbench/flags.hpp"

#include "common/common_flags.hpp"
#include "common/plain_help.hpp"
#include "common/version.hpp"
#include "protocol/items.hpp"

namespace starling::bench {
namespace {

const std::map<std::string, Workload> workloads{
    {"load", Workload::load}, {"put", Workload::put},     {"get", Workload::get},
    {"a", Workload::a},       {"b", Workload::b},         {"c", Workload::c},
    {"d", Workload::d},       {"clear", Workload::clear}, {"f", Workload::f},
    {"e", Workload::e},       {"last", Workload::last},
    {"atomic-load", Workload::atomic_load}, {"atomic-get", Workload::atomic_get}, {"atomic-put", Workload::atomic_put},
    {"atomic-cas", Workload::atomic_cas},   {"atomic-add", Workload::atomic_add}};

constexpr const char* footer = R"(
Workloads:
  load  every key once, in order                a  half reads, half updates
  put   overwrites of uniformly chosen keys     b  95 % reads, 5 % updates
  get   reads of uniformly chosen keys          c  reads
  d     95 % reads of the latest, 5 % inserts   f  half reads, half read-modify-writes
  clear deletes every key once, in order
a, b, c and f choose keys by a Zipfian distribution, as YCSB does. put, a, b and clear first scan the
keys to learn their contexts, so that what they do replaces what is there. Load before you run the others.

With --collections N, key k is an item of collection k mod N in all of these, and there are two more:
  e     95 % queries for 1 to --limit items from a Zipfian start, 5 % inserts between the loaded items
  last  queries for the last --limit items of a uniformly chosen collection
A range is wrong if its items are out of order or bounds, or if it lacks a loaded item or an acknowledged insert.

Workloads of atomic keys:
  atomic-load, atomic-put, atomic-get   like load, put and get
  atomic-cas   compare-and-set of one key after the other; a failed comparison is the error NOT_APPLIED
  atomic-add   increments of uniformly chosen counters; with --keys 1, all connections share one

Response times count from when an operation should have begun, service times from when it was sent;
in an open loop (--rate) the difference is the queue that a slow cluster builds up. Arrivals come
in steps of a millisecond. A stale read showed only values older than a write acknowledged before it began;
with --ttl or --replace, reads are not checked.

Ctrl-C ends a run before its time, and reports it.

Exits with 1 if less than 95 % of what was offered was done, if a read was stale, or if a range was wrong.

Examples:
  kvbench --nodes 127.0.0.1:4701,127.0.0.1:4711 --workload load --keys 100000 --closed
  kvbench --workload put --time 30s --rate 5000 --cpu-of 4242,4243,4244 --floor /var/tmp
  kvbench --workload a --operations 500000 --connections 16 --pipeline 4 --closed --json
  kvbench --workload put --replace --ttl 10m --time 10s --closed
  kvbench --workload atomic-add --keys 1 --time 10s --closed
  kvbench --workload load --collections 1 --keys 5000000 --connections 24 --pipeline 64 --closed
  kvbench --workload last --collections 1 --keys 5000000 --time 10s --closed
  kvbench floor --dir /var/tmp --keys 1000000)";

void add_what(CLI::App& app, Plan& plan) {
  tools::as_node_list(
      app.add_option("--nodes", plan.nodes, "Client addresses; connections are spread evenly over them"))
      ->option_text("HOST:PORT,... [127.0.0.1:4701]");
  tools::add_zone(app, plan.zone);
  tools::add_login(app, plan.login, plan.cluster_key);
  app.add_option("--workload", plan.workload_name, "The workload; see below")
      ->check(CLI::IsMember(workloads))
      ->option_text("NAME");
  app.add_option("--operations", plan.operations,
                 "Stop after this many; --workload load and clear default to each key once");
  tools::add_duration(app, "--time", plan.time, "Stop after this time, like 30s")->option_text("TIME");
  app.add_option("--keys", plan.keys, "How many keys there are")->check(CLI::PositiveNumber)->capture_default_str();
  app.add_option("--collections", plan.collections, "Make the keys items of this many sorted collections")
      ->check(CLI::PositiveNumber);
  app.add_option("--limit", plan.limit, "The most items of a query: by default 100 for workload e, and 20 for last")
      ->check(CLI::Range(1, int{protocol::batch_items_max}));
  app.add_option("--value-size", plan.value_bytes, "Value size in bytes; detecting stale reads needs at least 8")
      ->check(CLI::Range(0, int{protocol::value_bytes_max}))
      ->capture_default_str();
  app.add_option("--values", plan.values, "Incompressible bytes (the default), or JSON documents")
      ->check(tools::one_of({"random", "json"}))
      ->option_text("random|json");
  app.add_flag("--uniform", plan.uniform, "Draw all keys equally often, also in the workloads of YCSB");
  tools::add_flag(app, protocol::bucket, plan.bucket);
  tools::add_flag(app, protocol::ttl_ms, plan.ttl);
  tools::add_flag(app, protocol::replace, plan.replace);
  app.add_option("--seed", plan.seed, "The same seed draws the same keys")->capture_default_str();
}

void add_how(CLI::App& app, Plan& plan) {
  app.add_option("--connections", plan.connections, "Over all nodes")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  app.add_option("--pipeline", plan.pipeline, "Operations in flight per connection")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  CLI::Option* rate = app.add_option("--rate", plan.rate, "Operations per second, regardless of responses (open loop)")
                          ->check(CLI::PositiveNumber);
  app.add_flag("--closed", plan.closed, "Begin the next when one ends (closed loop)")->excludes(rate);
  tools::add_duration(app, "--timeout", plan.timeout, "Of one request")->option_text("TIME [5s]");
  tools::add_flag(app, protocol::r, plan.r);
  tools::add_flag(app, protocol::w, plan.w);
  app.add_option("--cpu-of", plan.cpu_of, "Process ids of the nodes, to report their CPU time per operation")
      ->delimiter(',')
      ->option_text("PID,...");
  app.add_option("--floor", plan.floor_directory,
                 "Afterwards measure the bare engine below this directory, and print the ratio to it")
      ->option_text("DIR");
  tools::add_duration(app, "--every", plan.stretch, "Also report on standard error at this interval")
      ->option_text("TIME");
  app.add_flag("--json", plan.json, "One JSON document instead of a table");
}

void check_collections(const Plan& plan) {
  if (plan.limit > 0 && !plan.queries()) throw CLI::ValidationError("--limit needs the workload e or last");
  if (plan.collections == 0) {
    if (plan.queries()) throw CLI::ValidationError("the workloads e and last need --collections N");
    return;
  }
  if (plan.atomic()) throw CLI::ValidationError("atomic keys take no --collections");
  if (plan.collections > plan.keys) throw CLI::ValidationError("--collections is at most --keys");
  if (plan.value_bytes > protocol::item_value_bytes_max)
    throw CLI::ValidationError("with --collections, --value-size is at most 1 MiB");
}

/// What CLI11 cannot say of single flags.
void check_plan(Plan& plan) {
  if (plan.workload_name.empty()) throw CLI::RequiredError("--workload");
  plan.workload = workloads.at(plan.workload_name);
  if (!plan.closed && !plan.open_loop()) throw CLI::RequiredError("--rate R or --closed");
  if (plan.in_flight_max() > 65'000) throw CLI::ValidationError("--connections times --pipeline is at most 65000");
  check_collections(plan);
  const bool has_level = plan.r.kind != api::Level::Kind::standard || plan.w.kind != api::Level::Kind::standard;
  if (plan.atomic() && (plan.replace || has_level))
    throw CLI::ValidationError("atomic keys take no --replace, -r or -w");
  const auto is = [&](auto... any) { return (... || (plan.workload == any)); };
  if ((plan.ttl || plan.replace) &&
      is(Workload::get, Workload::c, Workload::clear, Workload::last, Workload::atomic_get))
    throw CLI::ValidationError("--ttl and --replace need a workload that writes values");
  const bool takes_each_key_once = is(Workload::load, Workload::clear, Workload::atomic_load);
  if (plan.operations == 0 && takes_each_key_once) plan.operations = plan.keys;
  if (plan.operations == 0 && plan.time.count() == 0) throw CLI::RequiredError("--operations N or --time T");
}

void add_floor(CLI::App& app, Asked& asked) {
  CLI::App* floor = app.add_subcommand("floor", "Measure the bare storage engine, without a cluster");
  floor->add_option("--dir", asked.floor.directory, "An existing directory, for a database that is removed afterwards")
      ->required()
      ->option_text("DIR");
  const std::map<std::string, tools::FloorPlan::Kind> engines{{"sqlite", tools::FloorPlan::Kind::sqlite},
                                                              {"log", tools::FloorPlan::Kind::log}};
  floor->add_option("--engine", asked.floor.engine, "The engine to measure; sqlite by default")
      ->transform(CLI::CheckedTransformer(engines))
      ->option_text("sqlite|log");
  floor->add_option("--keys", asked.floor.keys, "Rows in the store")->check(CLI::PositiveNumber)->capture_default_str();
  floor->add_option("--value-size", asked.floor.value_bytes, "Bytes of a value")->capture_default_str();
  floor->add_option("--operations", asked.floor.operations, "Of each kind")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  floor->add_option("--batch", asked.floor.batch, "Commands in one commit")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  floor->add_flag("--json", asked.plan.json, "One JSON document instead of a table");
  floor->callback([&asked] { asked.command = Asked::Command::floor; });
}

const std::map<std::string, tools::ForgetPlan::Form> forms{{"outage", tools::ForgetPlan::Form::outage},
                                                           {"scattered", tools::ForgetPlan::Form::scattered}};

void add_forget(CLI::App& app, Asked& asked) {
  CLI::App* forget = app.add_subcommand("forget", "Remove writes from a stopped node's data, to measure how it heals");
  forget->add_option("--dir", asked.forget.directory, "The node's data directory, which is CHANGED")
      ->required()
      ->check(CLI::ExistingDirectory)
      ->option_text("DIR");
  forget->add_option("--writes", asked.forget.writes, "How many")->required();
  forget->add_option("--form", asked.forget.form, "The newest writes, as in one outage, or scattered ones")
      ->transform(CLI::CheckedTransformer(forms))
      ->option_text("outage|scattered");
  forget->add_option("--partitions", asked.forget.partitions, "Of the cluster")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  forget->callback([&asked] { asked.command = Asked::Command::forget; });
}

}  // namespace

std::unique_ptr<CLI::App> program_flags(Asked& asked) {
  auto app = std::make_unique<CLI::App>("Measures a Starling cluster: throughput, times, errors, stale reads, CPU.",
                                        "kvbench");
  app->formatter(tools::plain_help());
  app->set_version_flag("--version", tools::version_of("kvbench"));
  add_what(*app, asked.plan);
  add_how(*app, asked.plan);
  add_floor(*app, asked);
  add_forget(*app, asked);
  app->callback([&asked] {
    if (asked.command == Asked::Command::run) check_plan(asked.plan);
  });
  app->footer(footer);
  return app;
}

}  // namespace starling::bench
