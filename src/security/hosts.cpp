#include "security/hosts.hpp"

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <charconv>

#include "security/x509.hpp"

namespace starling::security {

bool is_ip_address(const std::string& host) {
  in6_addr bytes{};
  return !host.contains('\0') && inet_pton(host.contains(':') ? AF_INET6 : AF_INET, host.c_str(), &bytes) == 1;
}

std::optional<std::string> network_with_mask(std::string_view network) {
  const std::size_t slash = network.find('/');
  const std::string address(network.substr(0, slash));
  if (slash == std::string_view::npos || !is_ip_address(address)) return std::nullopt;
  const bool is_v6 = address.contains(':');
  unsigned bits = 0;
  const auto [end, error] = std::from_chars(network.begin() + slash + 1, network.end(), bits);
  if (error != std::errc() || end != network.end() || bits > (is_v6 ? 128 : 32)) return std::nullopt;
  std::array<std::uint8_t, 16> mask{};
  for (unsigned bit = 0; bit < bits; ++bit) mask.at(bit / 8) |= static_cast<std::uint8_t>(0x80 >> bit % 8);
  std::array<char, INET6_ADDRSTRLEN> text{};
  return address + '/' + inet_ntop(is_v6 ? AF_INET6 : AF_INET, mask.data(), text.data(), INET6_ADDRSTRLEN);
}

Result<std::string> certificate_host(std::string_view entry) {
  entry.remove_prefix(std::min(entry.size(), entry.find_first_not_of(" \t")));
  std::string host(entry.substr(0, entry.find_last_not_of(" \t") + 1));
  for (char& c : host)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  const std::size_t before_port = host.find_last_not_of("0123456789");
  if (before_port != std::string::npos && host[before_port] == ':' && !is_ip_address(host)) host.erase(before_port);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.ends_with('.')) host.pop_back();
  if (is_ip_address(host)) return host;
  const std::string_view domain = std::string_view(host).substr(host.starts_with("*.") ? 2 : 0);
  if (domain.contains('*') || (host.contains('*') && !domain.contains('.')))
    return fail(ErrorCode::invalid, "clients accept a wildcard only before two or more labels, as in *.example.com");
  if (domain.empty() || host.size() > 253 || host.starts_with('.') || host.ends_with('.') || host.contains("..") ||
      domain.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-._") != std::string_view::npos)
    return fail(ErrorCode::invalid, "it is neither an IP address nor a host name in ASCII");
  return host;
}

std::vector<std::string> hosts_in(const X509& certificate) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* const value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (type != GEN_DNS && type != GEN_IPADD) continue;
    const std::string_view bytes = bytes_in(static_cast<const ASN1_STRING*>(value));
    std::array<char, INET6_ADDRSTRLEN> address{};
    if (type == GEN_IPADD && (bytes.size() == 4 || bytes.size() == 16))
      inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), address.data(), INET6_ADDRSTRLEN);
    if (auto host = certificate_host(type == GEN_DNS ? bytes : address.data())) hosts.push_back(*std::move(host));
  }
  return hosts;
}

bool lists_host(X509* certificate, const std::string& host) {
  constexpr unsigned flags = X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
  // OpenSSL takes a leading dot for "any subdomain".
  if (host.empty() || host.starts_with('.')) return false;
  const int as_address = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (as_address >= 0) return as_address == 1;
  return X509_check_host(certificate, host.data(), host.find_last_not_of('.') + 1, flags, nullptr) == 1;
}

}  // namespace starling::security
