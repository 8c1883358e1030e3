#include "backup/redis_connection.hpp"

#include <fmt/format.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "redis/encoding/dump.hpp"
#include "redis/encoding/resp.hpp"
#include "redis/encoding/words.hpp"
#include "security/secret.hpp"

namespace starling::backup {
namespace {

constexpr std::size_t reply_line_max = 65'536;
constexpr int reply_depth_max = 2;
constexpr std::string_view not_redis = "its reply is not that of a Redis server: check the port";

Result<security::TlsContext> tls_context_of(const RedisSource& source) {
  std::vector<std::string> texts;
  for (const std::string& path : {source.ca_file, source.certificate_file, source.key_file}) {
    const auto text = path.empty() ? Result<std::string>() : security::read_secret(path);
    if (!text) return fail(ErrorCode::invalid, security::source_name(path) + ": " + text.error().message);
    texts.push_back(*text);
  }
  if (!source.ca_file.empty() && !texts[0].contains("BEGIN CERTIFICATE"))
    return fail(ErrorCode::invalid, security::source_name(source.ca_file) + " holds no PEM certificate");
  security::Login trust;
  trust.ca = texts[0];
  if (source.certificate_file.empty()) return security::TlsContext::for_client(trust);
  const auto own = security::OperatorCertificate::parse(texts[1], texts[2]);
  if (!own) return std::unexpected(own.error());
  return security::TlsContext::for_client(trust, *own);
}

/// Returns the message of a TLS error without its advice on login files.
std::string explain_tls(const Error& error) {
  const std::string& message = error.message;
  const std::string cause = message.substr(0, std::min(message.find("; "), message.find(", which the login")));
  return cause + (error.code == ErrorCode::unauthenticated ? ": check the host name, --cacert, --cert and --key" : "");
}

}  // namespace

RedisConnection::RedisConnection(const RedisSource& source, const Observer& observer, std::chrono::milliseconds timeout)
    : source_(source), observer_(observer), timeout_(timeout) {
  open_socket();
  if (status_ && source.url.tls) start_tls();
  log_in();
}

RedisConnection::~RedisConnection() {
  if (socket_ >= 0) ::close(socket_);
}

void RedisConnection::open_socket() {
  const auto& [host, port] = source_.url.address;
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int code = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found); code != 0)
    return abandon(gai_strerror(code));
  int error = ENOTCONN;
  for (const addrinfo* address = found; address != nullptr && error != 0; address = address->ai_next) {
    if (socket_ >= 0) ::close(socket_);
    socket_ = ::socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    error = socket_ < 0 || ::connect(socket_, address->ai_addr, address->ai_addrlen) != 0 ? errno : 0;
    if (error == EINPROGRESS) error = await(POLLOUT);
    if (socklen_t size = sizeof error; error == 0) getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size);
  }
  freeaddrinfo(found);
  if (error != 0) abandon(std::strerror(error));
}

void RedisConnection::start_tls() {
  const auto context = tls_context_of(source_);
  if (!context) {
    status_ = usage_error(context.error().message);
    return;
  }
  tls_ = security::TlsSession::connect(*context, output_, {&source_.url.address.host, 1});
  while (status_ && !tls_->established()) receive();
}

void RedisConnection::log_in() {
  const RedisUrl& url = source_.url;
  // As in redis-cli, a lone word before the @ is a password.
  const std::string lone = url.user + url.password;
  const RedisReply reply = lone.empty()                               ? call({"PING"})
                           : url.user.empty() || url.password.empty() ? call({"AUTH", lone})
                                                                      : call({"AUTH", url.user, url.password});
  if (reply.text.starts_with("NOAUTH")) abandon("it needs a password: set REDIS_PASSWORD, or put it in the URL");
  // The error for an unknown command repeats its arguments.
  if (reply.refused() && !lone.empty())
    abandon("it refuses the login: " + reply.text.substr(0, reply.text.find(", with args")));
}

void RedisConnection::queue(Command command) {
  commands_ += redis::resp::array(command.size());
  for (const std::string_view word : command) commands_ += redis::resp::bulk(word);
}

