#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string_view>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "client/retry.hpp"
#include "client/write_sessions.hpp"
#include "starling/result.hpp"
#include "wire/msgpack_reader.hpp"

namespace starling::client {

class Endpoint;

/// Who may be asked.
enum class Audience : std::uint8_t {
  anyone,            ///< a replica of the key first, then any member
  configured,        ///< the nodes the caller named: the question is about the one that answers
  configured_first,  ///< where none of these can be asked any other will do: the question is about the cluster
};

/// Whether a call prefers the client's zone. With `ring_order`, the clients of all zones ask the same replica.
enum class Routing : std::uint8_t { zone_first, ring_order };

/// One call of the API from its submission to its end, which is told exactly once.
struct Call {
  std::string_view method;  ///< of the protocol; a literal
  Bytes params;
  Bytes fallback_params;  ///< if not empty, they replace `params` once too few replicas have answered
  Repeat repeat{Repeat::always};
  Audience audience{Audience::anyone};
  Routing routing{Routing::zone_first};
  std::optional<Token> token;  ///< where its key lives
  Duration attempt_timeout{};
  Instant deadline;
  std::stop_token stop;
  bool has_begun{};  ///< it belongs to something that has: nodes that are gone are waited for until the deadline
  bool atomic{};     ///< goes to the first reachable replica, also after a lost connection
  bool needs_expiry{};  ///< has a ttl or replaces, which a node without expiry would ignore
  std::optional<std::chrono::milliseconds> retry_age;  ///< as in api::AtomicOptions
  std::optional<WriteSession> session;  ///< set if `params` lack a request id; the dispatcher fills in both
  std::optional<Instant> watch_until;   ///< of a watch; each attempt adds the time left to `params`
  /// Given the reader of a result, or what ended it.
  std::move_only_function<void(api::Result<wire::Reader>)> finish;

  // How far it has come.
  Instant began;
  Endpoint* asked{};         ///< null: waiting for a node, or for `retry_at`
  std::uint32_t attempts{};  ///< that have ended
  std::uint32_t lost{};      ///< attempts that ended with their connection
  Instant attempt_began;
  Instant retry_at;  ///< or begin
  bool in_doubt{};                       ///< some attempt was
  std::optional<api::Error> last_error;  ///< of the last attempt
};

}  // namespace starling::client
