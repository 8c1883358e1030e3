#include "redis/program.hpp"

#include <fmt/format.h>

#include "base/byte_stream.hpp"
#include "redis/call.hpp"

/// A program is the RESP version in a byte, and its units as items. A unit has, for each command, the number of words
/// as a varint, and the words as items.
namespace starling::redis {

namespace {

/// No further unit starts beyond these.
constexpr std::size_t program_reply_bytes = std::size_t{256} * 1024;
constexpr std::uint64_t program_steps = 1'000'000;

std::unexpected<Error> malformed_program() { return fail(ErrorCode::malformed, "the Redis program is malformed"); }

resp::Version read_resp_version(ByteReader& program) {
  const auto version = static_cast<resp::Version>(program.byte());
  program.require(version == resp::Version::resp2 || version == resp::Version::resp3);
  return version;
}

/// Returns false if the command is malformed.
bool read_command(ByteReader& unit, Items& words) {
  words.resize(unit.count(1));
  for (BytesView& word : words) word = unit.sized_bytes();
  return !words.empty() && !unit.failed();
}

Result<Bytes> check_and_run(const KeyCommand& command, Call call) {
  if (!command.fits_arity(call.size())) return resp::error(resp::wrong_arity(command.name).error());
  if (command.writes && !command.is_script() && !call.execution.input.may_write) return write_denied();
  return run_command(command, std::move(call));
}

Result<> run_unit(Execution& execution, BytesView unit, resp::Version version, Items& words) {
  const ProgramInput& input = execution.input;
  execution.work.steps_left = input.unit_steps_max;
  std::size_t reply_bytes = 0;
  for (ByteReader in(unit); !in.rest().empty();) {
    const KeyCommand* command = read_command(in, words) ? find_key_command(words[0]) : nullptr;
    if (command == nullptr || (!input.key && !command->is_script())) return malformed_program();
    Result<Bytes> ran = check_and_run(*command, {execution, words, version});
    const bool is_alone = reply_bytes == 0 && in.rest().empty();
    if (!ran && !is_alone) return std::unexpected(std::move(ran.error()));
    execution.output.refused |= !ran;
    const Bytes reply = ran ? *std::move(ran) : resp::error(ran.error());
    reply_bytes += reply.size();
    if (reply_bytes > unit_reply_bytes_max)
      return fail(ErrorCode::unsupported,
                  fmt::format("the reply would exceed {} bytes: ask for less at a time", unit_reply_bytes_max));
    if (execution.work.exhausted())
      return fail(ErrorCode::unsupported,
                  fmt::format("the command or transaction needs more than {} steps of work, and had no effect: use "
                              "fewer commands, a lower count or a simpler pattern",
                              input.unit_steps_max));
    append_item(execution.output.replies, reply);
  }
  execution.output.steps += input.unit_steps_max - execution.work.steps_left;
  return {};
}

/// Returns the output of a program whose first unit is refused: each of its commands has that reply.
Result<ProgramOutput> refuse_unit(BytesView unit, const Error& refusal, std::uint64_t steps) {
  ProgramOutput output{.steps = steps, .refused = true};
  const Bytes reply = resp::error(refusal);
  Items words;
  for (ByteReader in(unit); !in.rest().empty(); append_item(output.replies, reply))
    if (!read_command(in, words)) return malformed_program();
  return output;
}

}  // namespace

void append_command(Bytes& unit, std::span<const BytesView> words) {
  std::size_t bytes = 1;
  for (const BytesView word : words) bytes += word.size() + 3;
  ByteWriter out(std::move(unit), bytes);
  out.varint(words.size());
  for (const BytesView word : words) out.sized_bytes(word);
  unit = std::move(out).take();
}

Bytes encode_program(resp::Version version, std::span<const BytesView> units) {
  Bytes program(1, static_cast<char>(version));
  for (const BytesView unit : units) append_item(program, unit);
  return program;
}

std::optional<std::vector<std::vector<Words>>> decode_units(BytesView program) {
  ByteReader in(program);
  read_resp_version(in);
  std::vector<std::vector<Words>> units;
  for (Items words; !in.rest().empty();) {
    std::vector<Words>& commands = units.emplace_back();
    for (ByteReader unit(in.sized_bytes()); !unit.rest().empty();) {
      if (!read_command(unit, words)) return std::nullopt;
      commands.emplace_back(words.begin(), words.end());
    }
  }
  if (in.failed()) return std::nullopt;
  return units;
}

bool needs_value(BytesView program) {
  ByteReader in(program);
  read_resp_version(in);
  for (Items words; !in.rest().empty();)
    for (ByteReader unit(in.sized_bytes()); !unit.rest().empty();) {
      const KeyCommand* command = read_command(unit, words) ? find_key_command(words[0]) : nullptr;
      if (command == nullptr || !ignores_value(*command)) return true;
    }
  return false;
}

Result<ProgramOutput> run_program(BytesView program, const ProgramInput& input, ScriptBudget& budget) {
  Execution execution{input, budget};
  ProgramOutput& output = execution.output;
  ByteReader in(program);
  const resp::Version version = read_resp_version(in);
  Items words;
  for (bool first = true; !in.rest().empty(); first = false) {
    if (output.replies.size() > program_reply_bytes || output.steps > program_steps) break;
    const BytesView earlier_units = program.substr(0, program.size() - in.rest().size());
    const BytesView unit = in.sized_bytes();
    const auto ran = run_unit(execution, unit, version, words);
    if (ran) continue;
    if (ran.error().code == ErrorCode::malformed) return std::unexpected(ran.error());
    if (first) {
      auto refused =
          refuse_unit(unit, ran.error(), input.unit_steps_max - std::max<std::int64_t>(execution.work.steps_left, 0));
      if (refused) refused->undeclared_key = std::move(output.undeclared_key);
      return refused;
    }
    // The earlier units were cheap. Running them again in this rare case saves a snapshot before every unit.
    return run_program(earlier_units, input, budget);
  }
  if (in.failed()) return malformed_program();
  execution.entry.move_changes_to(output);
  return std::move(output);
}

}  // namespace starling::redis
