#include "fuzz.hpp"
#include "redis/encoding/collection.hpp"
#include "redis/encoding/dump.hpp"
#include "wire/atomic_operation.hpp"

/// The payloads of RESTORE. An input is also tried with a valid checksum in place of its last bytes.
namespace starling::fuzz::dump_fuzzer {

void try_input(BytesView input) {
  constexpr std::size_t footer_bytes = 10;
  (void)redis::decode_dump(input);
  const auto value = redis::decode_dump(redis::finish_dump(Bytes(input.substr(0, input.size() - footer_bytes))));
  if (!value) return;
  ensure(value->bytes.size() <= wire::atomic_value_bytes_max, "a restored value exceeds the limit");
  ensure(redis::is_canonical(value->type, value->bytes), "a restored value is not canonical");
  const auto again = redis::decode_dump(redis::encode_dump(value->type, value->bytes));
  ensure(again && again->type == value->type && again->bytes == value->bytes, "DUMP and RESTORE change a value");
}

const Fuzzer fuzzer("dump", try_input);

}  // namespace starling::fuzz::dump_fuzzer
