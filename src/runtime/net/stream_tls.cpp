#include "runtime/net/stream_tls.hpp"

#include <algorithm>
#include <utility>

namespace starling::runtime {

namespace {
/// Several times what browsers and peers send. OpenSSL alone would buffer a ClientHello of 128 KiB.
constexpr std::size_t handshake_bytes_max = 16 * 1024;
}  // namespace

bool StreamTls::hold(BytesView bytes) {
  handshake_bytes_ += bytes.size();
  if (handshake_bytes_ > handshake_bytes_max) {
    error_ = Error{ErrorCode::malformed, "the other side's TLS handshake is longer than 16 KiB"};
    return false;
  }
  held_.emplace(bytes);
  return true;
}

Bytes StreamTls::take_held() { return *std::exchange(held_, std::nullopt); }

void StreamTls::receive(BytesView bytes, Bytes& plaintext) {
  using security::TlsSession;
  if (!session_) session_ = is_accepting() ? TlsSession::accept(context_) : TlsSession::connect(context_, ciphertext_);
  if (bytes.empty()) return;
  if (auto received = session_->receive(bytes, plaintext, ciphertext_); !received) error_ = std::move(received.error());
  established_ = established_ || session_->established() || !plaintext.empty();
}

bool StreamTls::encrypt(Bytes& plaintext, Splices& splices, bool closing) {
  if (!established_ || error_) return false;
  if (plaintext.empty()) {
    if (closing && !std::exchange(closed_, true)) session_->close(ciphertext_);
    return true;
  }
  // After close_notify, output is lost like that of a plain stream after its shutdown.
  splices.for_each_piece(plaintext, [this](BytesView piece) {
    if (!closed_ && !error_)
      if (auto sent = session_->send(piece, ciphertext_); !sent) error_ = std::move(sent.error());
    unsent_ += piece.size();
    unacknowledged_ += piece.size();
  });
  plaintext.clear();
  splices.clear();
  return true;
}

std::size_t StreamTls::unsent(std::size_t waiting) const { return std::min(unsent_, ciphertext_.size() + waiting); }

std::size_t StreamTls::take_sent(std::size_t waiting) {
  const std::size_t before = std::exchange(unsent_, unsent(waiting));
  return before - unsent_;
}

std::size_t StreamTls::unacknowledged(std::size_t in_transit) {
  unacknowledged_ = std::min(unacknowledged_, ciphertext_.size() + in_transit);
  return unacknowledged_;
}

}  // namespace starling::runtime
