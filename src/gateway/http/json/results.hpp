#pragma once

#include <optional>
#include <string_view>

#include "base/base64.hpp"
#include "gateway/http/json/json.hpp"
#include "gateway/results/keys.hpp"

/// Writes documents and the results about keys as JSON, by their lists: write_as() has an overload for each type. All
/// other results are the same in both protocols, so json_of_result() packs and converts them.
namespace starling::gateway::http {

void write_as(JsonText& out, results::Flag, bool flag);
/// Writes at most protocol::integer_max, like all that follow from it.
void write_as(JsonText& out, results::Number, std::uint64_t number);
void write_as(JsonText& out, results::Decimal, std::int64_t number);
void write_as(JsonText& out, results::Duration, std::uint64_t ms);
void write_as(JsonText& out, results::Microseconds, Duration time);
void write_as(JsonText& out, results::Time, std::uint64_t unix_ms);
/// Replaces invalid UTF-8.
void write_as(JsonText& out, results::Text, std::string_view text);
void write_as(JsonText& out, results::Bytes, BytesView bytes);
void write_as(JsonText& out, results::Opaque, BytesView bytes);
void write_as(JsonText& out, results::Id, NodeId node);
void write_as(JsonText& out, results::Error, const port::Failure& failure);
void write_as(JsonText& out, results::AtomicContent, const AtomicContent& content);
void write_as(JsonText& out, results::Array<results::Value>, const StoredValues& values);
void write_as(JsonText& out, results::Array<results::Value>, const BareValue& value);
void write_as(JsonText& out, results::Array<results::Bytes>, const ContentTypes& types);
void write_as(JsonText& out, results::Array<results::ListedKey>, const Listing& listing);

/// Text that is known to be valid, and is not checked again.
struct Utf8 {
  std::string_view text;
};
void write_as(JsonText& out, results::Text, Utf8 valid);

void write_as(JsonText& out, results::IdOrNone, auto id) { write_as(out, results::Text(), id ? to_string(id) : ""); }

struct JsonSender : results::HttpSender {
  /// Is compiled once for each type, and not again for each row.
  [[gnu::noinline]] void send(std::string_view name, auto type, const auto& value) {
    write_name(name);
    write_as(out, type, value);
  }
  void write_name(std::string_view name);

  JsonText& out;
};

/// Writes the object that a list makes of its parameters.
template <class List>
void write_object(JsonText& out, const auto&... sources) {
  out.text += '{';
  results::PresentFields<JsonSender> sender{{{}, out}};
  List::fields(sender, sources...);
  out.text += '}';
}

/// Writes an array, and calls `write_item` with each index.
void write_array(JsonText& out, std::size_t size, const auto& write_item) {
  out.text += '[';
  for (std::size_t i = 0; i < size; ++i) {
    out.separate();
    write_item(i);
  }
  out.text += ']';
}

template <std::derived_from<results::Word> Type>
void write_as(JsonText& out, Type type, const auto& value) {
  write_as(out, results::Text(), word_of(type, value));
}

template <std::derived_from<results::Map> List>
void write_as(JsonText& out, List, const auto& from) {
  write_object<List>(out, from, results::unused);
}

template <std::derived_from<results::Document> List>
void write_as(JsonText& out, List, const auto& from) {
  write_object<List>(out, from);
}

template <class Type>
void write_as(JsonText& out, results::OrNil<Type>, const auto& value) {
  if (value)
    write_as(out, Type(), results::content_of(value));
  else
    out.text += "null";
}

template <class Item>
void write_as(JsonText& out, results::Array<Item>, const auto& items) {
  write_array(out, items.size(), [&](std::size_t i) { write_as(out, Item(), items[i]); });
}

/// Returns a document.
template <class List>
JsonText json_of(const auto&... sources) {
  constexpr std::size_t usual_bytes = 500;
  JsonText json;
  json.text.reserve(usual_bytes);
  write_object<List>(json, sources...);
  return json;
}

/// Returns a result.
template <std::derived_from<results::Map> List>
JsonText json_as(List, const auto& from) {
  return json_of<List>(from, results::unused);
}

/// Returns a page, the changes of a watch or a count, as the call's method has it. `bucket` is that of the query.
JsonText json_of_listing(const Call& call, const port::ScanReply& reply, std::optional<BytesView> bucket);
/// Returns the size, path and type of a stored value, or nothing if it is not large.
std::optional<LargeView> view_if_large(BytesView stored, const large::Signer& signer);

}  // namespace starling::gateway::http
