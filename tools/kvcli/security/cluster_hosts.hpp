#pragma once

#include <set>
#include <string>

#include "kvcli/session/session.hpp"

namespace starling::cli {

/// Returns the names and addresses in the certificates of the session's nodes and of all members. Warns of each node
/// that does not answer, or does not prove a key that `login` trusts.
std::set<std::string> cluster_hosts(Session& session, const security::Login& login);

}  // namespace starling::cli
