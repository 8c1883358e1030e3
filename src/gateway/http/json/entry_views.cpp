#include "gateway/http/json/entry_views.hpp"

#include "base/utf8.hpp"
#include "gateway/http/syntax/handles.hpp"
#include "gateway/results/ttl.hpp"
#include "redis/encoding/value_json.hpp"

namespace starling::gateway::http {

namespace {

void set_content(AtomicEntryView& entry, BytesView bytes, std::size_t preview) {
  if (entry.type == ValueType::string) {
    entry.value = ContentView::of_bytes(bytes, preview);
    return;
  }
  const Json all = starling::redis::json_of_value(entry.type, bytes);
  if (!all.is_array()) {  // its encoding is invalid
    entry.elements = JsonText{to_text(all)};
    return;
  }
  entry.length = all.size();
  JsonText& shown = entry.elements.emplace(JsonText{"["});
  for (const Json& element : all) {
    const std::string text = to_text(element);
    if (shown.text.size() + text.size() > preview) break;
    shown.separate();
    shown.text += text;
  }
  shown.text += ']';
}

}  // namespace

ContentView ContentView::of_bytes(BytesView bytes, std::size_t preview) {
  const bool truncated = preview < bytes.size();
  if (!is_utf8(bytes)) return {.size = bytes.size(), .binary = bytes.substr(0, preview), .truncated = truncated};
  while (truncated && (bytes[preview] & 0xc0) == 0x80) --preview;  // to the start of a character
  return {.size = bytes.size(), .text = Utf8{bytes.substr(0, preview)}, .truncated = truncated};
}

ContentView ContentViews::operator[](std::size_t index) const {
  if (bare) return ContentView::of_bytes(*bare, preview);
  const auto manifest = format::large::manifest_in(stored[index]);
  ContentView content = manifest ? ContentView{.size = manifest->bytes, .path = path_of(*manifest, signer, "/v2")}
                                 : ContentView::of_bytes(format::large::value_in(stored[index]), preview);
  content.type = format::large::type_in(stored[index]);
  if (index < ttls_ms.size()) content.ttl_ms = ttls_ms[index];
  return content;
}

EntryView EntryView::of(const Call& call, const port::GetReply& reply, std::size_t preview) {
  return {.found = !reply.values.empty(),
          .values = {reply.values, reply.ttls_ms, call.signer(), preview},
          .context = reply.context,
          .version = reply.version,
          .other_kind = call.other_kind};
}

EntryView EntryViews::operator[](std::size_t index) const {
  if (packed != nullptr) {
    const auto& item = (*packed)[index];
    return {.key = item.sort_key,
            .found = true,
            .values = {.preview = preview, .bare = item.value},
            .context = packed->context(index)};
  }
  const port::ScanReply::Item& item = items[index];
  EntryView entry{.collection = item.collection, .key = item.key, .found = !item.deleted};
  if (!has_values) return entry;
  entry.values = {item.values, item.ttls_ms, call.signer(item.key), preview};
  entry.context = item.context;
  if (item.version != 0) entry.version = item.version;
  return entry;
}

AtomicEntryView AtomicEntryView::of(const Call& call, const port::AtomicReply& reply, std::size_t preview) {
  if (!reply.found()) return {.other_kind = call.other_kind};
  AtomicEntryView entry{.found = true, .version = reply.version, .ttl_ms = reply.ttl_ms, .type = reply.type};
  set_content(entry, reply.value, preview);
  return entry;
}

AtomicEntryView AtomicEntryViews::operator[](std::size_t index) const {
  const port::ScanReply::Item& item = items[index];
  AtomicEntryView entry{
      .key = item.key, .found = true, .version = item.version, .ttl_ms = ttl_of_key(item.ttls_ms), .type = item.type};
  if (has_values) set_content(entry, item.values.at(0), preview);
  return entry;
}

FeedEntryView FeedEntryView::of(const Call& call, const port::KeyState& state, std::size_t preview) {
  const ring::Key& key = state.key;
  FeedEntryView view{
      .bucket = key.bucket(),
      .atomic = ring::is_register(key.kind),
      .expired = state.expired,
      .entry = {.collection = key.collection(), .key = key.key(), .found = !state.deleted, .context = state.context},
      .redis = {.type = state.type},
      .ttl_ms = ttl_of_key(state.ttls_ms)};
  if (view.atomic) view.entry.version = state.version;
  if (key.kind != ring::KeyKind::atomic || state.values.empty())
    view.entry.values = {state.values, state.ttls_ms, call.signer(key.bytes), preview};
  else if (state.type == ValueType::string)
    view.entry.values = {.preview = preview, .bare = state.values.front()};
  else
    set_content(view.redis, state.values.front(), preview);
  return view;
}

}  // namespace starling::gateway::http
