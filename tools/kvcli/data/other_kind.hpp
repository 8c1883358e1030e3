#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kvcli/output/output.hpp"
#include "kvcli/session/session.hpp"

/// Plain keys, atomic keys and collections of one name are separate. These functions say on standard error that a kind
/// which a command does not address exists, and return the keys or whether there is one. They are silent if the lookup
/// fails.
namespace starling::cli {

/// `command`: the one under `kvcli atomic` that does the same to an atomic key.
bool mention_atomic_key(const Session& session, api::Client& client, const std::string& key, std::string_view command);
std::set<std::string> mention_atomic_keys(const Session& session, api::Client& client,
                                          const std::vector<std::string>& keys, std::string_view command);
/// `command`: the one of `kvcli` that does the same to a plain key.
bool mention_plain_key(const Session& session, api::Client& client, const std::string& key, std::string_view command);
/// `command`: the one under `kvcli item` that does the same to a collection.
void mention_items(const Session& session, api::Client& client, const std::string& name, std::string_view command);

void mention_unlisted_atomic_keys(const Session& session, api::Client& client, const std::string& prefix);
void mention_unlisted_plain_keys(const Session& session, api::Client& client, const std::string& prefix);
void mention_collections(const Session& session, api::Client& client, const std::string& bucket);

}  // namespace starling::cli
