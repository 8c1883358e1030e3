#pragma once

#include <string_view>

#include "format/msgpack_packer.hpp"
#include "gateway/operation/operation.hpp"

/// The results about nodes, the ring and the policy whose lists need more than the reply's members.
namespace starling::gateway {

void pack_hello(wire::Packer& packer, const port::InfoReply& info, std::string_view user);
/// `defaults` has the node's own `r` and `w`.
void pack_info(wire::Packer& packer, const port::InfoReply& info, const Call& call);
void pack_members(wire::Packer& packer, const port::MembersReply& reply);
void pack_ring(wire::Packer& packer, const port::RingReply& reply);
void pack_status(wire::Packer& packer, const port::StatusReply& reply);
void pack_buckets(wire::Packer& packer, const port::BucketsReply& reply);
void pack_comparison(wire::Packer& packer, const port::LinkVerifyReply& reply);
void pack_users(wire::Packer& packer, const port::UsersReply& reply);

}  // namespace starling::gateway
