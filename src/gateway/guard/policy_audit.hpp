#pragma once

#include <string>
#include <string_view>

#include "gateway/state/access.hpp"

namespace starling::gateway {

/// Returns the user's name and grants, as in "shop write=carts monitor".
std::string grants_of(const ring::User& user);

/// Writes an entry for each part in which `next` differs from the present policy of the cluster `self`. It thus also
/// covers the changes that other sites cause, and those that the cluster makes by itself.
void audit_policy_change(const Access& access, const ring::Policy& next, ClusterId self, std::string_view author);

}  // namespace starling::gateway
