#include "backup/blocks.hpp"

#include "base/ensure.hpp"
#include "base/hash.hpp"

namespace starling::backup {

BlockWriter::BlockWriter(File file, const FileKeys& keys, std::string_view name, std::uint64_t checksum)
    : file_(std::move(file)), checksum_(checksum) {
  if (keys.encrypts()) append(encryptor_.emplace().start(keys, name, checksum_));
}

void BlockWriter::write(std::string_view data) {
  if (data.empty()) return;
  if (encrypts()) return append(encryptor_->encrypt(MessageKind::data, data));
  append(data);
}

void BlockWriter::write_note(std::string_view note) {
  ensure(encrypts(), "only an encrypted file has notes");
  append(encryptor_->encrypt(MessageKind::note, note));
}

void BlockWriter::finish(std::string_view last_note) {
  if (encrypts()) append(encryptor_->encrypt(MessageKind::last_note, last_note));
  append({});
}

void BlockWriter::append(std::string_view block) {
  checksum_ = hash_words(checksum_, hash64(block));
  ByteWriter header(block_header_bytes);
  header.fixed64(block.size());
  header.fixed64(checksum_);
  file_.write(std::move(header).take());
  file_.write(block);
}

Outcome<std::optional<BlockReader::Block>> BlockReader::next() {
  const auto header = source_(block_header_bytes);
  if (!header) return std::unexpected(header.error());
  ByteReader fields(*header);
  const std::uint64_t length = fields.fixed64();
  auto stored = source_(length);
  if (!stored) return std::unexpected(stored.error());
  const std::uint64_t position = std::exchange(checksum_, hash_words(checksum_, hash64(*stored)));
  if (checksum_ != fields.fixed64())
    return local_error(path_ + " is damaged: checksum mismatch, so a block is altered, missing or out of order");
  if (length == 0 && decryptor_ && !decryptor_->ended()) return local_error(path_ + " is truncated");
  if (length == 0) return std::nullopt;
  if (!decryptor_) return Block{MessageKind::data, *std::move(stored), length};
  Bytes state = decryptor_->state();
  auto message = decryptor_->decrypt(*stored, position);
  if (!message) return local_error(path_ + ' ' + message.error());
  return Block{message->kind, std::move(message->content), length, std::move(state)};
}

}  // namespace starling::backup
