#include "gateway/text/session.hpp"

#include <utility>

#include <fmt/format.h>

#include "gateway/text/command.hpp"
#include "wire/stranger.hpp"

namespace starling::gateway {

namespace {

Bytes error_line(const Error& error, std::string_view advice = {}) {
  return fmt::format("ERROR {} {}{}\n", name_of(error.code), error.message, advice);
}

}  // namespace

TextSession::TextSession(Gateway& gateway, std::string user) : Conversation(gateway, {Caller::Via::text}) {
  channel_.guard().assume_user(std::move(user));
}

void TextSession::parse(BytesView bytes) {
  if (stage_ == Stage::value) return channel_.write(bytes, false);
  input_ += bytes;
  while (stage_ == Stage::command && !input_.empty() && !output_full() && read_command()) continue;
}

bool TextSession::on_end() {
  ended_ = true;
  stage_ == Stage::value ? end_value() : parse({});
  return stage_ == Stage::response || !input_.empty() || unread_bytes() > 0;
}

void TextSession::end_value() {
  if (closing_) return;
  stage_ = Stage::response;
  channel_.write({}, true);
}

bool TextSession::read_command() {
  const auto command = read_text_command(input_, ended_);
  if (command && !*command) return false;
  if (!command) {
    const Error& error = command.error();
    close_with(error.code == ErrorCode::unsupported ? Bytes(wire::refusal(wire::Speaker::http, error.message))
                                                    : error_line(error));
    return false;
  }
  const Method* method = (*command)->method;
  auto key = ring::Key::make({}, (*command)->key);
  if (!key) {
    close_with(error_line(key.error()));
    return false;
  }
  input_.erase(0, input_.size() - (*command)->rest.size());

  Guard& guard = channel_.guard();
  auto admitted = guard.check_login(method->name);
  if (admitted) admitted = guard.check_limits(method->name);
  if (!admitted) {
    refuse(admitted.error());
    return false;
  }
  stage_ = method->has(protocol::value) ? Stage::value : Stage::response;
  if (stage_ == Stage::value) {
    const Bytes value = std::exchange(input_, {});
    channel_.submit({method, {}, op::Put{.key = *std::move(key), .read_first = true}, value_bytes_max});
    channel_.write(value, false);
    if (ended_) end_value();
  } else if (method->writes()) {
    channel_.submit({method, {.reports_other_kind = true}, op::Put{.key = *std::move(key), .tombstone = true}});
  } else {
    channel_.submit({method, {}, op::Get{*std::move(key)}});
  }
  return true;
}

void TextSession::on_part(const Call&, std::size_t, Outcome&& outcome) {
  if (!closing_) output_ += std::get<Data>(outcome).bytes;
}

void TextSession::on_result(const Call& call, Outcome&& outcome) {
  if (const auto* failure = std::get_if<port::Failure>(&outcome)) return respond(error_line(failure->error));
  if (auto* read = std::get_if<port::GetReply>(&outcome)) return send_value(read->values, call.signer());
  if (!call.other_kind.empty())
    return respond(error_line({ErrorCode::not_found, "the key is atomic, and stays: use 'kvcli atomic delete'"}));
  std::holds_alternative<Data>(outcome) ? respond("", "\n") : respond("OK\n");
}

void TextSession::send_value(std::vector<Bytes>& values, const large::Signer& signer) {
  if (values.empty()) return respond(error_line({ErrorCode::not_found, "there is no such key"}));
  if (values.size() > 1)
    return respond(error_line({ErrorCode::too_many_siblings, fmt::format("the key has {} values", values.size())},
                              ", written at the same time: HTTP shows them all, and a PUT replaces them"));
  const format::large::Content content = format::large::unwrap(std::move(values.front()));
  if (content.manifest() == nullptr) return respond(std::get<Bytes>(content.value), "\n");
  const format::large::Manifest& value = *content.manifest();
  channel_.submit({&protocol::method("kv.read"), {}, op::Read{value, 0, value.bytes, true, signer.sign(value)}});
}

void TextSession::refuse(const Error& error) {
  const bool awaits_end = error.code == ErrorCode::timed_out && stage_ != Stage::response;
  close_with(error_line(error, awaits_end ? ". A value ends where the client closes its side, as nc -N does" : ""));
}

void TextSession::respond(BytesView text, BytesView separator) {
  input_.erase(0, input_.find_first_not_of(text_blanks));
  if (input_.empty()) return close_with(text);
  output_.append(text).append(separator);
  stage_ = Stage::command;
}

void TextSession::close_with(BytesView text) {
  if (!std::exchange(closing_, true)) output_ += text;
  input_.clear();
}

}  // namespace starling::gateway
