#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/error_table.hpp"
#include "gateway/handlers/decode.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/json/batch_items.hpp"
#include "gateway/http/json/entries.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

namespace {

bool wants_lines(const Request& request, bool sent_lines, bool is_v2) {
  const Accepted accepted = read_accept(request);
  const double document = weight_of(accepted, "application/json");
  for (const auto& [type, weight] : accepted)
    if ((type.contains("ndjson") || type.contains("jsonl")) && weight > 0 && weight >= document)
      return !is_v2 || weight > document || sent_lines;  // generated clients list both, and expect what they sent
  return sent_lines && document == 0;
}

/// Combines the outcomes of two values of one item. It is done only if both are.
Outcome combine(Outcome one, Outcome other) {
  auto* written = std::get_if<port::PutReply>(&one);
  auto* written_too = std::get_if<port::PutReply>(&other);
  if (written != nullptr && written_too != nullptr) {
    written->siblings = std::max(written->siblings, written_too->siblings);
    written->context.clear();
    std::ranges::move(written_too->stand_ins, std::back_inserter(written->stand_ins));
    return one;
  }
  auto& failure = std::get<port::Failure>(written != nullptr ? other : one);
  if (failure.error.code == ErrorCode::in_doubt) return std::move(failure);
  if (written == nullptr && written_too == nullptr) return other;
  failure.error = {ErrorCode::in_doubt, "some of the values are written, others are not: " + failure.error.message};
  return std::move(failure);
}

op::Put put_of(const ring::Key& key, BatchItem& item, std::size_t index) {
  op::Put put{.key = key,
              .value = std::move(item.values[index]),
              .context = item.context,
              .content_type = item.content_types[index],
              .sibling = item.values.size() > 1};
  if (!item.ttls_ms.empty()) put.ttl_ms = item.ttls_ms[index];
  if (item.own_ttls_ms.contains(index)) put.ttl_ms = item.own_ttls_ms.at(index);
  if (!item.expires_ms.empty()) {
    put.ttl_ms = 0;
    put.expires = item.expires_ms[index];
  }
  return put;
}

class BatchCodec final : public Codec {
 public:
  using Codec::Codec;

  Result<Body> decode_head(Operation&) override { return Body::document; }

  Result<> decode_body(Operation& operation, Bytes body) override {
    auto batch = read_batch_items(body, is_v2());
    if (!batch) return std::unexpected(batch.error());
    replaces_ = operation.options.replace == true;
    lines_ = wants_lines(request_, batch->are_lines, is_v2());
    const auto& query = endpoint_.target.query;
    bucket_ = query.contains("bucket") ? query.at("bucket") : batch->bucket.value_or("");
    for (BatchItem& item : batch->items)
      if (const auto added = add_item(std::get<op::Batch>(operation.action), item); !added)
        return fail(ErrorCode::invalid, fmt::format("{}: {}", item.place, added.error().message));
    return {};
  }

  void add_part(const Call& call, std::size_t index, Outcome&& outcome) override {
    Item& item = items_[owners_[index]];
    if (item.partial) outcome = combine(*std::move(item.partial), std::move(outcome));
    if (--item.missing > 0) return void(item.partial = std::move(outcome));
    const auto* failure = std::get_if<port::Failure>(&outcome);
    if (failure != nullptr && meaning_of(failure->error.code).http_status >= 500) server_error_ = failure->error;
    item.text = json_of_item(call, item, outcome).text + (lines_ ? "\n" : &item == &items_.back() ? "" : ",");
    item.text.shrink_to_fit();
    gathered_bytes_ += item.text.size();
  }

  Response encode(const Call&, Outcome&&) override {
    // A client that sends the header decides by the status alone whether to repeat a request.
    if (server_error_ && is_v2() && request_.has("idempotency-key")) {
      if (!endpoint_.method->writes()) return error_response(*server_error_);
      return error_response({ErrorCode::in_doubt, "not all items of the batch are done: " + server_error_->message,
                             std::max(server_error_->retry_after_ms, retry_after_ms(*server_error_))});
    }
    Response response(200, lines_ ? "application/x-ndjson" : "application/json", Bytes(lines_ ? "" : R"({"items":[)"));
    for (Item& item : items_) response.body.emplace_back(std::move(item.text));
    if (!lines_) response.body.emplace_back(Bytes("]}\n"));
    return response;
  }

