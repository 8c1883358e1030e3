#include "gateway/handlers/atomic.hpp"

#include <memory>
#include <string>

#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/codecs/representation.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/results/keys.hpp"
#include "redis/encoding/value_json.hpp"

namespace starling::gateway::http {

namespace {

class AtomicCodec final : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation& operation) override {
    wire::AtomicOperation& atomic = std::get<op::Atomic>(operation.action).operation;
    kind_ = atomic.kind;
    queues_ = atomic.queue_ms != 0;
    if (kind_ != Kind::get && (request_.has("if-match") || request_.has("if-none-match"))) {
      const auto version = read_precondition(request_).expected_version();
      if (!version) return std::unexpected(version.error());
      expected_ = atomic.if_version = *version;
    }
    return kind_ == Kind::put ? Body::document : Body::none;
  }

  Result<> decode_body(Operation& operation, Bytes body) override {
    std::get<op::Atomic>(operation.action).operation.value = std::move(body);
    return {};
  }

  Response encode(const Call& call, Outcome&& outcome) override {
    auto& reply = std::get<port::AtomicReply>(outcome);
    if (kind_ == Kind::get) return represent(request_, std::move(reply));
    if (kind_ == Kind::add && !reply.applied) return error_response(counter_of(reply).error());
    const Json result = json_of_result(call, outcome);
    if (reply.applied || !expected_ || expected_ == reply.version)
      return with_version(json_response(200, result), reply);
    const std::string fault = !reply.found()   ? "there is no such key"
                              : expected_ == 0 ? "the key exists"
                                               : "the key has another version by now";
    const char* effect = queues_ ? ": the value waits in its queue, unless it is the key's" : ": nothing was written";
    Json refusal = json_of_error({ErrorCode::invalid, fault + effect}, {});
    refusal.update(result);
    if (shows_collection(reply)) starling::redis::add_value(refusal, reply.type, reply.value);
    return with_version(json_response(412, refusal), reply);
  }

 private:
  using Kind = wire::AtomicOperation::Kind;

  Kind kind_{};
  bool queues_{};
  std::optional<std::uint64_t> expected_;
};

}  // namespace

std::unique_ptr<Codec> atomic_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<AtomicCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
