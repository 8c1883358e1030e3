#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/gateway.hpp"

namespace starling::gateway {

/// Knows who a channel's caller is, decides what that caller may do, and reports to the audit log.
class Guard {
 public:
  Guard(const Access& access, Caller caller) : access_(access), via_(caller.via) {}

  void set_remote(Remote remote);
  /// Gives the caller a user's permissions without a token.
  void assume_user(std::string name);
  /// Replaces the caller's token. An open node ignores it.
  void present(std::optional<TokenHash> token);

  /// Fails with `unauthenticated` if the caller needs a valid login and has none.
  Result<> check_login(std::string_view method);
  /// Takes the token of a hello, and checks login and permission. Fails with `denied` for whatever no grant allows.
  Result<> check(const Operation& operation);
  /// Checks login and permission again for an operation that has waited.
  Result<> check_again(const Method& method, BytesView bucket);
  /// Fails if a change of access has taken away the login, or the bucket of the transfer that is `running`.
  Result<> recheck(bool running);
  /// Returns whether the caller may read a bucket, or without one every bucket.
  bool may_read(std::optional<BytesView> bucket);
  bool may_monitor();
  void audit(AuditEvent::Kind kind, std::string_view method, std::string_view subject = {},
             std::optional<ErrorCode> error = {}) const;

  bool awaits_login() const { return secured() && !logged_in_ && via_ != Caller::Via::text; }
  bool lacks_tls() const { return secured() && !remote_.tls && via_ != Caller::Via::text; }
  bool tls() const { return remote_.tls; }
  Caller::Via via() const { return via_; }
  /// Returns the name under which the present token was last accepted; empty if it never was.
  const std::string& user() const { return user_; }

 private:
  /// A streamed upload or download, which may outlast a grant.
  struct Transfer {
    const Method* method{};
    std::optional<Bytes> bucket;
  };

  bool secured() const { return access_.mode() == SecurityMode::secured && via_ != Caller::Via::internal; }
  /// Returns null for a caller without a valid login.
  const Account* account();
  void look_up();
  Result<> login_verdict();
  Result<> check_grants(const Operation& operation);
  Result<> check_bucket(const Method& method, std::optional<BytesView> bucket);

  const Access& access_;
  Caller::Via via_;
  Remote remote_;
  std::optional<TokenHash> token_;
  std::string assumed_user_;
  const Account* account_{};  ///< valid during `generation_`
  std::uint64_t generation_{};
  std::string user_;
  std::optional<Transfer> transfer_;
  bool logged_in_{};  ///< at any time
  bool anonymous_{};  ///< a request was accepted without a login
};

}  // namespace starling::gateway
