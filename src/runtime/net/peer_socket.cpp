#include "runtime/net/peer_socket.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/address_kind.hpp"
#include "wire/stranger.hpp"

namespace starling::runtime {

PeerSocket::PeerSocket(Loop& loop, StreamQueue& queue, const Credentials& credentials)
    : loop_(loop), queue_(queue), credentials_(credentials) {
  open_stream();
}

void PeerSocket::open_stream() {
  StreamOwner& owner = *this;
  stream_.emplace(loop_, queue_, owner);
  network_bytes_ = {};
}

Result<> PeerSocket::dial(const Address& to) {
  plain_ = !credentials_.for_peers();
  return stream_->connect(to, credentials_.for_peers());
}

std::uint64_t PeerSocket::transport_bytes() {
  // The difference is too small while output waits in the kernel, and a counter must not fall.
  const std::uint64_t sent = network_bytes_.read(stream_->descriptor(), is_v4(connection_->remote()));
  transport_bytes_ = std::max(transport_bytes_, sent - std::min(sent, taken_bytes_));
  return transport_bytes_;
}

std::optional<NodeId> PeerSocket::proven_id() const {
  if (stream_->tls() == nullptr) return std::nullopt;
  return stream_->tls()->peer_id().value_or(NodeId());  // no hello has the id zero
}

bool PeerSocket::is_allowed() const {
  if (plain_) return credentials_.mode() != SecurityMode::secured;
  return stream_->tls() == nullptr || stream_->tls()->trusted_by(credentials_.keys());
}

std::vector<std::string> PeerSocket::unused_keys() const {
  std::vector<std::string> fingerprints;
  if (plain_)
    for (const security::ClusterKey& key : credentials_.keys()) fingerprints.push_back(key.fingerprint());
  return fingerprints;
}

void PeerSocket::on_bytes(BytesView bytes) {
  if (!plain_ && !stream_->uses_tls()) {
    if (credentials_.mode() == SecurityMode::secured) return refuse_plain(bytes);
    plain_ = true;
  }
  connection_->on_bytes(bytes);
}

void PeerSocket::refuse_plain(BytesView first_bytes) {
  if (stream_->closing()) return;
  const wire::Speaker speaker = wire::recognise(first_bytes);
  const BytesView wrong_port = wire::words_at_peer_port(speaker);
  if (speaker == wire::Speaker::http || speaker == wire::Speaker::client) {
    stream_->output() += wire::refusal(speaker, wrong_port);
    return connection_->refuse({ErrorCode::malformed, std::string(wrong_port)});
  }
  stream_->output() += wire::tls_required_alert;
  connection_->refuse({ErrorCode::unauthenticated,
                       fmt::format("the other side does not use TLS, and this node is secured with the cluster key {}",
                                   security::fingerprints(credentials_.keys()))});
}

/// A node without a key answers a ClientHello in plain text, and older releases just close the connection.
bool PeerSocket::dialled_node_lacks_tls() const {
  if (!connection_->dialled() || plain_ || stream_->tls() != nullptr || stream_->closing()) return false;
  if (const Error* error = stream_->tls_error()) return error->code == ErrorCode::unsupported;
  return static_cast<bool>(stream_->remote());  // a refused or reset connection has no remote address
}

void PeerSocket::on_broken(std::string_view why) {
  if (!dialled_node_lacks_tls()) {
    if (const Error* error = stream_->tls_error()) connection_->refuse(*error);
    return connection_->on_broken(why);
  }
  if (credentials_.mode() == SecurityMode::secured) {
    connection_->refuse(
        {ErrorCode::unauthenticated,
         fmt::format("the other side does not answer with TLS, so it has no cluster key or runs an older "
                     "release; this node is secured with the cluster key {}",
                     security::fingerprints(credentials_.keys()))});
    return connection_->on_broken(why);
  }
  plain_ = true;
  open_stream();
  if (const auto dialled = stream_->connect(connection_->remote()); !dialled)
    connection_->on_broken(dialled.error().message);
}

}  // namespace starling::runtime
