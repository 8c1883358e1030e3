#include "cli/session.hpp"

#include <cstdlib>

namespace starling::cli {

api::Result<api::Client*> Session::client() {
  if (!client_) {
    api::Result<api::Client> opened = api::Client::open(client_options(settings.nodes));
    if (!opened) return std::unexpected(std::move(opened).error());
    client_ = *std::move(opened);
  }
  return &*client_;
}

api::ClientOptions Session::client_options(std::vector<std::string> nodes) const {
  return {.nodes = std::move(nodes),
          .timeout = settings.timeout,
          .fail_fast = true,
          .name = "kvcli",
          .login = settings.login,
          .cluster_key = settings.cluster_key,
          .zone = settings.zone};
}

backup::Outcome<security::Login> Session::login() const {
  if (!settings.cluster_key.empty()) {
    const auto keys = security::read_cluster_keys(settings.cluster_key);
    if (!keys) return backup::local_error(keys.error().message);
    return security::login_from(*keys);
  }
  const char* variable = std::getenv("STARLING_LOGIN");
  const std::string path = settings.login.empty() && variable != nullptr ? variable : settings.login;
  if (path.empty())
    return backup::usage_error("this command needs the cluster's certificate: pass --cluster-key FILE or --login FILE");
  auto login = security::read_login(path);
  if (!login) return backup::local_error(login.error().message);
  return *std::move(login);
}

}  // namespace starling::cli
