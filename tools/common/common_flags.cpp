#include "common/common_flags.hpp"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <optional>
#include <utility>

#include "base/duration_text.hpp"
#include "base/host_port.hpp"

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

CLI::Validator check(std::function<bool(const std::string&)> good, const std::string& wanted) {
  return {[good = std::move(good), wanted](const std::string& word) {
            return good(word) ? "" : "'" + word + "' is " + wanted;
          },
          ""};
}

}  // namespace

CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, bool& into) {
  return app.add_flag(std::string(option.flag), into, std::string(option.help));
}

CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::optional<bool>& into) {
  if (option.type == protocol::Type::flag)
    return app.add_flag_callback(std::string(option.flag), [&into] { into = true; }, std::string(option.help));
  const std::vector<std::string> choices(option.choices.begin(), option.choices.end());
  return add_flag(app, option, [&into, &option](const std::string& word) { into = word == option.choices[0]; })
      ->check(one_of(choices))
      ->option_text(CLI::detail::join(choices, "|"));
}

CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::set<std::string>& into) {
  return app.add_option(std::string(option.flag), CLI::callback_t(), std::string(option.help) + "; repeatable")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->each([&into](const std::string& value) { into.insert(value); });
}

CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::function<void(std::string)> set) {
  return app.add_option_function<std::string>(std::string(option.flag), std::move(set), std::string(option.help))
      ->type_name(option.type == protocol::Type::opaque ? "BASE64" : "TEXT");
}

CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::function<void(std::uint64_t)> set) {
  return add_flag(app, option, [set = std::move(set)](const std::string& word) { set(number_in(word).value().first); })
      ->check(whole_number(option.min, option.max))
      ->type_name("N");
}

CLI::Option* add_flag(CLI::App& app, const protocol::Option& option,
                      std::function<void(std::chrono::milliseconds)> set) {
  using std::chrono::milliseconds;
  const bool ttl = option.type == protocol::Type::ttl;  // whose zero is written "never"
  const milliseconds least(ttl ? 1 : option.min), most(option.max);
  const auto is_time = [=](const std::string& word) {
    return (ttl && word == "never") || parse_duration_text(word) >= least;
  };
  const auto time_of = [](const std::string& word) { return parse_duration_text(word).value_or(milliseconds()); };
  return add_flag(app, option, [set = std::move(set), time_of](const std::string& word) { set(time_of(word)); })
      ->check(check(is_time, std::string(ttl ? "neither 'never' nor" : "not") +
                                 " a positive time with its unit, like 30s, 10m, 1h30m or 7d"))
      ->check(check([=](const std::string& word) { return time_of(word) <= most; },
                    "more than " + std::to_string(option.max) + "ms"))
      ->option_text(ttl ? "TIME|never" : "TIME");
}

CLI::Option* add_flag(CLI::App& app, const protocol::Option& option, std::function<void(api::Level)> set) {
  const bool clears = option.type == protocol::Type::level_or_default;
  return add_flag(app, option,
                  [set = std::move(set)](const std::string& word) { set(level_of(word).value_or(api::Level())); })
      ->check(check([=](const std::string& word) { return (clears && word == "default") || level_of(word); },
                    std::string("not one, quorum, all") + (clears ? ", default" : "") + " or a number of replicas"))
      ->option_text(clears ? "one|quorum|all|default|N" : "one|quorum|all|N");
}

CLI::Option* add_duration(CLI::App& app, const std::string& names, std::chrono::milliseconds& into,
                          const std::string& help) {
  const auto set = [&into](const std::string& word) { into = parse_duration_text(word).value(); };
  return app.add_option_function<std::string>(names, set, help)
      ->check(check([](const std::string& word) { return parse_duration_text(word).has_value(); },
                    "not a time with its unit, like 500ms, 5s, 1h30m or 7d"));
}

CLI::Option* as_node_list(CLI::Option* option) {
  return option->delimiter(',')->envname("STARLING_NODE")->transform([](const std::string& address) {
    return with_port(address, standard_client_port);
  });
}

void add_login(CLI::App& app, std::string& login, std::string& cluster_key) {
  CLI::Option* file =
      app.add_option("--login", login, "Log in with this file or its content; or STARLING_LOGIN")->option_text("FILE");
  app.add_option("--cluster-key", cluster_key, "Log in as an administrator with this key; or STARLING_CLUSTER_KEY")
      ->option_text("FILE")
      ->excludes(file);
  // The variable is only a default, so that a login is never replaced by the administrator's.
  const char* key = std::getenv("STARLING_CLUSTER_KEY");
  const char* user = std::getenv("STARLING_LOGIN");
  if (key != nullptr && (user == nullptr || *user == '\0')) cluster_key = key;
  file->each([&cluster_key](const std::string&) { cluster_key.clear(); });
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

CLI::Validator whole_number(std::uint64_t least, std::uint64_t most) {
  const auto good = [least, most](const std::string& word) {
    const auto number = number_in(word);
    return number && number->second.empty() && number->first >= least && number->first <= most;
  };
  return check(good, "not a whole number from " + std::to_string(least) +
                         (most == UINT64_MAX ? " up" : " to " + std::to_string(most)));
}

}  // namespace starling::tools
