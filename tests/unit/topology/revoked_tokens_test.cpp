#include "topology/revoked_tokens.hpp"

#include <doctest/doctest.h>

namespace starling::topology {
namespace {

TEST_CASE("what one of two rings has revoked is revoked in the other, also after a restart") {
  const ring::Policy before{.users = {{"ann", {1}}, {"ben", {2}, TokenHash{3}}, {"eve", {4}}}};
  const ring::Policy after{.users = {{"ann", {1}}, {"ben", {2}}}};
  RevokedTokens tokens("");
  CHECK(tokens.on_policy(before, after));
  ring::Policy other = before;
  revoke(other, RevokedTokens(tokens.record()).ids());
  CHECK(other == after);

  CHECK(tokens.on_policy(after, before));  // a restore
  CHECK(tokens.ids().empty());
}

}  // namespace
}  // namespace starling::topology
