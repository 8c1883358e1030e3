#include "runtime/sites/site_calls.hpp"

#include <utility>

#include "runtime/sites/site_client.hpp"
#include "security/secret.hpp"

namespace starling::runtime {
namespace {

Result<std::vector<HostPort>> parse_site_addresses(const std::vector<std::string>& texts) {
  std::vector<HostPort> addresses;
  for (const std::string& text : texts) {
    Result<HostPort> address = parse_host_port(with_port(text, standard_client_port));
    if (!address) return std::unexpected(address.error());
    addresses.push_back(*std::move(address));
  }
  return addresses;
}

/// Reads neither this machine's files nor its environment.
Result<client::Credentials> credentials_for(const std::string& login_text, const std::vector<HostPort>& given) {
  if (login_text.empty()) return client::Credentials();
  const Result<security::Login> login = security::parse_login(security::repair_secret(login_text));
  if (!login) return fail(ErrorCode::invalid, "the link's login is unusable: " + login.error().message);
  if (!login->certificate.empty())
    return fail(ErrorCode::invalid,
                "the link's login names a certificate file, which the nodes do not have: use a login with a token, "
                "from 'kvcli user add NAME --role link' at the other site");
  return client::Credentials::load({.login_text = login_text}, given);
}

/// Shuffles the addresses, which spreads this site's nodes over those of the other.
Result<SiteClient::Site> site_at(const port::SiteEndpoint& endpoint, Random& random) {
  auto given = parse_site_addresses(endpoint.addresses);
  if (!given) return std::unexpected(given.error());
  auto members = parse_site_addresses(endpoint.members);
  if (!members) return std::unexpected(members.error());
  auto credentials = credentials_for(endpoint.login, *given);
  if (!credentials) return std::unexpected(credentials.error());
  random.shuffle(std::span(*given));
  random.shuffle(std::span(*members));
  return SiteClient::Site{*std::move(given), *std::move(members), *std::move(credentials),
                          endpoint.cluster ? to_string(endpoint.cluster) : "", !endpoint.login.empty()};
}

}  // namespace

SiteCalls::SiteCalls(Loop& loop, EventSink& sink, Random random, Duration timeout)
    : sink_(sink), random_(random), timeout_(timeout), loop_(std::make_unique<client::Loop>(*loop.get())) {}

SiteCalls::~SiteCalls() = default;

void SiteCalls::start(port::SiteCall call) {
  const port::SiteEndpoint& endpoint = call.route.endpoint;
  auto found = clients_.find(endpoint);
  if (found == clients_.end()) {
    Result<SiteClient::Site> site = site_at(endpoint, random_);
    if (!site) return sink_.handle(port::SiteAnswer{call.ticket, std::unexpected(site.error())});
    found = clients_.emplace(endpoint, std::make_unique<SiteClient>(*loop_, sink_, *std::move(site), timeout_)).first;
  }
  found->second->start(std::move(call));
}

void SiteCalls::flush() { loop_->flush(); }

void SiteCalls::tick() {
  std::erase_if(clients_, [](const auto& entry) { return entry.second->is_unused(); });
  for (const auto& [endpoint, site] : clients_) site->tick();
}

}  // namespace starling::runtime
