#pragma once

#include <list>
#include <memory>
#include <optional>

#include "gateway/conversation.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/syntax/parser.hpp"

namespace starling::gateway::http {

/// HTTP/1.1 over one connection (docs/develop/http.md), one request at a time. Values of any size are streamed both
/// ways.
class Session final : public Conversation {
 public:
  explicit Session(Gateway& gateway, Settings settings = {})
      : Conversation(gateway, {Caller::Via::http}), settings_(std::move(settings)) {}

  void refuse(const Error& error) override;

 private:
  /// One request, from its head to the end of its response.
  struct Exchange {
    Endpoint endpoint;
    std::unique_ptr<Codec> codec;
    Operation operation;
    std::optional<Response> refusal;
    Codec::Body body{};
    bool streamed{};  ///< the operation is submitted, and takes the body as it arrives
    bool whole{};     ///< the request has arrived
    Bytes head;       ///< of the response, held back until its first bytes are read
    std::list<Piece> rest;
    std::size_t buffered{};  ///< bytes of the gathered body, later of `rest`
    bool responding{};
    bool downloading{};
    bool keep_alive{};
    Instant retry_arrived;  ///< the head of a request that states its age
  };

  void parse(BytesView bytes) override;
  bool on_end() override;
  void expel(const Error& error) override;
  /// While a request waits for a change, the connection is read in order to notice its end.
  bool can_advance() const override {
    return may_parse() || may_send() ||
           (channel_.waiting() > 0 && input_.size() < UserShare::guaranteed_bytes && !ended_);
  }
  bool has_backlog() const override { return !input_.empty() || now_.responding || parser_.mid_message(); }
  void on_result(const Call& call, Outcome&& outcome) override;
  void on_part(const Call& call, std::size_t index, Outcome&& outcome) override;
  Buffers buffers() const override;

  bool may_parse() const {
    return !closing_ && !now_.whole && !output_full() && (!now_.streamed || channel_.wants_body());
  }
  bool may_send() const { return !closing_ && now_.responding && !now_.downloading && !output_full(); }
  std::optional<Response> log_in(const std::expected<Endpoint, Response>& endpoint);
  std::optional<Response> open();
  void on_head();
  void on_body();
  void on_whole();
  void respond(Response response);
  void send_more();
  void send(Bytes bytes);
  void close_if_ended();

  Settings settings_;
  Parser parser_;
  Exchange now_;
  Bytes input_;  ///< not parsed yet
  bool ended_ = false;
};

}  // namespace starling::gateway::http
