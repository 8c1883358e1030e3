#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "fuzz.hpp"
#include "unit/gateway/samples.hpp"

namespace starling::fuzz::methods_fuzzer {

namespace {

constexpr std::array<std::string_view, 10> headers{
    "Accept: ",       "Range: bytes=",      "If-Range: ", "If-Match: ", "If-None-Match: ", "Content-Range: bytes ",
    "Content-Type: ", "Starling-Context: ", "Origin: ",   "Host: "};

/// Puts the input's bytes into an option, a header, the body, or anywhere.
Bytes mutated(const gateway::SampleStore& store, const gateway::Sample& sample, Pieces& pieces) {
  const std::uint8_t how = pieces.byte() % 5;
  const std::size_t where = pieces.byte();
  const Bytes text(pieces.take(pieces.byte()));
  const std::size_t replaced = pieces.byte() % 8;
  const gateway::Method& method = *sample.method;
  if (how == 0) return sample.bytes;
  if (how == 1 && sample.via == gateway::Caller::Via::msgpack && method.options.size() > 0)
    return store.rpc_request(method,
                             gateway::map(method.options[where % method.options.size()]->name, gateway::Packed{text}));
  if (sample.route != nullptr) {
    const auto names = gateway::http::query_parameters(method, *sample.route);
    if (how == 1 && !names.empty())
      return gateway::inserted(sample.bytes, " HTTP/", fmt::format("{}={}", names[where % names.size()], text));
    if (how == 2)
      return gateway::inserted(sample.bytes, "Content-Length",
                               fmt::format("{}{}\r\n", headers[where % headers.size()], text));
    if (how == 3)
      return fmt::format("{}: {}\r\n\r\n{}", sample.bytes.substr(0, sample.bytes.find(": ")), text.size(), text);
  }
  return Bytes(sample.bytes).replace(where % sample.bytes.size(), replaced, text);
}

}  // namespace

/// Sends mutations of the requests that the method table generates to a node that serves them, or fails midway.
void try_input(BytesView input) {
  static const gateway::SampleStore prepared = [] {
    gateway::SampleStore store;
    store.secure(gateway::SecurityMode::mixed);
    return store;
  }();
  static const std::vector<gateway::Sample> samples = prepared.samples();
  gateway::SampleStore store(prepared);
  for (Pieces pieces(input); !pieces.empty();) {
    const gateway::Sample& sample = samples[pieces.byte() % samples.size()];
    store.trouble = [plan = pieces.byte(), served = 0](const port::ClientRequest&) mutable -> std::optional<Error> {
      if (plan < 128 || served++ < plan % 8) return std::nullopt;
      return Error{static_cast<ErrorCode>(plan / 8 % 16), "planned"};
    };
    const std::size_t piece_bytes = 256 - pieces.byte();
    Bytes bytes = mutated(store, sample, pieces);
    // A writer's upload tokens and handles are verified; a caller without a token skips that.
    if (sample.method->manages_users || piece_bytes % 2 == 1)
      bytes = with_token(sample.via, bytes, sample.method->manages_users ? "stl_admin" : "stl_writer");
    store.exchange(sample.via, bytes, piece_bytes);
    ensure(store.gateway.budget.used == 0 && store.gateway.budget.reads == 0, "a closed connection holds budget");
  }
}

const Fuzzer fuzzer("methods", try_input);

}  // namespace starling::fuzz::methods_fuzzer
