#include "common_flags.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

namespace starling::tools {
namespace {

/// The number that a word begins with, and what follows it.
std::optional<std::pair<std::uint64_t, std::string_view>> number_in(std::string_view word) {
  std::uint64_t number = 0;
  const auto [end, wrong] = std::from_chars(word.data(), word.data() + word.size(), number);
  if (wrong != std::errc()) return {};
  return std::pair(number, word.substr(static_cast<std::size_t>(end - word.data())));
}

std::optional<api::Level> level_of(std::string_view word) {
  if (word == "one") return api::Level::one();
  if (word == "quorum") return api::Level::quorum();
  if (word == "all") return api::Level::all();
  const auto number = number_in(word);
  if (!number || !number->second.empty() || number->first == 0 || number->first > UINT32_MAX) return {};
  return api::Level::number(static_cast<std::uint32_t>(number->first));
}

std::optional<std::chrono::milliseconds> duration_of(std::string_view word) {
  constexpr std::pair<std::string_view, std::uint64_t> units[]{
      {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
  constexpr std::uint64_t most = std::uint64_t{1} << 40;  // decades
  const auto number = number_in(word);
  if (!number || number->first > most) return {};
  std::string_view unit = number->second;
  unit.remove_prefix(std::min(unit.find_first_not_of(' '), unit.size()));
  for (const auto& [name, ms] : units)
    if (unit == name && number->first <= INT64_MAX / ms) return std::chrono::milliseconds(number->first * ms);
  return {};
}

CLI::Validator check(std::function<bool(const std::string&)> good, const std::string& wanted) {
  return {[good = std::move(good), wanted](const std::string& word) {
            return good(word) ? "" : "'" + word + "' is " + wanted;
          },
          ""};
}

}  // namespace

CLI::Option* add_level(CLI::App& app, const std::string& names, api::Level& into, const std::string& help) {
  const auto set = [&into](const std::string& word) { into = level_of(word).value(); };
  return app.add_option_function<std::string>(names, set, help)
      ->check(check([](const std::string& word) { return level_of(word).has_value(); },
                    "not one, quorum, all or a number of replicas"))
      ->option_text("one|quorum|all|N");
}

CLI::Option* add_level(CLI::App& app, const std::string& names, std::optional<api::Level>& into,
                       const std::string& help) {
  const auto set = [&into](const std::string& word) { into = level_of(word).value_or(api::Level()); };
  return app.add_option_function<std::string>(names, set, help)
      ->check(check([](const std::string& word) { return word == "default" || level_of(word); },
                    "not one, quorum, all, default or a number of replicas"))
      ->option_text("one|quorum|all|default|N");
}

CLI::Option* add_ttl(CLI::App& app, std::optional<std::chrono::milliseconds>& into, const std::string& help) {
  using namespace std::chrono_literals;
  const auto set = [&into](const std::string& word) { into = duration_of(word).value_or(0ms); };
  return app.add_option_function<std::string>("--ttl", set, help)
      ->check(check([](const std::string& word) { return word == "never" || duration_of(word) > 0ms; },
                    "neither 'never' nor a positive time with its unit, like 30s, 10m, 12h or 7d"))
      ->option_text("TIME|never");
}

CLI::Option* add_duration(CLI::App& app, const std::string& names, std::chrono::milliseconds& into,
                          const std::string& help) {
  const auto set = [&into](const std::string& word) { into = duration_of(word).value(); };
  return app.add_option_function<std::string>(names, set, help)
      ->check(check([](const std::string& word) { return duration_of(word).has_value(); },
                    "not a time with its unit, like 500ms, 5s or 2m"));
}

void add_login(CLI::App& app, std::string& login, std::string& cluster_key) {
  CLI::Option* file = app.add_option("--login", login, "Log in to a secured cluster with this file; or STARLING_LOGIN")
                          ->option_text("FILE");
  app.add_option("--cluster-key", cluster_key, "Log in as an administrator with the cluster's key file")
      ->option_text("FILE")
      ->excludes(file);
}

void add_zone(CLI::App& app, std::string& zone) {
  app.add_option("--zone", zone, "Prefer the nodes of this zone; or STARLING_ZONE")
      ->option_text("NAME")
      ->envname("STARLING_ZONE");
}

CLI::Validator one_of(const std::vector<std::string>& words) {
  return check([words](const std::string& word) { return std::ranges::find(words, word) != words.end(); },
               "none of " + CLI::detail::join(words, ", "));
}

CLI::Validator whole_number(std::uint64_t least) {
  const auto good = [least](const std::string& word) {
    const auto number = number_in(word);
    return number && number->second.empty() && number->first >= least;
  };
  return check(good, "not a whole number from " + std::to_string(least) + " up");
}

}  // namespace starling::tools
