#include "fuzz.hpp"
#include "redis/commands.hpp"
#include "support/redis_key.hpp"
#include "wire/atomic_operation.hpp"

/// Programs as a proposer receives them: encoded, or written as text, which mutates into valid commands more often.
namespace starling::fuzz::redis_program_fuzzer {

namespace {

/// Has so few steps that replies stay within the fuzzer's limit on allocations.
redis::TestKey small_key() {
  redis::TestKey key;
  key.input.unit_steps_max = 100'000;
  return key;
}

void check_value(const redis::TestKey& key) {
  if (!key.value) return;
  ensure(key.value->size() <= wire::atomic_value_bytes_max, "a value is too large");
  ensure(redis::is_canonical(key.input.type, *key.value), "a value is not canonical");
}

void try_program(BytesView program) {
  redis::TestKey together = small_key();
  const auto output = together.run(program);
  check_value(together);
  const auto units = redis::decode_units(program);
  if (!output || !units) return;
  const redis::Items replies = redis::decode_items(output->replies).value();

  // All commands of a refused transaction have its refusal as their reply, although some would succeed alone.
  const auto is_first_reply = [&](BytesView reply) { return reply == replies.front(); };
  if (output->refused && units->front().size() > 1 && std::ranges::all_of(replies, is_first_reply))
    return ensure(!output->changed, "a refused transaction changed the key");

  redis::TestKey apart = small_key();
  auto reply = replies.begin();
  for (const std::vector<redis::Words>& commands : *units) {
    if (reply == replies.end()) break;
    for (const redis::Words& words : commands) {
      ensure(reply != replies.end(), "a unit ran in part");
      const redis::KeyCommand& command = *redis::find_key_command(words[0]);
      if (command.is_script() || command.name.contains("rand") || command.name == "spop") return;
      Bytes unit;
      redis::append_command(unit, redis::Items(words.begin(), words.end()));
      const auto one =
          apart.run(redis::encode_program(static_cast<redis::resp::Version>(program[0]), redis::Items{unit}));
      if (!one) return;
      ensure(!one->changed || (command.writes && !reply->starts_with('-')), "a read or an error changed the key");
      ensure(redis::decode_items(one->replies) == redis::Items{*reply++}, "a reply depends on the grouping");
    }
  }
  ensure(apart.value == together.value && apart.input.expires == together.input.expires,
         "the key depends on the grouping");
}

}  // namespace

void try_input(BytesView input) {
  try_program(input);
  const Bytes program = redis::program_of(input, static_cast<redis::resp::Version>(2 + input.size() % 2));
  try_program(program);

  redis::TestKey damaged = small_key();
  damaged.value = input.substr(input.rfind(' ') + 1);
  damaged.input.type = static_cast<ValueType>(input.size() % value_type_names.size());
  (void)damaged.run(program);
}

const Fuzzer fuzzer("redis_program", try_input);

}  // namespace starling::fuzz::redis_program_fuzzer
