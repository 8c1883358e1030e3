#include "kvsim/flags.hpp"

#include <fmt/format.h>

#include <charconv>
#include <filesystem>

#include "base/duration_text.hpp"
#include "common/version.hpp"
#include "kvsim/scenario.hpp"
#include "ring/ring.hpp"

namespace starling::kvsim {

namespace {

constexpr const char* footer =
    "A seed decides everything: the same seed is the same run, with every compiler. Exit status: 0 if all\n"
    "promises were kept, 1 if one was broken, 2 for wrong usage. More in docs/internals/simulator.md.";

constexpr const char* fault_syntax = "KIND SITE HOST BEGINS ENDS CHOICE...[: DESCRIPTION]";

const sim::Mutant* mutant_of(const std::string& name) {
  if (const sim::Mutant* mutant = sim::find_mutant(name)) return mutant;
  throw CLI::ValidationError(fmt::format("there is no bug '{}'; see --list-mutants", name));
}

std::set<std::size_t> numbers_of(const std::vector<std::string>& words) {
  std::set<std::size_t> numbers;
  for (const std::string& word : words) {
    if (word == "none") continue;
    std::size_t number = 0;
    const auto [end, wrong] = std::from_chars(word.data(), word.data() + word.size(), number);
    if (wrong != std::errc() || end != word.data() + word.size())
      throw CLI::ValidationError(fmt::format("'{}' is not the number of a fault", word));
    numbers.insert(number);
  }
  return numbers;
}

std::vector<sim::FaultSpec> parse_faults(const std::vector<std::string>& lines) {
  std::vector<sim::FaultSpec> faults;
  for (const std::string& line : lines) {
    if (line == "none") continue;
    auto fault = sim::parse_fault_spec(line);
    if (!fault) throw CLI::ValidationError(fmt::format("the fault '{}' is not {}", line, fault_syntax));
    faults.push_back(*std::move(fault));
  }
  return faults;
}

void add_scenarios(CLI::App& app, Plan& plan) {
  app.add_option("--schedule", plan.schedule, "The (first) schedule: others than 0 change the delays of a seed")
      ->check(CLI::NonNegativeNumber);
  app.add_option("--schedules", plan.schedules, "How many of each seed, counting up")
      ->capture_default_str()
      ->check(CLI::Range(1, 1'000'000));
  app.add_option_function<std::vector<std::string>>(
         "--fault", [&plan](const std::vector<std::string>& lines) { plan.faults = parse_faults(lines); },
         fmt::format("In place of the drawn faults: {}; repeatable", fault_syntax))
      ->option_text("TEXT|none");
  app.add_option("--save", plan.save, "Minimize the (first) failure, and write it as a scenario of many schedules")
      ->check(CLI::NonexistentPath)
      ->check([](const std::string& file) {
        namespace fs = std::filesystem;
        const bool has_folder = !file.empty() && fs::is_directory(fs::absolute(file).parent_path());
        return has_folder ? "" : "name a new file in a folder that exists";
      })
      ->excludes("--jobs", "--json", "--log")
      ->option_text("FILE");
  app.set_config("--scenario", "", "Take further options from this file, as --save writes it")
      ->check(CLI::ExistingFile)
      ->option_text("FILE");
  app.config_formatter(scenario_format());
  app.allow_config_extras(CLI::config_extras_mode::error);
}

void add_what(CLI::App& app, Plan& plan) {
  app.add_option("--seed", plan.seed, "The (first) seed")->capture_default_str()->check(CLI::PositiveNumber);
  app.add_option("--seeds", plan.seeds, "How many, counting up")->capture_default_str()->check(CLI::PositiveNumber);
  app.add_option("--nodes", plan.nodes, "Nodes of the cluster; without it each seed draws 1 to 7, most often 3")
      ->check(CLI::Range(1, 100));
  const std::map<std::string, sim::EngineKind> engines{
      {"memory", sim::EngineKind::memory}, {"sqlite", sim::EngineKind::sqlite}, {"log", sim::EngineKind::log}};
  app.add_option("--engine", plan.engine,
                 "Storage engine: log (default) or sqlite on a file system that can fail, or a faster model in memory")
      ->transform(CLI::CheckedTransformer(engines))
      ->option_text("memory|sqlite|log");
  const std::map<std::string, sim::RingChanges> changes{
      {"by-seed", sim::RingChanges::by_seed}, {"never", sim::RingChanges::never}, {"always", sim::RingChanges::always}};
  app.add_option("--ring-changes", plan.ring_changes, "Whether nodes join and leave meanwhile: in some seeds they do")
      ->transform(CLI::CheckedTransformer(changes))
      ->option_text("by-seed|never|always");
  app.add_flag("--backups", plan.backups, "Take and restore backups in every seed, not only in some");
  app.add_flag("--data-model", plan.data_model, "Use atomic keys, expiry and overwrite in every seed");
  app.add_flag_callback("--collections", [&plan] { plan.collections = true; }, "Use sorted collections in every seed");
  app.add_flag_callback("--no-collections", [&plan] { plan.collections = false; }, "Use them in no seed")
      ->excludes("--collections");
  app.add_flag("--maintenance", plan.maintenance, "No faults, but an operator who does all that the cluster allows");
  app.add_flag("--lost-state", plan.lost_state, "Roll back or damage a node in every seed with three or more");
  app.add_option("--replicas", plan.replicas, "Replicas of each key")->check(CLI::Range(3, 7))->capture_default_str();
  app.add_flag("--pressure", plan.pressure, "No faults, but overload, long and narrow links, or a hung replica")
      ->excludes("--nodes", "--engine", "--ring-changes", "--backups", "--data-model", "--no-collections",
                 "--maintenance", "--lost-state", "--replicas");
  app.add_flag("--all-options", plan.all_options, "Let each seed draw the options above; a failure names its own")
      ->excludes("--nodes", "--engine", "--ring-changes", "--backups", "--data-model", "--no-collections",
                 "--maintenance", "--lost-state", "--replicas", "--pressure");
  app.add_flag("--scaling", plan.scaling, "Reconcile wanted members that change at random, under crashes and cuts")
      ->excludes("--nodes", "--ring-changes", "--backups", "--data-model", "--collections", "--maintenance",
                 "--lost-state", "--replicas", "--pressure", "--all-options");
  app.add_flag("--http", plan.http, "Add HTTP clients that repeat their writes with an Idempotency-Key")
      ->excludes("--pressure", "--all-options", "--scaling");
  app.add_flag("--machines", plan.machines, "Run 6 to 9 nodes on 3 or 4 machines, which also fail and join as a whole")
      ->excludes("--pressure", "--all-options", "--scaling");
  app.add_flag("--aged", plan.aged, "Begin with hundreds of former actors and members, or with a restore")
      ->excludes("--pressure", "--scaling");
  app.add_flag("--erasure", plan.erasure, "Erase deleted data during and after the faults, and search the files for it")
      ->excludes("--pressure", "--scaling");
  app.add_flag("--feed", plan.feed, "Add readers that keep a copy of the cluster by its change feed, often as the workers of a consumer")
      ->excludes("--pressure", "--all-options", "--scaling");
  app.add_flag("--sites", plan.sites, "Run two or three linked clusters, with faults within and between them")
      ->excludes("--pressure", "--all-options", "--scaling", "--maintenance", "--machines", "--http",
                 "--erasure");
  app.add_option_function<std::string>(
         "--mutant", [&plan](const std::string& name) { plan.mutant = mutant_of(name); },
         "Plant this bug in the nodes, to see it found")
      ->option_text("NAME");
  app.add_option_function<std::vector<std::string>>(
         "--only", [&plan](const std::vector<std::string>& words) { plan.only = numbers_of(words); },
         "Of the faults that the seed draws, only these happen")
      ->delimiter(',')
      ->option_text("NUMBER,...|none");
  app.add_option_function<std::string>(
         "--stop-after", [&plan](const std::string& word) { plan.stop_after = parse_duration_text(word).value(); },
         "Heal the cluster after so much simulated time")
      ->check([](const std::string& word) {
        return parse_duration_text(word) ? "" : "'" + word + "' is not " + std::string(duration_examples);
      })
      ->option_text("TIME");
}

}  // namespace

std::unique_ptr<CLI::App> program_flags(Plan& plan) {
  auto app = std::make_unique<CLI::App>(
      "Runs simulated Starling clusters under faults, and checks every promise on what their clients saw.", "kvsim");
  app->set_version_flag("--version", tools::version_of("kvsim"));
  add_what(*app, plan);
  const std::size_t jobs_max = 64;
  auto* jobs = app->add_option("--jobs", plan.jobs, "Threads")->capture_default_str()->check(CLI::Range(1UL, jobs_max));
  app->add_flag("--minimize", plan.minimize,
                "Leave out faults, and cut the run short, as far as the (first) failure stays; tell the shortest story")
      ->excludes(jobs)
      ->excludes("--pressure", "--scaling");
  app->add_flag("--list-mutants", plan.list_mutants, "The bugs that can be planted");
  app->add_flag("--json", plan.json, "One JSON object for each seed, and one for all");
  app->add_flag("--log", plan.log, "Print what the nodes log, before a seed's result")
      ->excludes("--json", "--minimize");
  app->add_option("--follow", plan.followed_key, "Also log each change of this key's row on any disk")
      ->needs("--log")
      ->option_text("KEY");
  add_scenarios(*app, plan);
  auto* scale =
      app->add_option("--scale", plan.scale, "Measure founding, idling, a join and a crash with this many nodes")
          ->check(CLI::Range(std::size_t{3}, std::size_t{ring::members_max - 1}))
          ->option_text("NODES");
  const std::set<std::string> with_scale{"--scale", "--seed", "--json", "--help", "--version"};
  for (CLI::Option* other : app->get_options())
    if (!with_scale.contains(other->get_name())) scale->excludes(other);
  app->footer(footer);
  return app;
}

}  // namespace starling::kvsim
