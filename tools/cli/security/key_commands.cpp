#include <fmt/format.h>
#include <unistd.h>

#include "backup/private_file.hpp"
#include "cli/security/commands.hpp"
#include "cli/security/policy_report.hpp"

/// security init, ca and update-login. None of them contacts a node.
namespace starling::cli {
namespace {

/// Returns whether the file had another `ca`.
backup::Outcome<bool> update_login(const std::string& path, const std::string& ca) {
  auto login = security::read_login(path);
  if (!login) return backup::local_error(login.error().message);
  if (login->ca == ca) return false;
  login->ca = ca;
  const std::string target = backup::follow_links(path);
  const std::string staged = fmt::format("{}.new-{}", target, getpid());
  auto written = backup::create_private_file(staged, security::format_login(*login));
  if (!written) return std::unexpected(written.error());
  written = backup::replace_private_file(target, staged);
  if (written) return true;
  unlink(staged.c_str());
  return std::unexpected(written.error());
}

}  // namespace

ExitCode security_init(Session& session, const std::string& path) {
  const auto key = security::ClusterKey::generate();
  if (!key) return report_file_error(backup::local_error(key.error().message).error());
  if (path == "-") {
    print_bytes(key->file_text());
    return std::fflush(stdout) == 0 ? ExitCode::ok
                                    : report_file_error(backup::file_error("standard output", "written").error());
  }
  if (const auto created = backup::create_private_file(path, key->file_text()); !created)
    return report_file_error(created.error());
  if (session.settings.format == Format::json) {
    print_json({{"file", json_bytes(path)}, {"fingerprint", key->fingerprint()}});
    return ExitCode::ok;
  }
  print_line(fmt::format("Wrote cluster key {} to {}.", key->fingerprint(), path));
  std::fflush(stdout);
  say("Copy it to each node and name the copy in security.cluster_key. Whoever has this file owns the cluster.");
  return ExitCode::ok;
}

ExitCode security_ca(Session& session) {
  const auto login = session.login();
  if (!login) return report_file_error(login.error());
  if (login->ca.empty())
    return report_file_error(
        backup::local_error("the login file has no ca, so it relies on the system's trust store").error());
  if (session.settings.format == Format::json)
    print_json({{"ca", json_bytes(login->ca)}});
  else
    print_bytes(escape_for(stdout, login->ca, "\n") + (login->ca.ends_with('\n') ? "" : "\n"));
  return ExitCode::ok;
}

ExitCode update_logins(Session& session, const std::vector<std::string>& paths) {
  if (session.settings.cluster_key.empty())
    return report_usage("update-login takes the certificates from the cluster key: pass --cluster-key FILE");
  const auto keys = security::read_cluster_keys(session.settings.cluster_key);
  if (!keys) return report_file_error(backup::local_error(keys.error().message).error());
  ExitCode code = ExitCode::ok;
  for (const std::string& path : paths) {
    const auto changed = update_login(path, security::ca_pem(*keys));
    if (!changed)
      code = report_file_error(changed.error());
    else if (session.settings.format == Format::json)
      print_json({{"file", json_bytes(path)}, {"changed", *changed}});
    else
      print_line(fmt::format("{} {} trusts {}.", path, *changed ? "now" : "already", security::fingerprints(*keys)));
  }
  return code;
}

}  // namespace starling::cli