 private:
  struct Item {
    std::optional<Bytes> bucket;
    Bytes key;
    std::size_t missing{};  ///< outcomes: a put has one for each value
    std::optional<Outcome> partial{};
    Bytes text{};
  };

  JsonText json_of_item(const Call& call, const Item& item, const Outcome& outcome) const {
    if (const auto* failure = std::get_if<port::Failure>(&outcome))
      return json_of<documents::BatchFailure>(item, *failure);
    if (const auto* read = std::get_if<port::GetReply>(&outcome))
      return is_v2() ? json_of<documents::BatchEntry>(item, EntryView::of(call, *read, preview()), *read)
                     : json_of<documents::BatchRead>(item, ReadView(*read, call.signer()), call.other_kind);
    const auto& written = std::get<port::PutReply>(outcome);
    return is_v2() ? json_of<documents::BatchEntryWritten>(item, WrittenView{written, call.other_kind})
                   : json_of<documents::BatchWritten>(item, WrittenView{written}, call.other_kind);
  }

  /// Returns the key, unless its names are invalid or a value is too large for its kind.
  Result<ring::Key> checked_key(const BatchItem& item) const {
    const BytesView bucket = item.bucket ? *item.bucket : bucket_;
    if (!endpoint_.method->has(protocol::collection)) return ring::Key::make(bucket, item.key);
    for (const Bytes& value : item.values)
      if (value.size() > protocol::item_value.max)
        return fail(ErrorCode::invalid, fmt::format("the value has {} bytes; at most {} are allowed", value.size(),
                                                    protocol::item_value.max));
    return ring::Key::make_item(bucket, endpoint_.target.query.at("collection"), item.key);
  }

  Result<> add_item(op::Batch& batch, BatchItem& item) {
    const auto key = checked_key(item);
    if (!key) return std::unexpected(key.error());
    context_bytes_ += item.values.size() * item.context.value_or("").size();
    if (!endpoint_.method->writes())
      batch.items.emplace_back(op::Get{*key});
    else if (endpoint_.route->format == Format::batch_delete)
      batch.items.emplace_back(op::Put{.key = *key, .context = item.context, .tombstone = true});
    else if (item.has_large_value)
      return fail(ErrorCode::invalid, "a batch cannot write a large value: GET its path, and PUT the bytes");
    else if (item.values.empty())
      return fail(ErrorCode::invalid, "there is no value");
    else if (replaces_ && item.context)
      return fail(ErrorCode::invalid, std::string(replace_with_context));
    else if (replaces_ && item.values.size() > 1)
      return fail(ErrorCode::invalid, "replace leaves one value, and this item has several: send one");
    else if (batch.items.size() + item.values.size() > batch_items_max)
      return fail(ErrorCode::invalid, fmt::format("a batch has at most {} values", batch_items_max));
    else if (context_bytes_ > value_bytes_max)
      return fail(ErrorCode::invalid,
                  fmt::format("the contexts of all values have more than {} bytes", value_bytes_max));
    else
      for (std::size_t i = 0; i < item.values.size(); ++i) batch.items.emplace_back(put_of(*key, item, i));

    items_.push_back({std::move(item.bucket), std::move(item.key), batch.items.size() - owners_.size()});
    owners_.resize(batch.items.size(), items_.size() - 1);
    return {};
  }

  Bytes bucket_;  ///< of items that name none
  bool lines_ = false;
  bool replaces_ = false;
  std::size_t context_bytes_ = 0;
  std::optional<Error> server_error_;  ///< of an item that may succeed when it is repeated
  std::vector<Item> items_;
  std::vector<std::size_t> owners_;  ///< for each item of the operation, its index in `items_`
};

}  // namespace

std::unique_ptr<Codec> batch_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<BatchCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
