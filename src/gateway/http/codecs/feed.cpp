#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/base64.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/json/entries.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/json/read_json.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway::http {

namespace {

/// Reads the position or the token in a request's body.
Result<> read_feed_body(BytesView body, op::ReadFeed& read) {
  const auto object = body.empty() ? Json::object() : JsonReader().read(body, "the body");
  if (!object) return std::unexpected(object.error());
  if (!object->is_object()) return fail(ErrorCode::malformed, R"(the body must be {"position": "..."}, or empty)");
  for (const auto& [name, text] : object->items()) {
    if (name != "position" && name != "token")
      return fail(ErrorCode::invalid,
                  fmt::format("the body takes only a position or a token, not {}: options go in the query",
                              gateway::quoted(name)));
    if (text.is_null()) continue;
    auto bytes = text.is_string() ? from_base64(text.get_ref<const std::string&>()) : std::nullopt;
    if (!bytes) return fail(ErrorCode::invalid, name + " must be as an earlier response had it");
    if (read.from_now && !bytes->empty())
      return fail(ErrorCode::invalid, fmt::format("from_now and {} exclude each other: send one of them", name));
    (name == "token" ? read.position_token : read.position) = *std::move(bytes);
  }
  if (read.position.empty() || read.position_token.empty()) return {};
  return fail(ErrorCode::invalid, "position and token exclude each other: send one of them");
}

/// The position is in the body, because it is too long for a query.
class FeedCodec final : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation&) override { return Body::document; }

  Result<> decode_body(Operation& operation, Bytes body) override {
    return read_feed_body(body, std::get<op::ReadFeed>(operation.action));
  }

  Response encode(const Call& call, Outcome&& outcome) override {
    const auto& reply = std::get<port::FeedReply>(outcome);
    std::vector<FeedEntryView> entries;
    for (const port::KeyState& state : reply.changes) entries.push_back(FeedEntryView::of(call, state, preview()));
    return json_response(200, json_of<documents::EntryFeed>(entries, reply));
  }
};

}  // namespace

std::unique_ptr<Codec> feed_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<FeedCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
