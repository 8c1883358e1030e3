#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/conversation.hpp"

namespace starling::gateway {

/// One request over a plain socket, as `nc` sends it (docs/smaller-stores.md): "GET KEY", "DEL KEY", or "PUT KEY"
/// followed by a value of any size, which ends with the input. The connection closes after the response.
class TextSession final : public Conversation {
 public:
  /// The protocol has no login. Unless the node is open, requests have the permissions of `user`, if it exists.
  explicit TextSession(Gateway& gateway, std::string user = {});

  void refuse(const Error& error) override;

 private:
  enum class Stage : std::uint8_t { command, value, response };

  void parse(BytesView bytes) override;
  bool on_end() override;
  /// Lets a submitted request finish: an error would claim that nothing was written.
  void expel(const Error& error) override {
    if (stage_ != Stage::response) refuse(error);
  }
  bool can_advance() const override {
    return stage_ == Stage::command || (stage_ == Stage::value && channel_.wants_body());
  }
  bool has_backlog() const override { return !input_.empty() || stage_ == Stage::value; }
  void on_result(const Call& call, Outcome&& outcome) override;
  void on_part(const Call& call, std::size_t index, Outcome&& outcome) override;
  Buffers buffers() const override { return {input_.size(), 0, unread_bytes()}; }

  void read_command(bool ended);
  void send_value(std::vector<Bytes>& values, const large::Signer& signer);
  void send_error(const Error& error, std::string_view advice = {});
  void close_with(BytesView text);

  Bytes input_;
  Stage stage_ = Stage::command;
};

}  // namespace starling::gateway
