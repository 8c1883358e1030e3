#include "sim/workloads/redis_client.hpp"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "gateway/redis/session.hpp"
#include "redis/lua/script.hpp"

namespace starling::sim {

namespace {

constexpr BytesView limiter_script =
    "local count = redis.call('incrby', KEYS[1], ARGV[1]) "
    "if redis.call('pttl', KEYS[1]) < 0 then redis.call('pexpire', KEYS[1], ARGV[2]) end return count";
constexpr BytesView release_script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

Error redis_error(BytesView line) {
  Error error{ErrorCode::invalid, std::string(line)};
  for (const ErrorCode code : {ErrorCode::in_doubt, ErrorCode::not_ready})
    if (line.starts_with(name_of(code))) error.code = code;
  return error;
}

/// Consumes one reply in RESP2. The session writes each reply whole.
void parse_reply(BytesView& input, RedisReply& reply) {
  const auto take_line = [&] {
    const BytesView line = input.substr(0, input.find("\r\n"));
    input.remove_prefix(line.size() + 2);
    return line;
  };
  const BytesView line = take_line();
  const Bytes rest(line.substr(1));
  if (line.starts_with('-'))
    reply.error = redis_error(rest);
  else if (line == "$-1")
    reply.items.emplace_back();
  else if (line.starts_with('*'))
    for (int left = std::stoi(rest); left > 0; --left) parse_reply(input, reply);
  else
    reply.items.emplace_back(line.starts_with('$') ? Bytes(take_line()) : rest);
}

class RedisConnection : public std::enable_shared_from_this<RedisConnection> {
 public:
  RedisConnection(Host& host, std::size_t commands, gateway::redis::Settings settings,
                  std::function<void(std::vector<RedisReply>)> done)
      : host_(host), server_(gateway_, settings), awaited_(commands), done_(std::move(done)) {
    if (host.up()) gateway_.access.set_policy(*host.policy());
    for (const BytesView source : {limiter_script, release_script})
      server_.scripts.add(redis::script_name(source), source);
  }

  void feed(BytesView bytes) {
    std::vector<gateway::Asked> asked;
    gateway_.free_requests = host_.free_requests();
    session_->feed(bytes, asked);
    while (session_->wants_input() && session_->mid_message() && asked.empty() && !session_->has_output())
      session_->feed({}, asked);
    for (gateway::Asked& one : asked)
      host_.ask(
          std::move(one.request),
          [self = shared_from_this(), id = one.id](std::optional<port::ClientReply> reply) {
            self->on_reply(id, std::move(reply));
          },
          one.priority);
    if (session_->has_output()) host_.agenda().after(50us, [self = shared_from_this()] { self->read(); });
  }

 private:
  void on_reply(std::uint64_t id, std::optional<port::ClientReply> reply) {
    if (!done_) return;
    if (!reply) return std::exchange(done_, nullptr)(std::move(replies_));
    session_->reply(id, *std::move(reply));
    feed({});
  }

  void read() {
    if (!done_) return;
    Bytes output;
    session_->take_output(output);
    session_->wrote(output.size());
    for (BytesView input = output; !input.empty();) {
      parse_reply(input, replies_.emplace_back());
      if (replies_.size() == awaited_) return std::exchange(done_, nullptr)(std::move(replies_));
    }
    feed({});
  }

  Host& host_;
  gateway::Gateway gateway_;
  gateway::redis::Server server_;
  std::unique_ptr<gateway::Conversation> session_ = gateway::redis::make_session(server_, {.follows_node = true});
  std::size_t awaited_;
  std::vector<RedisReply> replies_;
  std::function<void(std::vector<RedisReply>)> done_;
};

}  // namespace

void send_pipeline(Host& host, const std::vector<Bytes>& commands, gateway::redis::Settings settings,
                   std::function<void(std::vector<RedisReply>)> done) {
  Bytes pipeline;
  for (const Bytes& command : commands) pipeline += command + "\r\n";
  std::make_shared<RedisConnection>(host, commands.size(), settings, std::move(done))->feed(pipeline);
}

void call_redis(Host& host, const std::vector<Bytes>& commands, std::function<void(std::optional<RedisReply>)> done) {
  send_pipeline(host, commands, {}, [done = std::move(done), count = commands.size()](std::vector<RedisReply> replies) {
    done(replies.size() == count ? std::optional(std::move(replies.back())) : std::nullopt);
  });
}

std::vector<Bytes> redis_commands(const AtomicOp& op, bool as_script) {
  ensure(op.if_version.value_or(0) == 0, "Redis commands compare no versions");
  const Bytes key = History::key_name(op.key);
  const Bytes add = fmt::format("INCRBY {} {}", key, op.addend);
  if (as_script && op.kind == AtomicOp::Kind::add && op.ttl)
    return {fmt::format("EVAL \"{}\" 1 {} {} {}", limiter_script, key, op.addend, *op.ttl / 1ms)};
  if (as_script && op.kind == AtomicOp::Kind::remove && op.if_value)
    return {fmt::format("EVALSHA {} 1 {} {}", redis::script_name(release_script), key, *op.if_value)};
  switch (op.kind) {
    case AtomicOp::Kind::get: return {"GET " + key};
    case AtomicOp::Kind::remove: return {op.if_value ? fmt::format("DELIFEQ {} {}", key, *op.if_value) : "DEL " + key};
    case AtomicOp::Kind::add:
      if (!op.ttl) return {add};
      return {"MULTI", add, fmt::format("PEXPIRE {} {} NX", key, *op.ttl / 1ms), "EXEC"};
    case AtomicOp::Kind::put: break;
  }
  Bytes set = fmt::format("SET {} {}", key, op.value);
  if (op.if_version) set += " NX";
  if (op.if_value) set += " IFEQ " + *op.if_value;
  if (op.ttl) set += fmt::format(" PX {}", *op.ttl / 1ms);
  if (op.keep_ttl) set += " KEEPTTL";
  return {set};
}

AtomicAnswer redis_answer(const AtomicOp& op, const RedisReply& reply) {
  const std::optional<Bytes>& first = reply.items.at(0);
  switch (op.kind) {
    case AtomicOp::Kind::get: return {.found = first.has_value(), .value = first};
    case AtomicOp::Kind::add: return {.applied = true, .found = true, .value = first};
    case AtomicOp::Kind::put: return first ? AtomicAnswer{.applied = true, .found = true} : AtomicAnswer{};
    case AtomicOp::Kind::remove: break;
  }
  return first == "1" ? AtomicAnswer{.applied = true, .found = false} : AtomicAnswer{};
}

}  // namespace starling::sim
