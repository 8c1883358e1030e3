#include "gateway/text_session.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "gateway/call.hpp"
#include "gateway/large/plain_view.hpp"
#include "wire/stranger.hpp"

namespace starling::gateway {

void TextSession::feed(BytesView bytes, std::vector<Asked>& asked) {
  if (closing_) return;
  if (!answering_) {
    input_ += bytes;
    look(false);
  }
  ask_node(asked);
}

bool TextSession::end(std::vector<Asked>& asked) {
  if (!closing_ && !answering_) look(true);
  ask_node(asked);
  return answering_ || unread_bytes() > 0;
}

void TextSession::look(bool ended) {
  if (input_.empty()) return;
  const auto command = read_text_command(input_, ended);
  if (!command) return refuse(command.error());
  if (*command) return carry_out(**command);
  constexpr std::size_t input_bytes_max = value_bytes_max + ring::key_bytes_max;
  if (input_.size() > input_bytes_max)
    refuse({ErrorCode::invalid, fmt::format("a value has at most {} bytes", value_bytes_max)});
}

void TextSession::carry_out(const TextCommand& command) {
  auto key = ring::Key::make({}, command.key);
  if (!key) return refuse(key.error());
  if (command.value.size() > value_bytes_max)
    return refuse({ErrorCode::invalid, fmt::format("a value has at most {} bytes", value_bytes_max)});
  answering_ = true;
  if (command.verb == TextCommand::Verb::get) {
    to_ask_.emplace_back(port::GetRequest{.key = *std::move(key), .r = {}, .timeout = {}});
  } else if (command.verb == TextCommand::Verb::remove) {
    to_ask_.emplace_back(port::PutRequest{.key = *std::move(key), .tombstone = true});
  } else {
    replacement_.emplace(
        std::vector{port::PutRequest{.key = *std::move(key), .tombstone = false, .value = Bytes(command.value)}});
    to_ask_ = replacement_->begin();
  }
  input_.clear();
}

void TextSession::ask_node(std::vector<Asked>& asked) {
  if (to_ask_.empty()) return;
  first_id_ = next_id_;
  for (port::ClientRequest& request : to_ask_) {
    large::to_stored(request);
    asked.push_back({.id = next_id_++, .request = std::move(request)});
  }
  to_ask_.clear();
}

void TextSession::reply(std::uint64_t id, port::ClientReply&& reply) {
  if (closing_) return;
  ensure(answering_ && id >= first_id_ && id < next_id_, "an answer to what this session never asked");
  if (!replacement_) {
    large::to_plain(reply);
    return answer(reply);
  }
  to_ask_ = replacement_->on_reply(id - first_id_, std::move(reply));
  if (replacement_->done()) answer(replacement_->outcomes().front());
}

void TextSession::answer(const port::ClientReply& reply) {
  if (const auto* failure = std::get_if<port::Failure>(&reply)) return refuse(failure->error);
  const auto* read = std::get_if<port::GetReply>(&reply);
  if (read == nullptr) return close_with("OK\n");
  if (read->values.size() == 1) return close_with(read->values.front());
  if (read->values.empty()) return refuse({ErrorCode::not_found, "there is no such key"});
  refuse({ErrorCode::too_many_siblings,
          fmt::format("the key has {} values, written at the same time: HTTP shows them all, and a PUT replaces them",
                      read->values.size())});
}

void TextSession::refuse(const Error& error) {
  if (closing_) return;
  if (error.code == ErrorCode::unsupported) return close_with(wire::refusal(wire::Speaker::http, error.message));
  const bool waits_for_end = error.code == ErrorCode::timed_out && !answering_;
  close_with(fmt::format("ERROR {} {}{}\n", name_of(error.code), error.message,
                         waits_for_end ? ". A value ends where the client closes its side, as nc -N does" : ""));
}

void TextSession::close_with(BytesView words) {
  output_ += words;
  closing_ = true;
  input_.clear();
}

}  // namespace starling::gateway
