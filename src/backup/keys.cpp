#include "backup/keys.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <sstream>

#include "backup/private_file.hpp"
#include "security/file.hpp"
#include "text/text_encoding.hpp"

namespace starling::backup {
namespace {

using security::private_key_prefix;
using security::public_key_prefix;

Outcome<std::string> read_key_text(const std::string& path) {
  if (path.empty()) return usage_error("the name of a key file is empty: name one of 'kvcli backup keygen'");
  const auto bytes = security::read_small_file(path);
  if (!bytes) return usage_error(fmt::format("key file {} {}", path, bytes.error().message));
  const auto detected = text::detect_encoding(std::string_view(*bytes).substr(0, 4));
  if (!detected) return usage_error(fmt::format("{}: {}", path, detected.error()));
  std::string content = bytes->substr(detected->mark_bytes);
  if (detected->encoding == text::Encoding::bytes) return content;
  return text::from_utf16(content, detected->encoding).value_or("");
}

/// Adds the keys of one source. No error quotes its text, which may be secret.
Outcome<> add_file_keys(const std::string& source, std::string_view prefix, std::set<Bytes>& keys) {
  const bool literal = source.contains(public_key_prefix) || source.contains(private_key_prefix);
  const auto content = literal ? Outcome<std::string>(source) : read_key_text(source);
  if (!content) return std::unexpected(content.error());
  const auto refuse = [&](std::string_view fault) {
    return usage_error(fmt::format("{} {}", literal ? "the given key text" : source, fault));
  };
  bool found = false;
  std::istringstream words(*content);
  for (std::string word; words >> word;) {
    if (word.starts_with('#')) {
      std::getline(words, word);
    } else if (const auto key = security::parse_file_key(prefix, word)) {
      keys.insert(*key);
      found = true;
    } else if (word.starts_with(prefix)) {
      return refuse("has a mistyped or incomplete key: copy it again");
    } else if (word.starts_with(private_key_prefix)) {
      return refuse("has a private key: keep that off this host, and encrypt to its .pub file");
    } else if (word.starts_with(public_key_prefix)) {
      return refuse("has a public key, which cannot decrypt: name the private key");
    } else {
      return refuse("has text that is neither a key of 'kvcli backup keygen' nor a # comment");
    }
  }
  return found ? Outcome<>() : refuse("has no key: create one with 'kvcli backup keygen'");
}

}  // namespace

Outcome<std::string> create_key_files(const std::string& path) {
  if (path == "-" || path.empty()) return usage_error("a key pair needs two files: name that of the private key");
  const Bytes private_key = security::generate_private_key();
  const Bytes public_key = security::public_key_of(private_key);
  std::string fingerprint = security::fingerprint_of_key(public_key);
  const std::string public_text = security::format_file_key(public_key_prefix, public_key);
  auto created = create_private_file(path, fmt::format("# Starling backup key {}\n# {}\n{}\n", fingerprint, public_text,
                                                       security::format_file_key(private_key_prefix, private_key)));
  if (!created) return std::unexpected(created.error());
  created = create_private_file(path + ".pub", fmt::format("# Starling backup key {}\n{}\n", fingerprint, public_text));
  if (created) return fingerprint;
  unlink(path.c_str());
  return std::unexpected(created.error());
}

Outcome<FileKeys> load_public_keys(const std::vector<std::string>& sources) {
  FileKeys keys;
  for (const std::string& source : sources)
    if (auto added = add_file_keys(source, public_key_prefix, keys.public_keys); !added)
      return std::unexpected(added.error());
  return keys;
}

Outcome<FileKeys> load_private_keys(const std::vector<std::string>& sources) {
  FileKeys keys;
  for (const std::string& source : sources)
    if (auto added = add_file_keys(source, private_key_prefix, keys.private_keys); !added)
      return std::unexpected(added.error());
  return keys;
}

std::unexpected<Failure> missing_key_error(std::string_view name, std::string_view encryption) {
  return usage_error(fmt::format("{} is {}: name the private key with --decrypt-with FILE", name, encryption));
}

}  // namespace starling::backup
