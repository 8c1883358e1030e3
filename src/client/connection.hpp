#pragma once

#include <uv.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "client/loop.hpp"
#include "client/request.hpp"
#include "client/resolver.hpp"
#include "format/msgpack_reader.hpp"
#include "format/msgpack_scan.hpp"
#include "security/tls.hpp"

namespace starling::client {

/// A MessagePack-RPC connection to one node, on its loop's thread: any number of requests under
/// way, answers in any order. What is sent during one turn of the loop is written with one call.
class Connection final : private Flushable, private Resolver::Receiver {
 public:
  /// Views into bytes that live until on_answer returns.
  struct Answer {
    std::uint32_t msgid{};
    bool failed{};
    wire::Reader content;  ///< of the error if it failed, else of the result
  };
  /// Hears of everything. It must not destroy the connection in a reaction, but may close() it.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void on_open(Connection& connection) = 0;
    virtual void on_answer(Connection& connection, const Answer& answer) = 0;
    /// Broken, or never opened. Not told after close().
    virtual void on_broken(Connection& connection, const std::string& why) = 0;
    /// Told instead of on_broken() if trying again will not help: the node has a wrong certificate, or no TLS.
    virtual void on_refused(Connection& connection, const std::string& why) { on_broken(connection, why); }
  };
  struct Tls {
    security::TlsContext context;
    std::vector<std::string> hosts;  ///< see TlsSession::connect()
  };

  Connection(Loop& loop, Listener& listener);
  ~Connection() override;

  /// Begins to connect; a name is looked up first, and each of its addresses tried. on_open or on_broken follows, the
  /// latter perhaps before this returns. With `tls`, on_open follows the handshake.
  void open(const std::string& host, std::uint16_t port, std::optional<Tls> tls = {});
  void send(std::uint32_t msgid, const Request& request);
  /// Queues a reading of the clock, which leaves with the next request.
  void send_clock(std::uint64_t connected_ms);
  void close();
  /// Breaks the connection as soon as an answer declares a greater length.
  void limit_answers(std::size_t bytes) { answer_limit_ = bytes; }
  /// The cluster key that the node has proved; empty if none.
  std::string_view fingerprint() const { return session_ ? session_->fingerprint() : std::string_view(); }
  /// It waits for a name server.
  bool is_looking_up() const { return looking_up_; }

  std::uint64_t bytes_received() const { return received_; }
  bool is_amid_answer() const { return !partial_.empty(); }
  /// That the node's machine has confirmed. It does so for a while where the node itself is frozen.
  std::uint64_t bytes_sent() const { return written_ - bytes_to_go(); }
  std::size_t bytes_to_go() const;

 private:
  struct Connecting;

  void on_resolved(const os::Answer& answer) override;
  void connect();
  void on_not_connected(int status);
  void flush() override;
  /// Hands `bytes` to the socket and empties them.
  void write(Bytes& bytes);
  void start_reading();
  void on_ready();
  void on_read(ssize_t count, const char* bytes);
  void decrypt(BytesView ciphertext);
  uv_stream_t* stream() const { return reinterpret_cast<uv_stream_t*>(socket_.get()); }
  void on_bytes(BytesView bytes);
  /// How many of `bytes` were whole messages. Breaks the connection over what is no answer.
  std::size_t consume(BytesView bytes);
  bool deliver(BytesView message);
  void on_broken(const std::string& why);

  Loop& loop_;
  Listener& listener_;
  OwnedHandle<uv_tcp_t> socket_;
  std::vector<std::string> hosts_;  ///< numeric: what the name stands for
  std::uint16_t port_{};
  std::size_t turn_{};     ///< which of them is next; one that led nowhere comes last
  std::size_t untried_{};  ///< of them, in this attempt
  bool looking_up_{};
  Connecting* connecting_{};
  wire::MsgpackScan scan_;
  std::size_t answer_limit_ = SIZE_MAX;
  Bytes partial_;  ///< the beginning of an answer that has not come whole
  Bytes out_;
  std::optional<Tls> tls_;
  std::optional<security::TlsSession> session_;
  Bytes decrypted_, encrypted_;           ///< scratch
  std::uint64_t received_{}, written_{};  ///< written: handed to libuv, which has some of it yet, or the system
  bool open_{};
  bool dirty_{};
};

}  // namespace starling::client
