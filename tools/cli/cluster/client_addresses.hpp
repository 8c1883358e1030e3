#pragma once

#include <optional>
#include <string>
#include <vector>

namespace starling::cli {

/// A node has an address for clients and another for its peers. Where clients' addresses were given for those of peers,
/// says which, and the command with the right ones. Asks each address whether a client is answered there.
std::optional<std::string> client_addresses_in_words(std::vector<std::string> peers);

}  // namespace starling::cli
