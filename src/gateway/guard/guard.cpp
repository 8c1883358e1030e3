#include "gateway/guard/guard.hpp"

#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway {

namespace {

/// Returns whether an account has a permission for a bucket, or without one for every bucket.
bool allows(const Account& account, Permission permission, std::optional<BytesView> bucket) {
  if (account.admin) return true;
  const auto writes = [&] { return account.write_all || (bucket && account.write.contains(*bucket)); };
  switch (permission) {
    case Permission::none:
    case Permission::login: return true;
    case Permission::read:
      return account.read_all || account.backup || (bucket && account.read.contains(*bucket)) || writes();
    case Permission::write: return writes();
    case Permission::monitor: return account.monitor;
    case Permission::backup: return account.backup;
    case Permission::link: return account.link;
    case Permission::admin: break;
  }
  return false;
}

/// Returns the bucket that an action is proven to be limited to, if any.
template <class Op>
std::optional<BytesView> proven_bucket(const Op& action, const std::optional<Secret>& secret) {
  // A client can put any key into a handle or token. Without a valid MAC it needs the grant for every bucket.
  if constexpr (requires { action.signature; }) {
    if (!large::is_genuine(secret, action.value, action.signature)) return std::nullopt;
    return ring::split_names(action.signature.key).bucket;
  }
  if constexpr (requires { action.token; })
    if (!large::is_genuine(secret, action.token)) return std::nullopt;
  return named_bucket(action);
}

bool names_reserved_bucket(const Action& action) {
  const auto reserved = [](const auto& one) { return std::visit(named_bucket, one) == ring::reserved_bucket; };
  const auto* batch = std::get_if<op::Batch>(&action);
  return batch == nullptr ? reserved(action) : std::ranges::any_of(batch->items, reserved);
}

std::string denial(const Account& account, const Method& method, std::optional<BytesView> bucket) {
  const auto lacks = [&](std::string_view fault, std::string_view flag) {
    return fmt::format("user {0} {1}: an administrator can run kvcli user grant {0} {2}", account.name, fault, flag);
  };
  if (method.permission != Permission::read && method.permission != Permission::write) {
    const std::string_view role = method.permission == Permission::monitor  ? "monitor"
                                  : method.permission == Permission::backup ? "backup"
                                  : method.permission == Permission::link   ? "link"
                                                                            : "admin";
    return lacks(fmt::format("lacks the role {}, which {} needs", role, method.name), fmt::format("--role {}", role));
  }
  const std::string_view verb = method.permission == Permission::read ? "read" : "write";
  if (bucket) {
    const std::string name = gateway::quoted(*bucket);
    return lacks(fmt::format("may not {} {}", verb, bucket->empty() ? "the default bucket" : "bucket " + name),
                 fmt::format("--{} {}", verb, name));
  }
  if (method.has(protocol::upload))
    return "this upload's token is not signed by the cluster, so it needs write_all: begin a new upload";
  if (method.has(protocol::handle))
    return "this handle is not signed by the cluster, so it needs read_all: read the key again";
  return lacks(fmt::format("may not {} every bucket", verb), fmt::format("--{}-all", verb));
}

}  // namespace

void Guard::set_remote(Remote remote) {
  remote_ = std::move(remote);
  if (!remote_.tls) return;
  assume_user(remote_.certified_user);
  // A pool's idle connection sends nothing. If the login is refused, so is the first request.
  if (account_ != nullptr) (void)check_login({});
}

void Guard::assume_user(std::string name) {
  assumed_user_ = std::move(name);
  look_up();
}

void Guard::present(std::optional<TokenHash> token) {
  if (access_.mode() == SecurityMode::open) token.reset();
  // The open node accepted any password, and users can be added only now.
  if (token && access_.mode() == SecurityMode::mixed && (!remote_.tls || via_ == Caller::Via::redis) &&
      access_.with_token(*token) == nullptr && access_.former_owner(*token).empty())
    token.reset();
  anonymous_ = false;
  if (std::exchange(token_, token) == token) return;
  user_.clear();
  used_second_ = 0;
  look_up();
}

void Guard::look_up() {
  generation_ = access_.generation();
  account_ = token_ ? access_.with_token(*token_) : access_.named(assumed_user_);
  if (access_.mode() == SecurityMode::open) account_ = nullptr;
  if (account_ != nullptr) user_ = account_->name;
  expires_ms_ = account_ != nullptr && token_ ? access_.expiry_ms(*account_, *token_) : 0;
}

