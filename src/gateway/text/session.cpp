#include "gateway/text/session.hpp"

#include <utility>

#include <fmt/format.h>

#include "gateway/text/command.hpp"
#include "wire/stranger.hpp"

namespace starling::gateway {

TextSession::TextSession(Gateway& gateway, std::string user) : Conversation(gateway, {Caller::Via::text}) {
  channel_.guard().assume_user(std::move(user));
}

void TextSession::parse(BytesView bytes) {
  if (stage_ == Stage::value) return channel_.write(bytes, false);
  if (stage_ != Stage::command) return;
  input_ += bytes;
  read_command(false);
}

bool TextSession::on_end() {
  if (!input_.empty()) read_command(true);
  if (stage_ == Stage::value && !closing_) {
    stage_ = Stage::response;
    channel_.write({}, true);
  }
  return stage_ == Stage::response || unread_bytes() > 0;
}

void TextSession::read_command(bool ended) {
  const auto command = read_text_command(input_, ended);
  if (!command && command.error().code == ErrorCode::unsupported)
    return close_with(wire::refusal(wire::Speaker::http, command.error().message));
  if (!command) return send_error(command.error());
  if (!*command) return;
  const auto [method, name, value] = **command;
  auto key = ring::Key::make({}, name);
  if (!key) return send_error(key.error());

  stage_ = method->name == "kv.put" ? Stage::value : Stage::response;
  if (stage_ == Stage::value) {
    channel_.submit({method, {}, op::Put{.key = *std::move(key), .read_first = true}, method->limits.bytes});
    channel_.write(value, false);
  } else if (method->name == "kv.delete") {
    channel_.submit({method, {}, op::Put{.key = *std::move(key), .tombstone = true}});
  } else {
    channel_.submit({method, {}, op::Get{*std::move(key)}});
  }
  input_.clear();
}

void TextSession::on_part(const Call&, std::size_t, Outcome&& outcome) {
  if (!closing_) output_ += std::get<Data>(outcome).bytes;
}

void TextSession::on_result(const Call& call, Outcome&& outcome) {
  if (const auto* failure = std::get_if<port::Failure>(&outcome)) return send_error(failure->error);
  if (auto* read = std::get_if<port::GetReply>(&outcome)) return send_value(read->values, call.signer());
  close_with(std::holds_alternative<Data>(outcome) ? "" : "OK\n");
}

void TextSession::send_value(std::vector<Bytes>& values, const large::Signer& signer) {
  if (values.empty()) return send_error({ErrorCode::not_found, "there is no such key"});
  if (values.size() > 1)
    return send_error({ErrorCode::too_many_siblings, fmt::format("the key has {} values", values.size())},
                      ", written at the same time: HTTP shows them all, and a PUT replaces them");
  const large::Content content = large::unwrap(std::move(values.front()));
  if (content.manifest() == nullptr) return close_with(std::get<Bytes>(content.value));
  const large::Manifest& value = *content.manifest();
  channel_.submit({&method_named("kv.read"), {}, op::Read{value, 0, value.bytes, true, signer.sign(value)}});
}

void TextSession::refuse(const Error& error) {
  const bool awaits_end = error.code == ErrorCode::timed_out && stage_ != Stage::response;
  send_error(error, awaits_end ? ". A value ends where the client closes its side, as nc -N does" : "");
}

void TextSession::send_error(const Error& error, std::string_view advice) {
  close_with(fmt::format("ERROR {} {}{}\n", name_of(error.code), error.message, advice));
}

void TextSession::close_with(BytesView text) {
  if (!std::exchange(closing_, true)) output_ += text;
  input_.clear();
}

}  // namespace starling::gateway
