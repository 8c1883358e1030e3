#include "fake_node.hpp"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/ensure.hpp"
#include "client/fields.hpp"
#include "format/msgpack_scan.hpp"
#include "support/free_port.hpp"
#include "wire/stranger.hpp"

namespace starling::client {

FakeNode::FakeNode(std::string id, Script script) : id_(std::move(id)), script_(std::move(script)), port_(free_port()) {
  listener_ = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port_);
  const bool bound = bind(listener_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ensure(bound && listen(listener_, 64) == 0, "no port");
  ring_ = ring_of({});
  acceptor_ = std::thread([this] { accept_all(); });
}

FakeNode::~FakeNode() {
  shutdown(listener_, SHUT_RDWR);
  acceptor_.join();
  {
    std::lock_guard lock(mutex_);
    for (int socket : sockets_) shutdown(socket, SHUT_RDWR);
  }
  for (std::thread& thread : threads_) thread.join();
  for (int socket : sockets_) close(socket);
  close(listener_);
}

void FakeNode::accept_all() {
  for (int socket; (socket = accept(listener_, nullptr, nullptr)) >= 0;) {
    const int at_once = 1;  // no answer waits until the one before it is acknowledged
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &at_once, sizeof at_once);
    std::lock_guard lock(mutex_);
    sockets_.push_back(socket);
    threads_.emplace_back([this, socket] { serve(socket); });
  }
}

void FakeNode::secure(const security::TlsContext& context, std::string token) {
  std::lock_guard lock(mutex_);
  tls_ = context;
  token_ = std::move(token);
}

void FakeNode::serve(int socket) {
  Bytes input, out;
  std::string token;
  std::optional<security::TlsSession> session;
  const auto flush = [&] {
    const Bytes bytes = std::exchange(out, {});
    return ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
  };
  char buffer[65536];
  bool open = true;
  for (ssize_t count; open && (count = recv(socket, buffer, sizeof buffer, 0)) > 0;) {
    const BytesView received(buffer, static_cast<std::size_t>(count));
    if (!session && input.empty() && security::starts_tls(received.front())) {
      std::lock_guard lock(mutex_);
      if (tls_) session = security::TlsSession::accept(*tls_);
      if (!tls_) out = wire::refusal(wire::Speaker::tls, "no TLS here");
      open = tls_.has_value();
    }
    if (session)
      open = session->receive(received, input, out).has_value();
    else
      input.append(received);
    if (!out.empty()) flush();
    if (rest_.load().count() > 0) std::this_thread::sleep_for(rest_.load());
    while (open) {
      wire::MsgpackScan scan({.bytes_max = 1 << 24});
      auto end = scan.advance(input);
      if (!end || !*end) break;
      open = answer(BytesView(input).substr(0, **end), token, out);
      if (session) open = open && session->send(std::exchange(out, {}), out);
      open = open && (out.empty() || flush());
      input.erase(0, **end);
    }
  }
  if (!open) shutdown(socket, SHUT_RDWR);
}

bool FakeNode::answer(BytesView request, std::string& token, Bytes& out) {
  wire::Reader reader(request);
  reader.array();
  if (reader.natural() == 2) {
    ensure(reader.bytes() == "clock" && reader.array() == 1, "an unknown notification");
    clock_ms_ = static_cast<std::int64_t>(reader.natural());
    return true;
  }
  std::uint64_t msgid = reader.natural();
  BytesView method = reader.bytes();
  std::optional<Reply> reply;
  if (silent_) return true;
  if (method == "hello") {
    ++greetings_;
    reader.array();
    Field{{}, reader}.for_each([&](Field& field) {
      if (field.name == "token") field.read(token);
    });
  }
  std::unique_lock lock(mutex_);
  const bool admitted = token == token_;
  lock.unlock();
  if (!admitted) {
    reply = error("UNAUTHENTICATED", "unknown token");
  } else if (method == "hello") {
    reply = result([&](wire::Packer& packer) {
      packer.pack_map(3);
      wire::pack_str(packer, "features");
      packer.pack_array(4);
      wire::pack_str(packer, has_expiry_ ? "item.query" : "errors.map");
      wire::pack_str(packer, takes_clock_ ? "clock" : "kv.scan");
      wire::pack_str(packer, takes_retry_age_ ? "kv.retry_age" : "request_id");
      wire::pack_str(packer, has_expiry_ ? "kv.touch" : "kv.upload");
      wire::pack_str(packer, "node");
      wire::pack_str(packer, id_);
      wire::pack_str(packer, "cluster_id");
      wire::pack_str(packer, cluster_);
    });
  } else if (method == "cluster.ring") {
    reply = Reply{"\xc0" + ring_};
  } else {
    ++requests_;
    reply = script_(method, wire::Reader(reader.skip()));
  }
  if (!reply) return true;
  if (reply->hang_up) return false;
  wire::BytesSink sink(out);
  wire::Packer(sink).pack_array(4).pack(1).pack(msgid);
  out.append(reply->error_and_result);
  return true;
}

FakeNode::Reply FakeNode::result(const std::function<void(wire::Packer&)>& pack) {
  Reply reply{"\xc0"};
  wire::BytesSink sink(reply.error_and_result);
  wire::Packer packer(sink);
  pack(packer);
  return reply;
}

FakeNode::Reply FakeNode::error(const std::string& name, const std::string& message) {
  Reply reply;
  wire::BytesSink sink(reply.error_and_result);
  wire::Packer packer(sink);
  packer.pack_map(2);
  wire::pack_str(packer, "name");
  wire::pack_str(packer, name);
  wire::pack_str(packer, "message");
  wire::pack_str(packer, message);
  packer.pack_nil();
  return reply;
}

Bytes ring_of(const std::vector<std::pair<std::string, std::string>>& ids_and_addresses,
              std::string_view id_with_slow_disk) {
  Bytes ring;
  wire::BytesSink sink(ring);
  wire::Packer packer(sink);
  auto name = [&](std::string_view field) -> wire::Packer& {
    wire::pack_str(packer, field);
    return packer;
  };
  packer.pack_map(3);
  name("epoch").pack(ids_and_addresses.empty() ? 0 : 1);
  name("members").pack_array(static_cast<std::uint32_t>(ids_and_addresses.size()));
  for (const auto& [id, address] : ids_and_addresses) {
    packer.pack_map(5);
    wire::pack_str(name("zone"), id);
    name("slow_disk").pack(id == id_with_slow_disk);
    wire::pack_str(name("id"), id);
    wire::pack_str(name("client"), address);
    name("in_ring").pack(true);
  }
  name("assignment").pack_array(1);
  packer.pack_array(static_cast<std::uint32_t>(ids_and_addresses.size()));
  for (std::uint32_t i = 0; i < ids_and_addresses.size(); ++i) packer.pack(i);
  return ring;
}

}  // namespace starling::client
