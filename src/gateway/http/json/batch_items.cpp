#include "gateway/http/json/batch_items.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/base64.hpp"
#include "gateway/http/json/read_json.hpp"
#include "gateway/operation/names.hpp"
#include "gateway/operation/operation.hpp"

namespace starling::gateway::http {

namespace {

constexpr std::string_view blanks = " \t\r\n";

/// Decodes one item, and reports its first fault.
class ItemReader {
 public:
  ItemReader(const Json& json, std::string place, bool is_v2) : json_(json), is_v2_(is_v2) {
    item_.place = std::move(place);
  }

  Result<BatchItem> read() && {
    if (const auto key = bytes_of_json(json_)) {
      item_.key = *key;
      return std::move(item_);
    }
    if (!json_.is_object()) return wrong("is neither a key nor an object with a \"key\"");
    for (const auto& [name, value] : json_.items())
      if (!take(name, value)) return wrong(why_);
    if (!json_.contains("key")) return wrong("has no \"key\"");
    if (json_.contains("value") && json_.contains("values")) return wrong("has a \"value\" and \"values\"");
    if (!item_.content_types.empty() && !std::ranges::all_of(own_types_, &Bytes::empty))
      return wrong("has \"content_types\", and a value with its own type");
    if (item_.content_types.empty()) item_.content_types = std::move(own_types_);
    if (item_.content_types.size() != item_.values.size() ||
        !std::ranges::all_of(item_.content_types, format::large::is_valid_type))
      return wrong("needs one content type per value, without control characters");
    // The result of a read has both, and `ttls_ms` is the exact one.
    if (!json_.contains("ttls_ms") && !shared_ttl_.empty())
      item_.ttls_ms.assign(item_.values.size(), shared_ttl_.front());
    if (!(item_.ttls_ms.empty() && item_.own_ttls_ms.empty()) && !item_.expires_ms.empty())
      return wrong("has a time to live and \"expires_ms\"");
    if (const std::size_t times = item_.ttls_ms.size() + item_.expires_ms.size();
        times != 0 && times != item_.values.size())
      return wrong("needs one time per value");
    return std::move(item_);
  }

 private:
  bool take(const std::string& name, const Json& value) {
    if (name == "key") return take_bytes(name, value, item_.key);
    if (name == "bucket") return take_bytes(name, value, item_.bucket.emplace());
    if (name == "value") return take_value(value);
    if (name == "values") return take_list(name, value, &ItemReader::take_value);
    if (name == "content_types") return take_list(name, value, &ItemReader::take_type);
    if (name == "context") return take_context(value);
    if (name == "item_version" && json_.contains("context")) return true;  // of a read, whose context has it too
    if (is_v2_ && (name == "found" || name == "version") && json_.contains("context")) return true;  // likewise
    if (name == "ttl_ms") return take_times(name, Json::array({value}), ring::ttl_ms_max, shared_ttl_);
    if (name == "ttls_ms") return take_times(name, value, ring::ttl_ms_max, item_.ttls_ms);
    if (name == "expires_ms") return take_times(name, value, integer_max, item_.expires_ms);
    why_ =
        fmt::format("has a member {}, which no item has: these have bucket, key, value or values, context and ttl_ms",
                    gateway::quoted(name));
    return false;
  }

  bool take_bytes(std::string_view name, const Json& value, Bytes& into) {
    auto bytes = bytes_of_json(value);
    if (bytes) {
      into = *std::move(bytes);
    } else {
      why_ = fmt::format(R"(has a {} that is neither a text nor {{"base64": "..."}})", name);
    }
    return why_.empty();
  }

  bool take_list(std::string_view name, const Json& list, bool (ItemReader::*take_one)(const Json&)) {
    if (!list.is_array()) why_ = fmt::format("has \"{}\" that are no array", name);
    for (const Json& one : list)
      if (!why_.empty() || !(this->*take_one)(one)) return false;
    return why_.empty();
  }

  bool take_type(const Json& type) { return take_bytes("content_type", type, item_.content_types.emplace_back()); }

  bool take_value(const Json& value) {
    item_.values.emplace_back();
    own_types_.emplace_back();
    if (!is_v2_ || value.count("text") + value.count("base64") + value.count("path") != 1)
      return take_bytes("value", value, item_.values.back());
    for (const auto& [name, member] : value.items())
      if (!take_content(name, member)) return false;
    return true;
  }

