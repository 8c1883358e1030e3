#pragma once

#include <string>
#include <vector>

#include "starling/users.hpp"

/// Formats and compares grants.
namespace starling::cli {

/// Returns the flags that give these grants, quoted for a shell: "--read catalog --write '' --role monitor".
std::string grant_flags(const api::Grants& grants);

/// Returns a sentence for each bucket name that looks like a list or a pattern, which it is not.
std::vector<std::string> bucket_warnings(const api::Grants& grants);

/// Returns a sentence for each revoked grant that `user` did not have, or that the remaining grants still cover.
std::vector<std::string> revoke_warnings(const api::User& user, const api::Grants& revoked);

}  // namespace starling::cli
