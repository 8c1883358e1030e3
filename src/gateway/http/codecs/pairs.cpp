#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "gateway/channel.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/json/documents.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/json/read_json.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway::http {

void documents::write_as(JsonText& out, Encoded, BytesView bytes) {
  const auto is_control = [](unsigned char byte) {
    return (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r') || byte == 0x7f;
  };
  const bool is_binary = !is_utf8(bytes) || std::ranges::any_of(bytes, is_control);
  write_object<Encoded>(out, is_binary, is_binary ? BytesView(to_base64(bytes)) : bytes);
}

namespace {

/// The status if some keys are absent, too large to be shown, or not written.
constexpr std::uint16_t partly = 206;

Result<Bytes> from_encoded(const Json& json, const std::string& what) {
  const bool valid = json.size() == 2 && json.contains("encoding") && json.contains("data") && json["data"].is_string();
  if (!valid || (json["encoding"] != "string" && json["encoding"] != "binary"))
    return fail(ErrorCode::invalid, what + R"( is no {"encoding": "string" or "binary", "data": "..."})");
  const auto& data = json["data"].get_ref<const std::string&>();
  if (json["encoding"] == "string") return data;
  if (auto bytes = from_base64(data)) return *std::move(bytes);
  return fail(ErrorCode::invalid, what + " is binary, and its data is not base64");
}

/// Decodes a JSON array of {"key": ..., "value": ...}. Reads may have keys alone.
class PairsCodec : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation& operation) override {
    auto* scan = std::get_if<op::Scan>(&operation.action);
    if (scan == nullptr) return Body::document;
    *scan = {.limit = static_cast<std::uint32_t>(batch_items_max)};
    operation.options.all_pages = true;
    return Body::none;
  }

  Result<> decode_body(Operation& operation, Bytes body) override {
    const auto array = JsonReader().read(body, "the body");
    if (!array) return std::unexpected(array.error());
    if (!array->is_array()) return fail(ErrorCode::malformed, "the body must be a JSON array");
    if (const std::size_t max = batch_items_max; array->size() > max)
      return fail(ErrorCode::invalid, fmt::format("the items are {}; at most {} are allowed", array->size(), max));
    for (const Json& pair : *array)
      if (const auto added = decode_pair(std::get<op::Batch>(operation.action), pair); !added)
        return fail(added.error().code, fmt::format("item {}: {}", keys_.size(), added.error().message));
    return {};
  }

 protected:
  virtual Result<> add_item(op::Batch& batch, ring::Key key, const Json& pair) = 0;

  std::vector<Json> keys_;  ///< as the client wrote them

 private:
  Result<> decode_pair(op::Batch& batch, const Json& pair) {
    keys_.push_back(pair.contains("key") ? pair["key"] : pair);
    if (pair.contains("key"))
      for (const auto& member : pair.items())
        if (member.key() != "key" && member.key() != "value" && member.key() != "large")
          return fail(ErrorCode::invalid,
                      fmt::format("an item has key and value, not {}", gateway::quoted(member.key())));
    const auto name = from_encoded(keys_.back(), "the key");
    if (!name) return std::unexpected(name.error());
    auto key = ring::Key::make({}, *name);
    if (!key) return std::unexpected(key.error());
    return add_item(batch, *std::move(key), pair);
  }
};

class SetCodec final : public PairsCodec {
 public:
  using PairsCodec::PairsCodec;

  void add_part(const Call&, std::size_t index, Outcome&& outcome) override {
    if (std::holds_alternative<port::Failure>(outcome)) failed_.insert(index);
  }

  Response encode(const Call&, Outcome&&) override {
    std::vector<Json> failed;
    for (std::size_t i = 0; i < keys_.size(); ++i)
      if (failed_.contains(puts_[i])) failed.push_back(keys_[i]);
    return json_response(failed.empty() ? 200 : partly,
                         json_of<documents::PairsAdded>(keys_.size() - failed.size(), failed));
  }

