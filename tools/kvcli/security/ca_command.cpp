#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "kvcli/documents/administration.hpp"
#include "kvcli/security/cluster_hosts.hpp"
#include "kvcli/security/commands.hpp"
#include "kvcli/security/policy_report.hpp"
#include "security/authorities.hpp"
#include "security/hosts.hpp"

/// security ca.
namespace starling::cli {
namespace {

using TrustedCertificates = std::vector<security::TrustedCertificate>;

backup::Outcome<std::string> constrained_ca(Session& session, const std::vector<std::string>& further_hosts) {
  const auto keys = security::read_cluster_keys(session.settings.cluster_key);
  if (!keys) return backup::local_error(keys.error().message);
  std::set<std::string> hosts{std::string(security::cluster_host_name), "localhost"};
  for (const std::string& entry : further_hosts) {
    const auto host = security::network_with_mask(entry) ? entry : security::certificate_host(entry);
    if (!host) return backup::usage_error(fmt::format("--host {}: {}", entry, host.error().message));
    hosts.insert(*host);
  }
  hosts.merge(cluster_hosts(session, security::login_from(*keys)));
  const auto ca = security::constrained_ca_pem(*keys, std::vector(hosts.begin(), hosts.end()));
  if (!ca) return backup::local_error(ca.error().message);
  say(fmt::format("This authority vouches only for private addresses and {}.", fmt::join(hosts, ", ")));
  return *ca;
}

backup::Outcome<std::string> ca_of_login(const Session& session) {
  const auto login = session.login();
  if (!login) return std::unexpected(login.error());
  if (login->ca.empty())
    return backup::local_error("the login file has no ca, so it relies on the system's trust store");
  return login->ca;
}

ExitCode write_each(const Session& session, const TrustedCertificates& certificates,
                    const std::filesystem::path& directory) {
  std::error_code ignored;  // writing fails too
  std::filesystem::create_directories(directory, ignored);
  for (const security::TrustedCertificate& certificate : certificates) {
    const std::string path = directory / fmt::format("starling-{}.pem", certificate.fingerprint);
    if (std::ofstream file(path); !(file << certificate.pem << std::flush))
      return report_file_error(backup::file_error(path, "written").error());
    session.settings.format == Format::json ? print_as<documents::WrittenFile>(path) : print_line(path);
  }
  return ExitCode::ok;
}

}  // namespace

ExitCode security_ca(Session& session, const CaArguments& arguments) {
  const bool constrains = !session.settings.cluster_key.empty() && !arguments.unconstrained;
  if (!constrains && !arguments.hosts.empty())
    return report_usage("--host signs the certificate again, which needs --cluster-key FILE");
  const auto ca = constrains ? constrained_ca(session, arguments.hosts) : ca_of_login(session);
  if (!ca) return report_file_error(ca.error());
  const auto certificates = security::split_certificates(*ca);
  if (!certificates)
    return report_file_error(backup::local_error("the login's ca: " + certificates.error().message).error());
  if (!constrains && std::ranges::any_of(*certificates, &security::TrustedCertificate::of_cluster_key))
    say("Trust this authority only for connections to the cluster: it can vouch for any site. For a browser or a "
        "shared trust store, run 'kvcli --cluster-key FILE security ca'.");
  if (!arguments.directory.empty()) return write_each(session, *certificates, arguments.directory);
  if (certificates->size() > 1)
    say("Java's keytool imports only the first of these certificates: --split DIR writes a file for each.");
  if (session.settings.format == Format::json)
    print_as<documents::Authorities>(*ca);
  else
    print_bytes(escape_for(stdout, *ca, "\n") + (ca->ends_with('\n') ? "" : "\n"));
  return ExitCode::ok;
}

}  // namespace starling::cli
