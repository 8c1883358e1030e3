#include <array>

#include "fuzz.hpp"
#include "security/tls.hpp"

/// A TLS connection in which the input replaces, or damages, what one side sends.
namespace starling::fuzz::handshake_fuzzer {

namespace {

using security::TlsContext;
using security::TlsSession;

/// The connecting and the accepting context: of a client and its node, or of two peers.
const std::array<TlsContext, 2>& contexts(bool peers) {
  static const security::ClusterKeys keys{security::ClusterKey::generate().value()};
  static const std::array of_client{TlsContext::for_client(security::login_from(keys)).value(),
                                    TlsContext::for_client_port(keys, {}).value()};
  static const std::array of_peers{TlsContext::for_peers(keys, NodeId{1}).value(),
                                   TlsContext::for_peers(keys, NodeId{2}).value()};
  return peers ? of_peers : of_client;
}

void check_error(const Result<>& result) {
  ensure(result || !result.error().message.empty(), "an error without words");
}

void feed_forgery(TlsSession session, std::size_t piece, Pieces& input) {
  Bytes plaintext, reply;
  while (!input.empty()) check_error(session.receive(input.take(piece), plaintext, reply));
  ensure(!session.established() && !session.peer_id() && plaintext.empty(), "a forged handshake succeeds");
}

/// Each flight is combined by XOR with a chunk of the input, at an offset that the input gives.
void damage_flights(const std::array<TlsContext, 2>& ends, Pieces& input) {
  constexpr BytesView message = "a message";
  Bytes flight;
  std::array sessions{TlsSession::accept(ends[1]), TlsSession::connect(ends[0], flight)};
  std::array<Bytes, 2> received;
  std::array<bool, 2> sent{};
  for (std::size_t turn = 0; !flight.empty(); turn ^= 1) {
    std::size_t at = input.byte();
    at |= std::size_t{input.byte()} << 8;
    for (const char mask : input.chunk()) flight[at++ % flight.size()] ^= mask;
    Bytes reply;
    check_error(sessions[turn].receive(flight, received[turn], reply));
    ensure(received[turn].empty() || received[turn] == message, "plaintext that was not sent");
    if (sessions[turn].established() && !std::exchange(sent[turn], true))
      check_error(sessions[turn].send(message, reply));
    flight = std::move(reply);
  }
}

}  // namespace

void try_input(BytesView input) {
  Pieces pieces(input);
  const std::uint8_t mode = pieces.byte();
  const std::array<TlsContext, 2>& ends = contexts((mode & 1) != 0);
  if ((mode & 4) != 0) return damage_flights(ends, pieces);
  Bytes hello;
  const std::size_t piece = std::size_t{1} << (mode >> 4);
  feed_forgery((mode & 2) != 0 ? TlsSession::connect(ends[0], hello) : TlsSession::accept(ends[1]), piece, pieces);
}

const Fuzzer fuzzer("handshake", try_input);

}  // namespace starling::fuzz::handshake_fuzzer
