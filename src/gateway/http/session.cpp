#include "gateway/http/session.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "base/release.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/routing/authorization.hpp"
#include "gateway/http/routing/idempotency_key.hpp"
#include "gateway/http/routing/parameters.hpp"

namespace starling::gateway::http {

namespace {

/// A value up to this size is submitted in one piece.
constexpr std::size_t unstreamed_bytes_max = 64 * 1024;

/// Many libraries send an empty JSON object where they have no body. It may have this size, with white space.
constexpr std::size_t empty_body_bytes_max = 16;

bool is_empty_body(Bytes body) {
  std::erase_if(body, [](char byte) { return BytesView(" \t\r\n").contains(byte); });
  return body.empty() || body == "{}" || body == "null";
}

Response unwanted_body(const Request& request, const Endpoint& endpoint) {
  return error_response({ErrorCode::invalid, fmt::format("{} {} takes no body: send the request without one",
                                                         request.verb, endpoint.route->path)});
}

Response value_too_large(std::string_view what, const Endpoint& endpoint) {
  return error_response(413, {ErrorCode::invalid, fmt::format("{} has at most 1 MiB: store larger ones at {}/kv", what,
                                                              endpoint.route->is_v2() ? "/v2" : "/v1")});
}

/// Adds Call::other_kind to a response that found no key, whose body is a JSON object. The documents of /v2 have it.
void add_other_kind(Response& response, std::string_view kind) {
  Bytes& body = std::get<Bytes>(response.body.front());
  Json json = Json::parse(body);
  json["other_kind"] = kind;
  body = to_text(json) + "\n";
  response.fields.push_back({"Starling-Other-Kind", std::string(kind)});
}

}  // namespace

// --- The request ---

void Session::parse(BytesView bytes) {
  send_more();
  Bytes waiting = std::exchange(input_, {});
  if (!waiting.empty()) bytes = waiting += bytes;
  const bool ended = std::exchange(ended_, false);  // the input has not ended while `bytes` remain
  while (may_parse()) {
    parser_.limit_head(awaits_login() ? before_login_bytes_max : head_bytes_max);
    const auto progress = parser_.advance(bytes);
    if (!parser_.request().body.empty()) on_body();
    if (closing_ || progress == Parser::Progress::incomplete) break;
    if (progress) {
      *progress == Parser::Progress::head ? on_head() : on_whole();
    } else {
      const auto& [status, message] = progress.error();
      respond(error_response(status, {status == 400 ? ErrorCode::malformed : ErrorCode::invalid, message}));
    }
  }
  if (!closing_) input_ = bytes;
  ended_ = ended;
  close_if_ended();
}

/// Serves the requests that have arrived: `nc -N` closes its side as soon as it has sent one.
bool Session::on_end() {
  ended_ = true;
  parse({});
  return now_.whole || !input_.empty() || unread_bytes() > 0;
}

void Session::close_if_ended() {
  if (ended_ && !now_.whole && input_.empty()) closing_ = true;
}

/// Takes the request's token. Returns a refusal if a login is missing; that hides every other fault but a foreign
/// origin, for which no browser should ask for the token.
std::optional<Response> Session::log_in(const std::expected<Endpoint, Response>& endpoint) {
  Guard& guard = channel_.guard();
  const bool open = channel_.gateway().access.mode() == SecurityMode::open;
  guard.present(open ? std::nullopt : read_token(parser_.request()));
  const bool exempt = endpoint ? endpoint->method->permission == Permission::none
                               : endpoint.error().status == 403 || endpoint.error().status == 421;
  if (exempt && !guard.lacks_tls()) return std::nullopt;
  auto verdict = guard.check_login(endpoint ? endpoint->method->name : std::string_view());
  if (verdict && endpoint && endpoint->method->accesses_data()) verdict = guard.check_limits(endpoint->method->name);
  if (verdict) return std::nullopt;
  if (!guard.lacks_tls()) return error_response(verdict.error());
  parser_.request().keep_alive = false;
  return error_response(400, verdict.error());
}

/// Routes and decodes the head. Returns a refusal if that fails.
std::optional<Response> Session::open() {
  parser_.request().tls = channel_.guard().tls();
  auto endpoint = route_request(parser_.request(), settings_);
  if (auto refusal = log_in(endpoint)) return refusal;
  if (!endpoint) return std::move(endpoint.error());
  if (settings_.check_path)
    if (auto refusal = settings_.check_path(endpoint->route->path)) return refusal;
  now_.endpoint = *std::move(endpoint);
  auto operation = decode_target(parser_.request(), now_.endpoint);
  if (!operation) return error_response(operation.error());
  now_.operation = *std::move(operation);
  now_.codec = make_codec(parser_.request(), now_.endpoint);
  const auto body = now_.codec->decode_head(now_.operation);
  if (!body) return error_response(body.error());
  now_.body = *body;
  if (auto read = read_idempotency_key(parser_.request(), now_.endpoint, settings_, now_.operation); !read)
    return error_response(read.error());
  return std::nullopt;
}

/// Refuses as early as possible: a client that waits for "100 Continue" then never sends its body.
void Session::on_head() {
  const Request& request = parser_.request();
  now_.refusal = open();
  if (!request.has_body) return;
  if (now_.operation.options.retry_age_ms) now_.retry_arrived = channel_.gateway().now();
  if (now_.refusal) return respond(*std::move(now_.refusal));
  on_body();
  if (!closing_ && request.has("expect") && !request.http_1_0) output_ += "HTTP/1.1 100 Continue\r\n\r\n";
}

void Session::on_body() {
  Request& request = parser_.request();
  const std::uint64_t size = std::max<std::uint64_t>(request.length, request.body.size());
  if (now_.body == Codec::Body::none && size > empty_body_bytes_max)
    return respond(unwanted_body(request, now_.endpoint));
  if (now_.body == Codec::Body::document && now_.endpoint.route->format == Format::atomic &&
      size > wire::atomic_value_bytes_max)
    return respond(value_too_large("an atomic value", now_.endpoint));
  if (size > protocol::item_value.max && now_.endpoint.method->has(protocol::item_value))
    return respond(value_too_large("an item's value", now_.endpoint));
  if (now_.body == Codec::Body::document && size > value_bytes_max)
    return respond(error_response(
        413, {ErrorCode::invalid, fmt::format("the body has more than {} bytes: split the request", value_bytes_max)}));
  // A piece is streamed at any size, so that its upload learns of it even if the body is cut off.
  const bool streams = size > unstreamed_bytes_max || std::holds_alternative<op::UploadWrite>(now_.operation.action);
  if (now_.body == Codec::Body::value && streams && !std::exchange(now_.streamed, true)) {
    now_.operation.streamed = request.length;
    channel_.submit(std::exchange(now_.operation, {}));
  }
  if (now_.streamed) channel_.write(std::exchange(request.body, {}), false);
  now_.buffered = request.body.size();
}

void Session::on_whole() {
  now_.whole = true;
  now_.buffered = 0;
  if (now_.refusal) return respond(*std::move(now_.refusal));
  if (now_.streamed) return channel_.write({}, true);
  if (now_.body == Codec::Body::none && !is_empty_body(std::exchange(parser_.request().body, {})))
    return respond(unwanted_body(parser_.request(), now_.endpoint));
  Operation operation = std::move(now_.operation);
  if (operation.options.retry_age_ms && parser_.request().has_body)
    operation.options.delay_ms += (channel_.gateway().now() - now_.retry_arrived) / 1ms;
  if (now_.body != Codec::Body::none)
    if (auto decoded = now_.codec->decode_body(operation, std::exchange(parser_.request().body, {})); !decoded)
      return respond(error_response(decoded.error()));
  channel_.account();
  channel_.submit(std::move(operation));
}

// --- The response ---

void Session::on_part(const Call& call, std::size_t index, Outcome&& outcome) {
  if (closing_) return;
  if (now_.downloading) return send(std::get<Data>(std::move(outcome)).bytes);
  now_.codec->add_part(call, index, std::move(outcome));
}

void Session::on_result(const Call& call, Outcome&& outcome) {
  if (closing_) return;
  const auto* failure = std::get_if<port::Failure>(&outcome);
  if (std::exchange(now_.downloading, false))
    return failure != nullptr ? respond(error_response(failure->error)) : send_more();
  if (failure != nullptr) return respond(now_.codec->encode_failure(*failure));
  if (const auto* conflict = std::get_if<Conflict>(&outcome))
    return respond(now_.codec->encode_conflict(call, *conflict));
  now_.operation.options = call.options;
  Response response = now_.codec->encode(call, std::move(outcome));
  if (!call.other_kind.empty() && now_.endpoint.route->result.empty()) add_other_kind(response, call.other_kind);
  for (Piece& piece : response.body)
    if (auto* read = std::get_if<op::Read>(&piece)) read->signature = call.signer().sign(read->value);
  respond(std::move(response));
}

/// Starts a response. If one is partly sent, closing the connection is the only way left to report an error.
void Session::respond(Response response) {
  if (std::exchange(now_.responding, true) && now_.head.empty()) return void(closing_ = true);
  now_.codec.reset();
  now_.keep_alive = now_.whole && parser_.request().keep_alive;
  now_.head.clear();
  if (response.status == 401) add_challenges(response, channel_.guard().tls());
  append_head(now_.head, response, now_.keep_alive, channel_.gateway().wall_time());
  if (parser_.request().verb != "HEAD") now_.rest = std::move(response.body);
  now_.buffered = 0;
  for (const Piece& piece : now_.rest)
    if (const auto* bytes = std::get_if<Bytes>(&piece)) now_.buffered += bytes->size();
  send_more();
}

void Session::send_more() {
  // The refusal of an incomplete request is short, and does not wait for the reader.
  while (now_.responding && !now_.downloading && !closing_ && (now_.rest.empty() || !now_.whole || !output_full())) {
    if (now_.rest.empty()) {
      output_ += now_.head;
      closing_ = !now_.keep_alive;
      now_ = Exchange();
      return close_if_ended();
    }
    Piece piece = std::move(now_.rest.front());
    now_.rest.pop_front();
    if (auto* bytes = std::get_if<Bytes>(&piece)) {
      now_.buffered -= bytes->size();
      send(std::move(*bytes));
    } else {
      now_.downloading = true;
      channel_.submit({&protocol::method("kv.read"), now_.operation.options, std::get<op::Read>(piece)});
    }
  }
}

void Session::send(Bytes bytes) {
  if (!now_.head.empty()) output_ += std::exchange(now_.head, {});
  if (output_.empty()) return output_.swap(bytes);
  output_ += bytes;
}

void Session::refuse(const Error& error) {
  if (closing_) return;
  now_.whole = now_.downloading = false;
  parser_.request().verb.clear();
  release(input_);
  respond(error.code == ErrorCode::timed_out ? error_response(408, error) : error_response(error));
}

/// Answers only a watch, or a request that is still arriving. An error would misreport a write in flight, and on an
/// idle connection it would answer no request.
void Session::expel(const Error& error) {
  if (channel_.waiting() > 0 || (!now_.whole && parser_.mid_message())) return refuse(error);
  closing_ = true;
}

Receiver::Buffers Session::buffers() const {
  if (now_.responding) return {input_.size(), now_.buffered, unread_bytes()};
  return {input_.size() + now_.buffered, now_.codec ? now_.codec->gathered_bytes() : 0, unread_bytes()};
}

}  // namespace starling::gateway::http
