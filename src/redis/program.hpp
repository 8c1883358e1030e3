#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/cluster_time.hpp"
#include "base/value_type.hpp"
#include "redis/encoding/resp.hpp"
#include "redis/encoding/words.hpp"
#include "redis/lua/script_budget.hpp"

/// A program is what one connection has to do to one key. It runs at the key's proposer, as one step of the register.
/// It is a list of units; a unit is a command, or the commands of a transaction, and runs whole or not at all.
namespace starling::redis {

class Elements;

/// Appends a command, whose name is in lower case, to an encoded unit.
void append_command(Bytes& unit, std::span<const BytesView> words);
Bytes encode_program(resp::Version version, std::span<const BytesView> units);
/// Returns the commands of each unit, or nothing if the program is malformed.
std::optional<std::vector<std::vector<Words>>> decode_units(BytesView program);
/// Returns false if the program only asks whether the key exists, or for its type or lifetime.
bool needs_value(BytesView program);

/// What a program finds.
struct ProgramInput {
  std::optional<BytesView> key{};    ///< unset: the program has only scripts that declare none
  std::optional<BytesView> value{};  ///< unset if the key is absent
  ValueType type{};
  std::uint64_t expires{};
  ClusterTime time{};
  std::uint64_t default_ttl_ms{};  ///< of the bucket
  std::uint64_t seed{};            ///< of all random choices
  bool may_write{};
  std::int64_t unit_steps_max = 2 * ScriptBudget::steps_max;
  std::uint64_t script_time_us{};  ///< the last TIME of a script that has changed the key
  /// Holds the decoded elements of `value` between programs that may not write.
  std::optional<Elements>* decoded{};
};

struct ProgramOutput {
  /// Items (redis/encoding/collection.hpp): one reply for each command of the units that ran. The first always runs,
  /// and the others until the replies have become long or the work much.
  Bytes replies{};
  bool changed{};  ///< only then are the next three set
  std::optional<Bytes> value{};
  ValueType type{};
  std::uint64_t expires{};
  bool needs_time{};                      ///< it has set a deadline or read the clock
  std::optional<Bytes> undeclared_key{};  ///< a script tried to use it, and had no effect
  std::uint64_t steps{};                  ///< the work of the units that ran
  bool refused{};                         ///< some unit was
  std::uint64_t script_time_us{};         ///< the last TIME that a script was given, or 0
};

/// Fails if the program is malformed. A unit with a refused command has no effect, and the refusal is the reply to all
/// its commands.
Result<ProgramOutput> run_program(BytesView program, const ProgramInput& input, ScriptBudget& budget);

}  // namespace starling::redis
