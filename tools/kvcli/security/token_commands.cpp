#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>
#include <algorithm>

#include <filesystem>
#include <functional>

#include "backup/private_file.hpp"
#include "base/hash.hpp"
#include "kvcli/security/commands.hpp"
#include "kvcli/security/grant_words.hpp"
#include "kvcli/security/policy_report.hpp"
#include "kvcli/security/token_times.hpp"

/// user add and user rotate. A new token is on disk before its hash is sent, so no failure can lose it.
namespace starling::cli {
namespace {

std::string token_hash_of(std::string_view token) { return fmt::format("{:02x}", fmt::join(hash_token(token), "")); }

/// A new login and its destination.
struct NewLogin {
  security::Login login;
  std::string file;        ///< a new file, or "-"
  std::string replaces{};  ///< an existing file, to which `file` is renamed once the token is valid
};

/// Returns a login with a new token, which trusts what the caller's own login does.
backup::Outcome<NewLogin> new_login(const Session& session, const UserArguments& arguments) {
  const auto own = session.login();
  if (!own) return std::unexpected(own.error());
  return NewLogin{{arguments.name, api::Users::new_token(), own->ca, {}}, arguments.file};
}

/// Makes `next` replace its existing file, if that is a valid login of the user.
backup::Outcome<> stage_replacement(NewLogin& next, const api::User& user) {
  const auto present = security::read_login(next.file);
  const std::string hash = present ? token_hash_of(present->token) : "";
  const std::string target = backup::follow_links(next.file);
  const std::string staged = target + ".new";
  if (std::error_code ignored; std::filesystem::exists(staged, ignored))
    return backup::usage_error(fmt::format(
        "{0} exists, perhaps from an interrupted rotation. If 'kvcli --login {0} ring' works, rename it to {1}; "
        "otherwise delete it",
        staged, target));
  if (!present || (hash != user.token_hash && hash != user.previous_token_hash))
    return backup::usage_error(fmt::format(
        "{} exists and is not a valid login of {} in this cluster, so it is not overwritten: name a new file",
        next.file, user.name));
  next.login.ca = present->ca;
  next.login.certificate = present->certificate;
  next.login.private_key = present->private_key;
  next.replaces = target;
  next.file = staged;
  return {};
}

backup::Outcome<> print_login(const security::Login& login) {
  print_bytes(security::format_login(login));
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return {};
  return backup::file_error("standard output", "written");
}

/// Keeps the token of a change that is in doubt, and deletes that of a refused one.
ExitCode report_token_error(const NewLogin& next, const api::Error& error) {
  if (error.outcome != api::Outcome::in_doubt) {
    if (next.file != "-") unlink(next.file.c_str());
    return report_policy_error(error);
  }
  if (next.file == "-" && print_login(next.login)) return report_policy_error(error, "kvcli --login FILE ring");
  const ExitCode code = report_policy_error(error, fmt::format("kvcli --login {} ring", next.file));
  say(fmt::format("The new token is kept in {}. If it logs in, {}; otherwise delete it and repeat this command.",
                  next.file, next.replaces.empty() ? "use it" : "rename that file to " + next.replaces));
  return code;
}

ExitCode issue_token(const Session& session, const NewLogin& next, std::string_view summary,
                     const std::function<api::Result<api::PolicyReport>(const std::string& hash)>& send) {
  if (next.file != "-")
    if (const auto created = backup::create_private_file(next.file, security::format_login(next.login), next.replaces);
        !created)
      return report_file_error(created.error());
  const auto sent = send(token_hash_of(next.login.token));
  if (!sent) return report_token_error(next, sent.error());
  backup::Outcome<> delivered;
  if (next.file == "-") delivered = print_login(next.login);
  if (!next.replaces.empty()) delivered = backup::install_replacement(next.replaces, next.file);
  if (delivered && next.file != "-") {
    const std::string& file = next.replaces.empty() ? next.file : next.replaces;
    print_policy_report(session, *sent, fmt::format("{} The login is in {}.", summary, file),
                        {.user = next.login.user, .file = file});
    return ExitCode::ok;
  }
  say(summary);
  say_unaware(*sent);
  if (delivered) return ExitCode::ok;
  const ExitCode code = report_file_error(delivered.error());
  say(next.file == "-" ? "Get another token with 'kvcli user rotate'." : "The new login is in " + next.file + ".");
  return code;
}

void warn_after_rotation(const api::User& before, const UserArguments& arguments) {
  const std::uint64_t used_ms = std::max(before.last_used_ms, before.previous_last_used_ms);
  if (!arguments.keep_old && was_within(used_ms, token_in_use_for))
    say(fmt::format("Warning: a replaced token was in use {}. Its clients fail until they have the new login.",
                    relative_time(used_ms)));
  if (before.expires_ms != 0 && !arguments.expires)
    say("Warning: unlike the old token, the new one does not expire, because --expires was not given.");
}

}  // namespace

ExitCode add_user(Session& session, const UserArguments& arguments) {
  const auto next = new_login(session, arguments);
  if (!next) return report_file_error(next.error());
  const auto client = session.client();
  if (!client) return report(client.error());
  const ExitCode code =
      issue_token(session, *next, fmt::format("Added user {}.", arguments.name), [&](const std::string& hash) {
        return api::Users(**client).add({.name = arguments.name,
                                         .grants = arguments.grants,
                                         .token_hash = hash,
                                         .expires_ms = expiry_after(arguments.expires)});
      });
  if (code != ExitCode::ok) return code;
  for (const std::string& warning : bucket_warnings(arguments.grants)) say("Warning: " + warning);
  if (arguments.grants == api::Grants()) say("The user has no permissions yet: give some with 'kvcli user grant'.");
  return ExitCode::ok;
}

ExitCode rotate_token(Session& session, const UserArguments& arguments) {
  auto next = new_login(session, arguments);
  if (!next) return report_file_error(next.error());
  const auto client = session.client();
  if (!client) return report(client.error());
  const auto user = find_user(**client, arguments.name);
  if (std::error_code ignored; arguments.file != "-" && std::filesystem::is_regular_file(arguments.file, ignored)) {
    if (!user) return report(user.error());
    if (const auto staged = stage_replacement(*next, *user); !staged) return report_file_error(staged.error());
  }
  if (user && arguments.keep_old && has_passed(user->previous_expires_ms))
    if (const auto dropped = api::Users(**client).drop_old_token(*user); !dropped)
      return report_policy_error(dropped.error());
  const bool stays_valid = arguments.keep_old && !(user && has_passed(user->expires_ms));
  const std::string summary =
      fmt::format("User {} has a new token; the old one {}.", arguments.name,
                  stays_valid ? "stays valid until 'kvcli user drop-old-token'" : "is no longer valid");
  const ExitCode code = issue_token(session, *next, summary, [&](const std::string& hash) {
    return api::Users(**client).rotate(arguments.name, hash, arguments.keep_old, expiry_after(arguments.expires));
  });
  if (code == ExitCode::ok && user) warn_after_rotation(*user, arguments);
  return code;
}

}  // namespace starling::cli
