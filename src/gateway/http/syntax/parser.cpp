#include "gateway/http/syntax/parser.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

namespace {

constexpr std::size_t fields_max = 256;
constexpr std::size_t usual_request_fields = 14;

int gather(std::string& into, const char* at, std::size_t size) {
  into.append(at, size);
  return HPE_OK;
}

/// Returns whether llhttp needs a header to find the end of the message or of the connection.
bool affects_framing(std::string_view name) {
  return name == "content-length" || name == "transfer-encoding" || name == "connection" || name == "proxy-connection";
}

}  // namespace

Parser::Parser() {
  llhttp_init(&parser_, HTTP_REQUEST, &callbacks());
  parser_.data = this;
}

const llhttp_settings_t& Parser::callbacks() {
  static const llhttp_settings_t settings = [] {
    llhttp_settings_t made;
    llhttp_settings_init(&made);
    made.on_url = [](llhttp_t* p, const char* at, std::size_t n) { return gather(of(p).request_.target, at, n); };
    made.on_body = [](llhttp_t* p, const char* at, std::size_t n) { return gather(of(p).request_.body, at, n); };
    made.on_headers_complete = [](llhttp_t* p) { return of(p).on_head(); };
    made.on_message_complete = [](llhttp_t* p) -> int {
      of(p).framing_.end_message();
      of(p).reached_ = Progress::whole;
      return HPE_PAUSED;
    };
    return made;
  }();
  return settings;
}

std::expected<Parser::Progress, Refusal> Parser::advance(BytesView& bytes) {
  const Progress before = std::exchange(reached_, Progress::incomplete);
  if (before == Progress::whole) request_ = {};
  if (before == Progress::head) execute("");  // completes a request that has no body
  while (!bytes.empty() && reached_ == Progress::incomplete && !refusal_) {
    const bool in_fields = framing_.in_fields();
    const auto checked = framing_.next(bytes);
    if (!checked) return std::unexpected(checked.error());
    if (checked->empty()) continue;
    in_fields&&* checked != "\r\n" ? take_field(*checked) : execute(*checked);
  }
  if (refusal_) return std::unexpected(*refusal_);
  return reached_;
}

void Parser::execute(BytesView bytes) {
  const llhttp_errno_t outcome = llhttp_execute(&parser_, bytes.data(), bytes.size());
  if (outcome == HPE_PAUSED && llhttp_get_error_pos(&parser_) == bytes.data() + bytes.size())
    return llhttp_resume(&parser_);
  if (outcome == HPE_OK) return;
  const char* reason = llhttp_get_error_reason(&parser_);
  refuse(400, fmt::format("this is no HTTP request: {}", reason == nullptr ? llhttp_errno_name(outcome) : reason));
}

[[gnu::noinline]] int Parser::refuse(std::uint16_t status, std::string message) {
  if (!refusal_) refusal_ = {status, std::move(message)};
  return -1;
}

/// Takes a header or trailer that Framing has checked.
[[gnu::flatten]] void Parser::take_field(BytesView line) {
  const std::size_t colon = line.find(':');
  Field field{lower(line.substr(0, colon)), std::string(trimmed(line.substr(colon + 1, line.size() - colon - 3)))};
  if (affects_framing(field.name)) execute(line);
  if (request_.fields.empty()) request_.fields.reserve(usual_request_fields);
  add_field(std::move(field));
}

int Parser::add_field(Field&& field) {
  const std::string_view name = field.name;
  const bool single = name == "host" || name == "content-type" || name == "content-range" || name == "starling-context";
  if (framing_.in_trailers()) {
    if (!single && !name.starts_with("if-") && name != "content-encoding") return HPE_OK;
    return refuse(400, fmt::format("{} comes too late as a trailer: send it as a header", name));
  }
  const auto earlier = std::ranges::find(request_.fields, name, &Field::name);
  if (earlier == request_.fields.end())
    request_.fields.push_back(std::move(field));
  else if (single)
    return refuse(400, fmt::format("the header {} is there twice: send it once", name));
  else
    earlier->value.append(", ").append(field.value);
  if (request_.fields.size() <= fields_max) return HPE_OK;
  return refuse(431, fmt::format("a request has at most {} headers", fields_max));
}

int Parser::on_head() {
  parser_.upgrade = 0;  // a request to switch protocols is answered in this one
  request_.verb = llhttp_method_name(static_cast<llhttp_method_t>(llhttp_get_method(&parser_)));
  request_.http_1_0 = parser_.http_major == 1 && parser_.http_minor == 0;
  request_.keep_alive = llhttp_should_keep_alive(&parser_) != 0;
  const bool chunked = (parser_.flags & F_CHUNKED) != 0;
  if (request_.has("transfer-encoding") &&
      (!chunked || request_.http_1_0 || lower(request_.field("transfer-encoding")) != "chunked"))
    return refuse(chunked && !request_.http_1_0 ? 501 : 400, "the only Transfer-Encoding is chunked, with HTTP/1.1");
  if (chunked && request_.has("content-length")) return refuse(400, "a chunked body has no Content-Length");
  request_.length = (parser_.flags & F_CONTENT_LENGTH) != 0 ? parser_.content_length : 0;
  request_.has_body = chunked || request_.length > 0;
  framing_.begin_body(request_.length, chunked);
  reached_ = Progress::head;
  return HPE_PAUSED;
}

}  // namespace starling::gateway::http
