#include "gateway/guard/policy_audit.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

using namespace starling;
using namespace starling::gateway;

namespace {

struct AuditedPolicy {
  using Kind = ring::PolicyChange::Kind;
  using Edit = ring::SitesChange::Kind;

  /// Returns the subjects of the change's entries.
  std::string audit(const ring::PolicyChange& change) {
    const auto next = ring::apply(access.policy(), change, self);
    REQUIRE_MESSAGE(next.has_value(), next.error().message);
    std::vector<std::string> subjects;
    access.audit = [&](const AuditEvent& event) {
      CHECK(event.kind == AuditEvent::Kind::policy_changed);
      CHECK(event.user == "ana");
      subjects.emplace_back(event.subject);
    };
    audit_policy_change(access, *next, self, "ana");
    access.set_policy(*next, self);
    kinds.insert(change.kind);
    return fmt::to_string(fmt::join(subjects, "; "));
  }

  std::string audit(ring::SitesChange change) {
    edits.insert(change.kind);
    return audit(ring::policy_change(std::move(change)));
  }

  ClusterId self{1}, west{2};
  Access access;
  std::set<Kind> kinds;
  std::set<Edit> edits;
};

}  // namespace

TEST_CASE_FIXTURE(AuditedPolicy, "every kind of change of the policy has an entry that says who and what") {
  CHECK(audit({.kind = Kind::finish_upgrade}).starts_with("upgrade finished: "));

  ring::User shop{.name = "shop"};
  shop.token.fill(1);
  CHECK(audit({Kind::add, shop}) == "user added: shop");
  shop.grants.write = {"carts"};
  CHECK(audit({Kind::grant, shop}) == "user changed: shop write=carts");
  CHECK(audit({Kind::revoke, shop}) == "user changed: shop");
  shop.token.fill(2);
  CHECK(audit({Kind::rotate, shop}) == "user changed: shop");
  CHECK(audit({Kind::remove, shop}) == "user removed: shop");
  ring::PolicyChange defaults{.kind = Kind::set_bucket};
  defaults.bucket.bucket = "carts";
  defaults.bucket.ttl_ms = 1000;
  CHECK(audit(defaults) == "bucket defaults added: carts");

  ring::User linker{.name = "linker"};
  linker.grants.link = true;
  linker.token.fill(3);
  CHECK(audit({Kind::add, linker}) == "user added: linker link");
  const std::string cluster = "cluster=" + to_string(west);
  CHECK(audit({.kind = Edit::add_consumer, .name = "west", .cluster = west, .user = "linker"}) ==
        "consumer added: west " + cluster + " user=linker");
  CHECK(audit({.kind = Edit::add_link, .name = "west", .cluster = west, .addresses = {"a:1"}, .login = "secret"}) ==
        "link added: west " + cluster + " a:1");
  CHECK(audit({.kind = Edit::set_endpoint, .name = "west", .addresses = {"b:1"}}) ==
        "link changed: west " + cluster + " b:1");
  CHECK(audit({.kind = Edit::set_homes, .homes = {{.others = {.term = 1, .site = self}}}}) ==
        "home of all buckets: here");
  const ring::Homes taken{.others = access.policy().sites.homes.failover_to(west, 1000)};
  CHECK(audit({.kind = Edit::set_homes, .homes = {taken}}) == "home of all buckets: west forced");
  const std::vector<std::pair<Edit, std::string>> ends{
      {Edit::pause, " paused"}, {Edit::defer, " resuming"}, {Edit::conclude, "=linker"},
      {Edit::pause, " paused"}, {Edit::resume, "=linker"},  {Edit::suspend, " suspended"},
      {Edit::close, " closed"}, {Edit::open, " suspended"}, {Edit::lift, "=linker"}};
  for (const auto& [edit, end] : ends) {
    const std::string entry =
        audit({.kind = edit, .name = "west", .scope = ring::SitesChange::Scope::consumer, .resume = {1}});
    CHECK_MESSAGE((entry.starts_with("consumer changed: west") && entry.ends_with(end)), entry);
  }
  CHECK(audit({.kind = Edit::remove, .name = "west"}).starts_with("link removed: west; consumer removed: west"));

  CHECK(kinds.size() == std::to_underlying(Kind::sites) + 1);
  CHECK(edits.size() == std::to_underlying(Edit::conclude) + 1);
}

TEST_CASE_FIXTURE(AuditedPolicy, "a change that changes nothing has no entry") {
  audit({.kind = Kind::finish_upgrade});
  CHECK(audit({.kind = Kind::finish_upgrade}).empty());
}