RedisReply RedisConnection::call(Command command) {
  queue(command);
  return next();
}

RedisReply RedisConnection::next() {
  if (!tls_) {
    output_ += commands_;
  } else if (!commands_.empty()) {
    if (const auto sent = tls_->send(commands_, output_); !sent) abandon(explain_tls(sent.error()));
  }
  commands_.clear();
  RedisReply reply = read_reply(0);
  return status_ ? std::move(reply) : RedisReply();
}

RedisReply RedisConnection::read_reply(int depth) {
  using Kind = RedisReply::Kind;
  while (status_ && !input_.contains("\r\n")) {
    if (input_.size() > reply_line_max)
      abandon(not_redis);
    else
      receive();
  }
  if (!status_) return {};
  const std::string line = input_.substr(0, input_.find("\r\n"));
  input_.erase(0, line.size() + 2);
  const char mark = line[0];
  if (mark == '+' || mark == '-') return {mark == '+' ? Kind::text : Kind::error, line.substr(1)};
  const auto number = BytesView(":$*").contains(mark) ? redis::to_integer(line.substr(1)) : std::nullopt;
  if (!number || depth > reply_depth_max) {
    abandon(not_redis);
    return {};
  }
  if (mark == ':') return {.kind = Kind::number, .number = *number};
  if (*number < 0) return {Kind::null};
  if (mark == '$') return read_bulk(static_cast<std::size_t>(*number));
  RedisReply array{Kind::array};
  while (status_ && std::ssize(array.items) < *number) array.items.push_back(read_reply(depth + 1));
  return array;
}

RedisReply RedisConnection::read_bulk(std::size_t size) {
  const bool kept = size <= redis::dump_bytes_max;
  RedisReply reply{kept ? RedisReply::Kind::text : RedisReply::Kind::oversized};
  for (std::size_t left = size + 2; left > 0 && status_;) {
    if (input_.empty()) receive();
    const std::size_t taken = std::min(left, input_.size());
    if (kept) reply.text.append(input_, 0, taken);
    input_.erase(0, taken);
    left -= taken;
  }
  if (kept) reply.text.resize(size);
  return reply;
}

int RedisConnection::await(short events) const {
  constexpr int poll_ms = 100;  // a signal may go to another thread
  for (const auto end = std::chrono::steady_clock::now() + timeout_; std::chrono::steady_clock::now() < end;) {
    if (observer_.cancelled()) return ECANCELED;
    if (pollfd wanted{socket_, events, 0}; ::poll(&wanted, 1, poll_ms) > 0) return 0;
  }
  return ETIMEDOUT;
}

void RedisConnection::flush() {
  while (!output_.empty()) {
    if (const int error = await(POLLOUT); error != 0) return abandon(std::strerror(error));
    const ssize_t sent = ::send(socket_, output_.data(), output_.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) return;  // the next read finds the cause, which may be a TLS alert
    if (sent > 0) output_.erase(0, static_cast<std::size_t>(sent));
  }
}

void RedisConnection::receive() {
  flush();
  if (!status_) return;
  const bool handshaking = tls_ && !tls_->established();
  if (const int error = await(POLLIN); error != 0)
    return abandon(fmt::format("{}{}", std::strerror(error), handshaking ? "; without TLS, use redis://" : ""));
  std::array<char, 16'384> buffer{};
  const ssize_t size = ::recv(socket_, buffer.data(), buffer.size(), 0);
  if (size < 0 && errno == EAGAIN) return;
  if (size <= 0) return abandon(tls_ ? "it closed the connection" : "it closed the connection; for TLS, use rediss://");
  const BytesView received(buffer.data(), static_cast<std::size_t>(size));
  if (!tls_)
    input_ += received;
  else if (const auto decrypted = tls_->receive(received, input_, output_); !decrypted)
    abandon(explain_tls(decrypted.error()));
}

void RedisConnection::abandon(std::string_view fault) {
  const auto& [host, port] = source_.url.address;
  if (status_) status_ = local_error(fmt::format("Redis at {}, port {}: {}", host, port, fault));
}

}  // namespace starling::backup
