#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "client/request.hpp"
#include "client/retry.hpp"
#include "client/write_sessions.hpp"
#include "format/msgpack_reader.hpp"
#include "starling/result.hpp"

namespace starling::client {

class Endpoint;

using protocol::Effect;
using protocol::Target;

/// Whether a call prefers the client's zone. With `ring_order`, the clients of all zones ask the same replica.
enum class Routing : std::uint8_t { zone_first, ring_order };

/// One call of the API from its submission to its end, which is told exactly once.
struct Call {
  Request request{};
  std::unique_ptr<Request> fallback;  ///< replaces `request` once too few replicas have answered
  Effect effect{};                    ///< the method's, except for a dry run
  Target target{};
  Routing routing{Routing::zone_first};
  std::optional<Token> token;  ///< where its key lives
  Duration attempt_timeout{};
  Instant deadline;
  std::stop_token stop;
  std::optional<std::chrono::milliseconds> retry_age;  ///< as in api::AtomicOptions
  std::optional<WriteSession> session;  ///< set if `request` lacks a request id; the dispatcher fills in both
  std::optional<Instant> watch_until;   ///< of a watch; each attempt adds the time left to `request`
  bool renews_lease{};                  ///< it goes before the other calls that wait for a node
  /// It begins at the second replica. The first proposes atomic values, and its own copies do not show that they are
  /// chosen, so another replica would have to read them too.
  bool avoids_proposer{};
  /// Given the reader of a result, or what ended it.
  std::move_only_function<void(api::Result<wire::Reader>)> finish;

  // How far it has come.
  Instant began;
  Endpoint* asked{};         ///< null: waiting for a node, or for `retry_at`
  std::uint32_t attempts{};  ///< that have ended
  std::uint32_t lost{};      ///< attempts that ended with their connection
  Instant attempt_began;
  Instant retry_at;  ///< or begin
  bool is_held{};   ///< it waits for space in a node's window
  bool in_window{};  ///< of the node that it has asked
  bool is_budgeted{};  ///< the next or present attempt is a retry that needs a token
  bool in_doubt{};                       ///< some attempt was
  std::optional<api::Error> last_error;  ///< of the last attempt

  std::string_view name() const { return request.method().name; }
  /// Returns the outcome of an attempt that was sent and not answered.
  api::Outcome unanswered() const {
    return effect == Effect::by_request_id || effect == Effect::once ? api::Outcome::in_doubt : api::Outcome::refused;
  }
};

}  // namespace starling::client