const Account* Guard::account() {
  // Comparing generations applies a changed user to open connections, and keeps `account_` from dangling.
  if (generation_ != access_.generation()) look_up();
  if (has_expired()) account_ = nullptr;
  return account_;
}

Result<> Guard::login_verdict() {
  const auto refuse = [](std::string message) { return fail(ErrorCode::unauthenticated, std::move(message)); };
  if (lacks_tls())
    return refuse(fmt::format("this node is secured and accepts only TLS: connect with {}",
                              via_ == Caller::Via::redis ? "rediss://" : "a login file (--login), or with https://"));
  if (account() != nullptr || access_.mode() == SecurityMode::open || (!token_ && !secured())) return {};
  if (has_expired())
    return refuse(fmt::format("the token of {0} has expired: an administrator can run kvcli user rotate {0}", user_));
  if (!user_.empty())
    return refuse(fmt::format("the login of {} is no longer valid: the user was removed, or the {}", user_,
                              token_ ? "token replaced" : "certificate has ended"));
  if (token_) return refuse("the token is not valid here: it is wrong, replaced or removed");
  if (!remote_.certified_user.empty())
    return refuse(fmt::format("the client certificate names {}, who is no user: see kvcli user list",
                              gateway::quoted(remote_.certified_user)));
  if (via_ == Caller::Via::text)
    return refuse(fmt::format("the text port's user {} does not exist: create it with kvcli user add",
                              gateway::quoted(assumed_user_)));
  if (via_ == Caller::Via::redis) return refuse("Authentication required: send a login file's token with AUTH");
  return refuse(via_ == Caller::Via::http
                    ? "this node needs a login: send a login file's token as Authorization: Bearer, or as the password"
                    : "this node needs a login: send a login file's token in hello, or a valid client certificate");
}

Result<> Guard::verify_login(std::string_view method) {
  // Monitoring has to see a lost majority, which is also what keeps the list from being confirmed.
  if (auto current = method == "node.metrics" ? Result<>() : check_list_age(); !current) return current;
  if (auto verdict = login_verdict(); !verdict) {
    if (lacks_tls() && token_ && account() != nullptr) audit(AuditEvent::Kind::token_exposed, {});
    const bool has_tried = token_ || !remote_.certified_user.empty();
    audit(has_tried ? AuditEvent::Kind::login_failed : AuditEvent::Kind::denied, method, remote_.certified_user,
          verdict.error().code);
    return verdict;
  }
  anonymous_ = account_ == nullptr;
  return anonymous_ ? Result<>() : accept_login();
}

Result<> Guard::check_list_age() {
  // An old list may still have a removed user. The holder of the cluster key does not depend on the list.
  const bool needs_list = account() != nullptr ? !account_->key_holder : token_ || !remote_.certified_user.empty();
  return needs_list && !lacks_tls() ? gateway_.check_users() : Result<>();
}

Result<> Guard::accept_login() {
  if (token_ && !account_->key_holder)
    if (const std::uint64_t second = gateway_.wall_time().unix_ms / 1000; std::exchange(used_second_, second) != second)
      gateway_.on_token_used(*token_);
  if (share_.belongs_to(*account_)) return {};
  if (auto joined = audited(share_.join(*account_), {}); !joined) return joined;
  audit(AuditEvent::Kind::logged_in, {});
  if (!std::exchange(logged_in_, true) && token_ && !remote_.tls) audit(AuditEvent::Kind::token_exposed, {});
  return {};
}

Result<> Guard::audited(Result<> admitted, std::string_view method) const {
  if (!admitted) audit(AuditEvent::Kind::limited, method, {}, admitted.error().code);
  return admitted;
}

std::optional<ring::Requester> Guard::requester() const {
  if (account_ == nullptr || account_->key_holder) return std::nullopt;
  return ring::Requester{user_, token_};
}

