#include "sim/workloads/http_client.hpp"

#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "gateway/http/session.hpp"

namespace starling::sim {
namespace {

/// Returns a gateway with the host's services and its present policy.
gateway::Gateway gateway_with_policy(Host& host) {
  const gateway::Gateway& shared = *host.gateway();
  gateway::Gateway own{.wall_time = shared.wall_time,
                       .now = shared.now,
                       .random = std::cref(shared.random),
                       .older_member = shared.older_member,
                       .partitions = shared.partitions,
                       .chunk_bytes = shared.chunk_bytes,
                       .inline_bytes_max = shared.inline_bytes_max};
  if (host.up()) own.access.set_policy(*host.policy());
  return own;
}

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  HttpConnection(Host& host, std::function<void(const HttpResponse&)> done, std::optional<std::size_t> breaks_at)
      : host_(host), gateway_(gateway_with_policy(host)), done_(std::move(done)), breaks_at_(breaks_at) {}

  void feed(BytesView bytes) {
    std::vector<gateway::Asked> asked;
    do {
      session_.feed(std::exchange(bytes, {}), asked);
      session_.take_output(output_);
      session_.wrote(session_.unread_bytes());
    } while (session_.wants_input() && session_.mid_message());
    for (gateway::Asked& one : asked)
      host_.ask(
          std::move(one.request),
          [self = shared_from_this(), id = one.id](std::optional<port::ClientReply> reply) {
            self->on_reply(id, std::move(reply));
          },
          one.priority);
    if (!session_.closing()) return;
    const std::size_t body_at = output_.find("\r\n\r\n") + 4;
    close({std::stoi(output_.substr(output_.find(' '), 4)), output_.substr(0, body_at), output_.substr(body_at)});
  }

 private:
  void on_reply(std::uint64_t id, std::optional<port::ClientReply> reply) {
    if (!done_) return;
    if (!reply || ++replies_ == breaks_at_) return close({});
    session_.reply(id, *std::move(reply));
    feed({});
  }

  void close(const HttpResponse& response) {
    host_.agenda().after(50us, [done = std::exchange(done_, nullptr), response] { done(response); });
  }

  Host& host_;
  gateway::Gateway gateway_;
  gateway::http::Session session_{gateway_};
  std::function<void(const HttpResponse&)> done_;
  std::optional<std::size_t> breaks_at_;
  std::size_t replies_{};
  Bytes output_;
};

}  // namespace

HttpRequest HttpRequest::with(std::string_view name, std::string_view value) const {
  return {verb, target, body, fmt::format("{}{}: {}\r\n", headers, name, value)};
}

std::string HttpResponse::header(std::string_view name) const {
  const std::string start = fmt::format("\r\n{}: ", name);
  const std::size_t line = head.find(start);
  if (line == std::string::npos) return {};
  const std::size_t value = line + start.size();
  return head.substr(value, head.find('\r', value) - value);
}

void send_http(Host& host, const HttpRequest& request, std::function<void(const HttpResponse&)> done,
               std::optional<std::size_t> breaks_at) {
  std::make_shared<HttpConnection>(host, std::move(done), breaks_at)
      ->feed(fmt::format("{} {} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: {}\r\n{}\r\n{}",
                         request.verb, request.target, request.body.size(), request.headers, request.body));
}

}  // namespace starling::sim
