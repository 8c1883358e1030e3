#include <fmt/format.h>

#include <iostream>
#include <nlohmann/json.hpp>

#include "common/common_flags.hpp"
#include "common/plain_help.hpp"
#include "otherbench/etcd.hpp"
#include "otherbench/load.hpp"

namespace {

using namespace starling;
using namespace starling::otherbench;

constexpr const char* about =
    "Loads a cluster of Redis or etcd, as kvbench loads one of Starling; tools/compare runs it. "
    "A write to Redis is done when a replica has it too (WAIT 1), unless --waitaof asks for more.";

constexpr int failed = 1;
constexpr int misused = 2;

/// Parses HOST:PORT, or with Redis slots, HOST:PORT/FIRST-LAST.
Target parse_target(const std::string& text) {
  Target target;
  const std::size_t colon = text.find(':');
  target.host = text.substr(0, colon);
  const int read = colon == std::string::npos ? 0
                                              : std::sscanf(text.c_str() + colon, ":%hu/%hu-%hu", &target.port,
                                                            &target.first_slot, &target.last_slot);
  if (read != 1 && read != 3) throw CLI::ValidationError("--nodes", text + " is not HOST:PORT or HOST:PORT/FIRST-LAST");
  return target;
}

void add_flags(CLI::App& app, Plan& plan) {
  static const std::map<std::string, Store> stores{{"redis", Store::redis}, {"etcd", Store::etcd}};
  static const std::map<std::string, Workload> workloads{{"load", Workload::load},
                                                         {"put", Workload::put},
                                                         {"get", Workload::get},
                                                         {"atomic-cas", Workload::cas},
                                                         {"e", Workload::e}};
  app.add_option("store", plan.store, "redis or etcd")->required()->transform(CLI::CheckedTransformer(stores));
  app.add_option_function<std::vector<std::string>>(
         "--nodes",
         [&plan](const std::vector<std::string>& nodes) {
           for (const std::string& node : nodes) plan.nodes.push_back(parse_target(node));
         },
         "The servers, for Redis with the slots of each master")
      ->required()
      ->delimiter(',')
      ->allow_extra_args(false)
      ->option_text("HOST:PORT[/FIRST-LAST],...");
  app.add_option("--workload", plan.workload, "What to do")
      ->required()
      ->transform(CLI::CheckedTransformer(workloads))
      ->option_text("load|put|get|atomic-cas|e");
  app.add_option("--keys", plan.keys, "The number of keys")->check(CLI::PositiveNumber)->capture_default_str();
  app.add_option("--value-size", plan.value_bytes, "Bytes of a value")->capture_default_str();
  app.add_option("--connections", plan.connections, "Over all servers")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  app.add_option("--pipeline", plan.pipeline, "Requests that a connection sends at once")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--rate", plan.rate, "Operations per second (open loop)")->check(CLI::PositiveNumber);
  app.add_flag("--waitaof", plan.waits_for_sync,
               "End each batch of writes with WAITAOF 1 1, and fail unless the master and a replica have synced it");
  tools::add_duration(app, "--time", plan.time, "Stop after this time; not needed for --workload load")
      ->option_text("TIME");
  tools::add_duration(app, "--every", plan.stretch, "Report on standard error at this interval")->option_text("TIME");
}

/// Validates combinations of flags.
void check(const Plan& plan) {
  if (plan.workload != Workload::load && plan.time.count() == 0) throw CLI::RequiredError("--time");
  const bool compares = plan.workload == Workload::cas;
  if ((compares || plan.workload == Workload::e) && plan.store != Store::etcd)
    throw CLI::ValidationError("--workload", "atomic-cas and e are only for etcd");
  if (plan.waits_for_sync && plan.store != Store::redis) throw CLI::ValidationError("--waitaof", "is only for redis");
  if (plan.open_loop() && plan.pipeline > 1) throw CLI::ValidationError("--rate", "is for a --pipeline of 1");
  if (plan.store == Store::etcd &&
      plan.pipeline * (plan.value_bytes * (compares ? 2 : 1) + 200) > Etcd::batch_bytes_max)
    throw CLI::ValidationError("--value-size", "times --pipeline is too much for etcd");
}

int run(const Plan& plan) {
  const bench::Tally tally = Load(plan).go();
  const auto done = static_cast<double>(std::max<std::uint64_t>(tally.done, 1));
  const nlohmann::ordered_json report{
      {"done", tally.done},
      {"seconds", std::chrono::duration<double>(tally.elapsed).count()},
      {"errors", tally.errors},
      {"bench_cpu_us_per_operation", std::chrono::duration<double, std::micro>(tally.own_cpu).count() / done}};
  fmt::print("{}\n", report.dump(2));
  return tally.done > 0 && tally.failed() * 20 <= tally.done ? 0 : failed;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app(about, "otherbench");
  app.formatter(tools::plain_help());
  Plan plan;
  try {
    add_flags(app, plan);
    app.parse(argc, argv);
    check(plan);
  } catch (const CLI::ParseError& error) {
    return app.exit(error, std::cout, std::cerr) == 0 ? 0 : misused;
  }
  try {
    return run(plan);
  } catch (const std::exception& error) {
    fmt::print(stderr, "otherbench: {}\n", error.what());
    return failed;
  }
}