Result<> Guard::check(const Operation& operation) {
  const Method& method = *operation.method;
  transfer_.reset();
  if (const auto* hello = std::get_if<op::Hello>(&operation.action); hello != nullptr && hello->login)
    present(hello->login);
  if (method.permission == Permission::none && !lacks_tls()) {
    probed_ = true;
    return {};
  }
  if (auto verdict = check_login(method.name); !verdict) return verdict;
  // Otherwise any client could add an administrator who outlives the securing.
  if (method.manages_users && (account_ == nullptr || !remote_.tls)) {
    const Error error =
        access_.mode() == SecurityMode::open
            ? Error{ErrorCode::unsupported,
                    "this node has no cluster key, and so no users: set security.cluster_key first"}
            : Error{ErrorCode::unauthenticated,
                    fmt::format("{} needs a login over TLS: use --cluster-key or --login", method.name)};
    audit(AuditEvent::Kind::denied, method.name, {}, error.code);
    return std::unexpected(error);
  }
  // check_login() has passed, so a caller without an account is one that needs no login.
  if (auto granted = account_ == nullptr ? Result<>() : check_grants(operation); !granted) return granted;
  // Also for administrators and open nodes: a write there could change the chunks of any large value.
  if (names_reserved_bucket(operation.action))
    return fail(ErrorCode::invalid, "the cluster keeps that bucket for itself: choose another name");
  const auto* batch = std::get_if<op::Batch>(&operation.action);
  if (method.accesses_data()) share_.charge(batch != nullptr ? batch->items.size() : 1);
  return {};
}

Result<> Guard::check_grants(const Operation& operation) {
  const Method& method = *operation.method;
  const auto bucket_of = [this](const auto& action) { return proven_bucket(action, access_.secret()); };
  if (const auto* batch = std::get_if<op::Batch>(&operation.action)) {
    // All items are checked before any runs, so a denied batch writes nothing.
    for (const auto& item : batch->items)
      if (auto allowed = check_bucket(method, std::visit(bucket_of, item)); !allowed) return allowed;
    return {};
  }
  const std::optional<BytesView> bucket = std::visit(bucket_of, operation.action);
  const auto* read = std::get_if<op::Read>(&operation.action);
  if (operation.streamed || (read != nullptr && read->streamed))
    transfer_ = Transfer{&method, bucket ? std::optional(Bytes(*bucket)) : std::nullopt};
  return check_bucket(method, bucket);
}

Result<> Guard::check_bucket(const Method& method, std::optional<BytesView> bucket) {
  ensure(account_ != nullptr, "grants are checked only after a login");
  if (allows(*account_, method.permission, bucket)) return {};
  audit(AuditEvent::Kind::denied, method.name, bucket.value_or(BytesView()), ErrorCode::denied);
  return fail(ErrorCode::denied, denial(*account_, method, bucket));
}

Result<> Guard::check_again(const Method& method, std::optional<BytesView> bucket) {
  if (auto verdict = check_login(method.name); !verdict) return verdict;
  return account_ == nullptr ? Result<>() : check_bucket(method, bucket);
}

Result<> Guard::recheck(bool running) {
  if (auto verdict = login_verdict(); !verdict && (anonymous_ || !user_.empty())) {
    audit(AuditEvent::Kind::logged_out, {}, {}, verdict.error().code);
    return verdict;
  }
  if (!running || !transfer_ || account() == nullptr) return {};
  if (auto current = check_list_age(); !current) return current;
  return check_bucket(*transfer_->method, transfer_->bucket);
}

bool Guard::may_read(std::optional<BytesView> bucket) {
  return login_verdict() && (account_ == nullptr || allows(*account_, Permission::read, bucket));
}

bool Guard::may_write(BytesView bucket) {
  return login_verdict() && (account_ == nullptr || allows(*account_, Permission::write, bucket));
}

std::shared_ptr<const std::vector<Bytes>> Guard::writable_buckets() {
  if (account() == nullptr || allows(*account_, Permission::write, std::nullopt)) return nullptr;
  return std::make_shared<const std::vector<Bytes>>(std::from_range, account_->write);
}

bool Guard::may_monitor() {
  return login_verdict() && (account_ == nullptr || allows(*account_, Permission::monitor, std::nullopt));
}

void Guard::audit(AuditEvent::Kind kind, std::string_view method, std::string_view subject,
                  std::optional<ErrorCode> error, std::string_view prefix) const {
  const std::string_view user = user_.empty() && token_ ? access_.former_owner(*token_) : user_;
  if (via_ != Caller::Via::internal) access_.audit({kind, user, remote_.address, method, subject, error, prefix});
}

}  // namespace starling::gateway
