#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "transport/driver.hpp"
#include "transport/keepalive.hpp"
#include "transport/socket.hpp"
#include "wire/frame.hpp"
#include "wire/messages.hpp"
#include "wire/stranger.hpp"

namespace starling::transport {

class Connection;

/// Bytes sent besides the frames of the node's messages.
struct Overhead {
  std::uint64_t hello{};
  std::uint64_t keepalive{};
  std::uint64_t transport{};  ///< as in Socket::transport_bytes()
};

/// Receives a connection's events. Callbacks must not destroy the connection.
class ConnectionOwner {
 public:
  virtual ~ConnectionOwner() = default;
  /// Returns whether to keep a connection whose peer sent a valid hello. Closing it without our hello tells a dialling
  /// peer to use the other connection.
  virtual bool wants(Connection& connection) = 0;
  /// Returns whether the process that has sent this hello has an established connection already.
  virtual bool is_connected(const wire::Hello& theirs) const = 0;
  /// Reports that a probe has reached a node which keeps its connection to this one. The probe ends.
  virtual void on_alias(Connection& connection) = 0;
  /// Reports a completed handshake.
  virtual void on_up(Connection& connection) = 0;
  virtual void on_message(Connection& connection, wire::Message&& message) = 0;
  /// Reports that the peer must be redialled, with a hello of `version`.
  virtual void on_other_version(Connection& connection, wire::Version version) = 0;
  /// Reports that the peer has called retire(). Nothing may be sent on the connection afterwards.
  virtual void on_retiring(Connection& connection) = 0;
  /// Reports that the peer has answered retire(), so every message in both directions has arrived.
  virtual void on_drained(Connection& connection) = 0;
  /// Reports an incompatible peer: wrong cluster, key, version or protocol.
  virtual void on_refused(Connection& connection, const Error& error) = 0;
  virtual void on_lost(Connection& connection, std::string_view why) = 0;
};

/// One peer connection: a hello in each direction, then frames. The dialler speaks first, so a client of the wrong
/// protocol can get an error it understands. Messages are encoded directly into the socket's buffer.
class Connection final {
 public:
  /// `ours` must outlive the connection and is read at the handshake. `dialled` is set for outgoing connections, to the
  /// highest version to offer.
  Connection(const Driver& driver, ConnectionOwner& owner, const wire::Hello& ours, std::unique_ptr<Socket> socket,
             const Address& remote, std::optional<wire::Version> dialled);

  /// Sends on an established connection, skipping messages too new for the peer. Returns the frame size, or nullopt if
  /// the send buffer is full and the connection must be dropped.
  std::optional<std::size_t> send(const wire::Message& message);
  /// Sends frames queued with append_frame().
  void send_frames(BytesView frames);
  /// Encodes a frame and returns its size.
  static std::size_t append_frame(const wire::Message& message, Bytes& out);
  /// Closes the sending side. An established connection keeps receiving.
  void close();
  /// Asks the peer to stop using this established connection. Nothing may be sent on it afterwards.
  void retire();
  /// Marks a dial that no request waits for. Its TLS handshake may take longer, because repeating the handshakes of an
  /// overloaded node keeps it overloaded.
  void mark_as_redial() { redial_ = true; }
  /// Marks a dial of an address whose node is unknown. See wire::Hello::is_probe.
  void mark_as_probe() { is_probe_ = true; }
  /// Names the process that a version 1 dial is for. A later one may have been upgraded, which its answer cannot show.
  void expect(Generation process) { expected_ = process; }
  /// Sends a ping, which the peer must answer in time.
  void ping();
  /// Sends a ping that fills a packet, because small messages do not reveal that large packets are lost.
  void ping_full_size(Instant now);

  /// Handle the socket's events.
  void on_connected();
  void on_bytes(BytesView bytes);
  void on_broken(std::string_view why);
  /// Reports the error to the owner and closes. The socket calls it when TLS fails.
  void refuse(const Error& error);

