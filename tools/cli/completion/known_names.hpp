#pragma once

#include <string>
#include <vector>

#include "cli/completion/completion.hpp"
#include "cli/session.hpp"

/// Names that only the nodes know, for completion: nothing where no node answers at once.
namespace starling::cli {

std::vector<Candidate> members(Session& session);
/// Nodes that wait to be taken in.
std::vector<Candidate> newcomers(Session& session);
/// Where clients reach the members.
std::vector<Candidate> client_addresses(Session& session);
/// Some keys of the bucket that begin so, and can be typed.
std::vector<Candidate> keys(Session& session, const std::string& begun);

}  // namespace starling::cli
