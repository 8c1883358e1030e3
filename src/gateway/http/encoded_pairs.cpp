#include "gateway/http/encoded_pairs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "gateway/call.hpp"
#include "gateway/http/encoding.hpp"
#include "gateway/http/errors.hpp"
#include "gateway/http/options.hpp"
#include "gateway/large/envelope.hpp"
#include "gateway/replacement.hpp"

namespace starling::gateway::http {

namespace {

using port::ClientReply;

/// Some of the keys are not there, too large to be shown, or not written.
constexpr std::uint16_t partly = 206;
/// Of all keys and values in one answer.
constexpr std::size_t pairs_bytes_max = 64 * 1024 * 1024;

Step refuse(const Error& error) { return {{}, error_response(error)}; }

class Set final : public Exchange {
 public:
  Step begin(Bytes body) override {
    auto pairs = read_pairs(body, true);
    if (!pairs) return refuse(pairs.error());
    std::vector<port::PutRequest> puts;
    for (EncodedPair& pair : *pairs) {
      // The last value of a key is the one that is meant.
      const auto earlier = std::ranges::find(puts, pair.key, &port::PutRequest::key);
      const auto place = static_cast<std::size_t>(earlier - puts.begin());
      if (earlier == puts.end()) puts.push_back({.key = std::move(pair.key)});
      puts[place].value = std::move(pair.value);
      items_.push_back({std::move(pair.sent_key), place});
    }
    replacement_ = Replacement(std::move(puts));
    return ask_or_finish(replacement_.begin());
  }

  Step on_reply(std::size_t place, ClientReply reply) override {
    return ask_or_finish(replacement_.on_reply(place, std::move(reply)));
  }

 private:
  struct Item {
    Json sent_key;
    std::size_t put{};
  };

  Step ask_or_finish(std::vector<port::ClientRequest> ask) const {
    if (!replacement_.done()) return {std::move(ask), {}};
    Json failed = Json::array();
    for (const Item& item : items_)
      if (std::holds_alternative<port::Failure>(replacement_.outcomes()[item.put])) failed.push_back(item.sent_key);
    const std::uint16_t status = failed.empty() ? 200 : partly;
    return {{}, json_response(status, {{"keys_added", items_.size() - failed.size()}, {"keys_failed", failed}})};
  }

  std::vector<Item> items_;
  Replacement replacement_{{}};
};

/// A stored value as the members of a pair that tell of it. A large one is null, as if it were absent, which clients of
/// this recipe know, and beside that stands where it is.
Json value_members(Bytes stored) {
  if (large::manifest_in(stored)) return {{"value", nullptr}, {"large", json_of_stored(stored)}};
  return {{"value", encode(std::get<Bytes>(large::unwrap(std::move(stored)).value))}};
}

/// The keys of the request, with their values or with whether they are there.
class Fetch final : public Exchange {
 public:
  explicit Fetch(bool with_values) : with_values_(with_values) {}

  bool knows_envelopes() const override { return true; }

  Step begin(Bytes body) override {
    auto pairs = read_pairs(body, false);
    if (!pairs) return refuse(pairs.error());
    Step step;
    for (EncodedPair& pair : *pairs) {
      step.ask.emplace_back(port::GetRequest{.key = std::move(pair.key), .r = {}, .timeout = {}});
      items_.push_back({std::move(pair.sent_key), {}});
    }
    missing_ = items_.size();
    if (missing_ == 0) step.respond = respond();
    return step;
  }

  Step on_reply(std::size_t place, ClientReply reply) override {
    if (auto* failure = std::get_if<port::Failure>(&reply))
      failure_ = std::move(*failure);
    else
      take(items_[place], std::get<port::GetReply>(std::move(reply)));
    if (--missing_ > 0) return {};
    return {{}, respond()};
  }

 private:
  struct Item {
    Json key;
    std::vector<Json> values;  ///< the other members of its pairs; several are siblings
  };

  void take(Item& item, port::GetReply reply) {
    const bool there = !reply.values.empty();
    complete_ = complete_ && there;
    if (!with_values_) return item.values.push_back({{"value", there}});
    for (Bytes& stored : reply.values) {
      bytes_ += stored.size();
      if (bytes_ > pairs_bytes_max) return;
      item.values.push_back(value_members(std::move(stored)));
      complete_ = complete_ && !item.values.back().contains("large");
    }
    if (!there) item.values.push_back({{"value", nullptr}});
  }

  /// What could not be read is not said to be absent.
  Response respond() const {
    if (failure_) return failure_response(*failure_);
    if (bytes_ > pairs_bytes_max)
      return error_response(
          {ErrorCode::invalid,
           fmt::format("the values have {} bytes together; at most {} are allowed", bytes_, pairs_bytes_max)});
    Json pairs = Json::array();
    for (const Item& item : items_)
      for (const Json& value : item.values) {
        pairs.push_back({{"key", item.key}});
        pairs.back().update(value);
      }
    return json_response(complete_ ? 200 : partly, pairs);
  }

  bool with_values_;
  std::vector<Item> items_;
  std::size_t missing_ = 0;
  bool complete_ = true;
  std::size_t bytes_ = 0;
  std::optional<port::Failure> failure_;
};

/// All keys, page by page.
class FetchAll final : public Exchange {
 public:
  bool knows_envelopes() const override { return true; }
  Step begin(Bytes) override { return next_page({}); }

  Step on_reply(std::size_t, ClientReply reply) override {
    if (const auto* failure = std::get_if<port::Failure>(&reply)) return {{}, failure_response(*failure)};
    auto& page = std::get<port::ScanReply>(reply);
    for (auto& item : page.items)
      for (Bytes& stored : item.values) {
        Json pair{{"key", encode(item.key)}};
        pair.update(value_members(std::move(stored)));
        complete_ = complete_ && !pair.contains("large");
        text_ += text_.empty() ? "[" : ",";
        text_ += pair.dump();
      }
    if (text_.size() > pairs_bytes_max)
      return refuse(
          {ErrorCode::invalid,
           fmt::format("all keys have more than {} bytes: GET /v1/kv lists them page by page", pairs_bytes_max)});
    if (!page.cursor.empty()) return next_page(std::move(page.cursor));
    if (text_.empty()) text_ = "[";
    return {{},
            Response{.status = complete_ ? std::uint16_t{200} : partly,
                     .fields = {{"Content-Type", "application/json"}},
                     .body = text_ + "]\n"}};
  }

 private:
  static Step next_page(Bytes cursor) {
    Step step;
    step.ask.emplace_back(port::ScanRequest{.bucket = {},
                                            .prefix = {},
                                            .cursor = std::move(cursor),
                                            .limit = static_cast<std::uint32_t>(scan_items_max),
                                            .r = {},
                                            .timeout = {}});
    return step;
  }

  Bytes text_;
  bool complete_ = true;
};

/// There are no parameters: one that is there is a slip.
template <class Opens, class... Arguments>
Opened open(const Target& target, Arguments... arguments) {
  if (!target.query.empty())
    return fail(ErrorCode::invalid, fmt::format("{} has no parameters: keys are in the body", target.path));
  return std::make_unique<Opens>(arguments...);
}

}  // namespace

Opened open_set(const Request&, const Target& target) { return open<Set>(target); }

Opened open_fetch(const Request& request, const Target& target) {
  return request.verb == "GET" ? open<FetchAll>(target) : open<Fetch>(target, true);
}

Opened open_query(const Request&, const Target& target) { return open<Fetch>(target, false); }

}  // namespace starling::gateway::http
