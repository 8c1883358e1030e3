#pragma once

#include <span>
#include <string_view>

#include "base/random.hpp"
#include "redis/commands.hpp"
#include "redis/entry.hpp"

namespace starling::redis {

inline constexpr std::size_t unit_reply_bytes_max = std::size_t{60} * 1024 * 1024;

/// The state of a running program.
struct Execution {
  const ProgramInput& input;
  ScriptBudget& budget;
  Workspace work{};
  Entry entry{input, work};
  Random random{input.seed};
  ProgramOutput output{};
};

/// A command as its handler sees it. Only the first error counts, so a handler reads its arguments and the key in
/// Redis's order, and checks once before it changes anything.
struct Call {
  Execution& execution;
  std::span<const BytesView> words;  ///< the name is in lower case
  resp::Version version{};
  Entry& entry = execution.entry;
  Workspace& work = execution.work;
  Bytes error{};                   ///< encoded
  std::optional<Error> refused{};  ///< set if that error is a refusal (redis/encoding/refusals.hpp)

  std::string_view name() const { return words[0]; }
  std::size_t size() const { return words.size(); }
  /// Returns whether there is such a word, and it is the option in any case.
  bool is(std::size_t at, std::string_view option) const;

  bool failed() const { return !error.empty(); }
  /// Records the error unless the condition holds. Returns whether the call is still without error, as do the next.
  bool require(bool condition, std::string_view message = "syntax error");
  bool require(const Result<>& check);
  /// Accepts an absent key too.
  bool require_type(ValueType type);
  /// Returns null after any error.
  Elements* open(ValueType type);

  std::int64_t integer(std::size_t at);
  /// Excludes the one integer that cannot be negated.
  std::int64_t signed_count(std::size_t at);
  std::size_t count(std::size_t at, std::int64_t min = 0,
                    std::string_view message = "value is out of range, must be positive");
  /// `unit` is a command or option. It counts milliseconds if it begins with "p", and from 1970 if it ends in "at".
  Expiry expiry(std::size_t at, std::string_view unit, std::int64_t min = INT64_MIN);

  /// Both return the text of the sum.
  Bytes integer_sum(std::int64_t a, std::int64_t b);
  Bytes float_sum(long double a, long double b);
  /// Both charge for the conversion.
  std::optional<long double> parse_float(BytesView text);
  Bytes format_score(BytesView encoded);

  Bytes null() const { return resp::null(version); }
  /// Appends a bulk string or null, unless the reply is already so long that it will be refused.
  void append(Bytes& reply, std::optional<BytesView> bytes);
  void append_score(Bytes& reply, std::optional<BytesView> encoded);
  Bytes bulk(std::optional<BytesView> bytes);
};

/// Runs a command whose words fit its arity, and returns the reply. Fails with a refusal, after which the
/// command has changed nothing, and the rest of its transaction or script must not apply.
Result<Bytes> run_command(const KeyCommand& command, Call call);
/// Returns the reply to a write without ProgramInput::may_write.
Bytes write_denied();
Result<> check_string_size(std::size_t bytes);
Error oversized(std::string_view subject);
/// Returns the number of keys of a command that has it in a word.
Result<std::size_t> counted_keys(std::span<const BytesView> words);

/// The parts of key_commands().
std::span<const KeyCommand> generic_commands();
std::span<const KeyCommand> string_commands();
std::span<const KeyCommand> bit_commands();
std::span<const KeyCommand> hash_commands();
std::span<const KeyCommand> set_commands();
std::span<const KeyCommand> zset_commands();
std::span<const KeyCommand> list_commands();
std::span<const KeyCommand> script_commands();

}  // namespace starling::redis
