#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/slot_table.hpp"
#include "gateway/conversation.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/parser.hpp"
#include "gateway/large/calls.hpp"

namespace starling::gateway::http {

struct SessionSettings {
  std::vector<std::string> own_names;  ///< host names that stand for this node
  bool smaller_stores = true;          ///< their paths are served too
  ParserLimits limits;
  /// While so many bytes are unread, no further request is begun, and a long response waits with the rest.
  std::size_t output_pause_bytes = 1024 * 1024;
  std::size_t gathered_bytes_max = 1024 * 1024;   ///< of a body that may become long, and does not say so
  decltype(&open_exchange) open = open_exchange;  ///< what becomes of each request
  large::Intake intake{};                         ///< for large values
  std::function<bool()> types_known{};            ///< all nodes can tell a value from its content type; without it: yes
};

/// HTTP/1.1 as a node speaks it over one connection (docs/http.md): one request after the other. What a client sends
/// ahead waits for its turn. Of a body and a response of any size only a part is in memory at a time.
class Session final : public Conversation {
 public:
  explicit Session(SessionSettings settings = {});

  void feed(BytesView bytes, std::vector<Asked>& asked) override;
  bool end(std::vector<Asked>& asked) override;
  void reply(std::uint64_t id, port::ClientReply&& reply) override;
  void refuse(const Error& error) override;
  bool wants_input() const override;
  bool mid_message() const override {
    return !to_ask_.empty() || !input_.empty() || to_come_ > 0 || parser_.mid_message();
  }

 private:
  void parse(BytesView& bytes);
  void on_head();
  void on_body();
  void on_whole();
  void begin_parts();
  std::size_t gathered_bytes_max();

  void take(Step step);
  void ask_node(std::vector<Asked>& asked);
  void send_more();
  void respond(const Response& response, bool keep_alive);
  void end_response();
  void close_if_over();

  bool has_room() const { return unread_bytes() < settings_.output_pause_bytes; }
  bool may_take() const { return !closing_ && !answering_ && has_room() && (!in_parts_ || (*exchange_)->wants_part()); }
  bool may_send() const { return !closing_ && to_come_ > 0 && has_room() && (*exchange_)->has_more(); }

  SessionSettings settings_;
  Parser parser_;
  Bytes input_;                                                  ///< of requests that wait for their turn
  std::expected<std::unique_ptr<Exchange>, Response> exchange_;  ///< since the head of a request; or why there is none
  bool ended_ = false;                                           ///< the client sends no more
  bool in_parts_ = false;                                        ///< the exchange gets the body as it comes
  bool answering_ = false;                                       ///< the request is whole, its response is not
  bool keep_alive_ = false;                                      ///< after the response that has begun
  std::uint64_t to_come_ = 0;                                    ///< bytes of that response
  std::vector<Asked> to_ask_;                                    ///< with the next call of feed()
  SlotTable<std::uint64_t> waiting_;                             ///< of each request at the node its place
};

}  // namespace starling::gateway::http
