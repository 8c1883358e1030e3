#include "wire/site_codec.hpp"

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "causal/codec.hpp"
#include "wire/read.hpp"
#include "wire/site_fields.hpp"
#include "wire/write.hpp"

namespace starling::wire {
namespace {

constexpr std::uint32_t site_message_items = 3;
/// The structs of a page of the smallest rows fit. An item of a list can take 30 times the bytes in which it travels.
constexpr std::size_t list_bytes_max = 64 * 1024 * 1024;

template <class T>
concept Dots = std::same_as<T, causal::Seen> || std::same_as<T, causal::VersionVector>;

}  // namespace

/// Dots travel in their canonical encoding, or as empty bytes if there are none.
template <class To, Dots T>
[[gnu::noinline]] To write(To to, const T& dots, Version) {
  return to.bin(dots == T() ? Bytes() : causal::encode(dots));
}

template <Dots T>
[[gnu::noinline]] void read(FieldReader& reader, T& dots) {
  const BytesView bytes = reader.bytes();
  if (bytes.empty()) return;
  Result<T> decoded;
  if constexpr (std::same_as<T, causal::Seen>)
    decoded = causal::decode_seen(bytes);
  else
    decoded = causal::decode_version_vector(bytes);
  if (!decoded) return reader.fail();
  dots = *std::move(decoded);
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
    return write_all(to.array(site_message_items).natural(version), std::tie(header, message), version);
  });
  return out;
}

Version first_version_of(const SiteMessage& message) {
  return std::visit([]<class T>(const T&) { return kind(Type<T>{}).since; }, message);
}

Result<DecodedSiteMessage> decode_site_message(BytesView bytes) {
  FieldReader reader(bytes, site_version);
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
  if (!reader.finished() || items != site_message_items || version < oldest_site_version)
    return fail(ErrorCode::malformed, fmt::format("{} bytes are not a valid message between sites", bytes.size()));
  return decoded;
}

}  // namespace starling::wire
