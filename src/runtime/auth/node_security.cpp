#include "runtime/auth/node_security.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/address_kind.hpp"
#include "base/host_port.hpp"
#include "runtime/auth/secured_mark.hpp"

namespace starling::runtime {

namespace {

constexpr Duration reread_period = 2s;
/// A lasting problem is logged again after this time.
constexpr Duration reminder_period = 24h;

/// Returns the names and addresses that the node's own certificate lists.
std::vector<std::string> certified_hosts(const Settings& settings, const Endpoints& endpoints, std::string host) {
  std::vector<std::string> hosts = endpoint_host_names(settings);
  hosts.push_back(std::move(host));
  std::ranges::copy(settings.http.allowed_hosts, std::back_inserter(hosts));
  if (const auto http = parse_host_port(settings.announce.http)) hosts.push_back(http->host);
  for (const Address& address : {endpoints.client.announced, endpoints.client.listens, endpoints.peer.announced,
                                 endpoints.http, endpoints.redis}) {
    if (!address || is_wildcard(address)) continue;
    std::string text = to_string(address);
    text.erase(text.rfind(':'));
    std::erase_if(text, [](char c) { return c == '[' || c == ']'; });
    if (std::ranges::count(hosts, text) == 0) hosts.push_back(std::move(text));
  }
  return hosts;
}

bool listens_beyond_loopback(const Endpoints& endpoints) {
  return std::ranges::any_of(std::initializer_list<Address>{endpoints.client.listens, endpoints.peer.listens,
                                                            endpoints.http, endpoints.text, endpoints.redis},
                             [](const Address& address) { return address && !is_loopback(address); });
}

}  // namespace

Result<> NodeSecurity::start(const Settings& settings, const Endpoints& endpoints, NodeId self, std::string host) {
  auto credentials = Credentials::load(settings, self, certified_hosts(settings, endpoints, std::move(host)));
  if (!credentials) return std::unexpected(std::move(credentials.error()));
  auto audit_file = AuditLog::open(settings.security.audit_log);
  if (!audit_file) return std::unexpected(std::move(audit_file.error()));
  if (auto marked = set_secured_mark(settings); !marked) return marked;
  credentials_ = *std::move(credentials);
  audit_.use(*std::move(audit_file));
  settings_ = settings;
  endpoints_ = endpoints;
  was_secured_ = credentials_.mode() == SecurityMode::secured || is_marked_secured(settings);
  log_mode();
  log_new_problems();
  return {};
}

void NodeSecurity::move_to(const Endpoints& endpoints, std::string host) {
  endpoints_ = endpoints;
  if (auto issued = credentials_.certify(certified_hosts(settings_, endpoints, std::move(host))); !issued)
    log_.error("the node's certificate lacks its new address until a restart: " + issued.error().message);
}

Result<> NodeSecurity::update(const Settings& settings) {
  const SecurityMode before = credentials_.mode();
  if (was_secured_ && mode_of(settings) == SecurityMode::open) {
    if (auto allowed = check_secured_mark(settings); !allowed) return allowed;
    return fail(ErrorCode::invalid, "this node has run secured: removing security.cluster_key needs a restart");
  }
  if (mode_of(settings) == SecurityMode::open && !settings.listen.insecure && listens_beyond_loopback(endpoints_))
    return fail(ErrorCode::invalid,
                "this node listens beyond loopback, so it needs security.cluster_key or listen.insecure = true");
  const bool moves_audit_log = settings.security.audit_log != settings_.security.audit_log;
  auto audit_file = AuditLog::open(moves_audit_log ? settings.security.audit_log : "");
  if (!audit_file) return std::unexpected(std::move(audit_file.error()));
  if (auto updated = credentials_.update(settings, [&] { return set_secured_mark(settings); }); !updated)
    return updated;
  if (moves_audit_log) audit_.use(*std::move(audit_file));
  settings_ = settings;
  was_secured_ = was_secured_ || credentials_.mode() == SecurityMode::secured;
  if (credentials_.mode() != before) log_mode();
  log_new_problems();
  return {};
}

void NodeSecurity::reopen_audit_log() {
  auto file = AuditLog::open(settings_.security.audit_log);
  if (!file) return log_.error(file.error().message + ". Auditing continues in the previous file");
  audit_.use(*std::move(file));
}

void NodeSecurity::tick() {
  const Instant now = loop_.now();
  audit_.tick(now);
  if (now < next_refresh_) return;
  next_refresh_ = now + reread_period;
  for (const std::string& message : credentials_.refresh()) log_.announce(message);
  log_new_problems();
}

bool NodeSecurity::apply_to(gateway::Access& access) const {
  std::vector<TokenHash> tokens;
  for (const security::ClusterKey& key : credentials_.keys()) tokens.push_back(hash_token(key.admin_token()));
  const bool tokens_changed = access.set_key_tokens(std::move(tokens));
  return access.set_mode(credentials_.mode()) || tokens_changed;
}

void NodeSecurity::log_mode() const {
  if (credentials_.mode() == SecurityMode::open) return;
  log_.announce(fmt::format("{} with the cluster key {}",
                            credentials_.mode() == SecurityMode::secured ? "secured" : "accepts TLS besides plain",
                            fingerprints(credentials_.keys())));
}

void NodeSecurity::log_new_problems() {
  if (loop_.now() >= next_reminder_) {
    next_reminder_ = loop_.now() + reminder_period;
    logged_.clear();
  }
  std::set<std::string> present;
  for (const auto& list : {problems(), warnings()})
    for (const port::Problem& problem : list) {
      if (!logged_.contains(problem.what)) log_.warning(fmt::format("{}; {}", problem.what, problem.advice));
      present.insert(problem.what);
    }
  logged_ = std::move(present);
}

std::vector<port::Problem> NodeSecurity::problems() const {
  std::vector<port::Problem> problems = credentials_.problems(seconds_now());
  if (was_secured_ && credentials_.mode() == SecurityMode::mixed)
    problems.push_back({"this node was secured, but listen.insecure lets anybody in again without TLS or a login",
                        "remove listen.insecure and reload"});
  return problems;
}

std::vector<port::Problem> NodeSecurity::warnings() const {
  std::vector<port::Problem> warnings = credentials_.warnings();
  const SecurityMode mode = credentials_.mode();
  if (mode != SecurityMode::secured && listens_beyond_loopback(endpoints_))
    warnings.push_back(
        {"plain connections are allowed beyond loopback: whoever reaches a port can read and change all "
         "data",
         mode == SecurityMode::open ? "create a key with `kvcli security init FILE`, and set security.cluster_key"
                                    : "remove listen.insecure when `kvcli status` counts no plain connections"});
  if (endpoints_.text && !serves_text())
    warnings.push_back({fmt::format("the text port {} is off, because it has no login", to_string(endpoints_.text)),
                        "put listen.text on loopback and set security.text_user, or unset listen.text"});
  else if (!settings_.security.text_user.empty() && (mode == SecurityMode::open || text_user().empty()))
    warnings.push_back(
        {"security.text_user has no effect", "it needs security.cluster_key, and listen.text on loopback"});
  return warnings;
}

wire::Security NodeSecurity::status() const {
  using Mode = wire::Security::Mode;
  const SecurityMode mode = credentials_.mode();
  wire::Security status{.mode = mode == SecurityMode::secured ? Mode::secured
                                : mode == SecurityMode::mixed ? Mode::mixed
                                                              : Mode::open};
  for (const security::ClusterKey& key : credentials_.keys()) status.key_fingerprints.push_back(key.fingerprint());
  for (port::Problem& problem : credentials_.problems(seconds_now()))
    status.problems.push_back(std::move(problem.what));
  return status;
}

void NodeSecurity::append_to(std::vector<port::Metric>& metrics) const {
  metrics.push_back(port::gauge("starling_secured", "1 if every connection needs TLS and a login.",
                                credentials_.mode() == SecurityMode::secured ? 1 : 0));
  metrics.push_back(port::gauge("starling_unusable_credentials",
                                "Cluster key and certificate files that are broken or missing.",
                                credentials_.unusable_files()));
  metrics.push_back(port::counter("starling_failed_logins_total", "Logins with an invalid token.",
                                  static_cast<double>(audit_.failed_logins())));
  metrics.push_back(port::counter("starling_denied_requests_total", "Requests that lacked a login or a permission.",
                                  static_cast<double>(audit_.denials())));
  port::Metric expiry{"starling_certificate_remaining_seconds",
                      "Time until security.certificate expires.",
                      port::Metric::Type::gauge,
                      {}};
  if (const auto& certificate = credentials_.certificate())
    expiry.samples.push_back({{}, static_cast<double>((certificate->expires() - seconds_now()).count())});
  metrics.push_back(std::move(expiry));
}

}  // namespace starling::runtime
