#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include <llhttp.h>

#include "gateway/http/syntax/framing.hpp"

namespace starling::gateway::http {

/// Parses the requests of one connection, one after the other, with llhttp.
class Parser {
 public:
  enum class Progress : std::uint8_t {
    incomplete,  ///< all bytes are taken, and more must come
    head,        ///< all but the body has arrived
    whole,
  };

  Parser();
  Parser(const Parser&) = delete;
  Parser& operator=(const Parser&) = delete;

  /// Takes bytes from the front of `bytes` up to the next event. Appends to the request's body, which the caller
  /// bounds.
  std::expected<Progress, Refusal> advance(BytesView& bytes);

  /// Returns the request of the last `head`.
  Request& request() { return request_; }
  void limit_head(std::size_t bytes) { framing_.limit_head(bytes); }
  bool mid_message() const { return framing_.mid_message(); }

 private:
  static const llhttp_settings_t& callbacks();
  static Parser& of(llhttp_t* parser) { return *static_cast<Parser*>(parser->data); }

  void execute(BytesView bytes);
  void take_field(BytesView line);
  int add_field(Field&& field);
  int on_head();
  int refuse(std::uint16_t status, std::string message);

  Framing framing_;
  llhttp_t parser_{};
  Request request_;
  Progress reached_ = Progress::incomplete;
  std::optional<Refusal> refusal_;
};

}  // namespace starling::gateway::http
