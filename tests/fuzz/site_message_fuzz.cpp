#include "fuzz.hpp"
#include "wire/site_codec.hpp"

/// One request or reply of another site.
namespace starling::fuzz::site_message_fuzzer {

void try_input(BytesView input) {
  const auto decoded = wire::decode_site_message(input);
  if (!decoded) return;
  const Bytes bytes = wire::encode_site_message(decoded->header, decoded->message, decoded->version);
  ensure(bytes.size() <= 2 * input.size(), "a site message is longer than it came");
  const auto again = wire::decode_site_message(bytes);
  ensure(again && wire::encode_site_message(again->header, again->message, again->version) == bytes,
         "a site message does not come back");
}

const Fuzzer fuzzer("site_message", try_input);

}  // namespace starling::fuzz::site_message_fuzzer
