#include "sim/workloads/open_load.hpp"

#include <cstring>
#include <string>

namespace starling::sim {

void OpenLoad::offer(std::uint64_t per_second, Duration length) {
  const auto gap_max = static_cast<std::uint64_t>(Duration(2s).count()) / per_second;
  for (const Instant end = world_.now() + length; world_.now() < end; begin())
    world_.run_for(Duration(random_.below(gap_max)));
}

void OpenLoad::drain() {
  world_.run_until([this] { return waiting_ == 0; }, 10 * config_.timeout);
}

port::ClientRequest OpenLoad::read_of(const ring::Key& key, QuorumLevel r) const {
  if (config_.atomic) return port::AtomicRequest{key, {}, config_.timeout};
  return port::GetRequest{key, r, config_.timeout};
}

port::ClientRequest OpenLoad::next_request(const ring::Key& key, Bytes value) const {
  enum class Kind : std::uint8_t { put, read, overwrite, touch, remove, kinds };
  const std::uint64_t turn = config_.mixed ? writes_.size() % static_cast<std::uint64_t>(Kind::kinds) : 0;
  const Kind kind = config_.reads ? Kind::read : static_cast<Kind>(turn);
  if (kind == Kind::read) return read_of(key, {});
  if (config_.atomic)
    return port::AtomicRequest{key, {wire::AtomicOperation::Kind::put, std::move(value)}, config_.timeout};
  if (kind == Kind::touch) return port::TouchRequest{.key = key, .ttl_ms = 60'000, .timeout = config_.timeout};
  if (kind == Kind::remove) return port::PutRequest{.key = key, .tombstone = true, .timeout = config_.timeout};
  return port::PutRequest{
      .key = key, .value = std::move(value), .timeout = config_.timeout, .replace = kind == Kind::overwrite};
}

void OpenLoad::begin() {
  const std::string name = "load" + std::to_string(writes_.size() % config_.keys);
  Write& write = writes_.emplace_back(*(config_.atomic ? ring::Key::make_atomic("", name) : ring::Key::make("", name)),
                                      world_.now());
  Bytes value(config_.value_bytes, '\0');
  for (std::size_t at = 0; at + sizeof(std::uint64_t) <= value.size(); at += sizeof(std::uint64_t)) {
    const std::uint64_t word = random_.next();
    std::memcpy(&value[at], &word, sizeof word);
  }
  port::ClientRequest request = next_request(write.key, std::move(value));
  ++waiting_;
  world_.host(config_.hosts[writes_.size() % config_.hosts.size()])
      .ask(std::move(request), [this, &write](const std::optional<port::ClientReply>& reply) {
        --waiting_;
        write.ended = world_.now();
        if (!reply) write.error = {ErrorCode::connection_lost, "the node has ended"};
        if (const auto* failure = reply ? std::get_if<port::Failure>(&*reply) : nullptr) write.error = failure->error;
      });
}

std::optional<bool> OpenLoad::exists(const Write& write) {
  const auto reply = world_.ask(0, read_of(write.key, {QuorumLevel::Kind::all}));
  if (const auto* plain = reply ? std::get_if<port::GetReply>(&*reply) : nullptr) return !plain->values.empty();
  if (const auto* atomic = reply ? std::get_if<port::AtomicReply>(&*reply) : nullptr) return atomic->found();
  return std::nullopt;
}

}  // namespace starling::sim
