#include "security/file_cipher.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

namespace starling::security {
namespace {

struct EncryptedFile {
  Bytes key = generate_private_key();
  FileKeys writer{.public_keys = {public_key_of(key)}};
  FileKeys reader{.private_keys = {key}};
  std::vector<Bytes> messages = write();

  std::vector<Bytes> write() const {
    FileEncryptor out;
    return {out.start(writer, "name", 0), out.encrypt(MessageKind::data, "one "),
            out.encrypt(MessageKind::note, "NOTE "), out.encrypt(MessageKind::data, "two "),
            out.encrypt(MessageKind::last_note, "END")};
  }

  static Bytes read(const std::vector<Bytes>& file, const FileKeys& keys) {
    FileDecryptor in(keys, "name");
    Bytes content;
    for (std::size_t i = 0; i < file.size(); ++i) {
      const auto message = in.decrypt(file[i], i);
      if (!message) return "refused";
      content += message->content;
    }
    return in.ended() ? content : "refused";
  }
};

TEST_CASE_FIXTURE(EncryptedFile, "a public key opens only the notes of a file") {
  CHECK(read(messages, reader) == "one NOTE two END");
  CHECK(read(messages, writer) == "NOTE END");
  CHECK(read(messages, {}) == "");
  CHECK(read(messages, {.private_keys = {generate_private_key()}}) == "refused");
}

TEST_CASE_FIXTURE(EncryptedFile, "any change of the messages is noticed without checksums") {
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const auto refuses = [&](const Bytes& replacement) {
      auto changed = messages;
      changed[i] = replacement;
      std::erase(changed, "");
      return read(changed, reader) == "refused";
    };
    CHECK(refuses(write()[i]));
    for (std::size_t at = 0; at < messages[i].size(); ++at) {
      Bytes flipped = messages[i];
      flipped[at] ^= 1;
      CHECK(refuses(flipped));
      CHECK(refuses(messages[i].substr(0, at)));
    }
  }
  auto order = messages;
  std::ranges::sort(order);
  do {
    CHECK((read(order, reader) == "refused") == (order != messages));
  } while (std::ranges::next_permutation(order).found);
}

TEST_CASE("a public key of low order is refused") {
  CHECK_FALSE(parse_file_key(public_key_prefix, format_file_key(public_key_prefix, Bytes(32, '\0'))));
}

}  // namespace
}  // namespace starling::security
