#pragma once

#include "base/address.hpp"

/// Classifies IP addresses. See also is_loopback in address.hpp.
namespace starling {

/// Returns true for IPv4, including mapped addresses such as [::ffff:10.0.0.1].
bool is_v4(const Address& address);
/// Returns true for 0.0.0.0 and [::].
bool is_wildcard(const Address& address);
/// Returns true for 169.254.0.0/16 and fe80::/10.
bool is_link_local(const Address& address);

}  // namespace starling
