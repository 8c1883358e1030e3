#include "kvcli/security/grant_words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdint>

namespace starling::cli {
namespace {

/// What one flag grants.
struct Grant {
  enum class Kind : std::uint8_t { read, write, read_all, write_all, role };
  Kind kind{};
  std::string name{};  ///< of the bucket or role
  friend bool operator==(const Grant&, const Grant&) = default;
};

std::vector<Grant> single_grants(const api::Grants& grants) {
  using enum Grant::Kind;
  std::vector<Grant> all;
  for (const std::string& bucket : grants.read) all.push_back({read, bucket});
  for (const std::string& bucket : grants.write) all.push_back({write, bucket});
  if (grants.read_all) all.push_back({read_all});
  if (grants.write_all) all.push_back({write_all});
  for (const std::string& name : grants.roles) all.push_back({role, name});
  return all;
}

std::string shell_quoted(const std::string& word) {
  const auto is_plain = [](unsigned char byte) {
    return std::isalnum(byte) != 0 || byte >= 0x80 || std::string_view("_-.:/@").contains(static_cast<char>(byte));
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "'";
  for (const char byte : word) quoted += byte == '\'' ? R"('\'')" : std::string(1, byte);
  return quoted + "'";
}

std::string grant_flag(const Grant& grant) {
  switch (grant.kind) {
    case Grant::Kind::read: return "--read " + shell_quoted(grant.name);
    case Grant::Kind::write: return "--write " + shell_quoted(grant.name);
    case Grant::Kind::read_all: return "--read-all";
    case Grant::Kind::write_all: return "--write-all";
    case Grant::Kind::role: break;
  }
  return "--role " + grant.name;
}

/// Returns whether `wide` allows all that `narrow` does. Backup and restore read and write every bucket.
bool grant_covers(const Grant& wide, const Grant& narrow) {
  using enum Grant::Kind;
  if (wide == Grant{role, "admin"}) return true;
  if (narrow.kind == role) return false;
  if (wide.kind == write_all || wide == Grant{role, "backup"}) return true;
  return narrow.kind == read && (wide.kind == read_all || wide == Grant{write, narrow.name});
}

}  // namespace

std::string grant_flags(const api::Grants& grants) {
  std::vector<std::string> flags;
  for (const Grant& grant : single_grants(grants)) flags.push_back(grant_flag(grant));
  return fmt::format("{}", fmt::join(flags, " "));
}

std::vector<std::string> bucket_warnings(const api::Grants& grants) {
  std::vector<std::string> warnings;
  for (const Grant& grant : single_grants(grants)) {
    if (grant.name.contains(','))
      warnings.push_back(grant_flag(grant) +
                         " names one bucket, with a comma in its name: repeat the flag for several");
    else if (grant.name.contains('*'))
      warnings.push_back(grant_flag(grant) + " names one bucket, not a pattern: --read-all and --write-all cover all");
  }
  return warnings;
}

std::vector<std::string> revoke_warnings(const api::User& user, const api::Grants& revoked) {
  const std::vector<Grant> before = single_grants(user.grants);
  const std::vector<Grant> taken = single_grants(revoked);
  std::vector<std::string> warnings;
  for (const Grant& grant : taken) {
    if (std::ranges::count(before, grant) == 0)
      warnings.push_back(fmt::format("{} did not have {}", user.name, grant_flag(grant)));
    std::vector<std::string> wider;
    for (const Grant& other : before)
      if (std::ranges::count(taken, other) == 0 && grant_covers(other, grant)) wider.push_back(grant_flag(other));
    if (!wider.empty())
      warnings.push_back(fmt::format("{} is still covered by {}: revoke that too to end the access of {}",
                                     grant_flag(grant), fmt::join(wider, " and "), user.name));
  }
  return warnings;
}

}  // namespace starling::cli
