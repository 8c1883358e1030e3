#pragma once

#include <functional>

#include "backup/file.hpp"
#include "backup/keys.hpp"
#include "security/file_cipher.hpp"

/// A sequence of blocks with chained checksums, which ends with an empty one. All encryption of backups and exports
/// happens here: each block is then one message, and the checksums cover the ciphertext.
namespace starling::backup {

using security::MessageKind;

inline constexpr std::size_t block_header_bytes = 16;  ///< length and checksum

/// Appends blocks to a file. Failures show when that is flushed.
class BlockWriter {
 public:
  /// Encrypts if `keys` has public keys. `checksum` is that of the blocks which the file already has.
  BlockWriter(File file, const FileKeys& keys, std::string_view name, std::uint64_t checksum = 0);

  /// Writes a block, unless `data` is empty.
  void write(std::string_view data);
  /// Writes a block that the public keys can open. It must contain no key name and no value.
  void write_note(std::string_view note);
  /// Ends the sequence. Only an encrypted one has notes.
  void finish(std::string_view last_note = "");

  bool encrypts() const { return encryptor_.has_value(); }
  File& file() { return file_; }

 private:
  void append(std::string_view block);

  File file_;
  std::optional<security::FileEncryptor> encryptor_;
  std::uint64_t checksum_;
};

class BlockReader {
 public:
  /// Returns exactly so many further bytes.
  using Source = std::function<Outcome<std::string>(std::uint64_t bytes)>;
  struct Block {
    MessageKind kind{};
    std::string content;           ///< empty if the keys do not open it
    std::uint64_t stored_bytes{};  ///< without the header
    Bytes cipher_state{};          ///< for FileDecryptor::decrypt_again()
  };

  BlockReader(std::string path, Source source, std::optional<security::FileDecryptor> decryptor)
      : path_(std::move(path)), source_(std::move(source)), decryptor_(std::move(decryptor)) {}

  /// Returns the next block, or nothing at the proper end.
  Outcome<std::optional<Block>> next();
  std::uint64_t checksum() const { return checksum_; }
  const security::FileDecryptor& decryptor() const { return decryptor_.value(); }

 private:
  std::string path_;
  Source source_;
  std::optional<security::FileDecryptor> decryptor_;
  std::uint64_t checksum_{};
};

}  // namespace starling::backup
