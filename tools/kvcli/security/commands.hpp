#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "kvcli/output/exit_code.hpp"
#include "kvcli/session/session.hpp"
#include "starling/users.hpp"

/// The commands under `security` and `user`.
namespace starling::cli {

struct CaArguments {
  std::vector<std::string> hosts;
  std::string directory;
  bool unconstrained{};
};

struct LoginArguments {
  std::vector<std::string> files;
  std::string ca;  ///< a path or "system"; empty for the session's
  std::string certificate, private_key;
};

ExitCode security_init(Session& session, const std::string& path);
ExitCode security_ca(Session& session, const CaArguments& arguments);
ExitCode update_logins(Session& session, const LoginArguments& arguments);
ExitCode write_certificate_login(Session& session, const LoginArguments& arguments);

struct UserArguments {
  std::string name;
  api::Grants grants;
  std::string file;  ///< for the login; "-": standard output
  bool keep_old{};
  std::optional<std::chrono::milliseconds> expires;  ///< zero: never
  std::optional<std::chrono::milliseconds> unused_for;
  bool yes{};
};

ExitCode list_users(Session& session, api::Client& client);
ExitCode grant_to_user(Session& session, api::Client& client, const UserArguments& arguments);
ExitCode revoke_from_user(Session& session, api::Client& client, const UserArguments& arguments);
ExitCode drop_old_token(Session& session, api::Client& client, const UserArguments& arguments);
ExitCode remove_user(Session& session, api::Client& client, const UserArguments& arguments);
ExitCode add_user(Session& session, const UserArguments& arguments);
ExitCode rotate_token(Session& session, const UserArguments& arguments);

/// Returns the user as the session's node knows it, or `not_found`.
api::Result<api::User> find_user(api::Client& client, const std::string& name);

struct Builder;

/// The commands of `security` and `user`.
void add_security_commands(const Builder& build);

}  // namespace starling::cli
