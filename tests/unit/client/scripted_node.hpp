#pragma once

#include <nlohmann/json.hpp>

#include "scripts.hpp"

namespace starling::client {

/// A node that records its requests and gives prepared answers in order, repeating the last.
class ScriptedNode {
 public:
  /// An answer is a result in JSON, the name of an error, or "hang up". A "value" of "OWN" becomes the value of the
  /// last put. An answer that begins with "watch " is for a watch; other watches stay unanswered and unrecorded.
  explicit ScriptedNode(std::vector<std::string> answers, std::string id = "a")
      : answers_(std::move(answers)), node(std::move(id), std::bind_front(&ScriptedNode::answer, this)) {}

  std::size_t recorded() {
    const std::lock_guard lock(mutex_);
    return requests_.size();
  }
  nlohmann::json params(std::size_t request) {
    const std::lock_guard lock(mutex_);
    return requests_.at(request);
  }
  /// Returns a request's options, without those that every request has.
  std::string options(std::size_t request) {
    nlohmann::json map = params(request).back();
    for (const char* name : {"timeout_ms", "request_id", "context"}) map.erase(name);
    return map.dump();
  }

 private:
  std::optional<FakeNode::Reply> answer(std::string_view method, wire::Reader params) {
    const std::lock_guard lock(mutex_);
    std::string text = answers_[std::min(requests_.size(), answers_.size() - 1)];
    if (method == "atomic.watch") {
      if (!text.starts_with("watch ")) return std::nullopt;
      text.erase(0, text.find(' ') + 1);
    }
    requests_.push_back(nlohmann::json::from_msgpack(params.skip()));
    if (method == "atomic.put") last_put_ = requests_.back()[1];
    if (text == "hang up") return FakeNode::hang_up();
    if (!text.starts_with('{')) return FakeNode::error(text, "scripted");
    nlohmann::json result = nlohmann::json::parse(text);
    if (result.contains("value") && result["value"] == "OWN") result["value"] = last_put_;
    FakeNode::Reply reply{"\xc0"};
    nlohmann::json::to_msgpack(result, reply.error_and_result);
    return reply;
  }

  const std::vector<std::string> answers_;
  std::mutex mutex_;
  std::vector<nlohmann::json> requests_;
  nlohmann::json last_put_;

 public:
  FakeNode node;  ///< last, because its threads use the other members
};

}  // namespace starling::client
