#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.hpp"

namespace starling::security {

/// Returns a name, wildcard or address as a certificate lists it: in lower case, without port, brackets or final dot.
/// Fails with the reason if no certificate can list it.
Result<std::string> certificate_host(std::string_view entry);

bool is_ip_address(const std::string& host);

/// Turns a network such as "192.0.2.0/24" into "192.0.2.0/255.255.255.0". Returns nothing for any other text.
std::optional<std::string> network_with_mask(std::string_view network);

}  // namespace starling::security
