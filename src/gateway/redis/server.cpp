#include "gateway/redis/server.hpp"

#include <fmt/format.h>

#include "gateway/operation/names.hpp"
#include "redis/encoding/refusals.hpp"

namespace starling::gateway::redis {

namespace {

constexpr std::size_t cached_script_bytes_max = std::size_t{8} << 20;
constexpr std::size_t cached_scripts_max = 4096;
constexpr Duration refusal_log_period = 10s;
constexpr Duration warning_life = 5min;

/// Returns " with the script SHA" if a refusal names one.
std::string script_in(BytesView reply) {
  constexpr std::size_t name_bytes = 40;
  constexpr std::string_view label = starling::redis::refusal::script_label;
  const std::size_t at = reply.rfind(label);
  const BytesView name = at == reply.npos ? "" : reply.substr(at + label.size(), name_bytes);
  const bool is_name = name.size() == name_bytes && name.find_first_not_of("0123456789abcdef") == name.npos;
  return is_name ? fmt::format(" with the script {}", name) : "";
}

}  // namespace

const Bytes* ScriptCache::find(BytesView name) const {
  const auto found = sources_.find(name);
  return found == sources_.end() ? nullptr : &found->second;
}

void ScriptCache::add(const Bytes& name, BytesView source) {
  if (bytes_ > cached_script_bytes_max || sources_.size() >= cached_scripts_max) *this = {};
  if (sources_.try_emplace(name, source).second) bytes_ += source.size();
}

void Server::inspect_reply(BytesView command, BytesView reply) {
  const std::string_view cause = starling::redis::refusal::cause_of(reply);
  if (cause.empty()) return;
  ++counters.unsupported;
  auto& [count, logged_at, warning] = refusals_[cause];
  // Quotes nothing else of the reply, because monitors must not learn keys or values.
  warning = fmt::format("the Redis command {}{} was refused ({} of this kind so far), which some libraries hide: {}",
                        gateway::quoted(command), script_in(reply), ++count, cause);
  const Instant now = gateway.now();
  if (logged_at && now - *logged_at < refusal_log_period) return;
  logged_at = now;
  log_warning(warning);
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
  for (const auto& [cause, refusals] : refusals_)
    if (is_recent(refusals.logged_at)) node.warnings.push_back(refusals.warning);
  if (is_recent(deep_pipeline_at_))
    node.warnings.emplace_back(
        "deep Redis pipelines wait for one write after another. redis.pipeline = \"per_key\" (after a restart) is much "
        "faster, if no "
        "application relies on the order across keys");
}

}  // namespace starling::gateway::redis
