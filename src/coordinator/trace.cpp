#include "coordinator/trace.hpp"

#include <fmt/format.h>

#include <optional>
#include <span>
#include <utility>
#include <variant>

#include "base/error_table.hpp"

namespace starling::coordinator {

namespace {

/// Describes a message as a trace step; nothing if no client waits for it.
struct DescribeMessage {
  std::optional<std::string> operator()(const wire::ReadRequest& read) const {
    return read.full ? "is asked for the values" : "is asked whether it has the same";
  }
  std::optional<std::string> operator()(const wire::MergeRequest& merge) const {
    return merge.background ? "is sent what it has missed" : "is sent the write";
  }
  std::optional<std::string> operator()(const wire::ForwardWrite&) const {
    return "is handed the write, as a replica of the key";
  }
  std::optional<std::string> operator()(const wire::StandInRequest& write) const {
    return fmt::format("is asked to keep the write for {}", to_string(write.target));
  }
  std::optional<std::string> operator()(const auto&) const { return std::nullopt; }
};

struct DescribeCommand {
  std::optional<std::string> operator()(const storage::Get&) const { return "looks the key up"; }
  std::optional<std::string> operator()(const storage::Put&) const { return "writes to its disk"; }
  std::optional<std::string> operator()(const storage::Merge&) const { return "writes to its disk"; }
  std::optional<std::string> operator()(const storage::KeepHint& hint) const {
    return fmt::format("keeps the write for {}", to_string(hint.target));
  }
  std::optional<std::string> operator()(const auto&) const { return std::nullopt; }
};

}  // namespace

void Trace::add(Instant now, NodeId node, std::string what) {
  steps_.push_back({.after = now - begun_, .node = node, .what = std::move(what)});
}

void Trace::answered(Instant now, NodeId node, const Error* error) {
  add(now, node,
      error == nullptr ? "has answered" : fmt::format("refuses: {} {}", name_of(error->code), error->message));
}

void Trace::stored(Instant now, const Result<storage::Answer>& answer) {
  if (answer && std::holds_alternative<storage::UnsyncedPut>(*answer)) return add(now, self_, "syncs its disk");
  answered(now, self_, answer ? nullptr : &answer.error());
}

void Trace::follow(port::Outbox& out, std::size_t from, Instant now) {
  for (port::Effect& effect : std::span(out.effects()).subspan(from)) {
    std::optional<std::string> what;
    NodeId node = self_;
    if (const auto* sent = std::get_if<port::SendMessage>(&effect)) {
      what = std::visit(DescribeMessage(), sent->message);
      node = sent->to;
    } else if (const auto* store = std::get_if<port::Store>(&effect)) {
      what = std::visit(DescribeCommand(), store->command);
    }
    if (what) add(now, node, *std::move(what));
    auto* answer = std::get_if<port::AnswerClient>(&effect);
    if (answer == nullptr) continue;
    add(now, self_, "answers the client");
    std::visit(
        [&](auto& reply) {
          if constexpr (requires { reply.trace; }) reply.trace = std::exchange(steps_, {});
        },
        answer->reply);
  }
}

}  // namespace starling::coordinator
