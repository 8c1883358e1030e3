#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/error.hpp"
#include "redis/encoding/resp.hpp"
#include "redis/encoding/words.hpp"

namespace starling::redis {

struct Call;
/// Returns the encoded reply. After an error it has changed nothing.
using Handler = Result<Bytes>(Call& call);

/// A command that a program can contain.
struct KeyCommand {
  /// How the command takes several different keys. Unless that is `refused`, it runs once for each key.
  enum class Spread : std::uint8_t { refused, array, sum, ok, set_union, set_intersection, set_difference };

  std::string_view name;
  int arity{};  ///< the number of words; negative for a minimum
  bool writes{};
  Handler* run{};
  int first_key = 1;  ///< as in COMMAND INFO: 0 if the command counts its keys in a word
  int last_key = 1;
  int key_step = 1;
  Spread spread{};
  bool needs_upgrade{};  ///< 0.4.0 lacks it

  bool fits_arity(std::ptrdiff_t words) const { return arity < 0 ? words >= -arity : words == arity; }
  bool is_script() const { return name.starts_with("eval"); }
};

std::span<const KeyCommand> key_commands();
/// Takes a name in lower case. Returns null if it is unknown.
const KeyCommand* find_key_command(std::string_view name);
/// Returns whether the command reads nothing but the key's existence, type or deadline.
bool ignores_value(const KeyCommand& command);
/// Returns the positions of the keys among the words, whose number fits the arity. Fails with the command's own error
/// if its count of keys is wrong, or if MSET would fail for some of its keys.
Result<std::vector<std::size_t>> key_positions(const KeyCommand& command, const Words& words);
/// Returns a command's reply from those for each of its keys, in their order.
Bytes combine_replies(const KeyCommand& command, std::span<const Bytes> replies, resp::Version version);

}  // namespace starling::redis