 private:
  /// Keeps only the last value of a repeated key.
  Result<> add_item(op::Batch& batch, ring::Key key, const Json& pair) override {
    if (!pair.contains("value")) return fail(ErrorCode::invalid, R"(an item is {"key": ..., "value": ...})");
    auto value = from_encoded(pair["value"], "the value");
    if (!value) return std::unexpected(value.error());
    puts_.push_back(put_of_key_.try_emplace(key.bytes, batch.items.size()).first->second);
    batch.items.resize(put_of_key_.size());
    batch.items[puts_.back()] = op::Put{.key = std::move(key), .value = *std::move(value), .read_first = true};
    return {};
  }

  std::map<Bytes, std::size_t> put_of_key_;
  std::vector<std::size_t> puts_;  ///< for each pair, its index in the batch
  std::set<std::size_t> failed_;
};

/// /fetch, of some keys or all, and /query.
class FetchCodec final : public PairsCodec {
 public:
  using PairsCodec::PairsCodec;

  void add_part(const Call& call, std::size_t index, Outcome&& outcome) override {
    if (auto* failure = std::get_if<port::Failure>(&outcome)) return void(failure_ = std::move(*failure));
    if (const auto* page = std::get_if<port::ScanReply>(&outcome)) {
      texts_.emplace_back();
      for (const auto& item : page->items)
        add_values(texts_.back(), BytesView(item.key), item.values, call.signer(item.key));
      return;
    }
    const auto& values = std::get<port::GetReply>(outcome).values;
    complete_ = complete_ && !values.empty();
    if (endpoint_.route->path == "/query")
      return add_pair(texts_[index], json_of<documents::KeyPresence>(keys_[index], !values.empty()));
    if (values.empty())
      add_pair(texts_[index], json_of<documents::EncodedPair>(keys_[index], std::nullopt, std::nullopt));
    add_values(texts_[index], keys_[index], values, call.signer());
  }

  /// Fails if any key could not be read: it must not look absent.
  Response encode(const Call&, Outcome&&) override {
    if (failure_) return encode_failure(*failure_);
    std::erase(texts_, "");
    if (!texts_.empty()) texts_.back().pop_back();  // the last comma
    Response response(complete_ ? 200 : partly, "application/json", Bytes("["));
    for (Bytes& text : texts_) response.body.emplace_back(std::move(text));
    response.body.emplace_back(Bytes("]\n"));
    return response;
  }

  Response encode_failure(const port::Failure& failure) override {
    constexpr std::size_t max = ChannelLimits{}.output_bytes_max;
    if (gathered_bytes_ <= max) return Codec::encode_failure(failure);
    return error_response(
        {ErrorCode::invalid,
         fmt::format("the values have more than {} bytes: ask for fewer keys, or page through GET /v1/kv", max)});
  }

 private:
  Result<> add_item(op::Batch& batch, ring::Key key, const Json&) override {
    batch.items.emplace_back(op::Get{std::move(key)});
    texts_.emplace_back();
    return {};
  }

  /// Shows a large value as null, which these clients understand, with its address beside it.
  void add_values(Bytes& text, const auto& key, const std::vector<Bytes>& values, const large::Signer& signer) {
    for (const Bytes& stored : values) {
      const auto view = view_if_large(stored, signer);
      if (view) complete_ = false;
      const auto value = view ? std::nullopt : std::optional(format::large::value_in(stored));
      add_pair(text, json_of<documents::EncodedPair>(key, value, view));
    }
  }

  void add_pair(Bytes& text, const JsonText& pair) {
    const Bytes encoded = pair.text + ",";
    text += encoded;
    gathered_bytes_ += encoded.size();
  }

  std::vector<Bytes> texts_;  ///< for each key or page
  bool complete_ = true;
  std::optional<port::Failure> failure_;
};

}  // namespace

std::unique_ptr<Codec> pairs_codec(const Request& request, const Endpoint& endpoint) {
  if (endpoint.method->permission == Permission::read) return std::make_unique<FetchCodec>(request, endpoint);
  return std::make_unique<SetCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
