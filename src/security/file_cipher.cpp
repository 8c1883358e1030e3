#include "security/file_cipher.hpp"

#include <sodium/core.h>
#include <sodium/crypto_box.h>
#include <sodium/crypto_secretstream_xchacha20poly1305.h>

#include <algorithm>
#include <map>

#include "base/ensure.hpp"
#include "base/secret_box.hpp"
#include "security/random.hpp"

namespace starling::security {
namespace {

using StreamState = crypto_secretstream_xchacha20poly1305_state;
constexpr std::size_t stream_overhead = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr std::size_t stream_header_bytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;

/// The content of a sealed box.
struct StreamKeys {
  std::array<std::uint8_t, crypto_secretstream_xchacha20poly1305_KEYBYTES> data{};
  Secret notes{};
};
constexpr std::size_t sealed_keys_bytes = sizeof(StreamKeys) + crypto_box_SEALBYTES;

const unsigned char* sodium_input(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }
unsigned char* sodium_output(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

StreamState* stream_state(Bytes& state) {
  static_assert(alignof(StreamState) == 1);
  ensure(state.size() == sizeof(StreamState), "the stream has started");
  return reinterpret_cast<StreamState*>(state.data());
}

/// Appends the ciphertext of `plain` to `message`. It also authenticates `associated`.
void stream_push(Bytes& state, Bytes& message, BytesView plain, BytesView associated, bool last = false) {
  const std::size_t offset = message.size();
  message.resize(offset + plain.size() + stream_overhead);
  crypto_secretstream_xchacha20poly1305_push(
      stream_state(state), sodium_output(message) + offset, nullptr, sodium_input(plain), plain.size(),
      sodium_input(associated), associated.size(), last ? crypto_secretstream_xchacha20poly1305_TAG_FINAL : 0);
}

std::optional<Bytes> stream_pull(Bytes& state, BytesView cipher, BytesView associated, bool last = false) {
  if (cipher.size() < stream_overhead) return std::nullopt;
  Bytes plain(cipher.size() - stream_overhead, '\0');
  unsigned char tag = 0;
  if (crypto_secretstream_xchacha20poly1305_pull(stream_state(state), sodium_output(plain), nullptr, &tag,
                                                 sodium_input(cipher), cipher.size(), sodium_input(associated),
                                                 associated.size()) != 0 ||
      last != (tag == crypto_secretstream_xchacha20poly1305_TAG_FINAL))
    return std::nullopt;
  return plain;
}

/// Derives the key of the notes from the public keys, which the files do not contain.
Secret note_key_of(const FileKeys& keys) {
  Bytes input = "starling notes";
  for (const Bytes& key : keys.public_keys) input += key;
  Secret secret{};
  std::copy_n(hash_token(input).begin(), secret.size(), secret.begin());
  return secret;
}

std::uint64_t note_nonce_word() {
  std::array<std::uint8_t, 8> bytes{};
  fill_random(bytes);
  return std::bit_cast<std::uint64_t>(bytes);
}

std::unexpected<std::string> not_authentic() {
  return std::unexpected<std::string>(
      "fails authentication: its blocks were altered, reordered or taken from another file");
}

}  // namespace

Bytes FileEncryptor::start(const FileKeys& keys, std::string_view name, std::uint64_t position) {
  ensure(sodium_init() >= 0, "libsodium cannot be initialised");
  ensure(keys.encrypts(), "a stream has a recipient");
  note_key_ = note_key_of(keys);
  StreamKeys secrets{.notes = note_key_};
  fill_random(secrets.data);
  ByteWriter out(256);
  out.byte(std::to_underlying(MessageKind::start));
  out.sized_bytes(name);
  out.varint(keys.public_keys.size());
  for (const Bytes& key : keys.public_keys) {
    Bytes box(sealed_keys_bytes, '\0');
    const auto* plain = reinterpret_cast<const unsigned char*>(&secrets);
    ensure(crypto_box_seal(sodium_output(box), plain, sizeof secrets, sodium_input(key)) == 0,
           "a parsed key is usable");
    out.sized_bytes(fingerprint_of_key(key));
    out.bytes(box);
  }
  Bytes header(stream_header_bytes, '\0');
  state_.resize(sizeof(StreamState));
  crypto_secretstream_xchacha20poly1305_init_push(stream_state(state_), sodium_output(header), secrets.data.data());
  out.bytes(header);
  Bytes message = std::move(out).take();
  stream_push(state_, message, "", message + encode_varint(position));
  return message;
}

Bytes FileEncryptor::encrypt(MessageKind kind, BytesView content) {
  Bytes message(1, static_cast<char>(kind));
  if (kind == MessageKind::data) {
    stream_push(state_, message, content, "");
    return message;
  }
  Bytes note = encrypt_with(note_key_, content, note_nonce_word);
  note.resize(note.size() + sizeof(std::uint64_t));
  store_fixed64(&note[note.size() - sizeof(std::uint64_t)], 1 + stream_overhead + note.size());
  stream_push(state_, message, "", note, kind == MessageKind::last_note);
  return message + note;
}

std::expected<FileDecryptor::Message, std::string> FileDecryptor::start(BytesView message, std::uint64_t position) {
  ByteReader in(message.substr(1));
  const BytesView name = in.sized_bytes();
  std::map<std::string, BytesView> boxes;
  Fingerprints recipients;
  for (std::size_t left = in.count(sealed_keys_bytes); left > 0; --left) {
    const std::string recipient(in.sized_bytes());
    recipients.insert(recipient);
    boxes[recipient] = in.bytes(sealed_keys_bytes);
  }
  const BytesView header = in.bytes(stream_header_bytes);
  const BytesView tag = in.bytes(stream_overhead);
  if (!in.finished()) return not_authentic();
  if (name != name_) return std::unexpected("was renamed or swapped: it was written as " + std::string(name));
  if ((keys_.encrypts() || keys_.decrypts()) && !keys_.match(recipients))
    return std::unexpected("is " + describe_encryption(recipients) + ", not " +
                           describe_encryption(keys_.fingerprints()));
  note_key_ = note_key_of(keys_);
  for (const Bytes& key : keys_.private_keys) {
    const Bytes public_key = public_key_of(key);
    const auto box = boxes.find(fingerprint_of_key(public_key));
    if (box == boxes.end()) continue;
    StreamKeys secrets;
    if (crypto_box_seal_open(reinterpret_cast<unsigned char*>(&secrets), sodium_input(box->second), sealed_keys_bytes,
                             sodium_input(public_key), sodium_input(key)) != 0)
      return not_authentic();
    note_key_ = secrets.notes;
    state_.resize(sizeof(StreamState));
    crypto_secretstream_xchacha20poly1305_init_pull(stream_state(state_), sodium_input(header), secrets.data.data());
    if (!stream_pull(state_, tag, Bytes(message.substr(0, message.size() - tag.size())) + encode_varint(position)))
      return not_authentic();
    break;
  }
  return Message{MessageKind::start};
}

std::expected<FileDecryptor::Message, std::string> FileDecryptor::decrypt(BytesView message, std::uint64_t position) {
  if (message.size() <= stream_overhead || ended()) return not_authentic();
  const auto kind = static_cast<MessageKind>(message.front());
  const MessageKind previous = std::exchange(previous_, kind);
  const bool first = previous == MessageKind{};
  // A resumed writer starts a new stream after a note, and so never repeats a nonce.
  if (kind == MessageKind::start && (first || previous == MessageKind::note)) return start(message, position);
  if (first || kind < MessageKind::data || kind > MessageKind::last_note) return not_authentic();
  std::optional<Bytes> content = Bytes();
  if (kind == MessageKind::data) {
    if (keys_.decrypts()) content = stream_pull(state_, message.substr(1), "");
  } else if (keys_.decrypts() &&
             !stream_pull(state_, message.substr(1, stream_overhead), message.substr(1 + stream_overhead), ended())) {
    return not_authentic();
  } else if (keys_.decrypts() || keys_.encrypts()) {
    content = open_note(message);
  }
  if (!content) return not_authentic();
  return Message{kind, *std::move(content)};
}

std::optional<Bytes> FileDecryptor::open_note(BytesView message) const {
  constexpr std::size_t framing = 1 + stream_overhead + sizeof(std::uint64_t);
  if (message.size() < framing) return std::nullopt;
  return decrypt_with(note_key_, message.substr(1 + stream_overhead, message.size() - framing));
}

std::optional<Bytes> FileDecryptor::decrypt_again(Bytes state, BytesView message) {
  return message.empty() ? std::nullopt : stream_pull(state, message.substr(1), "");
}

}  // namespace starling::security
