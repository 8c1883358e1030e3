#include "common/common_flags.hpp"
#include "kvcli/parsing/grammar_builder.hpp"
#include "kvcli/security/commands.hpp"

/// How the commands under `security` and `user` are written.
namespace starling::cli {
namespace {

constexpr protocol::Option expires_flag{.name = "expires",
                                        .type = protocol::Type::ttl,
                                        .since = "0.5.0",
                                        .help = "The token expires after this time",
                                        .max = protocol::ttl_ms_max,
                                        .flag = "--expires"};
constexpr protocol::Option unused_for_flag{
    .name = "unused_for",
    .type = protocol::Type::duration,
    .since = "0.5.0",
    .help = "Fail unless all members confirm that the old token has been unused for this long",
    .max = protocol::ttl_ms_max,
    .flag = "--unused-for"};

void add_grant_flags(CLI::App* command, const protocol::Method& method, api::Grants& grants) {
  add_method_flags(command, method, grants);
  for (CLI::Option* flag : {flag_of(command, protocol::read_buckets), flag_of(command, protocol::write_buckets)})
    flag->type_name("BUCKET")->description(flag->get_description() + ", '' is the default bucket");
  flag_of(command, protocol::roles)
      ->delimiter(',')
      ->check(tools::one_of({"monitor", "backup", "link", "admin"}))
      ->option_text("monitor|backup|link|admin");
}

void add_login_output(CLI::App* command, std::string& file, const std::string& help) {
  const CLI::Validator named([](const std::string& path) { return path.empty() ? "the file name is empty" : ""; }, "");
  command->add_option("-o,--output", file, help + "; '-' prints it")->required()->check(named)->option_text("FILE");
}

void add_user_commands(const Builder& build) {
  CLI::App* user = add_group(build.app, "user", "Manage users and their permissions");
  auto arguments = std::make_shared<UserArguments>();
  const auto on_user = [&](const std::string& name, const std::string& help, auto run) {
    CLI::App* command = build.command<UserArguments>(*user, name, help, arguments, run);
    // Completion offers the existing users for USER.
    command->add_option(name == "add" ? "name" : "user", arguments->name, "The user's name")->required();
    return command;
  };
  CLI::App* add = on_user("add", "Add a user and write its login file", add_user);
  add_grant_flags(add, protocol::method("user.add"), arguments->grants);
  add_login_output(add, arguments->file, "A new file for the login");
  tools::add_flag(*add, expires_flag, arguments->expires);
  build.command(*user, "list", "List the users, their permissions and their tokens' last use", list_users);
  add_grant_flags(on_user("grant", "Give a user more permissions", grant_to_user), protocol::method("user.grant"),
                  arguments->grants);
  add_grant_flags(on_user("revoke", "Take permissions from a user", revoke_from_user), protocol::method("user.revoke"),
                  arguments->grants);
  CLI::App* rotate = on_user("rotate", "Replace a user's token", rotate_token);
  add_login_output(rotate, arguments->file, "A new file for the login, or the user's present one");
  tools::add_flag(*rotate, protocol::keep_old, arguments->keep_old)
      ->description("Keep the present token valid until 'user drop-old-token'");
  tools::add_flag(*rotate, expires_flag, arguments->expires);
  CLI::App* drop = on_user("drop-old-token", "Invalidate the token that 'rotate --keep-old' kept", drop_old_token);
  tools::add_flag(*drop, unused_for_flag, arguments->unused_for);
  drop->add_flag("--yes", arguments->yes, "Do not ask for confirmation if the old token is still in use");
  on_user("remove", "Remove a user and close its connections", remove_user);
}

void add_ca_command(const Builder& build, CLI::App& security) {
  auto arguments = std::make_shared<CaArguments>();
  CLI::App* ca =
      build.command(security, "ca", "Print the certificates that other software must trust", arguments, security_ca);
  CLI::Option* host = ca->add_option("--host", arguments->hosts,
                                     "Make the CA valid for this domain, address or network (2001:db8::/48), too")
                          ->delimiter(',')
                          ->option_text("NAME");
  ca->add_flag("--unconstrained", arguments->unconstrained,
               "Make the CA valid for any name. Never install such a CA in a browser")
      ->excludes(host);
  ca->add_option("--split", arguments->directory, "Write a file for each certificate, as keytool needs")
      ->option_text("DIR");
}

void add_login_commands(const Builder& build, CLI::App& security) {
  auto arguments = std::make_shared<LoginArguments>();
  CLI::App* update =
      build.command(security, "update-login", "Make login files trust --cluster-key or --ca", arguments, update_logins);
  update->add_option("file", arguments->files, "Login files")->required();
  CLI::App* create = build.command(security, "certificate-login", "Write a login file for a client certificate",
                                   arguments, write_certificate_login);
  create->add_option("file", arguments->files, "A new file")->required()->expected(1);
  create->add_option("--certificate", arguments->certificate, "The client's certificate and intermediates, in PEM")
      ->required()
      ->option_text("FILE");
  create->add_option("--private-key", arguments->private_key, "The private key of --certificate, in PEM")
      ->required()
      ->option_text("FILE");
  for (CLI::App* command : {update, create})
    command
        ->add_option("--ca", arguments->ca,
                     "The CA that issued the nodes' certificates, or 'system' for the system's CAs")
        ->option_text("FILE");
}

}  // namespace

void add_security_commands(const Builder& build) {
  CLI::App* security = add_group(build.app, "security", "Create a cluster key, and keep login files current");
  auto key = std::make_shared<std::string>();
  build.command<std::string>(*security, "init", "Write a new cluster key", key, security_init)
      ->add_option("file", *key, "A new file; '-' prints the key")
      ->required();
  add_ca_command(build, *security);
  add_login_commands(build, *security);
  add_user_commands(build);
}

}  // namespace starling::cli
