#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/conversation.hpp"

namespace starling::gateway {

/// The client's end of a conversation: sends text, and reads what comes back as text.
template <class Session>
struct ConversationClient {
  template <class... Settings>
  explicit ConversationClient(Settings... settings) : session(gateway, std::move(settings)...) {}

  Gateway gateway;
  Session session;
  std::vector<Conversation::Asked> asked;

  std::string take() {
    Bytes bytes;
    session.take_output(bytes);
    session.wrote(bytes.size());
    return bytes;
  }
  /// What is answered at once.
  std::string send(std::string_view bytes) {
    session.feed(bytes, asked);
    return take();
  }
  /// The newest request for the node, as what it must be.
  template <class Request>
  const Request& newest() const {
    return std::get<Request>(asked.at(asked.size() - 1).request);
  }
  /// The node answers the oldest of its requests; as a driver does, what that leads to is asked at once.
  std::string answer_with(port::ClientReply reply) {
    session.reply(asked.at(0).id, std::move(reply));
    asked.erase(asked.begin());
    if (session.wants_input() && session.mid_message()) session.feed({}, asked);
    return take();
  }
};

}  // namespace starling::gateway
