#include "kvcli/session/session.hpp"

#include <fmt/format.h>

#include <cstdlib>

#include "common/version.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

/// Returns the line that --verbose prints for an event.
std::string event_text(const api::Client::Event& event) {
  using enum api::Client::Event::Kind;
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(event.took).count();
  switch (event.kind) {
    case connected: return fmt::format("connected to {}", event.node);
    case disconnected: return fmt::format("no connection to {}: {}", event.node, event.what);
    case ring_changed: return fmt::format("the ring has epoch {}", event.what);
    case repeated:
      return fmt::format("{}: attempt {} {} after {} ms at {}: {}", event.method, event.attempts,
                         event.in_doubt ? "in doubt" : "refused", ms, event.node, event.what);
    case ended:
      return fmt::format("{}: {} after {} ms and {} attempt{}", event.method, event.what.empty() ? "done" : "failed",
                         ms, event.attempts, event.attempts == 1 ? "" : "s");
    case callback_threw:
    case unknown_zone: break;
  }
  return fmt::format("starling: {}", event.what);
}

}  // namespace

api::Result<api::Client*> Session::client() {
  if (!client_) {
    api::Result<api::Client> opened = api::Client::open(client_options(settings.nodes));
    if (!opened) return std::unexpected(std::move(opened).error());
    client_ = *std::move(opened);
  }
  return &*client_;
}

api::ClientOptions Session::client_options(std::vector<std::string> nodes) const {
  api::ClientOptions options{.nodes = std::move(nodes),
                             .timeout = settings.timeout,
                             .fail_fast = true,
                             .name = tools::version_of("kvcli"),  // nodes take the bare name for an older one
                             .login = settings.login,
                             .cluster_key = settings.cluster_key,
                             .zone = settings.zone};
  if (settings.verbose) options.on_event = [](const api::Client::Event& event) { say(event_text(event)); };
  return options;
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
