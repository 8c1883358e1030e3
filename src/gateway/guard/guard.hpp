#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/state/gateway.hpp"

namespace starling::gateway {

/// Knows who a channel's caller is, decides what that caller may do, and reports to the audit log.
class Guard {
 public:
  Guard(Gateway& gateway, Caller caller)
      : gateway_(gateway), access_(gateway.access), via_(caller.via), share_(gateway.users) {}

  void set_remote(Remote remote);
  /// Gives the caller a user's permissions without a token.
  void assume_user(std::string name);
  /// Replaces the caller's token. An open node ignores it, and a mixed one ignores a password from before the securing.
  void present(std::optional<TokenHash> token);

  /// Fails with `unauthenticated` if the caller needs a valid login and has none. Fails with a retryable error if the
  /// list of users is too old, or the user has too many connections.
  Result<> check_login(std::string_view method) {
    if (secured() || claims_user()) return verify_login(method);
    anonymous_ = true;
    return {};
  }
  /// Fails with `overloaded` if the user is at a limit. A protocol asks once per request for data, before the first of
  /// its operations, so that a refused request has no effect.
  Result<> check_limits(std::string_view method) {
    return share_.is_limited() ? audited(share_.admit_request(), method) : Result<>();
  }
  Result<> check_bytes(std::size_t bytes) { return audited(share_.admit_bytes(bytes), {}); }
  /// Records that the core has refused a request at one of the user's limits.
  void note_limited(const std::string& limit, std::string_view method) {
    if (share_.is_limited()) (void)audited(share_.refuse(limit), method);
  }
  /// Takes the token of a hello, and checks login and permission. Fails with `denied` for whatever no grant allows.
  /// Counts an allowed operation against the user's rate.
  Result<> check(const Operation& operation);
  /// Checks login and permission again for an operation that has waited.
  Result<> check_again(const Method& method, std::optional<BytesView> bucket);
  /// Fails if a change of access has taken away the login, or the bucket of the transfer that is `running`.
  Result<> recheck(bool running);
  /// Returns whether the caller may read a bucket, or without one every bucket.
  bool may_read(std::optional<BytesView> bucket);
  bool may_write(BytesView bucket);
  /// Returns null if the caller may write every bucket.
  std::shared_ptr<const std::vector<Bytes>> writable_buckets();
  bool may_monitor();
  void audit(AuditEvent::Kind kind, std::string_view method, std::string_view subject = {},
             std::optional<ErrorCode> error = {}, std::string_view prefix = {}) const;

  bool awaits_login() const { return secured() && !logged_in_ && via_ != Caller::Via::text; }
  bool lacks_tls() const { return secured() && !remote_.tls && via_ != Caller::Via::text; }
  /// Returns whether the caller was served without a login, which a secured node would refuse.
  bool is_anonymous() const { return anonymous_; }
  /// Returns whether the caller has sent a health probe, which needs no login.
  bool has_probed() const { return probed_; }
  bool tls() const { return remote_.tls; }
  Caller::Via via() const { return via_; }
  /// Returns the name under which the present token was last accepted; empty if it never was.
  const std::string& user() const { return user_; }
  /// Returns the caller of the operation that has just passed check().
  std::optional<ring::Requester> requester() const;
  UserShare& share() { return share_; }
  const UserShare& share() const { return share_; }

 private:
  /// A streamed upload or download, which may outlast a grant.
  struct Transfer {
    const Method* method{};
    std::optional<Bytes> bucket;
  };

  bool secured() const { return access_.mode() == SecurityMode::secured && via_ != Caller::Via::internal; }
  bool claims_user() const { return token_ || !assumed_user_.empty() || !remote_.certified_user.empty(); }
  Result<> verify_login(std::string_view method);
  /// Returns null for a caller without a valid login.
  const Account* account();
  void look_up();
  Result<> login_verdict();
  bool has_expired() const { return expires_ms_ != 0 && gateway_.wall_time().unix_ms >= expires_ms_; }
  Result<> check_list_age();
  Result<> accept_login();
  Result<> audited(Result<> admitted, std::string_view method) const;
  Result<> check_grants(const Operation& operation);
  Result<> check_bucket(const Method& method, std::optional<BytesView> bucket);

  const Gateway& gateway_;
  const Access& access_;
  Caller::Via via_;
  UserShare share_;
  Remote remote_;
  std::optional<TokenHash> token_;
  std::string assumed_user_;
  const Account* account_{};  ///< valid during `generation_`
  std::uint64_t generation_{};
  std::uint64_t expires_ms_{};   ///< of the token
  std::uint64_t used_second_{};  ///< when its use was last reported
  std::string user_;
  std::optional<Transfer> transfer_;
  bool logged_in_{};  ///< at any time
  bool anonymous_{};  ///< a request was accepted without a login
  bool probed_{};
};

}  // namespace starling::gateway
