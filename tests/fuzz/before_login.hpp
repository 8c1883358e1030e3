#pragma once

#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

#include "fuzz.hpp"
#include "gateway/conversation.hpp"

namespace starling::fuzz {

/// Sends bytes to a secured gateway whose tokens have no known preimage. Only /readyz may reach the core, and the
/// connection holds little memory.
template <class Session>
void talk_before_login(BytesView stream, std::size_t piece_bytes, bool has_probes) {
  gateway::Gateway shared;
  shared.access.set_mode(gateway::SecurityMode::secured);
  shared.access.set_key_tokens({TokenHash{1}});
  shared.access.set_policy({ring::Upgrade::to_0_4, Secret{2}, {{"admin", TokenHash{3}, TokenHash{}, {.admin = true}}}});
  Session session(shared);
  session.set_remote({.tls = true});
  std::vector<gateway::Asked> asked;
  for (Pieces pieces(stream); !pieces.empty() && !session.closing();) {
    session.feed(pieces.take(piece_bytes), asked);
    for (const gateway::Asked& one : std::exchange(asked, {})) {
      ensure(has_probes && std::holds_alternative<port::StatusRequest>(one.request), "a request without a login");
      session.reply(one.id, port::StatusReply{.problems = {{"private matter", "private matter"}}});
    }
    ensure(session.awaits_login(), "a login without a token");
    ensure(shared.budget.used <= 32 * 1024, "too much memory before a login");
    Bytes output;
    session.take_output(output);
    session.wrote(output.size());
    ensure(!output.contains("private matter") || stream.contains("private"), "a probe gives its reasons");
  }
}

}  // namespace starling::fuzz
