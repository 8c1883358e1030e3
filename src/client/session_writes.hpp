#pragma once

#include "client/write_sessions.hpp"
#include "starling/atomic.hpp"

namespace starling::api {

/// Sends atomic writes, one at a time, in a session of their own. Once a write is applied, or a remove with `if_value`
/// is answered, no delayed attempt of an earlier write can take effect.
class SessionWrites {
 public:
  /// `name` is random.
  SessionWrites(Client& client, std::uint64_t name) : client_(client), session_{name, 0} {}

  /// These act like the members of AtomicKeys. The options have no request id.
  Result<AtomicWritten> put(std::string_view key, std::string_view value, const AtomicOptions& options);
  Result<AtomicWritten> remove(std::string_view key, const AtomicOptions& options);

 private:
  Client& client_;
  client::WriteSession session_;
};

}  // namespace starling::api
