#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "runtime/config/settings.hpp"

namespace starling::runtime {

/// One of the two ports of a node that others are told of.
struct Door {
  Address listens;      ///< here
  Address announced;    ///< to the others, who reach it there
  std::string written;  ///< the same in the words of the settings
  bool guessed{};       ///< no setting names what is announced, but only one address can be meant
};

/// Where clients and peers find a node: what its settings say, once host names are looked up.
struct Doors {
  Door client;
  Door peer;
  Address http;  ///< where it listens; none if it does not
  Address text;  ///< likewise
};

/// The addresses of each host name, without ports.
using Hosts = std::map<std::string, std::vector<Address>>;

/// What can be said of the addresses without looking a name up.
Result<> check_doors(const Settings& settings);
/// The host names that they hold.
std::vector<std::string> names_in_doors(const Settings& settings);
/// `hosts` knows all of them; `own`: the addresses of this machine.
Result<Doors> find_doors(const Settings& settings, const Hosts& hosts, std::span<const Address> own);

}  // namespace starling::runtime
