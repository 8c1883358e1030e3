#include <fmt/format.h>

#include <algorithm>

#include "cli/security/commands.hpp"
#include "cli/security/grant_words.hpp"
#include "cli/security/policy_report.hpp"

/// user list, grant, revoke and remove.
namespace starling::cli {
namespace {

Json json_user(const api::User& user) {
  const api::Grants& grants = user.grants;
  return {{"name", user.name},
          {"read", json_values(std::vector(grants.read.begin(), grants.read.end()))},
          {"write", json_values(std::vector(grants.write.begin(), grants.write.end()))},
          {"read_all", grants.read_all},
          {"write_all", grants.write_all},
          {"roles", grants.roles},
          {"old_token_valid", !user.previous_token_hash.empty()}};
}

ExitCode refuse_no_grants() {
  return report_usage(
      "no permission is named: pass --read BUCKET, --write BUCKET, --read-all, --write-all or --role ROLE");
}

/// Prints the outcome of a grant or revoke, with the user's resulting grants.
ExitCode print_grants_change(Session& session, api::Client& client, const std::string& name,
                             const api::PolicyReport& report, const std::vector<std::string>& warnings) {
  std::string summary = report.changed ? fmt::format("Changed user {}.", name) : "Nothing was changed.";
  if (const auto user = find_user(client, name)) {  // fails for an admin who has just given up that role
    const std::string flags = grant_flags(user->grants);
    summary += fmt::format(" {} has {}", name, flags.empty() ? "no permissions" : flags);
  }
  print_policy_report(session, report, summary, {{"user", name}, {"warnings", json_values(warnings)}});
  for (const std::string& warning : warnings) say("Warning: " + warning);
  return ExitCode::ok;
}

}  // namespace

api::Result<api::User> find_user(api::Client& client, const std::string& name) {
  auto users = api::Users(client).list();
  if (!users) return std::move(users).error();
  const auto found = std::ranges::find(*users, name, &api::User::name);
  if (found != users->end()) return std::move(*found);
  return api::Error{.code = api::ErrorCode::not_found,
                    .message = fmt::format("there is no user '{}': see 'kvcli user list'", name)};
}

ExitCode list_users(Session& session, api::Client& client) {
  const auto users = api::Users(client).list();
  if (!users) return report(users.error());
  Table table({"NAME", "PERMISSIONS", ""});
  for (const api::User& user : *users) {
    if (session.settings.format == Format::json) print_json(json_user(user));
    if (session.settings.format == Format::raw) print_line(user.name);
    const std::string flags = grant_flags(user.grants);
    table.add({user.name, flags.empty() ? "none" : flags,
               user.previous_token_hash.empty() ? "" : "(the previous token is still valid)"});
  }
  if (session.settings.format != Format::table) return ExitCode::ok;
  users->empty() ? say("There are no users. Add one with 'kvcli user add'.") : table.print();
  return ExitCode::ok;
}

ExitCode grant_to_user(Session& session, api::Client& client, const UserArguments& arguments) {
  if (arguments.grants == api::Grants()) return refuse_no_grants();
  const auto granted = api::Users(client).grant(arguments.name, arguments.grants);
  if (!granted) return report_policy_error(granted.error());
  return print_grants_change(session, client, arguments.name, *granted, bucket_warnings(arguments.grants));
}

ExitCode revoke_from_user(Session& session, api::Client& client, const UserArguments& arguments) {
  if (arguments.grants == api::Grants()) return refuse_no_grants();
  const auto before = find_user(client, arguments.name);  // only for the warnings: the node may be behind
  const auto revoked = api::Users(client).revoke(arguments.name, arguments.grants);
  if (!revoked) return report_policy_error(revoked.error());
  return print_grants_change(session, client, arguments.name, *revoked,
                             before ? revoke_warnings(*before, arguments.grants) : std::vector<std::string>());
}

ExitCode drop_old_token(Session& session, api::Client& client, const UserArguments& arguments) {
  const auto user = find_user(client, arguments.name);
  if (!user) return report(user.error());
  api::Result<api::PolicyReport> dropped = api::PolicyReport();
  // A node that has not heard of the rotation would name the old token as the present one.
  if (!user->previous_token_hash.empty()) dropped = api::Users(client).rotate(user->name, user->token_hash);
  if (!dropped) return report_policy_error(dropped.error());
  print_policy_report(session, *dropped,
                      dropped->changed ? fmt::format("Only the newest token of {} is valid now.", user->name)
                                       : fmt::format("User {} has no old token. Nothing was changed.", user->name),
                      {{"user", user->name}});
  return ExitCode::ok;
}

ExitCode remove_user(Session& session, api::Client& client, const UserArguments& arguments) {
  const auto removed = api::Users(client).remove(arguments.name);
  if (!removed) return report_policy_error(removed.error());
  print_policy_report(session, *removed,
                      removed->changed ? fmt::format("Removed user {}.", arguments.name)
                                       : fmt::format("There is no user {}. Nothing was changed.", arguments.name),
                      {{"user", arguments.name}});
  return ExitCode::ok;
}

}  // namespace starling::cli
