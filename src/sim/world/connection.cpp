#include "sim/world/connection.hpp"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "gateway/channel.hpp"

namespace starling::sim {

namespace {

class GatewayConnection final : public gateway::Receiver, public std::enable_shared_from_this<GatewayConnection> {
 public:
  GatewayConnection(Host& host, std::shared_ptr<gateway::Gateway> gateway,
                    std::function<void(std::optional<Results>)> done, Bytes body = {})
      : host_(host),
        gateway_(std::move(gateway)),
        channel_(*gateway_, {}, *this),
        done_(std::move(done)),
        body_(std::move(body)) {}

  void log_in(const TokenHash& token) {
    channel_.guard().set_remote({.tls = true});
    channel_.guard().present(token);
  }

  bool passes_on(gateway::Operation operation) {
    channel_.submit(std::move(operation));
    return channel_.has_work();
  }

  void start(gateway::Operation operation, ReplyObserver observer = {}) {
    observer_ = std::move(observer);
    gateway_->free_requests = host_.free_requests();
    channel_.submit(std::move(operation));
    poll();
    if (finished_) host_.agenda().after(50us, [self = shared_from_this()] { self->report(); });
  }

 private:
  /// Not a divisor of any chunk size.
  static constexpr std::size_t packet_bytes = 23;

  void on_part(const gateway::Call&, std::size_t index, gateway::Outcome&& part) override {
    results_.parts.emplace(index, std::move(part));
  }

  void on_result(const gateway::Call&, gateway::Outcome&& outcome) override {
    results_.outcome = std::move(outcome);
    finished_ = true;
  }

  void poll() {
    for (; sent_ <= body_.size() && channel_.wants_body(); sent_ += packet_bytes)
      channel_.write(BytesView(body_).substr(sent_, packet_bytes), sent_ + packet_bytes > body_.size());
    std::vector<gateway::Asked> asked;
    channel_.poll(asked);
    for (gateway::Asked& one : asked)
      host_.ask(
          std::move(one.request),
          [self = shared_from_this(), id = one.id](std::optional<port::ClientReply> reply) {
            self->on_reply(id, std::move(reply));
          },
          one.priority);
  }

  void on_reply(std::uint64_t id, std::optional<port::ClientReply> reply) {
    if (!done_) return;
    if (!reply) return std::exchange(done_, nullptr)(std::nullopt);
    if (observer_) observer_(*reply);
    channel_.reply(id, *std::move(reply));
    poll();
    if (finished_) report();
  }

  void report() { std::exchange(done_, nullptr)(std::move(results_)); }

  Host& host_;
  std::shared_ptr<gateway::Gateway> gateway_;  ///< the agenda may keep a connection longer than its host lives
  gateway::Channel channel_;
  std::function<void(std::optional<Results>)> done_;
  ReplyObserver observer_;
  Bytes body_;
  std::size_t sent_ = 0;
  Results results_;
  bool finished_ = false;
};

/// Only a gateway with a cluster key has users.
std::shared_ptr<gateway::Gateway> secured_gateway(const Host& host) {
  const auto secured = std::make_shared<gateway::Gateway>();
  secured->access.set_mode(gateway::SecurityMode::secured);
  secured->access.set_key_tokens({hash_token("operator")});
  if (host.up()) secured->access.set_policy(*host.policy());
  secured->check_users = [&host] { return host.up() ? host.check_users() : Result<>(); };
  return secured;
}

}  // namespace

void call(Host& host, gateway::Operation operation, std::function<void(std::optional<Results>)> done, Bytes body,
          ReplyObserver observer) {
  if (gateway::Access& access = host.gateway()->access; host.up() && host.policy()->buckets != access.buckets())
    access.set_policy({.buckets = host.policy()->buckets});
  std::make_shared<GatewayConnection>(host, host.gateway(), std::move(done), std::move(body))
      ->start(std::move(operation), std::move(observer));
}

void administer(Host& host, std::string_view method, port::ClientRequest request,
                std::function<void(std::optional<Results>)> done, std::optional<TokenHash> token) {
  const auto connection = std::make_shared<GatewayConnection>(host, secured_gateway(host), std::move(done));
  connection->log_in(token.value_or(hash_token("operator")));
  connection->start({&gateway::method_named(method), {}, gateway::op::Direct{std::move(request)}});
}

bool admits(Host& host, const TokenHash& token, gateway::Operation operation) {
  GatewayConnection connection(host, secured_gateway(host), {});
  connection.log_in(token);
  return connection.passes_on(std::move(operation));
}

}  // namespace starling::sim
