#include "sim/workloads/user_admins.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/hash.hpp"

namespace starling::sim {

namespace {

using PolicyKind = ring::PolicyChange::Kind;

constexpr std::size_t admins = 2;

}  // namespace

void UserAdmins::start(Instant until) {
  until_ = until;
  pause_max_ = 1s * (1U << random_.below(4));
  const bool founded_finished = world_.host(0).policy()->allows(ring::Feature::users);
  if (founded_finished) pin_releases();
  if (random_.chance(1, 2)) return;  // in these seeds releases stay mixed, and every ambush hits a change of members
  finished_ = founded_finished;
  if (!finished_) {
    const auto span = static_cast<std::uint64_t>((until - world_.now()).count());
    world_.agenda().after(Duration(random_.below(span + 1)), [this] { pin_releases(); });
  }
  for (std::size_t admin = 0; admin < admins; ++admin) schedule(new_account());
}

void UserAdmins::pin_releases() {
  for (HostIndex host = 0; host < world_.hosts(); ++host) world_.host(host).pin_newest_release();
}

bool UserAdmins::all_run_newest() {
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    const Host& machine = world_.host(host);
    if (!machine.release_pinned() || (machine.up() && machine.hello().newest < wire::newest_version)) return false;
  }
  return true;
}

std::size_t UserAdmins::new_account() {
  accounts_.push_back({.name = fmt::format("user{}", accounts_.size())});
  return accounts_.size() - 1;
}

void UserAdmins::schedule(std::size_t account) {
  const Duration pause(random_.below(static_cast<std::uint64_t>(pause_max_.count())));
  if (world_.now() + pause < until_) world_.agenda().after(pause, [this, account] { change(account); });
}

/// Prefers a node that has not heard of the user: its policy may be stale.
Host& UserAdmins::choose_host(const std::string& user) {
  const std::size_t first = random_.below(world_.hosts());
  if (random_.chance(1, 4)) return world_.host(first);
  for (std::size_t i = 0; i < world_.hosts(); ++i) {
    Host& host = world_.host((first + i) % world_.hosts());
    if (host.ready() && host.policy()->find(user) == nullptr) return host;
  }
  return world_.host(first);
}

void UserAdmins::change(std::size_t account) {
  Host& host = choose_host(accounts_[account].name);
  if (!host.ready() || !(finished_ || all_run_newest())) return schedule(account);
  const Account& known = accounts_[account];
  ring::PolicyChange change{.kind = PolicyKind::add,
                            .user = {.name = known.name, .token = hash_token(known.name), .grants = {.admin = true}}};
  const char* method = "user.add";
  if (!finished_) {
    change.kind = PolicyKind::finish_upgrade;
    method = "cluster.finish_upgrade";
  } else if (known.maybe_removed || random_.chance(known.added ? 4 : 1, 8)) {
    change.kind = PolicyKind::remove;
    method = "user.remove";
  } else if (known.added) {
    change.kind = PolicyKind::grant;
    method = "user.grant";
    change.user.grants.read = {fmt::format("bucket{}", random_.next())};
  }
  administer(host, method, port::PolicyRequest{change}, [this, account, change](const std::optional<Results>& reply) {
    record(account, change, reply);
    schedule(accounts_[account].removed ? new_account() : account);
  });
}

void UserAdmins::record(std::size_t account, const ring::PolicyChange& change, const std::optional<Results>& reply) {
  Account& known = accounts_[account];
  const auto* failure = reply ? std::get_if<port::Failure>(&reply->outcome) : nullptr;
  const bool done = reply && failure == nullptr;
  const bool refused = failure != nullptr && failure->error.code != ErrorCode::in_doubt;
  if (change.kind == PolicyKind::finish_upgrade) finished_ = finished_ || done;
  if (change.kind == PolicyKind::add) known.added = done;
  if (change.kind == PolicyKind::remove) {
    known.maybe_removed = known.maybe_removed || !refused;
    known.removed = done;
    if (done) removed_.add(known.name, std::get<port::PolicyReply>(reply->outcome).epoch, until_);
  }
  if (change.kind != PolicyKind::grant) return;
  if (done || refused) (done ? known.granted : known.refused).insert(*change.user.grants.read.begin());
  if (!refused || failure->error.code != ErrorCode::not_found) return;
  if (!first_miss_) first_miss_ = world_.now();
  verdict_.report("users kept", 0, fmt::format("{} was added, and later not found", known.name));
}

/// A decided ring that only a lost node has learnt comes out with the next proposal. Returns false without a majority.
bool UserAdmins::decide_last_ring() {
  const port::PolicyRequest nothing{{.kind = PolicyKind::remove, .user = {.name = "nobody"}}};
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    if (!world_.in_service(host) || !world_.host(host).ready()) continue;
    const auto reply = world_.ask(host, nothing);
    if (reply && std::holds_alternative<port::PolicyReply>(*reply)) return true;
  }
  return false;
}

void UserAdmins::compare(const ring::Policy& policy) {
  removed_.inspect(policy);
  for (const Account& account : accounts_) {
    const ring::User* user = policy.find(account.name);
    if (user == nullptr) {
      if (account.added && !account.maybe_removed)
        verdict_.report("users kept", 0, fmt::format("{} was added, and is missing", account.name));
      continue;
    }
    if (account.removed) verdict_.report("users gone", 0, fmt::format("{} was removed, and exists", account.name));
    if (!std::ranges::includes(user->grants.read, account.granted))
      verdict_.report("users kept", 0, fmt::format("{} has lost an acknowledged grant", account.name));
    if (std::ranges::any_of(account.refused, [&](const Bytes& bucket) { return user->grants.read.contains(bucket); }))
      verdict_.report("users gone", 0, fmt::format("{} has a grant that was refused", account.name));
  }
}

void UserAdmins::verify(Duration within) {
  if (!finished_) return;
  const bool decided = decide_last_ring();
  const ring::Policy* common = nullptr;
  const auto converged = [&] {
    common = nullptr;
    for (HostIndex host = 0; host < world_.hosts(); ++host) {
      if (!world_.in_service(host) || !world_.host(host).ready()) continue;
      const ring::Policy* policy = world_.host(host).policy();
      if (common != nullptr && *common != *policy) return false;
      common = policy;
    }
    return true;
  };
  if (!world_.run_until(converged, within))
    verdict_.report("one policy", 0, "the members' policies differ long after the last fault");
  else if (decided && common != nullptr)
    compare(*common);
  decided ? verdict_.coverage.judge("users", accounts_.size())
          : verdict_.coverage.excuse("users", Exemption::no_quorum);
}

}  // namespace starling::sim
