#include "before_login.hpp"
#include "gateway/http/session.hpp"
#include "talk.hpp"

/// The bytes of one HTTP client, in any splits.
namespace starling::fuzz::http_fuzzer {

void try_input(BytesView input) {
  Pieces pieces(input);
  const std::size_t piece_bytes = std::size_t{1} + pieces.byte();
  const BytesView stream = pieces.rest();
  for (const std::size_t size : {piece_bytes, stream.size()})
    talk_before_login<gateway::http::Session>(stream, size, true);
  gateway::Gateway shared;
  gateway::http::Session in_pieces(shared);
  gateway::http::Session at_once(shared);
  const Talk cut = talk(in_pieces, stream, piece_bytes);
  const Talk whole = talk(at_once, stream, stream.size() + 1);
  ensure(cut.asked == whole.asked, "what a client asked depends on how it was cut");
  ensure(cut.output == whole.output, "what is answered depends on how the requests were cut");
  ensure(cut.output.empty() || cut.output.starts_with("HTTP/1.1 "), "an answer that is no response");
}

const Fuzzer fuzzer("http", try_input);

}  // namespace starling::fuzz::http_fuzzer
