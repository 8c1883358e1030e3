#pragma once

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "starling/bindings.hpp"
#include "starling/client.hpp"

/// The users of a cluster and their permissions. `kvcli user` uses it.
///
/// Tokens never travel with these calls. Store a new token first, then send its hash: unkeyed BLAKE2b-256 of its text,
/// in hexadecimal, as libsodium's crypto_generichash() or `b2sum -l 256` computes it.
namespace starling::api {

/// Write includes read, and the role admin includes everything.
struct Grants {
  std::set<std::string> read{};  ///< buckets; "" is the default bucket
  std::set<std::string> write{};
  bool read_all{};  ///< every bucket, also future ones
  bool write_all{};
  std::set<std::string> roles{};  ///< "monitor", "backup", "admin", "link"
  friend bool operator==(const Grants&, const Grants&) = default;

  using Bindings = BoundMembers<&Grants::read, &Grants::write, &Grants::read_all, &Grants::write_all, &Grants::roles>;
};

struct User {
  std::string name{};
  Grants grants{};
  std::string token_hash{};           ///< 64 hex digits
  std::string previous_token_hash{};  ///< of an older token that is still valid; empty: none
  /// When each token expires, in milliseconds since 1970; 0: never.
  std::uint64_t expires_ms{};
  std::uint64_t previous_expires_ms{};
  /// When each was last used; 0: no member remembers a use. Adding and comparing users ignores them.
  std::uint64_t last_used_ms{};
  std::uint64_t previous_last_used_ms{};

  friend bool operator==(const User& a, const User& b) {
    const auto settings = [](const User& user) {
      return std::tie(user.name, user.grants, user.token_hash, user.previous_token_hash, user.expires_ms,
                      user.previous_expires_ms);
    };
    return settings(a) == settings(b);
  }

  using Bindings =
      BoundMembers<&User::name, &User::grants, &User::token_hash, &User::previous_token_hash, &User::expires_ms,
                   &User::previous_expires_ms, &User::last_used_ms, &User::previous_last_used_ms>;
};

struct UserList {
  std::vector<User> users{};
  std::vector<std::string> unreported{};  ///< members that may know of later uses: down, or of an older release

  using Bindings = BoundMembers<&UserList::users, &UserList::unreported>;
};

/// Thread-safe. The client must outlive it. Changes need the role admin and a majority of the members, and can end in
/// doubt. Each is sent once, and is safe to repeat. An unknown user is `not_found`.
class Users {
 public:
  explicit Users(Client& client) : client_(client) {}

  /// Returns a token from the system's random generator.
  static std::string new_token();

  /// Returns the users known to one node, sorted by name. Needs the role admin or backup.
  Result<std::vector<User>> list(std::chrono::milliseconds timeout = {});
  /// The same, and whether the times of last use are complete.
  Result<UserList> report(std::chrono::milliseconds timeout = {});

  /// Fails with `invalid` if a different user has the name or the token.
  Result<PolicyReport> add(const User& user);
  Result<PolicyReport> grant(std::string_view name, const Grants& grants);
  /// Removes exactly these grants. A wider one that covers them stays.
  Result<PolicyReport> revoke(std::string_view name, const Grants& grants);
  /// Replaces the user's token. With `keep_old`, the present token stays valid too; that fails if the user has two
  /// already.
  Result<PolicyReport> rotate(std::string_view name, std::string_view token_hash, bool keep_old = false);
  Result<PolicyReport> rotate(std::string_view name, std::string_view token_hash, bool keep_old,
                              std::uint64_t expires_ms);
  /// Invalidates the older of two tokens. Fails if the user's token was replaced since it was listed.
  Result<PolicyReport> drop_old_token(const User& user);
  /// Removes the user and closes that user's connections.
  Result<PolicyReport> remove(std::string_view name);

 private:
  Client& client_;
};

}  // namespace starling::api
