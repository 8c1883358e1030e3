#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "links/driver.hpp"
#include "links/silence.hpp"
#include "links/socket.hpp"
#include "wire/frame.hpp"
#include "wire/messages.hpp"
#include "wire/stranger.hpp"

namespace starling::links {

class Link;

/// What the book of links hears of one connection. The link must not be destroyed in these calls.
class LinkOwner {
 public:
  virtual ~LinkOwner() = default;
  /// The other end said who it is, and may talk with us. False: not over this link; it closes. A node that
  /// dialled us gets no hello, which tells it to use the other link.
  virtual bool wants(Link& link) = 0;
  /// The hellos are exchanged.
  virtual void on_up(Link& link) = 0;
  virtual void on_message(Link& link, wire::Message&& message) = 0;
  /// The other end, which we dialled, wants a hello of version 1, and closes: it is to be dialled again with that.
  virtual void on_older(Link& link) = 0;
  /// The other end cannot be talked with, in words (another cluster, another version, no peer at all).
  virtual void on_refused(Link& link, const Error& error) = 0;
  virtual void on_lost(Link& link, std::string_view why) = 0;
};

/// One connection of the peer protocol: a hello each way, then frames each way. The end that dialled
/// speaks first; the other end answers only what is a hello, so a stranger gets words that it
/// understands. Messages are encoded straight into the output of the socket.
class Link final {
 public:
  /// `ours` outlives the link, and is what we are at the moment of the hello. `dialled`: by us, and the newest version
  /// that our hello names.
  Link(const Driver& driver, LinkOwner& owner, const wire::Hello& ours, std::unique_ptr<Socket> socket,
       const Address& remote, std::optional<wire::Version> dialled);

  /// Only once it is up. Returns the bytes of the frame; none when the other end has left too much unread: the link is
  /// to be dropped. What the other end is too old to know is not sent.
  std::optional<std::size_t> send(const wire::Message& message);
  /// Frames that append_frame() made while there was no link.
  void send_frames(BytesView frames);
  /// Returns the bytes of the frame.
  static std::size_t append_frame(const wire::Message& message, Bytes& out,
                                  wire::Version version = wire::newest_version);
  /// Says that nothing more comes from us. What the other end still sends is heard, if the link was up.
  void close();

  /// What the driver tells: the dial was answered, bytes came, no more will come and nothing can be sent.
  void on_connected();
  void on_bytes(BytesView bytes);
  void on_broken(std::string_view why) { owner_.on_lost(*this, why); }

  /// The other end said hello.
  bool up() const { return up_; }
  /// Closed by the other end in place of a hello: it wants to talk over another link.
  bool unwanted() const { return connected_ && !up_ && !refused_; }
  bool dialled() const { return dialled_.has_value(); }
  /// By us, with a hello of this version, and there is no answer yet.
  bool is_dialling(wire::Version newest) const { return dialled_ == newest && !up_ && !refused_; }
  const wire::Hello& theirs() const { return theirs_; }
  /// What was dialled, or who connected.
  const Address& remote() const { return remote_; }
  Instant up_since() const { return up_since_; }
  /// When it was dialled or accepted.
  Instant begun() const { return begun_; }
  /// Since this was asked last.
  Packets take_packets();
  /// To be asked a few times per second. Why it takes too long: no hello, a frame that does not get whole, a goodbye
  /// that is not answered, or silence.
  std::optional<std::string_view> overdue(Instant now);

 private:
  void say_hello(wire::Version newest);
  void write_again(BytesView frames);
  void ask(Instant now);
  bool is_silent(Instant now);
  /// A question of the other link, or its answer to ours.
  bool is_for_link(const wire::Message& message);
  void on_frame(BytesView body, Instant now);
  void on_hello_frame(BytesView body);
  void refuse(const Error& error);

  const Driver& driver_;
  LinkOwner& owner_;
  const wire::Hello& ours_;
  wire::Hello theirs_;
  const std::optional<wire::Version> dialled_;
  wire::Version version_{};  ///< in which both talk, once it is up
  wire::FrameReader reader_;
  const Address remote_;
  wire::Speaker speaker_ = wire::Speaker::unknown;
  bool connected_;
  bool refused_ = false;
  bool up_ = false;
  bool closing_ = false;
  Instant up_since_;
  const Instant begun_;
  Instant next_full_packet_;
  Instant waiting_since_;  ///< for the hello, for the rest of a frame, for the end of a goodbye
  std::int64_t sent_{};    ///< bytes of frames
  Silence silence_;
  Packets counted_;
  std::unique_ptr<Socket> socket_;
};

}  // namespace starling::links
