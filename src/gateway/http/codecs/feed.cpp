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

/// Returns the position in a request's body; empty for none.
Result<Bytes> read_feed_position(BytesView body) {
  const auto object = body.empty() ? Json::object() : JsonReader().read(body, "the body");
  if (!object) return std::unexpected(object.error());
  if (!object->is_object()) return fail(ErrorCode::malformed, R"(the body must be {"position": "..."}, or empty)");
  for (const auto& member : object->items())
    if (member.key() != "position")
      return fail(ErrorCode::invalid, fmt::format("the body takes only a position, not {}: options go in the query",
                                                  gateway::quoted(member.key())));
  const Json text = object->value("position", Json());
  if (text.is_null()) return Bytes();
  if (auto position = text.is_string() ? from_base64(text.get<std::string>()) : std::nullopt)
    return *std::move(position);
  return fail(ErrorCode::invalid, "position must be as an earlier response had it");
}

/// The position is in the body, because it is too long for a query.
class FeedCodec final : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation&) override { return Body::document; }

  Result<> decode_body(Operation& operation, Bytes body) override {
    auto position = read_feed_position(body);
    if (!position) return std::unexpected(position.error());
    auto& read = std::get<op::ReadFeed>(operation.action);
    if (read.from_now && !position->empty())
      return fail(ErrorCode::invalid, "from_now and position exclude each other: send one of them");
    read.position = *std::move(position);
    return {};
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
