#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "gateway/http/json/results.hpp"

/// The sources of the lists in entries.hpp. A view refers to a reply, which must outlive it. It shows at most
/// `preview` bytes of each value.
namespace starling::gateway::http {

struct ContentView {
  /// Returns the view of a client's own bytes.
  static ContentView of_bytes(BytesView bytes, std::size_t preview);

  std::uint64_t size{};
  std::optional<Utf8> text{};
  BytesView binary{};
  bool truncated{};
  std::string path{};
  BytesView type{};
  std::uint64_t ttl_ms{};
};

/// The values of one key, as an array.
struct ContentViews {
  std::size_t size() const { return bare ? 1 : stored.size(); }
  ContentView operator[](std::size_t index) const;

  std::span<const Bytes> stored{};
  std::span<const std::uint64_t> ttls_ms{};
  large::Signer signer{};
  std::size_t preview{};
  std::optional<BytesView> bare{};  ///< in a packed page or of an atomic key, in place of `stored`
};

struct EntryView {
  static EntryView of(const Call& call, const port::GetReply& reply, std::size_t preview = Bytes::npos);

  BytesView collection{};  ///< only in a listing
  BytesView key{};         ///< likewise
  bool found{};
  ContentViews values{};
  BytesView context{};
  std::optional<std::uint64_t> version{};
  std::string_view other_kind{};
};

/// The plain keys or items of a page, as an array.
struct EntryViews : Listing {
  std::size_t size() const { return packed != nullptr ? packed->size() : items.size(); }
  EntryView operator[](std::size_t index) const;

  std::size_t preview;
};

struct AtomicEntryView {
  static AtomicEntryView of(const Call& call, const port::AtomicReply& reply, std::size_t preview = Bytes::npos);

  BytesView key{};  ///< only in a listing
  bool found{};
  std::uint64_t version{};
  std::uint64_t ttl_ms{};
  ValueType type{};
  std::optional<ContentView> value{};
  std::optional<JsonText> elements{};
  std::size_t length{};
  std::string_view other_kind{};
};

inline void write_as(JsonText& out, results::AtomicContent, const JsonText& elements) { out.text += elements.text; }

/// The atomic keys of a page, as an array.
struct AtomicEntryViews : Listing {
  std::size_t size() const { return items.size(); }
  AtomicEntryView operator[](std::size_t index) const;

  std::size_t preview;
};

struct FeedEntryView {
  static FeedEntryView of(const Call& call, const port::KeyState& state, std::size_t preview);

  BytesView bucket;
  bool atomic{};
  bool expired{};
  EntryView entry{};
  AtomicEntryView redis{};  ///< has the type and the elements of a Redis collection
  std::uint64_t ttl_ms{};
};

}  // namespace starling::gateway::http
