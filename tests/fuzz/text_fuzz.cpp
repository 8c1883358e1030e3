#include "gateway/text/session.hpp"
#include "talk.hpp"

/// The bytes of one client over a plain socket, in any splits.
namespace starling::fuzz {

void try_input(BytesView input) {
  Pieces pieces(input);
  const std::size_t piece_bytes = std::size_t{1} + pieces.byte();
  const BytesView stream = pieces.rest();
  gateway::Gateway shared;
  gateway::TextSession in_pieces(shared);
  gateway::TextSession at_once(shared);
  const Talk cut = talk(in_pieces, stream, piece_bytes);
  ensure(cut == talk(at_once, stream, stream.size() + 1), "what comes of a request depends on how it was cut");
  ensure(cut.asked <= 1, "more than one request of a connection");
  ensure(stream.empty() || !cut.output.empty(), "a request without an answer");
}

}  // namespace starling::fuzz
