#include <algorithm>

#include "gateway/text/session.hpp"
#include "talk.hpp"

/// The bytes of one client over a plain socket, in any splits.
namespace starling::fuzz::text_fuzzer {

void try_input(BytesView input) {
  Pieces pieces(input);
  const std::size_t piece_bytes = std::size_t{1} + pieces.byte();
  const BytesView stream = pieces.rest();
  gateway::Gateway shared;
  gateway::TextSession in_pieces(shared);
  gateway::TextSession at_once(shared);
  const Talk cut = talk(in_pieces, stream, piece_bytes);
  const Talk whole = talk(at_once, stream, stream.size() + 1);
  // The connection closes after a response unless the next request has begun to arrive.
  const bool is_one_line = stream.find('\n') >= stream.size() - 1;
  ensure(is_one_line ? cut == whole : whole.output.starts_with(cut.output) && cut.asked <= whole.asked,
         "what comes of a request depends on how it was cut");
  ensure(whole.asked <= 1 + static_cast<std::size_t>(std::ranges::count(stream, '\n')), "more requests than lines");
  ensure(stream.empty() || !cut.output.empty(), "a request without an answer");
}

const Fuzzer fuzzer("text", try_input);

}  // namespace starling::fuzz::text_fuzzer
