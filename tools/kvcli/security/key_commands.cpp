#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "backup/private_file.hpp"
#include "client/credentials.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/security/commands.hpp"
#include "kvcli/security/policy_report.hpp"
#include "security/authorities.hpp"
#include "security/secret.hpp"

/// security init, update-login and certificate-login. None of them contacts a node.
namespace starling::cli {
namespace {

/// The `ca` for a login, and its name for messages.
struct LoginTrust {
  std::string ca, name;
};

/// Returns the certificates that --ca names, or else those of the session.
backup::Outcome<LoginTrust> trust_for(const Session& session, const std::string& path) {
  if (path == "system") return LoginTrust{"", "the system's authorities"};
  if (path.empty()) {
    const auto own = session.login();
    if (!own) return std::unexpected(own.error());
    LoginTrust trust{own->ca, ""};
    for (const auto& key : own->key_tokens) trust.name.append(trust.name.empty() ? "" : " and ").append(key.first);
    return trust;
  }
  const auto text = security::read_secret(path);
  const auto certificates = text ? security::split_certificates(*text) : std::unexpected(text.error());
  if (!certificates)
    return backup::local_error(fmt::format("--ca {}: {}", security::source_name(path), certificates.error().message));
  LoginTrust trust{"", security::source_name(path)};
  for (const security::TrustedCertificate& certificate : *certificates) trust.ca += certificate.pem;
  return trust;
}

bool trusts_no_cluster_key(const std::string& path) {
  const auto login = security::read_login(path);
  const auto certificates = security::split_certificates(login ? login->ca : "");
  return certificates && std::ranges::none_of(*certificates, &security::TrustedCertificate::of_cluster_key);
}

/// Returns whether the file had another `ca`.
backup::Outcome<bool> update_login(const std::string& path, const std::string& ca) {
  if (security::is_content(path)) return backup::usage_error("update-login rewrites a file: give its path");
  auto login = security::read_login(path);
  if (!login) return backup::local_error(login.error().message);
  if (login->ca == ca) return false;
  login->ca = ca;
  const auto written = backup::rewrite_file(path, security::format_login(*login));
  if (written) return true;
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
    print_as<documents::WrittenFile>(path, documents::FileFacts{.fingerprint = key->fingerprint()});
    return ExitCode::ok;
  }
  print_line(fmt::format("Wrote cluster key {} to {}.", key->fingerprint(), path));
  std::fflush(stdout);
  say("Copy it to each node and name the copy in security.cluster_key. Whoever has this file owns the cluster.");
  return ExitCode::ok;
}

ExitCode write_certificate_login(Session& session, const LoginArguments& arguments) {
  const auto trust = trust_for(session, arguments.ca);
  if (!trust) return report_file_error(trust.error());
  std::error_code ignored;
  const std::string text = security::format_login({"",
                                                   "",
                                                   trust->ca,
                                                   {},
                                                   std::filesystem::absolute(arguments.certificate, ignored),
                                                   std::filesystem::absolute(arguments.private_key, ignored)});
  if (const auto usable = client::Credentials::load({.login_text = text}, {}); !usable) {
    const std::string& message = usable.error().message;  // begins with the option's name
    return report_file_error(backup::local_error(message.substr(message.find(' ') + 1)).error());
  }
  const std::string& path = arguments.files.front();
  if (const auto created = backup::create_private_file(path, text); !created) return report_file_error(created.error());
  session.settings.format == Format::json ? print_as<documents::WrittenFile>(path)
                                          : print_line(fmt::format("The login is in {}.", path));
  return ExitCode::ok;
}

ExitCode update_logins(Session& session, const LoginArguments& arguments) {
  if (session.settings.cluster_key.empty() && arguments.ca.empty())
    return report_usage("update-login needs the certificates to trust: pass --cluster-key FILE or --ca FILE");
  const auto trust = trust_for(session, arguments.ca);
  if (!trust) return report_file_error(trust.error());
  ExitCode code = ExitCode::ok;
  for (const std::string& path : arguments.files) {
    const bool kept = arguments.ca.empty() && trusts_no_cluster_key(path);
    const auto changed = kept ? false : update_login(path, trust->ca);
    if (!changed)
      code = report_file_error(changed.error());
    else if (session.settings.format == Format::json)
      print_as<documents::WrittenFile>(path, documents::FileFacts{.changed = *changed});
    else if (kept)
      print_line(path + " still trusts your own authority; only --ca replaces that.");
    else
      print_line(fmt::format("{} {} trusts {}.", path, *changed ? "now" : "already", trust->name));
  }
  return code;
}

}  // namespace starling::cli
