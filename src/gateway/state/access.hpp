#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.hpp"
#include "base/hash.hpp"
#include "ring/policy.hpp"

namespace starling::gateway {

enum class SecurityMode : std::uint8_t {
  open,     ///< no cluster key: tokens are ignored, and everything is allowed except managing users
  mixed,    ///< as `open` for a caller without a token; a token that is sent is checked, and its grants apply
  secured,  ///< every caller needs TLS and a token, or the text port's user
};

/// The other end of a connection.
struct Remote {
  std::string address{};  ///< for the audit log
  bool tls{};
  std::string certified_user{};  ///< named by a valid client certificate; applies while no token is sent
};

/// One entry of the audit log. The views are valid during the call, and hold no token, hash or value. `subject`
/// is chosen by the client: it is short, but may have any bytes.
struct AuditEvent {
  enum class Kind : std::uint8_t {
    login_failed,   ///< an unknown, replaced or expired token
    token_exposed,  ///< a valid token arrived without TLS; at most once per connection
    denied,         ///< a missing login or permission
    logged_out,     ///< a connection was closed because its token is no longer valid
    requested,      ///< an administrative action begins; no result follows if its connection closes first
    succeeded,
    failed,
    policy_changed,  ///< at every node; only the one that was asked knows the user
    limited,         ///< a user has reached a limit
    // The rest is ordinary use.
    logged_in,
    scan,        ///< a listing of keys, or of the values under a prefix
    export_all,  ///< a listing of all values of a bucket, or of every bucket
    backup,
    restore,
    import,
    clear,
    flush,
  };

  Kind kind{};
  std::string_view user{};  ///< empty without a login
  std::string_view remote{};
  std::string_view method{};   ///< empty if none is concerned
  std::string_view subject{};  ///< the bucket, user or nodes concerned, if any
  std::optional<ErrorCode> error{};
  std::string_view prefix{};  ///< of the keys that are cleared, or the collection of a range delete
};

/// Returns the event's name in the log.
std::string_view name_of(AuditEvent::Kind kind);

/// A user, or the holder of a cluster key.
struct Account {
  using Buckets = std::set<Bytes, std::less<>>;

  std::string name;
  Buckets read{};
  Buckets write{};
  bool read_all{};
  bool write_all{};
  bool monitor{};
  bool backup{};
  bool admin{};
  bool link{};
  bool key_holder{};
};

/// Who may use a node. The runtime keeps it current. Requests obey a change at once; after a setter has returned true,
/// the runtime calls Conversation::recheck() on every connection, so that idle ones and downloads end too.
class Access {
 public:
  /// Each setter returns whether anything changed.
  bool set_mode(SecurityMode mode);
  /// Call it with the first ring and with every later one.
  bool set_policy(const ring::Policy& policy, ClusterId cluster = {});
  /// Sets the hashes of the tokens that are derived from the cluster keys.
  bool set_key_tokens(std::vector<TokenHash> hashes);

  std::function<void(const AuditEvent&)> audit = [](const AuditEvent&) {};

  SecurityMode mode() const { return mode_; }
  /// Increases with every change.
  std::uint64_t generation() const { return generation_; }
  const std::optional<Secret>& secret() const { return policy_.secret; }
  bool has_atomic_keys() const { return policy_.allows(ring::Feature::atomic_keys); }
  /// Returns whether all members can run Redis programs, which 0.4.0 cannot.
  bool runs_programs() const { return policy_.allows(ring::Feature::redis_programs); }
  const auto& buckets() const { return policy_.buckets; }
  const ring::Policy& policy() const { return policy_; }
  /// Returns whether this site writes the bucket's atomic keys.
  bool is_home_of(BytesView bucket) const { return policy_.sites.homes.of(bucket).is_open_at(cluster_); }
  bool has_atomic_items() const { return has_atomic_items_; }
  bool has_atomic_items(BytesView bucket) const {
    return has_atomic_items_ && policy_.defaults_of(bucket).atomic_items;
  }
  /// Both return null if there is no such account. The pointer is valid until the next change. Hashes are compared in
  /// constant time.
  const Account* with_token(const TokenHash& hash) const;
  const Account* named(std::string_view name) const;
  /// Returns when a token of this account expires, since 1970; 0: never.
  std::uint64_t expiry_ms(const Account& account, const TokenHash& hash) const;
  /// Returns whose token this was, if it has become invalid while this node ran; otherwise an empty string.
  std::string_view former_owner(const TokenHash& hash) const;

 private:
  SecurityMode mode_ = SecurityMode::open;
  ring::Policy policy_;
  ClusterId cluster_;
  bool has_atomic_items_{};
  std::vector<Account> accounts_;  ///< in the order of `policy_.users`
  std::vector<TokenHash> key_tokens_;
  std::map<TokenHash, std::string> former_owners_;
  std::uint64_t generation_{};
};

}  // namespace starling::gateway
