#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/redis/parser.hpp"
#include "gateway/redis/session.hpp"
#include "redis/effect.hpp"

namespace starling::gateway::redis {

/// Atomic keys in memory, with a clock that stands still.
struct FakeNode {
  static constexpr std::uint64_t now_ms = 1'000'000;

  FakeNode() { set_upgraded(true); }
  void set_upgraded(bool upgraded) {
    ring::Policy policy;
    policy.upgrade = upgraded ? ring::Upgrade::to_0_5 : ring::Upgrade::none;
    gateway.access.set_policy(policy);
  }

  Gateway gateway;
  std::map<ring::Key, wire::AtomicResult> keys;
  std::uint64_t versions{};
  std::map<ring::Key, std::uint64_t> stamps;
  std::size_t requests{};
  std::size_t confirmations{};
  /// Runs before each atomic request, and may fail it.
  std::function<std::optional<ErrorCode>(const port::AtomicRequest&)> intercept;

  port::ClientReply answer(const port::ClientRequest& request) {
    ++requests;
    if (std::holds_alternative<port::BucketsRequest>(request)) return measure();
    if (const auto* scan = std::get_if<port::ScanRequest>(&request)) return list(*scan);
    const auto& atomic = std::get<port::AtomicRequest>(request);
    if (const auto code = intercept ? intercept(atomic) : std::nullopt) return port::Failure{{*code, "injected"}};
    if (atomic.earlier.digest != 0 && atomic.earlier.digest == stamps[atomic.key]) {
      ++confirmations;
      return port::AtomicReply{.digest = atomic.earlier.digest};
    }
    return apply(atomic.key, atomic.operation);
  }

  port::ClientReply apply(const ring::Key& key, const wire::AtomicOperation& operation) {
    using enum wire::AtomicOperation::Kind;
    wire::AtomicResult& state = keys[key];
    state.now_ms = now_ms;
    const auto kind = operation.kind;
    if (operation.has_program()) return run(key, operation);
    if (!operation.may_write() || operation.if_version.value_or(state.version) != state.version) return state;
    if (!state.found() && (kind == remove || kind == touch)) return state;
    if (kind == add) {
      auto sum = state.found() ? to_integer(state.value) : 0;
      if (!sum || __builtin_add_overflow(*sum, operation.addend, &*sum)) return state;
      state.value = std::to_string(*sum);
    } else if (!operation.keep_ttl) {
      state.expires = operation.ttl_ms.value_or(0) > 0 ? now_ms + *operation.ttl_ms : operation.expires;
      state.ttl_ms = state.expires > now_ms ? state.expires - now_ms : 0;
    }
    if (kind == put) state.value = operation.value;
    if (kind == put) state.type = operation.type;
    stamps[key] = state.version = ++versions;
    if (kind == remove) state = {};
    return port::AtomicReply{.applied = true, .version = state.version, .value = kind == add ? state.value : ""};
  }

  port::ClientReply run(const ring::Key& key, const wire::AtomicOperation& program) {
    const wire::AtomicResult& state = keys[key];
    if (program.if_version.value_or(state.version) != state.version) return port::AtomicReply{.version = state.version};
    ScriptBudget budget;
    auto output = run_program(program.value,
                              {.key = key.key(),
                               .value = state.found() ? std::optional<BytesView>(state.value) : std::nullopt,
                               .type = state.type,
                               .expires = state.expires,
                               .time = {{now_ms}, WallTime{now_ms}},
                               .may_write = program.may_write()},
                              budget);
    if (!output) return port::Failure{output.error()};
    auto result = std::get<port::AtomicReply>(apply(key, take_effect(*output)));
    result.value = output->replies;
    result.stamp = result.digest = stamps[key];
    return result;
  }

  port::BucketsReply measure() const {
    const auto is_counted = [](const auto& one) { return one.second.found() && one.first.bucket() == "redis0"; };
    return {{}, {{{"redis0", static_cast<std::uint64_t>(std::ranges::count_if(keys, is_counted))}}}};
  }

  /// Returns short pages, as a node does with large values.
  port::ScanReply list(const port::ScanRequest& scan) const {
    const Token first = scan.cursor.empty() ? scan.first : Token{std::stoull(scan.cursor)};
    port::ScanReply page;
    for (const auto& [key, state] : keys) {
      if (!state.found() || key.token < first || key.bucket() != scan.bucket || !key.key().starts_with(scan.prefix))
        continue;
      if (page.items.size() == 3) return {page.items, std::to_string(key.token.value)};
      page.items.push_back({Bytes(key.key())});
    }
    return page;
  }
};

/// Drives a session as the runtime does.
struct FakeClient {
  explicit FakeClient(FakeNode& to, Settings settings = {}, const ChannelLimits& limits = {})
      : node(to), server(to.gateway, settings), session(make_session(server, limits)) {
    session->set_remote({.tls = true});
  }

  /// Serves the session's requests until it has no more.
  void serve() {
    do {
      for (const Asked& one : std::exchange(asked, {})) session->reply(one.id, node.answer(one.request));
      if (session->wants_input() && session->mid_message()) session->feed({}, asked);
    } while (!asked.empty());
  }

  Bytes read() {
    Bytes output;
    for (serve(); session->has_output(); serve()) {
      session->take_output(output);
      session->wrote(session->unread_bytes());
    }
    return output;
  }

  void write(BytesView bytes) { session->feed(bytes, asked); }

  /// Sends inline commands, and returns their replies with spaces for line ends.
  Bytes operator()(const Bytes& lines) {
    write(lines + '\n');
    Bytes text = read();
    std::erase(text, '\r');
    std::ranges::replace(text, '\n', ' ');
    return text.substr(0, text.size() - 1);
  }

  FakeNode& node;
  Server server;
  std::unique_ptr<Conversation> session;
  std::vector<Asked> asked;
};

}  // namespace starling::gateway::redis
