#include "client/credentials.hpp"

#include <cstdlib>
#include <filesystem>

#include "security/cluster_key.hpp"
#include "security/secret.hpp"

namespace starling::client {

Result<Credentials> Credentials::load(const api::ClientOptions& options, const std::vector<HostPort>& configured) {
  const int given = !options.login.empty() + !options.login_text.empty() + !options.cluster_key.empty();
  if (given > 1) return fail(ErrorCode::invalid, "set only one of login, login_text and cluster_key");
  Credentials credentials;
  for (const HostPort& address : configured) credentials.configured_hosts_.push_back(address.host);
  std::error_code ignored;
  if (!options.login_text.empty()) {
    credentials.directory_ = std::filesystem::current_path(ignored);
    const Result<> adopted = credentials.adopt(security::parse_login(security::repair_secret(options.login_text)));
    if (!adopted) return fail(ErrorCode::invalid, "login_text: " + adopted.error().message);
    return credentials;
  }
  const char* const from_environment = given == 0 ? secure_getenv("STARLING_LOGIN") : nullptr;
  credentials.is_cluster_key_ = !options.cluster_key.empty();
  credentials.path_ = from_environment != nullptr ? from_environment : options.login + options.cluster_key;
  if (credentials.path_.empty()) return credentials;
  // Content has no directory, so its relative paths begin in the working directory, like those of a file there.
  const std::filesystem::path absolute =
      std::filesystem::absolute(security::is_content(credentials.path_) ? "." : credentials.path_, ignored);
  credentials.directory_ = absolute.parent_path();
  if (const Result<> adopted = credentials.adopt(credentials.read()); !adopted)
    return fail(ErrorCode::invalid, adopted.error().message + (given == 0 ? " (from STARLING_LOGIN)" : ""));
  // The program may change its directory later, and a pipe can be read only once.
  credentials.path_ = std::filesystem::is_regular_file(absolute, ignored) ? absolute.string() : "";
  return credentials;
}

Result<security::Login> Credentials::read() const {
  if (!is_cluster_key_) return security::read_login(path_);
  const Result<security::ClusterKeys> keys = security::read_cluster_keys(path_);
  if (!keys) return std::unexpected(keys.error());
  return security::login_from(*keys);
}

Result<> Credentials::adopt(Result<security::Login> login) {
  if (!login) return std::unexpected(login.error());
  const auto unusable = [this](const std::string& cause) {
    return fail(ErrorCode::invalid,
                (path_.empty() ? "" : "the login file " + security::source_name(path_) + ": ") + cause);
  };
  std::array<std::string, 2> texts;
  for (std::size_t i = 0; i < texts.size() && !login->certificate.empty(); ++i) {
    const std::string path = std::filesystem::path(directory_) / (i == 0 ? login->certificate : login->private_key);
    Result<std::string> text = security::read_secret(path);
    if (!text) return unusable(security::source_name(path) + ' ' + text.error().message);
    texts[i] = *std::move(text);
  }
  if (loaded_ && loaded_->login == *login && certificate_texts_ == texts) return {};
  std::optional<security::OperatorCertificate> certificate;
  if (!login->certificate.empty()) {
    auto parsed = security::OperatorCertificate::parse(texts[0], texts[1]);
    if (!parsed) return unusable(parsed.error().message);
    certificate = *std::move(parsed);
  }
  Result<security::TlsContext> tls = security::TlsContext::for_client(*login, certificate);
  if (!tls) return unusable(tls.error().message);
  certificate_texts_ = std::move(texts);
  loaded_ = Loaded{*std::move(login), *std::move(tls)};
  return {};
}

const std::optional<Credentials::Loaded>& Credentials::refresh() {
  if (loaded_) (void)adopt(path_.empty() ? loaded_->login : read());
  return loaded_;
}

std::vector<std::string> Credentials::acceptable_hosts(const HostPort& address, bool configured) const {
  std::vector<std::string> hosts{address.host};
  if (!configured) hosts.insert(hosts.end(), configured_hosts_.begin(), configured_hosts_.end());
  return hosts;
}

}  // namespace starling::client
