// Recognises a peer at another of its addresses.
#include <algorithm>

#include "transport/connections.hpp"

namespace starling::transport {

bool Connections::is_connected(const wire::Hello& theirs) const {
  const auto known = by_node_.find(theirs.node);
  if (known == by_node_.end() || known->second->connection == nullptr) return false;
  const wire::Hello& present = known->second->connection->theirs();
  return present.generation == theirs.generation && present.peer == theirs.peer;
}

void Connections::on_alias(Connection& connection) {
  if (is_lost(connection)) return;
  if (is_connected(connection.theirs()))
    peer_of(connection.theirs().node).connection->send_frames(claim_waiting(connection));
  else
    dial_again(connection, ours_.newest);  // the other end has yet to learn that their connection is gone
  on_lost(connection, "that node is connected already");
}

void Connections::dial_again(Connection& connection, wire::Version newest) {
  for (Peer& peer : peers_)
    if (peer.dialled == &connection) dial(peer, newest);
  const auto unknown_peer = unknown_peers_.find(connection.remote());
  if (unknown_peer == unknown_peers_.end() || unknown_peer->second.dialled != &connection) return;
  unknown_peer->second.dialled = dial(connection.remote(), newest);
  if (unknown_peer->second.dialled == nullptr) unknown_peers_.erase(unknown_peer);
}

}  // namespace starling::transport