  /// Takes a member of the last value, which is a documents::Content.
  bool take_content(const std::string& name, const Json& member) {
    if (name == "text") return take_bytes("value", member, item_.values.back());
    if (name == "base64") return take_bytes("value", Json::object({{name, member}}), item_.values.back());
    if (name == "content_type") return take_bytes(name, member, own_types_.back());
    if (name == "ttl_ms") {
      if (std::vector<std::uint64_t> ttl; take_times(name, Json::array({member}), ring::ttl_ms_max, ttl))
        item_.own_ttls_ms[item_.values.size() - 1] = ttl.front();
    } else if (name == "path") {
      item_.has_large_value = true;
    } else if (name != "size") {
      why_ = fmt::format("has a value with {}: use text or base64, content_type and ttl_ms", gateway::quoted(name));
    }
    return why_.empty();
  }

  bool take_times(std::string_view name, const Json& times, std::uint64_t max, std::vector<std::uint64_t>& into) {
    for (const Json& time : times)
      if (time.is_null() || (time.is_number_unsigned() && time <= max))
        into.push_back(time.is_null() ? 0 : time.get<std::uint64_t>());
    if (!times.is_array())
      why_ = fmt::format("has an invalid \"{}\": it must be an array, with a time for each value", name);
    else if (into.size() != times.size())
      why_ = fmt::format("has an invalid \"{}\": each time is null, or 0 to {} milliseconds", name, max);
    else if (is_v2_ && std::find(times.begin(), times.end(), 0) != times.end())
      why_ = fmt::format("has 0 in \"{}\": give at least 1 millisecond, or null for never", name);
    return why_.empty();
  }

  bool take_context(const Json& value) {
    item_.context = value.is_string() ? from_base64(value.get_ref<const std::string&>()) : std::nullopt;
    if (!item_.context) why_ = "has a context that is not base64";
    if (is_v2_ && item_.context == "") item_.context.reset();  // as in a listing of keys alone
    return why_.empty();
  }

  std::unexpected<Error> wrong(std::string_view why) const {
    return fail(ErrorCode::invalid, fmt::format("{} {}", item_.place, why));
  }

  const Json& json_;
  bool is_v2_;
  std::vector<Bytes> own_types_;  ///< one for each value
  BatchItem item_;
  std::vector<std::uint64_t> shared_ttl_;  ///< "ttl_ms", if the item has it
  std::string why_;
};

/// Returns whether a line of an export describes the file rather than a key.
bool is_mark(const Json& json) {
  if (!json.is_object() || json.contains("key")) return false;
  const auto has_only = [&](const char* name) {
    return json.size() == 1 && json.contains(name) && json[name].is_object();
  };
  return json.contains("starling_export") || has_only("reached") || has_only("end");
}

std::unexpected<Error> too_many(std::string_view what) {
  return fail(ErrorCode::invalid, fmt::format("a batch has at most {} {}", batch_items_max, what));
}

Result<BatchItems> read_document(const Json& array, bool is_v2, std::optional<Bytes> bucket = {}) {
  BatchItems batch{.items = {}, .bucket = std::move(bucket)};
  if (!array.is_array()) return fail(ErrorCode::invalid, "the \"items\" are no array");
  if (array.size() > batch_items_max) return too_many("items");
  for (const Json& json : array) {
    auto item = ItemReader(json, fmt::format("item {}", batch.items.size() + 1), is_v2).read();
    if (!item) return std::unexpected(item.error());
    batch.items.push_back(*std::move(item));
  }
  return batch;
}

Result<BatchItems> read_lines(BytesView text, bool is_v2) {
  BatchItems batch{.are_lines = true, .items = {}};
  JsonReader reader;
  std::size_t read = 0;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const BytesView line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.find_first_not_of(blanks) == BytesView::npos) continue;
    if (++read > batch_items_max) return too_many("lines");
    const std::string place = fmt::format("line {}", number);
    const auto json = reader.read(line, place);
    if (!json) return std::unexpected(json.error());
    if (is_mark(*json)) continue;
    auto item = ItemReader(*json, place, is_v2).read();
    if (!item) return std::unexpected(item.error());
    batch.items.push_back(*std::move(item));
  }
  return batch;
}

}  // namespace

Result<BatchItems> read_batch_items(BytesView body, bool is_v2) {
  const std::size_t begin = std::min(body.find_first_not_of(blanks), body.size());
  const auto whole = JsonReader().read(body, "the body");
  if (whole && whole->is_array()) return read_document(*whole, is_v2);
  if (whole && whole->is_object() && whole->contains("items")) {
    const auto bucket =
        whole->contains("after") && whole->contains("bucket") ? bytes_of_json((*whole)["bucket"]) : std::nullopt;
    if (whole->size() == 1 + whole->count("after") + bucket.has_value())
      return read_document((*whole)["items"], is_v2, bucket);
    return fail(ErrorCode::invalid, "the body has members other than \"items\": options go in the address");
  }
  if (body.substr(begin).starts_with('[')) return std::unexpected(whole.error());
  return read_lines(body, is_v2);
}

}  // namespace starling::gateway::http
