#include "kvcli/security/cluster_hosts.hpp"

#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <future>
#include <map>

#include "base/host_port.hpp"
#include "kvcli/output/output.hpp"
#include "security/tls.hpp"

namespace starling::cli {
namespace {

using CertifiedHosts = Result<std::vector<std::string>>;

CertifiedHosts hosts_by_handshake(int socket, const security::TlsContext& context) {
  Bytes output, plaintext;
  auto session = security::TlsSession::connect(context, output, {}, security::all_hosts_name);
  std::array<char, 4096> input{};
  while (send(socket, output.data(), output.size(), MSG_NOSIGNAL) == std::ssize(output)) {
    if (session.established()) return session.certified_hosts();
    output.clear();
    const ssize_t count = recv(socket, input.data(), input.size(), 0);
    if (count <= 0) break;
    const Result<> received = session.receive({input.data(), static_cast<std::size_t>(count)}, plaintext, output);
    if (!received) return std::unexpected(received.error());
  }
  return fail(ErrorCode::connection_lost, "it does not finish the TLS handshake");
}

CertifiedHosts hosts_of_node(const std::string& node, const security::Login& login, std::chrono::milliseconds timeout) {
  const Result<HostPort> address = parse_host_port(node);
  if (!address) return std::unexpected(address.error());
  const auto context = security::TlsContext::for_client(login);
  if (!context) return std::unexpected(context.error());
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = getaddrinfo(address->host.c_str(), std::to_string(address->port).c_str(), &hints, &found))
    return fail(ErrorCode::connection_lost, gai_strerror(error));
  const timeval limit{timeout.count() / 1000, timeout.count() % 1000 * 1000};
  CertifiedHosts hosts = fail(ErrorCode::connection_lost, "it cannot be reached");
  for (const addrinfo* next = found; next != nullptr && !hosts; next = next->ai_next) {
    const int socket = ::socket(next->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (socket < 0) continue;
    for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO}) setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
    if (::connect(socket, next->ai_addr, next->ai_addrlen) == 0) hosts = hosts_by_handshake(socket, *context);
    close(socket);
  }
  freeaddrinfo(found);
  return hosts;
}

}  // namespace

std::set<std::string> cluster_hosts(Session& session, const security::Login& login) {
  std::map<std::string, std::future<CertifiedHosts>> answers;
  const auto ask = [&](const std::string& node) {
    if (!node.empty() && !answers.contains(node))
      answers[node] = std::async(hosts_of_node, node, login, session.settings.timeout);
  };
  for (const std::string& node : session.settings.nodes) ask(node);
  if (const auto client = session.client())
    if (const auto ring = (*client)->ring())
      for (const api::Member& member : ring->members) ask(member.client_address);
  std::set<std::string> all;
  for (auto& [node, answer] : answers) {
    if (const CertifiedHosts hosts = answer.get())
      all.insert(hosts->begin(), hosts->end());
    else
      say(fmt::format("Warning: the names of {} are unknown: {}. Use --node, or add them with --host.", node,
                      hosts.error().message));
  }
  return all;
}

}  // namespace starling::cli
