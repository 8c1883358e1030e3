#include <fmt/format.h>

#include <fmt/ranges.h>
#include <unistd.h>
#include <algorithm>

#include "kvcli/documents/administration.hpp"
#include "kvcli/output/agreement.hpp"
#include "kvcli/security/commands.hpp"
#include "kvcli/security/grant_words.hpp"
#include "kvcli/security/policy_report.hpp"
#include "kvcli/security/token_times.hpp"

/// user list, grant, revoke and remove.
namespace starling::cli {
namespace {

/// Names a removed user's consumers and links, which hold back tombstones.
void name_what_it_leaves(const std::string& user, const std::vector<api::LinkStatus>& links) {
  for (const api::LinkStatus& link : links) {
    if (link.user != user) continue;
    if (link.direction == "feed")
      say(fmt::format(
          "{0} owns the feed's consumer '{1}', for which deletes are still kept: run 'kvcli feed remove {1}', "
          "or 'kvcli feed add {1} --user USER'.",
          user, link.name));
    else
      say(
          fmt::format("The site '{1}' pulls as {0}, and cannot any more: give it another login with 'kvcli link set' "
                      "there, or run 'kvcli link remove {1} --direction to' here.",
                      user, link.name));
  }
}

bool has_valid_old_token(const api::User& user) {
  return !user.previous_token_hash.empty() && !has_passed(user.previous_expires_ms);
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
  print_policy_report(session, report, summary, {.user = name, .warnings = &warnings});
  for (const std::string& warning : warnings) say("Warning: " + warning);
  return ExitCode::ok;
}

api::Result<api::User> user_named(const api::Result<api::UserList>& list, const std::string& name) {
  if (!list) return list.error();
  const auto found = std::ranges::find(list->users, name, &api::User::name);
  if (found != list->users.end()) return *found;
  return api::Error{.code = api::ErrorCode::not_found,
                    .message = fmt::format("there is no user '{}': see 'kvcli user list'", name)};
}

std::string last_use_text(std::uint64_t unix_ms, const api::UserList& list) {
  return unix_ms != 0 ? relative_time(unix_ms) : list.unreported.empty() ? "not seen" : "unknown";
}

std::string old_token_text(const api::User& user, const api::UserList& list) {
  if (user.previous_token_hash.empty()) return "";
  if (!has_valid_old_token(user)) return "(the previous token has expired)";
  return fmt::format("(the previous token is still valid) last used: {}, expires: {}",
                     last_use_text(user.previous_last_used_ms, list), relative_time(user.previous_expires_ms));
}

/// Refuses, asks or warns if the user's old token may be in use. Scripts without --unused-for go on, as they always
/// did.
ExitCode check_old_token(const api::User& user, const api::UserList& list, const UserArguments& arguments) {
  const bool used = was_within(user.previous_last_used_ms, arguments.unused_for.value_or(token_in_use_for));
  if (!has_valid_old_token(user) || (!used && list.unreported.empty())) return ExitCode::ok;
  const std::string doubt =
      used ? fmt::format("the old token of {} was in use {}", user.name, relative_time(user.previous_last_used_ms))
           : fmt::format("the old token of {} may be in use on {}", user.name, fmt::join(list.unreported, ", "));
  if (arguments.unused_for) {
    say(fmt::format("kvcli: {}. Nothing was changed.", doubt));
    return ExitCode::error;
  }
  say(fmt::format("Warning: {}. Clients that still have it will fail.", doubt));
  return arguments.yes || isatty(STDIN_FILENO) == 0 || isatty(STDERR_FILENO) == 0 ? ExitCode::ok : ask_to_go_on();
}

}  // namespace

api::Result<api::User> find_user(api::Client& client, const std::string& name) {
  return user_named(api::Users(client).report(), name);
}

ExitCode list_users(Session& session, api::Client& client) {
  const auto list = api::Users(client).report();
  if (!list) return report(list.error());
  Table table({"NAME", "PERMISSIONS", "LAST USED", "EXPIRES", ""});
  for (const api::User& user : list->users) {
    if (session.settings.format == Format::json) print_as<documents::UserLine>(user, has_valid_old_token(user));
    if (session.settings.format == Format::raw) print_line(user.name);
    const std::string flags = grant_flags(user.grants);
    table.add({user.name, flags.empty() ? "none" : flags, last_use_text(user.last_used_ms, *list),
               (has_passed(user.expires_ms) ? "expired " : "") + relative_time(user.expires_ms),
               old_token_text(user, *list)});
  }
  if (session.settings.format == Format::table)
    list->users.empty() ? say("There are no users. Add one with 'kvcli user add'.") : table.print();
  if (!list->users.empty() && !list->unreported.empty())
    say(fmt::format("Not reported by {}: a token may have been used there more recently.",
                    fmt::join(list->unreported, ", ")));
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
  const auto list = api::Users(client).report();
  const auto user = user_named(list, arguments.name);
  if (!user) return report(user.error());
  if (const ExitCode code = check_old_token(*user, *list, arguments); code != ExitCode::ok) return code;
  api::Result<api::PolicyReport> dropped = api::PolicyReport();
  // A node that has not heard of the rotation would name the old token as the present one.
  if (!user->previous_token_hash.empty()) dropped = api::Users(client).drop_old_token(*user);
  if (!dropped) return report_policy_error(dropped.error());
  print_policy_report(session, *dropped,
                      dropped->changed ? fmt::format("Only the newest token of {} is valid now.", user->name)
                                       : fmt::format("User {} has no old token. Nothing was changed.", user->name),
                      {.user = user->name});
  return ExitCode::ok;
}

ExitCode remove_user(Session& session, api::Client& client, const UserArguments& arguments) {
  const auto status = client.status();  // an administrator who removes itself could not ask afterwards
  const auto removed = api::Users(client).remove(arguments.name);
  if (!removed) return report_policy_error(removed.error());
  print_policy_report(session, *removed,
                      removed->changed ? fmt::format("Removed user {}.", arguments.name)
                                       : fmt::format("There is no user {}. Nothing was changed.", arguments.name),
                      {.user = arguments.name});
  if (status) name_what_it_leaves(arguments.name, status->links);
  if (!removed->unaware.empty())
    say("Until those members have the removal, start no other from a snapshot without --restored: the user could "
        "return.");
  return ExitCode::ok;
}

}  // namespace starling::cli
