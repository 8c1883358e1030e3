#pragma once

#include <string>
#include <vector>

#include "kvcli/completion/completion.hpp"
#include "kvcli/session/session.hpp"

/// Completion candidates fetched from the cluster. Empty if no node answers quickly.
namespace starling::cli {

std::vector<Candidate> members(Session& session);
/// Returns the nodes waiting to join.
std::vector<Candidate> newcomers(Session& session);
/// Returns the members' client addresses.
std::vector<Candidate> client_addresses(Session& session);
std::vector<Candidate> site_names(Session& session);
std::vector<Candidate> user_names(Session& session);
/// Returns some of the bucket's keys with this prefix.
std::vector<Candidate> keys(Session& session, const std::string& begun);
std::vector<Candidate> atomic_keys(Session& session, const std::string& begun);
std::vector<Candidate> collection_names(Session& session, const std::string& begun);
std::vector<Candidate> sort_keys(Session& session, const std::string& collection, const std::string& begun);
/// Returns the buckets that have defaults.
std::vector<Candidate> bucket_names(Session& session);

}  // namespace starling::cli
