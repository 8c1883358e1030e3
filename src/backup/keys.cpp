#include "backup/keys.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <sstream>

#include "backup/private_file.hpp"
#include "security/secret.hpp"

namespace starling::backup {
namespace {

using security::private_key_prefix;
using security::public_key_prefix;

/// Adds the keys of one source. No error quotes its text, which may be secret.
Outcome<> add_file_keys(const std::string& source, std::string_view prefix, std::set<Bytes>& keys) {
  if (source.empty()) return usage_error("the name of a key file is empty: name one of 'kvcli backup keygen'");
  const auto refuse = [&](std::string_view fault) {
    return usage_error(fmt::format("key file {} {}", security::source_name(source), fault));
  };
  const auto content = security::read_secret(source);
  if (!content) return refuse(content.error().message);
  if (content->contains('\0')) return refuse("is binary, or UTF-16 without a byte-order mark: save it as UTF-8");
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
  if (!found && content->contains(prefix))
    return refuse("has its key only in a # comment: remove the #, or restore the line breaks");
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
