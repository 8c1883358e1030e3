#include "gateway/handlers/atomic.hpp"

#include <memory>
#include <string>

#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/codecs/entries.hpp"
#include "gateway/http/codecs/representation.hpp"
#include "gateway/http/json/entries.hpp"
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
    expects_value_ = atomic.if_value;
    if (kind_ != Kind::get && is_conditional(request_)) {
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
    if (kind_ == Kind::get)
      return is_v2() ? entry_response(request_, call, reply, preview()) : represent(request_, std::move(reply));
    if (kind_ == Kind::add && !reply.applied) return error_response(counter_of(reply).error());
    return is_v2() ? encode_v2_write(call, reply) : encode_v1_write(json_of_result(call, outcome), reply);
  }

 private:
  using Kind = wire::AtomicOperation::Kind;

  Response encode_v1_write(const Json& result, const port::AtomicReply& reply) const {
    if (!has_other_version(reply)) return with_version(json_response(200, result), reply);
    Json refusal = json_of_error({ErrorCode::invalid, version_message(reply)}, {});
    refusal.update(result);
    if (shows_collection(reply)) starling::redis::add_value(refusal, reply.type, reply.value);
    return with_version(json_response(412, refusal), reply);
  }

  Response encode_v2_write(const Call& call, const port::AtomicReply& reply) const {
    if (has_other_version(reply)) return condition_response(version_message(reply), call, reply);
    if (expects_value_ && !reply.applied)
      return condition_response("the key does not have this value: it was not deleted", call, reply);
    JsonText json = kind_ == Kind::add ? json_of<documents::Sum>(counter_of(reply).value(), reply)
                                       : json_of<documents::AtomicEntryWritten>(reply, call.other_kind);
    return with_etag(json_response(200, std::move(json)), entity_tag(reply));
  }

  bool has_other_version(const port::AtomicReply& reply) const {
    return !reply.applied && expected_ && expected_ != reply.version;
  }

  std::string version_message(const port::AtomicReply& reply) const {
    const std::string fault = !reply.found()   ? "there is no such key"
                              : expected_ == 0 ? "the key exists"
                                               : "the key has another version by now";
    return fault + (queues_ ? ": the value waits in its queue, unless it is the key's" : ": nothing was written");
  }

  Kind kind_{};
  bool queues_{};
  bool expects_value_{};
  std::optional<std::uint64_t> expected_;
};

}  // namespace

std::unique_ptr<Codec> atomic_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<AtomicCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
