#include "runtime/auth/credentials.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <utility>

namespace starling::runtime {

namespace {

constexpr std::chrono::days expiry_notice{30};

std::unexpected<Error> unusable(std::string_view setting, const WatchedFile& file, const Error& error) {
  return fail(ErrorCode::invalid, fmt::format("{} {}: {}", setting, file.path().native(), error.message));
}

std::optional<Error> failure_of(const Result<>& result) {
  return result ? std::nullopt : std::optional(result.error());
}

}  // namespace

SecurityMode mode_of(const Settings& settings) {
  if (settings.security.cluster_key.empty()) return SecurityMode::open;
  return settings.listen.insecure ? SecurityMode::mixed : SecurityMode::secured;
}

Result<Credentials> Credentials::load(const Settings& settings, NodeId self, std::vector<std::string> hosts) {
  Credentials credentials;
  credentials.self_ = self;
  credentials.hosts_ = std::move(hosts);
  if (auto named = credentials.name_files(settings); !named) return std::unexpected(std::move(named.error()));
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
  auto clients = security::TlsContext::for_client_port(keys_, hosts_, certificate_);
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
      messages.push_back(
          fmt::format("read the cluster key {}: it holds {}", key_file_.path().native(), fingerprints(keys_)));
    if (keys_ != before) notify();
  }
  const bool chain_changed = certificate_file_.read();
  if (private_key_file_.read() || chain_changed) {
    certificate_error_ = failure_of(load_certificate());
    if (!certificate_error_)
      messages.push_back(fmt::format("read the certificate {}: it names {}", certificate_file_.path().native(),
                                     certificate_->subject()));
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
  auto clients = security::TlsContext::for_client_port(*keys, hosts_, certificate_);
  if (!clients) return failure(clients.error());
  keys_ = *std::move(keys);
  for_peers_ = *std::move(peers);
  for_clients_ = *std::move(clients);
  return {};
}

Result<> Credentials::load_certificate() {
  std::optional<security::OperatorCertificate> certificate;
  const auto failure = [this](const Error& error) {
    return unusable(fmt::format("security.certificate {} with security.private_key", certificate_file_.path().native()),
                    private_key_file_, error);
  };
  if (!certificate_file_.path().empty()) {
    const auto &chain = certificate_file_.text(), &key = private_key_file_.text();
    if (!chain) return unusable("security.certificate", certificate_file_, chain.error());
    if (!key) return unusable("security.private_key", private_key_file_, key.error());
    auto parsed = security::OperatorCertificate::parse(*chain, *key);
    if (!parsed) return failure(parsed.error());
    certificate = *std::move(parsed);
  }
  if (!keys_.empty()) {
    auto clients = security::TlsContext::for_client_port(keys_, hosts_, certificate);
    if (!clients) return failure(clients.error());
    for_clients_ = *std::move(clients);
  }
  certificate_ = std::move(certificate);
  return {};
}

void Credentials::notify() const {
  for (const auto& changed : subscribers_) changed();
}

std::vector<port::Problem> Credentials::problems(std::chrono::sys_seconds now) const {
  std::vector<port::Problem> problems;
  for (const auto* error : {&key_error_, &certificate_error_})
    if (*error)
      problems.push_back(
          {(*error)->message, "repair the file: the last good one stays in force, but the node would not start again"});
  if (certificate_ && certificate_->expires() - expiry_notice <= now)
    problems.push_back(
        {fmt::format("the certificate {} ({}) {} at {:%Y-%m-%d %H:%M} UTC", certificate_file_.path().native(),
                     certificate_->subject(), certificate_->expires() < now ? "expired" : "expires",
                     fmt::gmtime(certificate_->expires().time_since_epoch().count())),
         "replace the file with a renewed one; the node needs no restart"});
  return problems;
}

std::vector<port::Problem> Credentials::warnings() const {
  std::vector<port::Problem> warnings;
  for (const WatchedFile* secret : {&key_file_, &private_key_file_})
    if (secret->world_readable())
      warnings.push_back({fmt::format("every user of this machine can read the secret {}", secret->path().native()),
                          fmt::format("run: chmod o-rwx {}", secret->path().native())});
  return warnings;
}

}  // namespace starling::runtime
