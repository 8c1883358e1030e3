#include "gateway/http/json/results.hpp"

#include <algorithm>

#include "base/utf8.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/syntax/handles.hpp"
#include "redis/encoding/value_json.hpp"

namespace starling::gateway::http {

namespace {

void append_escaped(Bytes& text, char letter) {
  constexpr std::string_view abbreviated = "\"\\\b\f\n\r\t", abbreviations = "\"\\bfnrt", digits = "0123456789abcdef";
  const auto byte = static_cast<std::size_t>(static_cast<unsigned char>(letter));
  if (const std::size_t at = abbreviated.find(letter); at != std::string_view::npos)
    text.append({'\\', abbreviations[at]});
  else
    text.append({'\\', 'u', '0', '0', digits[byte / 16], digits[byte % 16]});
}

}  // namespace

void JsonSender::write_name(std::string_view name) {
  out.separate();
  out.text += '"';
  out.text += name;
  out.text += "\":";
}

void write_as(JsonText& out, results::Flag, bool flag) { out.text += flag ? "true" : "false"; }

void write_as(JsonText& out, results::Number, std::uint64_t number) {
  out.text += std::to_string(std::min(number, integer_max));
}

void write_as(JsonText& out, results::Decimal, std::int64_t number) {
  write_as(out, results::Text(), std::to_string(number));
}

void write_as(JsonText& out, results::Duration, std::uint64_t ms) { write_as(out, results::Number(), ms); }

void write_as(JsonText& out, results::Microseconds, Duration time) {
  write_as(out, results::Number(), static_cast<std::uint64_t>(time / 1us));
}

void write_as(JsonText& out, results::Time, std::uint64_t unix_ms) { write_as(out, results::Number(), unix_ms); }

void write_as(JsonText& out, results::Text, Utf8 valid) {
  const auto needs_escape = [](unsigned char byte) { return byte < ' ' || byte == '"' || byte == '\\'; };
  out.text += '"';
  for (std::string_view rest = valid.text;;) {
    const std::string_view plain(rest.begin(), std::find_if(rest.begin(), rest.end(), needs_escape));
    out.text += plain;
    if (plain.size() == rest.size()) break;
    append_escaped(out.text, rest[plain.size()]);
    rest.remove_prefix(plain.size() + 1);
  }
  out.text += '"';
}

void write_as(JsonText& out, results::Text, std::string_view text) {
  if (is_utf8(text)) return write_as(out, results::Text(), Utf8{text});
  out.text += to_text(Json(text));
}

void write_as(JsonText& out, results::Bytes, BytesView bytes) {
  if (is_utf8(bytes)) return write_as(out, results::Text(), Utf8{bytes});
  out.text += R"({"base64":)";
  write_as(out, results::Opaque(), bytes);
  out.text += '}';
}

void write_as(JsonText& out, results::Opaque, BytesView bytes) {
  out.text += '"';
  out.text += to_base64(bytes);
  out.text += '"';
}

void write_as(JsonText& out, results::Id, NodeId node) { write_as(out, results::Text(), to_string(node)); }

void write_as(JsonText& out, results::Error, const port::Failure& failure) {
  out.text += to_text(json_of_error(failure.error, failure.acked));
}

void write_as(JsonText& out, results::AtomicContent, const AtomicContent& content) {
  out.text += to_text(starling::redis::json_of_value(content.type, content.bytes));
}

void write_as(JsonText& out, results::Array<results::Value>, const StoredValues& values) {
  write_array(out, values.stored.size(), [&](std::size_t i) {
    if (const auto view = view_if_large(values.stored[i], *values.signer))
      write_as(out, results::LargeValue(), *view);
    else
      write_as(out, results::Bytes(), format::large::value_in(values.stored[i]));
  });
}

void write_as(JsonText& out, results::Array<results::Value>, const BareValue& value) {
  write_as(out, results::Array<results::Bytes>(), std::span(&value.bytes, 1));
}

void write_as(JsonText& out, results::Array<results::Bytes>, const ContentTypes& types) {
  write_array(out, types.stored.size(),
              [&](std::size_t i) { write_as(out, results::Bytes(), format::large::type_in(types.stored[i])); });
}

void write_as(JsonText& out, results::Array<results::ListedKey>, const Listing& listing) {
  if (const format::ItemPage* page = listing.packed)
    return write_array(out, page->size(),
                       [&](std::size_t i) { write_as(out, results::ListedKey(), PackedItemView(*page, i)); });
  write_array(out, listing.items.size(), [&](std::size_t i) {
    const port::ScanReply::Item& item = listing.items[i];
    if (listing.is_atomic(item))
      write_as(out, results::ListedAtomicKey(), ListedAtomicView(item, listing));
    else
      write_as(out, results::ListedKey(), ListedKeyView(item, listing, listing.call.signer(item.key)));
  });
}

JsonText json_of_listing(const Call& call, const port::ScanReply& reply, std::optional<BytesView> bucket) {
  if (call.method->writes()) return json_as(results::ItemsDeleted(), reply);
  if (!call.method->has(protocol::limit)) return json_as(results::ItemCount(), reply);
  const PageView page{.reply = reply, .items = {reply, call}, .bucket = bucket};
  return call.method->has(protocol::position) ? json_as(results::ItemChanges(), page) : json_as(results::Page(), page);
}

std::optional<LargeView> view_if_large(BytesView stored, const large::Signer& signer) {
  const auto manifest = format::large::manifest_in(stored);
  if (!manifest) return std::nullopt;
  return LargeView{manifest->bytes, path_of(*manifest, signer), format::large::type_in(stored)};
}

}  // namespace starling::gateway::http
