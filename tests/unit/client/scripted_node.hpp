#pragma once

#include <nlohmann/json.hpp>

#include "scripts.hpp"

namespace starling::client {

/// A node that records its requests and gives prepared answers in order, repeating the last.
class ScriptedNode {
 public:
  /// An answer is a result in JSON, the name of an error, or "hang up". A "value" of "OWN" becomes the value of the
  /// first request.
  explicit ScriptedNode(std::vector<std::string> answers, std::string id = "a")
      : answers_(std::move(answers)), node(std::move(id), std::bind_front(&ScriptedNode::answer, this)) {}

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
  FakeNode::Reply answer(std::string_view, wire::Reader params) {
    const std::lock_guard lock(mutex_);
    requests_.push_back(nlohmann::json::from_msgpack(params.skip()));
    const std::string& text = answers_[std::min(requests_.size(), answers_.size()) - 1];
    if (text == "hang up") return FakeNode::hang_up();
    if (!text.starts_with('{')) return FakeNode::error(text, "scripted");
    nlohmann::json result = nlohmann::json::parse(text);
    if (result.contains("value") && result["value"] == "OWN") result["value"] = requests_.front()[1];
    FakeNode::Reply reply{"\xc0"};
    nlohmann::json::to_msgpack(result, reply.error_and_result);
    return reply;
  }

  const std::vector<std::string> answers_;
  std::mutex mutex_;
  std::vector<nlohmann::json> requests_;

 public:
  FakeNode node;  ///< last, because its threads use the other members
};

}  // namespace starling::client
