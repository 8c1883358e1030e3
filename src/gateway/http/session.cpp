#include "gateway/http/session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ensure.hpp"
#include "gateway/http/errors.hpp"
#include "gateway/http/guests.hpp"
#include "gateway/large/plain_view.hpp"

namespace starling::gateway::http {

Session::Session(SessionSettings settings) : settings_(std::move(settings)), parser_(settings_.limits), waiting_(0) {}

// --- Bytes in ---

bool Session::wants_input() const { return may_take() || may_send() || (!closing_ && !to_ask_.empty()); }

void Session::feed(BytesView bytes, std::vector<Asked>& asked) {
  if (closing_) return;
  Bytes waited = std::exchange(input_, {});
  if (!waited.empty()) {
    waited += bytes;
    bytes = waited;
  }
  parse(bytes);
  if (!closing_) input_ = bytes;
  send_more();
  ask_node(asked);
  close_if_over();
}

/// What has come is answered all the same: `nc -N` says so much as soon as it has sent a request.
bool Session::end(std::vector<Asked>& asked) {
  ended_ = true;
  feed({}, asked);
  return answering_ || !input_.empty() || unread_bytes() > 0;
}

void Session::close_if_over() {
  if (ended_ && !answering_ && input_.empty()) closing_ = true;
}

void Session::parse(BytesView& bytes) {
  while (may_take()) {
    const auto progress = parser_.advance(bytes);
    if (!progress) {
      const auto& [status, words] = progress.error();
      return respond(error_response(status, {status == 400 ? ErrorCode::malformed : ErrorCode::invalid, words}), false);
    }
    if (*progress == Parser::Progress::head) {
      on_head();
      continue;
    }
    on_body();
    if (*progress == Parser::Progress::incomplete) return;
    if (!closing_) on_whole();
  }
}

/// What can be refused without its body is: a client that waits for "100 Continue" never sends it.
void Session::on_head() {
  Request& request = parser_.request();
  if (settings_.intake.new_upload) request.upload = settings_.intake.new_upload();
  request.budget = settings_.intake.budget;
  request.types_kept = !settings_.types_known || settings_.types_known();
  if (auto turned_away = turn_away(request, settings_.own_names))
    exchange_ = std::unexpected(*std::move(turned_away));
  else
    exchange_ = settings_.open(request, settings_.smaller_stores);
  if (!request.has_body) return;
  if (exchange_ && request.length > settings_.limits.body_bytes_max) begin_parts();
  if (!exchange_) return respond(exchange_.error(), false);
  if (request.field("expect") == "100-continue") output_ += "HTTP/1.1 100 Continue\r\n\r\n";
}

void Session::begin_parts() {
  in_parts_ = (*exchange_)->takes_parts();
  if (in_parts_) return;
  exchange_ = std::unexpected(
      error_response(413, {ErrorCode::invalid, fmt::format("the body has more than {} bytes, which is the most that is "
                                                           "allowed here",
                                                           settings_.limits.body_bytes_max)}));
}

/// What has come of the body is gathered, or handed on.
void Session::on_body() {
  Bytes& body = parser_.request().body;
  if (body.empty()) return;
  if (!in_parts_ && body.size() > gathered_bytes_max()) {
    begin_parts();
    if (!exchange_) return respond(exchange_.error(), false);
  }
  if (in_parts_) take((*exchange_)->on_part(std::exchange(body, {})));
}

/// Of a body that does not say how long it becomes, most is not waited for if the exchange can do without.
std::size_t Session::gathered_bytes_max() {
  const std::size_t max = settings_.limits.body_bytes_max;
  const bool may_be_long = parser_.request().length == 0 && exchange_ && (*exchange_)->takes_parts();
  return may_be_long ? std::min(max, settings_.gathered_bytes_max) : max;
}

void Session::on_whole() {
  answering_ = true;
  if (!exchange_) return respond(exchange_.error(), parser_.request().keep_alive);
  take(in_parts_ ? (*exchange_)->on_last_part() : (*exchange_)->begin(std::exchange(parser_.request().body, {})));
}

// --- Between the exchange and the node ---

void Session::take(Step step) {
  for (std::size_t i = 0; i < step.ask.size(); ++i) {
    if (!(*exchange_)->knows_envelopes()) large::to_stored(step.ask[i]);
    to_ask_.push_back(
        {.id = waiting_.insert(step.places.empty() ? i : step.places.at(i)), .request = std::move(step.ask[i])});
  }
  // Where the client has not sent all, or the node not answered all, what comes of it would meet the next request.
  if (step.respond) respond(*step.respond, answering_ && parser_.request().keep_alive);
  if (step.broken) closing_ = true;
  if (step.more.empty()) return;
  ensure(step.more.size() <= to_come_, "a response that is longer than it said");
  output_ += step.more;
  to_come_ -= step.more.size();
  if (to_come_ == 0) end_response();
}

void Session::ask_node(std::vector<Asked>& asked) {
  std::ranges::move(to_ask_, std::back_inserter(asked));
  to_ask_.clear();
}

void Session::reply(std::uint64_t id, port::ClientReply&& reply) {
  if (closing_) return;
  const std::uint64_t* found = waiting_.find(id);
  ensure(found != nullptr, "an answer to what this session never asked, or a second one");
  const std::uint64_t place = *found;
  waiting_.erase(id);
  if (!(*exchange_)->knows_envelopes()) large::to_plain(reply);
  take((*exchange_)->on_reply(place, std::move(reply)));
  send_more();
  close_if_over();
}

// --- Bytes out ---

void Session::respond(const Response& response, bool keep_alive) {
  const bool head_only = parser_.request().verb == "HEAD";
  to_come_ = head_only ? 0 : response.whole_length() - response.body.size();
  keep_alive_ = keep_alive && (to_come_ > 0 || waiting_.size() == 0);
  append(output_, response, {.keep_alive = keep_alive_, .head_only = head_only});
  if (to_come_ == 0) end_response();
}

void Session::send_more() {
  while (may_send()) take((*exchange_)->go_on());
}

void Session::end_response() {
  exchange_ = nullptr;
  answering_ = false;
  in_parts_ = false;
  closing_ = !keep_alive_ || waiting_.size() > 0;
}

void Session::refuse(const Error& error) {
  if (closing_) return;
  if (to_come_ > 0)
    closing_ = true;
  else
    respond(error.code == ErrorCode::timed_out ? error_response(408, error) : error_response(error), false);
}

}  // namespace starling::gateway::http
