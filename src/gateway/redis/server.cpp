#include "gateway/redis/server.hpp"

#include <fmt/format.h>

#include "base/printable.hpp"

namespace starling::gateway::redis {

namespace {

constexpr std::size_t cached_script_bytes_max = std::size_t{8} << 20;
constexpr std::size_t cached_scripts_max = 4096;
constexpr Duration refusal_log_period = 10s;
constexpr Duration warning_life = 5min;
/// Replies arrive encoded, so only their text tells what Redis would have done.
constexpr std::array refusal_phrases{"atomic only per key", "not supported by Starling", "upgrade finish",
                                     "exceeds maximum allowed size"};

}  // namespace

const Bytes* ScriptCache::find(BytesView name) const {
  const auto found = sources_.find(name);
  return found == sources_.end() ? nullptr : &found->second;
}

void ScriptCache::add(const Bytes& name, BytesView source) {
  if (bytes_ > cached_script_bytes_max || sources_.size() >= cached_scripts_max) *this = {};
  if (sources_.try_emplace(name, source).second) bytes_ += source.size();
}

void Server::inspect_reply(BytesView reply) {
  if (!reply.starts_with('-')) return;
  if (std::ranges::none_of(refusal_phrases, [&](BytesView phrase) { return reply.contains(phrase); })) return;
  ++counters.unsupported;
  const Instant now = gateway.now();
  if (refusal_logged_at_ && now - *refusal_logged_at_ < refusal_log_period) return;
  refusal_logged_at_ = now;
  // Monitors must not learn the names of keys.
  const std::string cause =
      reply.contains("redis.multi_key") ? "a MULTI has several keys, which needs redis.multi_key = \"per_key\""
      : reply.contains("undeclared key")
          ? "a script has used a second key"
          : printable(reply.substr(1, std::min<std::size_t>({reply.find(". "), reply.find('\r'), 120}) - 1));
  refusal_ = fmt::format("Redis clients were refused {} times, which some libraries hide. Lately: {}",
                         counters.unsupported, cause);
  log_warning(refusal_);
}

void Server::update(wire::Usage& node) {
  usage = node;
  const Instant now = gateway.now();
  if (const std::uint64_t elapsed_ms = (now - rate_since_) / 1ms; elapsed_ms >= 1000) {
    commands_per_second_ = (counters.commands - commands_before_) * 1000 / elapsed_ms;
    commands_before_ = counters.commands;
    rate_since_ = now;
  }
  const auto is_recent = [&](std::optional<Instant> at) { return at && now - *at < warning_life; };
  if (is_recent(refusal_logged_at_)) node.warnings.push_back(refusal_);
  if (is_recent(deep_pipeline_at_))
    node.warnings.emplace_back(
        "deep Redis pipelines wait for one write after another. redis.pipeline = \"per_key\" is much faster, if no "
        "application relies on the order across keys");
}

}  // namespace starling::gateway::redis
