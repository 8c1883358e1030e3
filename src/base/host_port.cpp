#include "base/host_port.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

namespace starling {

namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool is_label(std::string_view label) {
  const auto may_be_in_one = [](char c) {
    return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
  };
  return !label.empty() && label.size() <= 63 && std::ranges::all_of(label, may_be_in_one);
}

}  // namespace

Result<HostPort> parse_host_port(std::string_view text) {
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorCode::invalid,
                "'" + std::string(text) + "' is not HOST:PORT, like 127.0.0.1:4701 or [::1]:4701" + std::string(why));
  };
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return refuse("");
  std::string_view host = text.substr(0, colon);
  const std::string_view digits = text.substr(colon + 1);
  const bool bracketed = host.front() == '[' && host.back() == ']';
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (host.empty() || (!bracketed && host.find(':') != std::string_view::npos)) return refuse("");
  std::uint16_t port = 0;
  const auto [end, wrong] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  if (wrong != std::errc() || end != digits.data() + digits.size() || port == 0)
    return refuse(": a port is a number from 1 to 65535");
  return HostPort{std::string(host), port};
}

std::string with_port(std::string_view text, std::uint16_t port) {
  constexpr std::string_view blanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  const std::string address(text.substr(0, text.find_last_not_of(blanks) + 1));
  in_addr ipv4{};
  const bool is_host = is_host_name(address) || inet_pton(AF_INET, address.c_str(), &ipv4) == 1 ||
                       (address.starts_with('[') && address.ends_with(']'));
  return is_host ? address + ':' + std::to_string(port) : address;
}

std::vector<std::string> split_addresses(std::string_view list, std::uint16_t port) {
  std::vector<std::string> addresses;
  while (!list.empty()) {
    const std::string_view item = list.substr(0, list.find(','));
    if (std::string address = with_port(item, port); !address.empty()) addresses.push_back(std::move(address));
    list.remove_prefix(std::min(item.size() + 1, list.size()));
  }
  return addresses;
}

bool is_host_name(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  if (host.empty() || host.size() > 253) return false;
  for (std::string_view rest = host;;) {
    const std::size_t dot = std::min(rest.find('.'), rest.size());
    const std::string_view label = rest.substr(0, dot);
    if (!is_label(label)) return false;
    if (dot == rest.size()) return !std::ranges::all_of(label, is_digit);  // top-level domains are not numeric
    rest.remove_prefix(dot + 1);
  }
}

}  // namespace starling
