#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "gateway/channel.hpp"
#include "store_node.hpp"

namespace starling::gateway {

/// A caller at the entry point, in front of a StoreNode.
struct ChannelClient final : Receiver {
  ChannelClient(Gateway& gateway, StoreNode& store) : node(store), channel(gateway, {}, *this) {}

  void on_result(const Call&, Outcome&& result) override { outcome = std::move(result); }
  void on_part(const Call&, std::size_t, Outcome&& part) override { parts.push_back(std::move(part)); }
  Buffers buffers() const override { return {.unread = unread}; }

  std::vector<Asked> poll() {
    std::vector<Asked> asked;
    channel.poll(asked);
    return asked;
  }

  /// Answers requests until there are none.
  void serve() {
    for (auto asked = poll(); !asked.empty(); asked = poll())
      for (Asked& one : asked) {
        paused_ms += one.priority.pause_ms;
        channel.reply(one.id, node.answer(std::move(one.request)));
      }
  }

  StoreNode& node;
  Channel channel;
  std::optional<Outcome> outcome;
  std::vector<Outcome> parts;
  std::size_t unread = 0;
  std::uint64_t paused_ms = 0;  ///< by all requests that were served
};

/// A gateway with small chunks that runs one operation at a time.
struct TinyStore : StoreNode {
  static constexpr std::size_t chunk = 100;
  static constexpr std::size_t inline_max = 32 * chunk;
  static constexpr WallTime start{1'700'000'000'000};

  template <class Reply>
  Result<Reply> run(std::string_view method, Action action) {
    ChannelClient client(gateway, *this);
    client.channel.submit({&method_named(method), {}, std::move(action)});
    client.serve();
    if (const auto* failure = std::get_if<port::Failure>(&client.outcome.value()))
      return std::unexpected(failure->error);
    return std::get<Reply>(*client.outcome);
  }

  Result<Progress> begin() { return run<Progress>("kv.upload_begin", op::UploadBegin{key}); }
  Result<Progress> append(const large::UploadToken& token, Bytes bytes) {
    return run<Progress>("kv.upload_write", op::UploadWrite{token, std::move(bytes)});
  }
  large::UploadToken upload(Bytes bytes) { return append(begin().value().token, std::move(bytes)).value().token; }
  Result<Progress> find(const large::UploadToken& token) {
    return run<Progress>("kv.upload_find", op::UploadFind{token});
  }
  Result<Done> abort(const large::UploadToken& token) { return run<Done>("kv.upload_abort", op::UploadAbort{token}); }
  Result<port::PutReply> commit(const large::UploadToken& token, op::Put put = {}) {
    return run<port::PutReply>("kv.upload_commit", op::UploadCommit{token, std::move(put)});
  }
  Result<Data> download(const large::UploadToken& token, std::uint64_t offset = 0, std::uint64_t length = integer_max) {
    return run<Data>("kv.read", op::Read{{token.upload, token.bytes, chunk}, offset, length});
  }

  Gateway gateway{.wall_time = [] { return start; }, .chunk_bytes = chunk, .inline_bytes_max = inline_max};
  ring::Key key = ring::Key::make("", "film").value();
};

}  // namespace starling::gateway
