#pragma once

#include <optional>

#include "gateway/conversation.hpp"
#include "gateway/replacement.hpp"
#include "gateway/text_command.hpp"

namespace starling::gateway {

/// One request over a plain socket, as `nc` sends it (docs/smaller-stores.md): "GET KEY", "DEL KEY", or "PUT KEY" and
/// then the value until the client closes its side. The answer comes, and the connection closes.
class TextSession final : public Conversation {
 public:
  void feed(BytesView bytes, std::vector<Asked>& asked) override;
  bool end(std::vector<Asked>& asked) override;
  void reply(std::uint64_t id, port::ClientReply&& reply) override;
  void refuse(const Error& error) override;
  bool wants_input() const override { return !closing_ && (!answering_ || !to_ask_.empty()); }
  bool mid_message() const override { return !input_.empty() || !to_ask_.empty(); }

 private:
  void look(bool ended);
  void carry_out(const TextCommand& command);
  void ask_node(std::vector<Asked>& asked);
  void answer(const port::ClientReply& reply);
  void close_with(BytesView words);

  Bytes input_;
  bool answering_ = false;  ///< the request is whole
  std::vector<port::ClientRequest> to_ask_;
  std::optional<Replacement> replacement_;  ///< of a put
  std::uint64_t first_id_ = 0;              ///< of the requests asked last
  std::uint64_t next_id_ = 0;
};

}  // namespace starling::gateway
