#pragma once

#include <ranges>

#include "redis/encoding/collection.hpp"
#include "redis/program.hpp"

namespace starling::redis {

inline Items split_at(BytesView text, char separator) {
  Items parts;
  for (const auto part : std::views::split(text, separator)) parts.emplace_back(part.begin(), part.end());
  return parts;
}

/// Encodes a unit for each line. Semicolons separate its commands, and spaces their words. A tilde is a space in a
/// word.
inline Bytes program_of(BytesView text, resp::Version version = resp::Version::resp2) {
  Words units;
  for (const BytesView line : split_at(text, '\n')) {
    Bytes& unit = units.emplace_back();
    for (const BytesView part : split_at(line, ';')) {
      Bytes command(part);
      const Items words = split_at(command, ' ');
      std::ranges::replace(command, '~', ' ');
      append_command(unit, words);
    }
  }
  return encode_program(version, Items(units.begin(), units.end()));
}

/// The key "k", which keeps the changes of programs as a register does.
struct TestKey {
  ProgramInput input{.key = "k", .time = {WallTime{1'000'000}, WallTime{1'000'050}}, .may_write = true};
  std::optional<Bytes> value{};
  ScriptBudget budget{};

  Result<ProgramOutput> run(BytesView program) {
    input.value = value;
    auto output = run_program(program, input, budget);
    if (output && output->changed) {
      value = output->value;
      input.type = output->type;
      input.expires = output->expires;
    }
    return output;
  }
};

}  // namespace starling::redis
