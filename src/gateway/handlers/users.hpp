#pragma once

#include "gateway/handlers/handler.hpp"
#include "port/policy.hpp"

/// The parameters and results of the user.* methods and of cluster.finish_upgrade.
namespace starling::gateway {

void pack_policy_reply(wire::Packer& packer, const port::PolicyReply& reply);
void pack_users(wire::Packer& packer, const port::UsersReply& reply);

}  // namespace starling::gateway
