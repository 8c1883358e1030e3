// The commands that change links, homes and consumers.

#include <fmt/format.h>

#include <algorithm>

#include "base/host_port.hpp"
#include "kvcli/security/policy_report.hpp"
#include "kvcli/sites/commands.hpp"

namespace starling::cli {
namespace {

Result<api::LinkSource> read_link_source(const LinkArguments& arguments) {
  api::LinkSource source;
  for (const std::string& address : arguments.addresses)
    source.addresses.push_back(with_port(address, standard_client_port));
  if (arguments.login.empty()) return source;
  const auto login = security::read_login(arguments.login);
  if (!login) return std::unexpected(login.error());
  if (!login->certificate.empty())
    return fail(ErrorCode::invalid,
                "a link logs in with a token, not with a client certificate: run 'kvcli user add NAME --role link -o "
                "FILE' at the other site");
  source.login_text = security::format_login(*login);
  return source;
}

/// Prints a result that has warnings.
ExitCode print_link_result(const Session& session, const auto& result, std::string_view summary) {
  if (session.settings.format == Format::json) {
    print_json(json_of(result));
    return ExitCode::ok;
  }
  print_line(summary);
  for (const std::string& warning : result.warnings) print_line("Warning: " + warning);
  return ExitCode::ok;
}

/// Also shows where the homes are after the command.
ExitCode print_with_homes(const Session& session, api::Client& client, const auto& result, std::string_view summary) {
  print_link_result(session, result, summary);
  if (session.settings.format == Format::json) return ExitCode::ok;
  if (const auto status = client.status()) print_homes(status->homes);
  return ExitCode::ok;
}

ExitCode print_link_change(const Session& session, const api::Result<api::PolicyReport>& done,
                           std::string_view summary) {
  if (!done) return report_policy_error(done.error(), "kvcli link list");
  print_policy_report(session, *done, summary);
  return ExitCode::ok;
}

bool has_home_elsewhere(api::Client& client) {
  const auto status = client.status();
  return status && std::ranges::any_of(status->homes, [](const auto& home) { return home.site != "here"; });
}

}  // namespace

api::Links links_of(const Session& session, api::Client& client) {
  const Settings& settings = session.settings;
  return api::Links(client, settings.timeout_chosen ? std::optional(settings.timeout) : std::nullopt);
}

ExitCode report_link_error(const api::Error& error) {
  const bool in_doubt = error.outcome == api::Outcome::in_doubt;
  if (error.code == api::ErrorCode::connection_lost && !in_doubt) return report(error);
  say(fmt::format("kvcli: {} ({})", error.message, api::name_of(error.code)));
  if (in_doubt) say("The command may have taken effect: check 'kvcli link list'. It is safe to repeat.");
  return exit_code_of(error);
}

ExitCode add_link(Session& session, api::Client& client, const LinkArguments& arguments) {
  const auto source = read_link_source(arguments);
  if (!source) return report_usage("--link-login: " + source.error().message);
  const auto added = links_of(session, client).add(arguments.name, *source, arguments.home, arguments.force);
  if (!added) return report_link_error(added.error());
  return print_with_homes(session, client, *added,
                          fmt::format("This cluster {} pulls from {}, which knows it as {}.",
                                      added->changed ? "now" : "already", arguments.name, added->consumer));
}

ExitCode set_link(Session& session, api::Client& client, const LinkArguments& arguments) {
  if (arguments.addresses.empty() && arguments.login.empty())
    return report_usage("give new addresses or --link-login after 'link set SITE'");
  const auto source = read_link_source(arguments);
  if (!source) return report_usage("--link-login: " + source.error().message);
  const auto set = links_of(session, client).set(arguments.name, *source);
  if (!set) return report_link_error(set.error());
  return print_link_result(session, *set,
                           set->changed ? "The link is changed." : "The link had these settings already.");
}

ExitCode suspend_link(Session& session, api::Client& client, const LinkArguments& arguments) {
  return print_link_change(session, api::Links(client).suspend(arguments.name, arguments.direction),
                           fmt::format("Paused until 'kvcli link resume {}'.", arguments.name));
}

ExitCode resume_link(Session& session, api::Client& client, const LinkArguments& arguments) {
  const auto done = links_of(session, client).resume(arguments.name, arguments.direction, arguments.force);
  return print_link_change(session, done, done && done->changed ? "Resumed." : "Nothing was paused at this site.");
}

ExitCode remove_link(Session& session, api::Client& client, const LinkArguments& arguments) {
  const bool had_copies = has_home_elsewhere(client);
  const auto done = api::Links(client).remove(arguments.name, arguments.direction);
  if (done && !done->changed)
    return report(
        {.code = api::ErrorCode::not_found,
         .message = fmt::format("there is no such link with '{}'; 'kvcli link list' shows them", arguments.name)});
  std::string summary = fmt::format("Removed here. If {} still runs, remove the link there too", arguments.name);
  if (!arguments.direction.empty())
    summary += arguments.direction == "from" ? ", with --direction to" : ", with --direction from";
  summary += ".";
  if (done && had_copies && !has_home_elsewhere(client))
    summary +=
        " This cluster now writes all its atomic keys itself. Their former home does so too, so the two can grant "
        "the same lock.";
  return print_link_change(session, done, summary);
}

ExitCode promote_site(Session& session, api::Client& client, const LinkArguments& arguments) {
  api::PromoteOptions options = arguments.promotion;
  if (options.buckets.empty() && !options.all && options.from.empty()) {
    if (!session.settings.bucket_chosen)
      return report_usage("name the buckets to promote, or give --all or --from SITE");
    options.buckets = {session.settings.bucket};
  }
  const auto promoted = links_of(session, client).promote(options);
  if (!promoted) return report_link_error(promoted.error());
  if (!promoted->changed && !options.from.empty())
    return print_link_result(session, *promoted,
                             fmt::format("No bucket has its home at {}, as far as this site knows.", options.from));
  if (!promoted->changed) return print_link_result(session, *promoted, "This site was the home already.");
  return print_with_homes(
      session, client, *promoted,
      promoted->forced ? "This site is now the home, by force." : "This site is now the home. No write was lost.");
}

ExitCode add_consumer(Session& session, api::Client& client, const LinkArguments& arguments) {
  std::set<std::string> buckets(std::from_range, arguments.buckets);
  if (session.settings.bucket_chosen) buckets.insert(session.settings.bucket);
  auto done = api::Links(client).add_consumer(arguments.name, arguments.user, buckets);
  // Scripts have always been allowed to pass --bucket, also where it cannot limit the consumer.
  if (!done && done.error().code == api::ErrorCode::invalid && arguments.buckets.empty() && !buckets.empty()) {
    const api::Error refusal = done.error();
    done = api::Links(client).add_consumer(arguments.name, arguments.user);
    if (done) say(fmt::format("kvcli: --bucket has no effect here ({})", refusal.message));
  }
  return print_link_change(session, done,
                           fmt::format("Deletes are kept until the consumer {} has read them.", arguments.name));
}

ExitCode remove_consumer(Session& session, api::Client& client, const LinkArguments& arguments) {
  const auto done = api::Links(client).remove_consumer(arguments.name);
  if (done && !done->changed)
    return report(
        {.code = api::ErrorCode::not_found,
         .message = fmt::format("the feed has no consumer '{}'; 'kvcli feed list' shows them", arguments.name)});
  return print_link_change(session, done, "The consumer is removed.");
}

}  // namespace starling::cli
