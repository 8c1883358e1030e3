#include "redis/lua/script.hpp"

#include "fuzz.hpp"

/// A script's source, a zero byte, and its argument.
namespace starling::fuzz::script_fuzzer {

void try_input(BytesView input) {
  Pieces pieces(input);
  const BytesView source = pieces.take(input.find('\0'));
  pieces.byte();
  const redis::Words keys{"key"}, arguments{Bytes(pieces.rest())};
  const auto version = input.size() % 2 ? redis::resp::Version::resp2 : redis::resp::Version::resp3;
  const auto echo = [](const redis::Words& words, redis::resp::Version wanted, bool) -> Result<Bytes> {
    if (words.size() == 1) return "-ERR no key\r\n";
    return redis::resp::map(wanted, 1) + redis::resp::bulk(words[1]) + redis::resp::ok;
  };
  const auto run = [&] {
    std::int64_t steps_left = 50'000;
    auto reply = redis::run_script({source, keys, arguments, version, 1, true}, echo, steps_left);
    ensure(!reply || (steps_left >= 0 && reply->ends_with("\r\n")), "a script has outrun its limit, or cut its reply");
    return std::pair(std::move(reply), steps_left);
  };
  const auto first = run();
  ensure(run() == first, "equal runs of a script differ");
}

const Fuzzer fuzzer("script", try_input);

}  // namespace starling::fuzz::script_fuzzer
