#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "gateway/operation/operation.hpp"

namespace starling::gateway::http {

/// A header. In a request its name is in lower case, and repeated lines are joined with commas.
struct Field {
  std::string name;
  std::string value;
};

struct Request {
  std::string verb;    ///< "GET"
  std::string target;  ///< "/v1/kv/a%2Fb?r=1"
  std::vector<Field> fields;
  bool tls{};
  bool http_1_0{};
  bool keep_alive{};
  bool has_body{};
  std::uint64_t length{};  ///< Content-Length; 0 if there is none
  Bytes body;              ///< received and not yet taken

  bool has(std::string_view name) const;
  /// Returns the value of a header; empty if it is absent.
  std::string_view field(std::string_view name) const;
};

/// A request that is not valid HTTP, or exceeds a limit. The connection has to close.
struct Refusal {
  std::uint16_t status{};
  std::string message;
};

/// A part of a response body: bytes in memory, or a range of a large value.
using Piece = std::variant<Bytes, op::Read>;

struct Response {
  std::uint16_t status;
  std::vector<Field> fields{};
  std::list<Piece> body{};

  explicit Response(std::uint16_t code) : status(code) {}
  Response(std::uint16_t code, std::string_view content_type, Piece content);

  /// Adds a header.
  Response&& with(std::string_view name, std::string value) &&;
};

/// Appends the status line and the headers.
void append_head(Bytes& out, const Response& response, bool keep_alive, WallTime now);

}  // namespace starling::gateway::http
