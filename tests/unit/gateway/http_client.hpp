#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "conversation_client.hpp"
#include "gateway/http/session.hpp"

namespace starling::gateway::http {

struct HttpClient : ConversationClient<Session> {
  explicit HttpClient(Settings settings = {}) : ConversationClient(std::move(settings)) {}
};

inline const port::PutReply written{.siblings = 1, .context = "c", .stand_ins = {}};

inline std::string request(std::string_view line, std::string_view fields = {}, std::string_view body = {}) {
  std::string text = std::string(line) + " HTTP/1.1\r\nHost: localhost:4703\r\n" + std::string(fields);
  if (!body.empty()) text += "Content-Length: " + std::to_string(body.size()) + "\r\n";
  return text + "\r\n" + std::string(body);
}

inline int status_of(std::string_view response) { return std::stoi(std::string(response.substr(9, 3))); }
inline std::string_view body_of(std::string_view response) { return response.substr(response.find("\r\n\r\n") + 4); }
/// Empty if there is none.
inline std::string field_of(std::string_view response, std::string_view name) {
  const std::string start = "\r\n" + std::string(name) + ": ";
  const std::size_t at = response.substr(0, response.find("\r\n\r\n")).find(start);
  if (at == std::string_view::npos) return {};
  const std::size_t begin = at + start.size();
  return std::string(response.substr(begin, response.find("\r\n", begin) - begin));
}
inline bool has(std::string_view text, std::string_view what) { return text.find(what) != std::string_view::npos; }

}  // namespace starling::gateway::http
