#include "fuzz.hpp"
#include "unit/redis/fake_node.hpp"

/// The bytes of one Redis client, in any splits, at an open node and at a secured one.
namespace starling::fuzz::redis_fuzzer {

namespace {

Bytes converse(BytesView stream, std::size_t piece_bytes, gateway::SecurityMode mode) {
  gateway::redis::FakeNode node;
  node.gateway.access.set_mode(mode);
  node.gateway.access.set_key_tokens({TokenHash{1}});
  gateway::redis::FakeClient client(node, {.multi_per_key = true}, {.output_bytes_max = 64 * 1024});
  Bytes output;
  for (Pieces pieces(stream); !pieces.empty();) {
    client.write(pieces.take(piece_bytes));
    if (mode == gateway::SecurityMode::secured)
      ensure(client.asked.empty() && node.gateway.budget.used <= 32 * 1024, "a request or much memory before a login");
    output += client.read();
  }
  client.session->end(client.asked);
  output += client.read();
  ensure(client.session->closing() && client.session->in_flight() == 0, "a client waits for ever");
  ensure(mode == gateway::SecurityMode::open || node.requests == 0, "a request without a login");
  return output;
}

/// Returns whether the replies may depend on which commands arrived together: INFO counts the input, a failure refuses
/// the writes behind it, and commands that travel together share their random numbers.
bool shows_timing(BytesView input, BytesView output) {
  const Bytes commands = redis::lowercase(input);
  return commands.contains("rand") || commands.contains("spop") || output.contains("total_net_input_bytes") ||
         output.contains("an earlier write") || output.contains("-OVERLOADED");
}

}  // namespace

void try_input(BytesView input) {
  using enum gateway::SecurityMode;
  Pieces pieces(input);
  const std::size_t piece_bytes = std::size_t{1} + pieces.byte();
  const BytesView stream = pieces.rest();
  converse(stream, piece_bytes, secured);
  // The replies to longer input could exceed the fuzzer's allocation limit.
  const BytesView start = stream.substr(0, 2048);
  const Bytes split = converse(start, piece_bytes, open);
  const Bytes whole = converse(start, start.size(), open);
  ensure(split == whole || shows_timing(start, split + whole), "replies depend on the splits");
}

const Fuzzer fuzzer("redis", try_input);

}  // namespace starling::fuzz::redis_fuzzer
