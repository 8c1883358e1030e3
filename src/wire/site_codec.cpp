#include "wire/site_codec.hpp"

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "causal/codec.hpp"
#include "wire/read.hpp"
#include "wire/site_fields.hpp"
#include "wire/write.hpp"

#include <algorithm>

namespace starling::wire {
namespace {

constexpr std::uint32_t site_message_items = 3;
/// The structs of a page of the smallest rows fit. An item of a list can take 30 times the bytes in which it travels.
constexpr std::size_t list_bytes_max = 64 * 1024 * 1024;

/// Tells the writer of dots to name their baselines. It has the fields of `site_version`, and is sent as that.
constexpr Version compact_site_version = site_version + 1;

template <class T>
concept Dots = std::same_as<T, causal::Seen> || std::same_as<T, causal::VersionVector>;

}  // namespace

/// Dots travel in their canonical encoding, or as empty bytes if there are none.
template <class To, Dots T>
[[gnu::noinline]] To write(To to, const T& dots, Version version) {
  if (dots.empty()) return to.bin(Bytes());
  return to.bin(version == compact_site_version ? causal::encode_compact(dots) : causal::encode(dots));
}

template <Dots T>
[[gnu::noinline]] void read(FieldReader& reader, T& dots) {
  const BytesView bytes = reader.bytes();
  if (bytes.empty()) return;
  Result<T> decoded;
  if constexpr (std::same_as<T, causal::Seen>)
    decoded = causal::decode_seen(bytes, reader.baselines);
  else
    decoded = causal::decode_version_vector(bytes, reader.baselines);
  reader.lacks_baseline |= !decoded && decoded.error().code == ErrorCode::not_ready;
  if (!decoded) return reader.fail();
  dots = *std::move(decoded);
  if (reader.drops_baselines) dots.drop_baseline();
}

SiteMessage::SiteMessage() = default;
SiteMessage::SiteMessage(const SiteMessage&) = default;
SiteMessage::SiteMessage(SiteMessage&&) noexcept = default;
SiteMessage& SiteMessage::operator=(const SiteMessage&) = default;
SiteMessage& SiteMessage::operator=(SiteMessage&&) noexcept = default;
SiteMessage::~SiteMessage() = default;

Bytes encode_site_message(const SiteHeader& header, const SiteMessage& message, Version version) {
  Bytes out;
  append_written(out, [&](auto to) {
    return write_all(to.array(site_message_items).natural(std::min(version, site_version)), std::tie(header, message),
                     version);
  });
  return out;
}

Bytes encode_compact_site_message(const SiteHeader& header, const SiteMessage& message) {
  return encode_site_message(header, message, compact_site_version);
}

Version first_version_of(const SiteMessage& message) {
  return std::visit([]<class T>(const T&) { return kind(Type<T>{}).since; }, message);
}

namespace {

Result<DecodedSiteMessage> decode(BytesView bytes, const causal::Baselines* baselines, bool drops_baselines) {
  FieldReader reader(bytes, site_version);
  reader.baselines = baselines;
  reader.drops_baselines = drops_baselines;
  const std::size_t items = reader.array();
  const std::uint64_t version = reader.natural();
  if (reader.ok() && version > site_version)
    return fail(ErrorCode::unsupported,
                fmt::format("one site speaks version {} of the link protocol, and the other only version {}: upgrade "
                            "the older site",
                            version, site_version));
  DecodedSiteMessage decoded{.version = static_cast<Version>(version)};
  reader.version = decoded.version;
  reader.list_bytes_left = list_bytes_max;
  read_all(reader, std::tie(decoded.header, decoded.message));
  if (reader.lacks_baseline) return fail(ErrorCode::not_ready, "this node still lacks a baseline of its peers");
  if (!reader.finished() || items != site_message_items || version < oldest_site_version)
    return fail(ErrorCode::malformed, fmt::format("{} bytes are not a valid message between sites", bytes.size()));
  return decoded;
}

}  // namespace

Result<DecodedSiteMessage> decode_site_message(BytesView bytes, const causal::Baselines* baselines) {
  return decode(bytes, baselines, /*drops_baselines=*/false);
}

Result<DecodedSiteMessage> decode_foreign_site_message(BytesView bytes, const causal::Baselines* baselines) {
  return decode(bytes, baselines, /*drops_baselines=*/true);
}

}  // namespace starling::wire
