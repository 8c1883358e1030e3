#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "base/error.hpp"
#include "gateway/redis/entry.hpp"

namespace starling::gateway::redis {

/// An encoded reply. Unset for null, whose encoding depends on the connection.
using Reply = std::optional<Bytes>;

/// What a command does to one key.
struct Edit {
  /// Changes the entry and returns the reply. Runs again if another write came first.
  std::function<Reply(Entry&)> apply;
  /// Replaces the read if this is the key's only edit. If it is not applied, its result serves as the read.
  wire::AtomicOperation shortcut{};
  Reply shortcut_reply{};  ///< if it is applied; an add replies with the sum
};

/// The words after a key. They outlive its edit.
using Operands = std::span<const Bytes>;

/// Checks a command's operands, whose number the command table has checked, and returns its edit.
using Prepare = Result<Edit>(std::string_view name, Operands operands);

namespace key_commands {
Prepare get, exists, length, type, ttl;
Prepare set, setnx, setex, getset, getex, append, increment, increment_float;
Prepare del, getdel, delifeq, expire, persist;
}  // namespace key_commands

}  // namespace starling::gateway::redis
