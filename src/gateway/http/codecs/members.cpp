#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address_kind.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/json/entries.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/routing/origin.hpp"
#include "ring/ring.hpp"

namespace starling::gateway::http {

namespace {

struct HttpMemberView {
  const wire::MemberUpdate& update;
  bool self{};
  std::optional<std::string> url{};
};

/// Returns the best of a member's addresses that its wildcard listener covers.
std::optional<Address> behind_wildcard(const Address& listens, const wire::MemberUpdate& member) {
  std::optional<Address> best;
  for (const Address& known : {member.client, member.peer})
    if ((is_v4(known) || !is_v4(listens)) && (!best || is_loopback(*best))) best = Address{known.ip, listens.port};
  return best;
}

/// Returns HOST:PORT, or an empty string if the client cannot reach the member.
std::string http_authority(const wire::MemberUpdate& member, bool shares_loopback) {
  const auto listens = parse_address(member.http);
  if (!listens) return member.http;
  const auto address = is_wildcard(*listens) ? behind_wildcard(*listens, member) : *listens;
  return address && (shares_loopback || !is_loopback(*address)) ? to_string(*address) : "";
}

class MembersCodec final : public Codec {
 public:
  using Codec::Codec;

  Response encode(const Call&, Outcome&& outcome) override {
    const auto& reply = std::get<port::RingReply>(outcome);
    const ClusterId cluster = reply.ring.empty() ? ClusterId() : ring::decode_ring(reply.ring).value().cluster();
    const auto self = std::ranges::find_if(reply.members, &port::MemberInfo::self);
    const bool is_local_client = came_over_loopback(request_) && self != reply.members.end();
    std::vector<HttpMemberView> members;
    for (const port::MemberInfo& member : reply.members) {
      if (!member.in_ring) continue;
      const Address& peer = member.update.peer;
      const bool shares_loopback = is_local_client && (is_loopback(peer) || peer.ip == self->update.peer.ip);
      members.push_back({member.update, member.self});
      if (const std::string authority = http_authority(member.update, shares_loopback); !authority.empty())
        members.back().url = (request_.tls ? "https://" : "http://") + authority;
    }
    return json_response(200, json_of<documents::HttpMembers>(cluster, members));
  }
};

}  // namespace

std::unique_ptr<Codec> members_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<MembersCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
