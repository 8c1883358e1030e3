#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/session.hpp"

/// Plain and atomic keys of one name are separate. These functions say on standard error that the kind which a command
/// does not address exists, so that its output and exit code stay the same. They are silent if the lookup fails.
namespace starling::cli {

/// `command`: the one under `kvcli atomic` that does the same to an atomic key.
void mention_atomic_key(const Session& session, api::Client& client, const std::string& key, std::string_view command);
void mention_atomic_keys(const Session& session, api::Client& client, const std::vector<std::string>& keys,
                         std::string_view command);
/// `command`: the one of `kvcli` that does the same to a plain key.
void mention_plain_key(const Session& session, api::Client& client, const std::string& key, std::string_view command);

void mention_unlisted_atomic_keys(const Session& session, api::Client& client, const std::string& prefix);
void mention_unlisted_plain_keys(const Session& session, api::Client& client, const std::string& prefix);

}  // namespace starling::cli
