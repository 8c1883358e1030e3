#include "gateway/http/syntax/parser.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

namespace {

constexpr std::size_t fields_max = 256;

int gather(std::string& into, const char* at, std::size_t size) {
  into.append(at, size);
  return HPE_OK;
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
    made.on_header_field = [](llhttp_t* p, const char* at, std::size_t n) { return gather(of(p).field_.name, at, n); };
    made.on_header_value = [](llhttp_t* p, const char* at, std::size_t n) { return gather(of(p).field_.value, at, n); };
    made.on_body = [](llhttp_t* p, const char* at, std::size_t n) { return gather(of(p).request_.body, at, n); };
    made.on_header_value_complete = [](llhttp_t* p) { return of(p).on_field(); };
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
    const auto checked = framing_.next(bytes);
    if (!checked) return std::unexpected(checked.error());
    if (!checked->empty()) execute(*checked);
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

int Parser::refuse(std::uint16_t status, std::string message) {
  if (!refusal_) refusal_ = {status, std::move(message)};
  return -1;
}

int Parser::on_field() {
  Field field{lower(field_.name), std::string(trimmed(field_.value))};
  field_ = {};
  const std::string& name = field.name;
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
