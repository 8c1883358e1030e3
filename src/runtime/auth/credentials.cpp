#include "runtime/auth/credentials.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "security/hosts.hpp"

namespace starling::runtime {

namespace {

constexpr std::chrono::days expiry_notice{30};

std::unexpected<Error> unusable(std::string_view setting, const WatchedFile& file, const Error& error) {
  return fail(ErrorCode::invalid, fmt::format("{} {}: {}", setting, file.name(), error.message));
}

std::optional<Error> failure_of(const Result<>& result) {
  return result ? std::nullopt : std::optional(result.error());
}

}  // namespace

SecurityMode mode_of(const Settings& settings) {
  if (settings.security.cluster_key.empty()) return SecurityMode::open;
  return settings.listen.insecure ? SecurityMode::mixed : SecurityMode::secured;
}

std::chrono::sys_seconds seconds_now() {
  return std::chrono::time_point_cast<std::chrono::seconds>(std::chrono::system_clock::now());
}

Result<Credentials> Credentials::load(const Settings& settings, NodeId self, std::vector<std::string> hosts) {
  Credentials credentials;
  credentials.self_ = self;
  credentials.hosts_ = std::move(hosts);
  credentials.allowed_hosts_ = settings.http.allowed_hosts;
  if (auto named = credentials.name_files(settings); !named) return std::unexpected(std::move(named.error()));
  credentials.started_ = true;
  return credentials;
}

Result<> Credentials::update(const Settings& settings, const std::function<Result<>()>& commit) {
  Credentials next = *this;
  if (auto named = next.name_files(settings); !named) return named;
  if (auto committed = commit ? commit() : Result<>(); !committed) return committed;
  const bool changed = next.mode_ != mode_ || next.keys_ != keys_;
  *this = std::move(next);
  if (changed) notify();
  return {};
}

Result<> Credentials::certify(std::vector<std::string> hosts) {
  hosts_ = std::move(hosts);
  if (keys_.empty()) return {};
  auto clients = security::TlsContext::for_client_port(keys_, hosts_, certificate_, client_ca_);
  if (!clients) return std::unexpected(clients.error());
  for_clients_ = *std::move(clients);
  return {};
}

/// Loads the files whose paths have changed.
Result<> Credentials::name_files(const Settings& settings) {
  const auto& named = settings.security;
  mode_ = mode_of(settings);
  if (named.cluster_key != key_file_.path()) {
    key_file_ = WatchedFile(named.cluster_key);
    key_file_.read();
    key_error_.reset();
    if (auto loaded = load_keys(); !loaded) return loaded;
  }
  if (named.client_ca != client_ca_file_.path()) {
    client_ca_file_ = WatchedFile(named.client_ca);
    client_ca_file_.read();
    client_ca_error_.reset();
    if (auto loaded = load_client_ca(); !loaded) return loaded;
  }
  if (named.certificate == certificate_file_.path() && named.private_key == private_key_file_.path()) return {};
  certificate_file_ = WatchedFile(named.certificate);
  private_key_file_ = WatchedFile(named.private_key);
  certificate_file_.read();
  private_key_file_.read();
  certificate_error_.reset();
  return load_certificate();
}

std::vector<std::string> Credentials::refresh() {
  std::vector<std::string> messages;
  if (key_file_.read()) {
    const security::ClusterKeys before = keys_;
    key_error_ = failure_of(load_keys());
    if (!key_error_)
      messages.push_back(fmt::format("read the cluster key {}: it holds {}", key_file_.name(), fingerprints(keys_)));
    if (keys_ != before) notify();
  }
  if (client_ca_file_.read()) {
    client_ca_error_ = failure_of(load_client_ca());
    if (!client_ca_error_) messages.push_back("read the clients' authorities " + client_ca_file_.name());
  }
  const bool chain_changed = certificate_file_.read();
  // A refused certificate may have become valid, or the one in use invalid.
  if (private_key_file_.read() || chain_changed || certificate_error_) {
    certificate_error_ = failure_of(load_certificate());
    if (!certificate_error_)
      messages.push_back(
          fmt::format("read the certificate {}: it names {}", certificate_file_.name(), certificate_->subject()));
  }
  return messages;
}

Result<> Credentials::load_keys() {
  if (key_file_.path().empty()) {
    keys_.clear();
    for_peers_.reset();
    for_clients_.reset();
    return {};
  }
  const auto failure = [this](const Error& error) { return unusable("security.cluster_key", key_file_, error); };
  if (!key_file_.text()) return failure(key_file_.text().error());
  auto keys = security::parse_cluster_keys(*key_file_.text());
  if (!keys) return failure(keys.error());
  auto peers = security::TlsContext::for_peers(*keys, self_);
  if (!peers) return failure(peers.error());
  auto clients = security::TlsContext::for_client_port(*keys, hosts_, certificate_, client_ca_);
  if (!clients) return failure(clients.error());
  keys_ = *std::move(keys);
  for_peers_ = *std::move(peers);
  for_clients_ = *std::move(clients);
  return {};
}

Result<> Credentials::load_certificate() {
  std::optional<security::OperatorCertificate> certificate;
  const auto failure = [this](const Error& error) {
    return unusable(fmt::format("security.certificate {} with security.private_key", certificate_file_.name()),
                    private_key_file_, error);
  };
  if (!certificate_file_.path().empty()) {
    const auto &chain = certificate_file_.text(), &key = private_key_file_.text();
    if (!chain) return unusable("security.certificate", certificate_file_, chain.error());
    if (!key) return unusable("security.private_key", private_key_file_, key.error());
    auto parsed = security::OperatorCertificate::parse(*chain, *key);
    if (!parsed) return failure(parsed.error());
    if (auto fit = check_successor(*parsed); !fit)
      return unusable("security.certificate", certificate_file_, fit.error());
    certificate = *std::move(parsed);
  }
  if (!keys_.empty()) {
    auto clients = security::TlsContext::for_client_port(keys_, hosts_, certificate, client_ca_);
    if (!clients) return failure(clients.error());
    for_clients_ = *std::move(clients);
  }
  certificate_ = std::move(certificate);
  return {};
}

/// Fails if clients that accept the certificate in use would refuse `next`. A start takes any, as the clock may be
/// wrong.
Result<> Credentials::check_successor(const security::OperatorCertificate& next) const {
  const auto now = seconds_now();
  if (!started_ || (certificate_ && !certificate_->check_serves(now))) return {};
  if (auto serves = next.check_serves(now); !serves || !certificate_) return serves;
  std::vector<std::string> hosts;
  for (const std::string& entry : hosts_)
    if (auto host = security::certificate_host(entry)) hosts.push_back(*std::move(host));
  // This repairs a start with a certificate for other names.
  if (std::ranges::none_of(hosts, [&](const std::string& host) { return certificate_->lists(host); }) &&
      std::ranges::any_of(hosts, [&](const std::string& host) { return next.lists(host); }))
    return {};
  return next.check_replaces(*certificate_, hosts);
}

Result<> Credentials::load_client_ca() {
  const auto failure = [this](const Error& error) { return unusable("security.client_ca", client_ca_file_, error); };
  if (!client_ca_file_.text()) return failure(client_ca_file_.text().error());
  std::optional<std::string> authorities;
  if (!client_ca_file_.path().empty()) authorities = *client_ca_file_.text();
  if (!keys_.empty()) {
    auto clients = security::TlsContext::for_client_port(keys_, hosts_, certificate_, authorities);
    if (!clients) return failure(clients.error());
    for_clients_ = *std::move(clients);
  }
  client_ca_ = std::move(authorities);
  return {};
}

void Credentials::notify() const {
  for (const auto& changed : subscribers_) changed();
}

std::vector<port::Problem> Credentials::problems(std::chrono::sys_seconds now) const {
  std::vector<port::Problem> problems;
  for (const auto* error : {&key_error_, &certificate_error_, &client_ca_error_})
    if (*error)
      problems.push_back(
          {(*error)->message, "repair the file: the last good one stays in force, but only until the node restarts"});
  if (certificate_ && certificate_->expires() - expiry_notice <= now)
    problems.push_back({fmt::format("the certificate {} ({}) {} at {:%Y-%m-%d %H:%M} UTC", certificate_file_.name(),
                                    certificate_->subject(), certificate_->expires() < now ? "expired" : "expires",
                                    fmt::gmtime(certificate_->expires().time_since_epoch().count())),
                        "replace the file with a renewed one; the node needs no restart"});
  if (certificate_ && now <= certificate_->expires())
    if (const auto serves = certificate_->check_serves(now); !serves)
      problems.push_back(
          {fmt::format("clients may refuse the certificate {}: {}", certificate_file_.name(), serves.error().message),
           "replace the file; the node needs no restart"});
  return problems;
}

std::vector<port::Problem> Credentials::warnings() const {
  std::vector<port::Problem> warnings;
  for (const WatchedFile* secret : {&key_file_, &private_key_file_})
    if (secret->world_readable())
      warnings.push_back({fmt::format("every user of this machine can read the secret {}", secret->name()),
                          fmt::format("run: chmod o-rwx {}", secret->name())});
  if (keys_.empty()) return warnings;
  for (const std::string& entry : allowed_hosts_) {
    const Result<std::string> host = security::certificate_host(entry);
    if (!host)
      warnings.push_back(
          {fmt::format("no certificate can list \"{}\" of http.allowed_hosts: {}", entry, host.error().message),
           "add the names that clients verify"});
    else if (certificate_ && !certificate_->lists(*host))
      warnings.push_back(
          {fmt::format("the certificate {} does not list {} of http.allowed_hosts", certificate_file_.name(), *host),
           "have it issued with that name, unless a proxy ends TLS for it"});
  }
  return warnings;
}

}  // namespace starling::runtime
