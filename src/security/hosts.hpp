#pragma once

#include <string>
#include <string_view>

#include "base/error.hpp"

namespace starling::security {

/// Returns a name, wildcard or address as a certificate lists it: in lower case, without port, brackets or final dot.
/// Fails with the reason if no certificate can list it.
Result<std::string> certificate_host(std::string_view entry);

bool is_ip_address(const std::string& host);

}  // namespace starling::security
