#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/bytes.hpp"

/// The X25519 key pairs to which backups and exports are encrypted. They are independent of the cluster key.
namespace starling::security {

inline constexpr std::string_view public_key_prefix = "starling-public-key:";
inline constexpr std::string_view private_key_prefix = "starling-private-key:";

using Fingerprints = std::set<std::string>;

/// A writer has public keys, a reader private ones.
struct FileKeys {
  std::set<Bytes> public_keys{};
  std::set<Bytes> private_keys{};

  bool encrypts() const { return !public_keys.empty(); }
  bool decrypts() const { return !private_keys.empty(); }
  Fingerprints fingerprints() const;
  /// Returns whether these are exactly the recipients' public keys, or include the private key of one.
  bool match(const Fingerprints& recipients) const;
};

Bytes generate_private_key();
Bytes public_key_of(BytesView private_key);
std::string fingerprint_of_key(BytesView public_key);
/// Returns "encrypted to key A, B", or "not encrypted".
std::string describe_encryption(const Fingerprints& recipients);

/// Returns the prefix, and the key with a checksum in base64.
std::string format_file_key(std::string_view prefix, BytesView key);
/// Undoes format_file_key(). Returns nothing for an altered or unusable key.
std::optional<Bytes> parse_file_key(std::string_view prefix, std::string_view text);

}  // namespace starling::security
