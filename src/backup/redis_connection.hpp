#pragma once

#include <initializer_list>

#include "backup/environment.hpp"
#include "backup/redis_url.hpp"
#include "security/tls.hpp"

namespace starling::backup {

struct RedisSource {
  RedisUrl url;
  std::string ca_file;                     ///< empty: the system's authorities
  std::string certificate_file, key_file;  ///< of a client certificate; both or neither
};

struct RedisReply {
  /// `oversized` is a text of more than redis::dump_bytes_max, which was dropped as it arrived.
  enum class Kind : std::uint8_t { error, text, oversized, number, null, array };
  Kind kind{};
  std::string text{};
  std::int64_t number{};
  std::vector<RedisReply> items{};

  bool refused() const { return kind == Kind::error; }
};

/// A blocking RESP2 connection. Its first failure sticks: every later reply is an error, and status() has the cause.
class RedisConnection {
 public:
  using Command = std::initializer_list<std::string_view>;

  /// Connects and logs in. Any wait fails after `timeout`, or when the observer cancels.
  RedisConnection(const RedisSource& source, const Observer& observer, std::chrono::milliseconds timeout);
  RedisConnection(const RedisConnection&) = delete;
  RedisConnection& operator=(const RedisConnection&) = delete;
  ~RedisConnection();

  void queue(Command command);
  /// Sends the queued commands, and returns the next reply.
  RedisReply next();
  RedisReply call(Command command);
  const Outcome<>& status() const { return status_; }

 private:
  void open_socket();
  void start_tls();
  void log_in();
  RedisReply read_reply(int depth);
  RedisReply read_bulk(std::size_t size);
  /// Waits until the socket is ready. Returns 0, or the errno of a timeout or cancellation.
  int await(short events) const;
  void flush();
  /// Adds the next bytes to `input_`, of which a TLS record may have none.
  void receive();
  void abandon(std::string_view fault);

  const RedisSource& source_;
  const Observer& observer_;
  std::chrono::milliseconds timeout_;
  Outcome<> status_;
  int socket_ = -1;
  std::optional<security::TlsSession> tls_;
  Bytes commands_;
  Bytes output_;  ///< encrypted, with TLS
  Bytes input_;   ///< decrypted
};

}  // namespace starling::backup