  /// Returns whether the handshake is complete.
  bool up() const { return up_; }
  /// Returns whether the peer closed without a hello, preferring another connection.
  bool unwanted() const { return connected_ && !up_ && !refused_; }
  /// Returns whether the peer had given up its dial by the time this node answered it.
  bool abandoned() const { return !dialled_ && broken_ && !received_; }
  bool dialled() const { return dialled_.has_value(); }
  /// Returns whether this is an unanswered dial that offers `newest`.
  bool is_dialling(wire::Version newest) const { return dialled_ == newest && !up_ && !refused_; }
  /// Returns whether either end has called retire().
  bool retiring() const { return retire_by_.has_value(); }
  /// Returns whether only the peer has called retire(), so that it will close the connection and dial again.
  bool retired_by_peer() const { return retiring() && !awaits_drain_; }
  bool is_allowed() const { return socket_->is_allowed(); }
  bool is_authenticated() const { return socket_->proven_id().has_value(); }
  /// Returns whether the connection is plain although both ends have the same cluster key.
  bool could_use_tls() const;
  /// Names both ends' keys if the connection stays plain because they differ.
  std::optional<std::string> key_mismatch() const;
  const wire::Hello& theirs() const { return theirs_; }
  /// Returns the dialled or connecting address.
  const Address& remote() const { return remote_; }
  Instant up_since() const { return up_since_; }
  /// Returns when the connection was dialled or accepted.
  Instant begun() const { return begun_; }
  /// Returns when the next full-size ping may be sent.
  Instant next_full_packet() const { return next_full_packet_; }
  Duration unchecked_for() const { return keepalive_.unchecked_for(); }
  void add_overhead_to(Overhead& total) const;
  /// Returns the packet counts since the last call.
  Packets take_packets();
  /// Returns the reason if the handshake, a frame, the close or a ping has timed out. Call several times a second.
  std::optional<std::string_view> overdue(Instant now);

 private:
  void send_hello(wire::Version newest);
  void write_again(BytesView frames);
  std::size_t write(const wire::Message& message);
  void write_keepalive(const wire::Message& message) { keepalive_bytes_ += write(message); }
  bool is_silent(Instant now);
  /// Handle the connection's own pings and answers, and return false for those of membership.
  bool on_ping(const wire::StreamPing& ping);
  bool on_ack(const wire::StreamAck& ack);
  void on_frame(BytesView body, Instant now);
  void on_hello_frame(BytesView body);

  const Driver& driver_;
  ConnectionOwner& owner_;
  const wire::Hello& ours_;
  wire::Hello theirs_;
  const std::optional<wire::Version> dialled_;
  std::optional<Generation> expected_;
  wire::Version version_{};  ///< negotiated in the handshake
  wire::FrameReader reader_;
  const Address remote_;
  wire::Speaker speaker_ = wire::Speaker::unknown;
  bool connected_;
  bool refused_ = false;
  bool up_ = false;
  bool closing_ = false;
  bool redial_ = false;
  bool is_probe_ = false;
  bool broken_ = false;
  bool received_ = false;       ///< a frame after the hello
  bool served_client_ = false;  ///< since the last full-size ping
  bool awaits_drain_ = false;   ///< this end has called retire()
  std::optional<Instant> retire_by_;
  std::string their_keys_;  ///< fingerprints that the peer announced on a plain connection
  Instant up_since_;
  const Instant begun_;
  Instant polled_ = begun_;
  Duration age_{};  ///< excluding pauses of this process
  Instant next_full_packet_;
  Instant waiting_since_;  ///< start of the pending frame or close
  std::int64_t sent_{};    ///< bytes of frames
  std::int64_t sent_when_counted_{};
  std::uint64_t hello_bytes_{};
  std::uint64_t keepalive_bytes_{};
  Keepalive keepalive_;
  Packets counted_;
  std::unique_ptr<Socket> socket_;
};

}  // namespace starling::transport
