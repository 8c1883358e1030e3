#include "runtime/config/advertised.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/address_kind.hpp"
#include "base/host_port.hpp"

namespace starling::runtime {

namespace {

using namespace std::string_view_literals;

/// An address of the settings: numeric, or a host name whose address is to be found.
struct Written {
  std::string key;  ///< "listen.peer"
  std::string text;
  std::string name;  ///< none if it is numeric
  Address address;   ///< of a name the port alone
};

Result<Written> read(std::string key, const std::string& text) {
  if (const auto numeric = parse_address(text)) return Written{std::move(key), text, {}, *numeric};
  auto named = parse_host_port(text);
  if (!named) return fail(ErrorCode::invalid, fmt::format("{}: {}", key, named.error().message));
  if (!is_host_name(named->host))
    return fail(ErrorCode::invalid, fmt::format("{}: '{}' is neither an IP address nor a host name", key, named->host));
  return Written{std::move(key), text, std::move(named->host), {.ip = {}, .port = named->port}};
}

std::string host_of(Address address) {
  address.port = 1;
  const std::string text = to_string(address);
  return text.substr(0, text.rfind(':'));
}

std::string hosts_of(const std::vector<Address>& addresses) {
  std::vector<std::string> hosts;
  std::ranges::transform(addresses, std::back_inserter(hosts), host_of);
  return fmt::format("{}", fmt::join(hosts, " and "));
}

Address at_port(Address address, std::uint16_t port) {
  address.port = port;
  return address;
}

bool is_among(std::span<const Address> own, const Address& address) {
  return is_loopback(address) || std::ranges::any_of(own, [&](const Address& one) { return one.ip == address.ip; });
}

Result<> may_listen(const Settings& settings, const Written& written, const Address& at) {
  if (is_loopback(at) || settings.listen.insecure) return {};
  return fail(ErrorCode::invalid,
              fmt::format("{}: {} is not a loopback address, and nothing that this version sends or takes is encrypted "
                          "or authenticated. Use 127.0.0.1, or set listen.insecure = true if everybody who can reach "
                          "{} may read and change all data",
                          written.key, written.text, written.text));
}

Result<Address> listening(const Settings& settings, std::string key, const std::string& text, const Hosts& hosts,
                          std::span<const Address> own) {
  const auto written = read(std::move(key), text);
  if (!written) return std::unexpected(written.error());
  Address at = written->address;
  if (!written->name.empty()) {
    std::vector<Address> ours;
    const auto& found = hosts.at(written->name);
    std::ranges::copy_if(found, std::back_inserter(ours), [&](const Address& one) { return is_among(own, one); });
    if (ours.empty())
      return fail(ErrorCode::invalid,
                  fmt::format("{0}: {1} stands for {2}, and this machine has no such address. Where addresses are "
                              "translated, listen on 0.0.0.0:{3}, and let announce{4} = \"{5}\"",
                              written->key, written->name, hosts_of(found), at.port,
                              written->key.substr(written->key.find('.')), text));
    at = at_port(*std::ranges::min_element(ours, {}, [](const Address& a) { return std::tuple(!is_v4(a), a.ip); }),
                 at.port);
  }
  if (auto allowed = may_listen(settings, *written, at); !allowed) return std::unexpected(allowed.error());
  return at;
}

/// What a name stands for may be several addresses, in any order: the choice is the same at each start.
Result<Address> announced(std::string key, const std::string& text, const Address& listens, const Hosts& hosts,
                          std::span<const Address> own) {
  const auto written = read(std::move(key), text);
  if (!written) return std::unexpected(written.error());
  if (written->name.empty()) return written->address;
  const auto& found = hosts.at(written->name);
  const auto best = std::ranges::min_element(found, {}, [&](const Address& one) {
    return std::tuple(is_loopback(one), !is_among(own, one), !is_v4(one), one.ip);
  });
  if (is_loopback(*best) && !is_loopback(listens) && written->name != "localhost")
    return fail(
        ErrorCode::invalid,
        fmt::format("{}: on this machine {} stands for {}, where no other machine can reach it: mend /etc/hosts, "
                    "or announce an IP address",
                    written->key, written->name, host_of(*best)));
  return at_port(*best, written->address.port);
}

/// Of a node that listens at every address, if there is no doubt which one is meant.
Result<Address> only_address(std::string_view purpose, const Address& listens, std::span<const Address> own) {
  std::vector<Address> candidates;
  const auto collect = [&](bool v4) {
    for (const Address& one : own)
      if (is_v4(one) == v4 && !is_loopback(one) && !is_link_local(one) && !is_wildcard(one)) candidates.push_back(one);
  };
  collect(is_v4(listens));
  if (candidates.empty() && !is_v4(listens)) collect(true);
  if (candidates.empty()) return parse_address(fmt::format("127.0.0.1:{}", listens.port));
  if (candidates.size() == 1) return at_port(candidates.front(), listens.port);
  return fail(
      ErrorCode::invalid,
      fmt::format("listen.{0}: {1} is every address of this machine, and it has {2}: say which one others reach, "
                  "as in announce.{0} = \"{3}\"",
                  purpose, to_string(listens), hosts_of(candidates),
                  to_string(at_port(candidates.front(), listens.port))));
}

/// One of them would find its port taken by the other.
bool clash(const Written& a, const Written& b) {
  const auto everywhere = [](const Written& door) { return door.name.empty() && is_wildcard(door.address); };
  const bool one_host = a.name == b.name && a.address.ip == b.address.ip;
  return a.address.port == b.address.port && (one_host || everywhere(a) || everywhere(b));
}

}  // namespace

Result<> check_doors(const Settings& settings) {
  std::vector<Written> doors;
  for (const auto& [key, text] :
       {std::pair{"listen.client", settings.listen.client}, std::pair{"listen.peer", settings.listen.peer},
        std::pair{"listen.http", settings.listen.http}, std::pair{"listen.text", settings.listen.text}}) {
    if (text.empty() && (key == "listen.http"sv || key == "listen.text"sv)) continue;
    const auto door = read(key, text);
    if (!door) return std::unexpected(door.error());
    if (door->name.empty())
      if (auto allowed = may_listen(settings, *door, door->address); !allowed) return allowed;
    for (const Written& other : doors)
      if (clash(*door, other))
        return fail(ErrorCode::invalid, fmt::format("{} and {} must be two addresses", other.key, door->key));
    doors.push_back(*door);
  }

  for (const auto& [key, text] :
       {std::pair{"announce.client", settings.announce.client}, std::pair{"announce.peer", settings.announce.peer}}) {
    if (text.empty()) continue;
    const auto written = read(key, text);
    if (!written) return std::unexpected(written.error());
    if (written->name.empty() && is_wildcard(written->address))
      return fail(ErrorCode::invalid,
                  fmt::format("{}: {} is no address that others can reach: name the one that they know", key, text));
  }
  if (!settings.announce.client.empty() && settings.announce.client == settings.announce.peer)
    return fail(ErrorCode::invalid, "announce.client and announce.peer must be two addresses");
  return {};
}

std::vector<std::string> names_in_doors(const Settings& settings) {
  std::vector<std::string> names;
  for (const std::string* text : {&settings.listen.client, &settings.listen.peer, &settings.listen.http,
                                  &settings.listen.text, &settings.announce.client, &settings.announce.peer})
    if (const auto written = read("", *text);
        written && !written->name.empty() && std::ranges::count(names, written->name) == 0)
      names.push_back(written->name);
  return names;
}

Result<Doors> find_doors(const Settings& settings, const Hosts& hosts, std::span<const Address> own) {
  const auto find = [&](std::string_view purpose, const std::string& listen, const std::string& announce,
                        const Address* same_host) -> Result<Door> {
    const auto at = listening(settings, fmt::format("listen.{}", purpose), listen, hosts, own);
    if (!at) return std::unexpected(at.error());
    Door door{.listens = *at, .announced = *at, .written = announce.empty() ? listen : announce};
    Result<Address> known = *at;
    if (!announce.empty()) {
      known = announced(fmt::format("announce.{}", purpose), announce, *at, hosts, own);
    } else if (is_wildcard(*at)) {
      known = same_host != nullptr ? at_port(*same_host, at->port) : only_address(purpose, *at, own);
      door.guessed = true;
    }
    if (!known) return std::unexpected(known.error());
    door.announced = *known;
    if (door.guessed) door.written = to_string(*known);
    return door;
  };
  auto peer = find("peer", settings.listen.peer, settings.announce.peer, nullptr);
  if (!peer) return std::unexpected(peer.error());
  // Who is told by which address others reach it is told so for clients too.
  auto client = find("client", settings.listen.client, settings.announce.client,
                     settings.announce.peer.empty() ? nullptr : &peer->announced);
  if (!client) return std::unexpected(client.error());
  Doors doors{.client = *std::move(client), .peer = *std::move(peer), .http = {}, .text = {}};
  for (const auto& [key, text, at] : {std::tuple{"listen.http", &settings.listen.http, &doors.http},
                                      std::tuple{"listen.text", &settings.listen.text, &doors.text}}) {
    if (text->empty()) continue;
    const auto found = listening(settings, key, *text, hosts, own);
    if (!found) return std::unexpected(found.error());
    *at = *found;
  }
  return doors;
}

}  // namespace starling::runtime
